package game

import (
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// nextOfAnyKind is next with the commands and rules that the model of a team does not know.
func (h *history) nextOfAnyKind() (fsm.Time, operation) {
	g := h.gen
	now, op := h.next()
	if c := encode(op); c.Kind == partition.KindInstallHunt {
		g.addPrizeAndVisitors(c)
	}
	current := h.hunt(h.ref.ID, h.ref.Incarnation)
	if current == nil || !encode(op).ForTeam() {
		return now, op
	}
	e := partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: g.team(), Key: g.key()}
	switch g.pick(25) {
	case 0, 1, 2:
		return now, h.prizeCommand(e, current)
	case 3:
		return now, h.partitionCommand(now)
	case 4:
		clue := g.clue()
		page, _ := NewReader(h.Machine, h.ref).GetPageState(view.GetPageState{Team: e.Team, Clue: clue})
		return now, &SetPageState{e, clue, page.Version + uint64(g.pick(4)/3), []byte(g.key())}
	case 5:
		if g.one(10) {
			return now, &ImportVisits{Envelope: e, Visits: someVisits}
		}
		if !g.one(4) {
			e.Team = fsm.TeamID(fmt.Sprint("visitor-", g.pick(100)))
		}
		return now, &CreateTeam{Envelope: e, Public: true, VisitDay: 20_000}
	case 6, 7: // these seldom have an effect, so next has too few
		return now, g.clockCommand(e)
	case 8: // TestRestoreFromBackup covers whole journals
		e.Key = ""
		part := JournalPart{Records: []partition.Record{recordOfEvent(&registered{name: "Restored"})}}
		return now, &RestoreTeam{Envelope: e, IfVersion: current.Version - uint64(g.pick(2)), Part: part}
	case 9:
		if g.one(4) {
			return now, &ReportPhone{Envelope: e, Phone: fmt.Sprint(g.pick(3)), Player: "Ada"}
		}
		if g.one(4) {
			e.Key = ""
			return now, &RecordJoin{Envelope: e}
		}
		return now, &SkipClue{Envelope: e, Clue: g.clue()}
	case 10:
		if current.Rules.ClaimsAccepted {
			return now, &AcceptClaims{Envelope: e}
		}
	case 11: // a claim of a random item seldom meets an open item
		return now, h.claimOr(op)
	case 12:
		later := now + state.Micros(VoidedPeriod)
		if due := NewReader(h.Machine, h.ref).DueVoided(later, 1); slices.Contains(due, e.Team) {
			return now, &ExpireVoided{Envelope: e, Now: later - fsm.Time(g.pick(2))*state.Micros(time.Minute)}
		}
	}
	if s, ok := op.(*Submit); ok && s.Match == Pending {
		s.Form = view.Form(g.pick(int(view.Forms)))
		if s.Form == view.FormText {
			s.Answer = "an open answer"
			s.Media = ""
		}
	}
	return now, op
}

// claimOr returns a claim on an open item, or op if there is none.
func (h *history) claimOr(op operation) operation {
	open := h.Inbox(h.ref, view.ListInbox{Limit: view.MaxPage}).Items
	if len(open) == 0 {
		return op
	}
	key := open[h.gen.pick(len(open))].Key
	team, _ := h.hunt(h.ref.ID, h.ref.Incarnation).Teams.Get(key.Team)
	return &Claim{
		Envelope: partition.Envelope{Hunt: h.ref.ID, Incarnation: h.ref.Incarnation, Team: key.Team, Key: "claim"},
		Item:     view.ItemRef{Seq: key.Seq, Epoch: team.Epoch}, Judge: view.Judge{Token: "j", Name: "J"},
	}
}

// generatedPrize has its ledger in slots that the splits of a history leave to the parent.
var generatedPrize = func() string {
	for id := "p"; ; id += "p" {
		if fsm.SlotOf("hunt-0", rules.LedgerID(id)) < fsm.Slots/2 {
			return id
		}
	}
}()

func (g *generator) addPrizeAndVisitors(install *partition.Command) {
	r, err := rules.Decode(installedRules(install))
	if err != nil {
		return
	}
	r.Prizes = []rules.Prize{{ID: generatedPrize, Clue: r.Clues[0].ID, Count: uint32(1 + g.pick(5)), Codes: g.one(4)}}
	r.Recovered = install.Version / 4 * 4
	r.Visitors = r.Registration
	r.ClaimsAccepted = install.Version%3 == 0
	if r.Visitors && g.one(3) {
		r.Budget = 24 << 10
	}
	install.Body = wire.Marshal(partition.Installation{Rules: uncompressed(r)})
}

// prizeCommand returns any step of the protocol, of which TestPrizeProtocol is the model.
func (h *history) prizeCommand(team partition.Envelope, current *hunt) Command {
	g := h.gen
	team.Key = ""
	toLedger := team
	toLedger.Team = rules.LedgerID(generatedPrize)
	claimant := view.Claimant{Team: team.Team, Generation: 1}
	if t, exists := current.Teams.Get(team.Team); exists {
		claimant = t.Claimant()
	}
	w, _ := current.ledgerOf(toLedger.Team).find(claimant)
	w.Claimant = claimant
	version := current.Version - uint64(g.pick(8)/7)
	recovered := current.Rules.Recovered
	recorded := must(NewReader(h.Machine, h.ref).ListRecordedWinners(view.ListRecordedWinners{Prize: generatedPrize}))
	cmds := []Command{
		&ClaimPrize{Envelope: toLedger, Teams: []view.Claimant{claimant}, PendingUnder: version},
		&RecordPrize{Envelope: team, Prize: generatedPrize, DecidedUnder: version, Winner: w},
		&AckWinners{Envelope: toLedger, Winners: []view.Winner{w}, ReadUnder: version},
		&MarkWinner{Envelope: toLedger, Winner: team.Team, Revoke: g.one(3), Collector: 7},
		&MarkWinner{Envelope: toLedger, Winner: team.Team, Undo: true, Collector: uint64(g.pick(3))},
		&ClaimPrize{
			Envelope: toLedger, Teams: []view.Claimant{claimant}, PendingUnder: version, Addresses: []uint64{9},
		},
		&AwardPrize{Envelope: toLedger, Winner: claimant, ChosenUnder: version},
		&ForgetAddresses{Envelope: toLedger, Teams: []fsm.TeamID{team.Team}},
		&FencePrize{Envelope: toLedger, Through: version},
		&ReconcilePrize{Envelope: toLedger, Recovered: recovered, Winners: recorded, Done: !g.one(4)},
		&ResumePrize{Envelope: toLedger, Recovered: recovered, Skip: uint32(g.pick(2))},
	}
	return cmds[g.pick(len(cmds))]
}

// partitionCommand returns a step of a split, or a command for files.
func (h *history) partitionCommand(now fsm.Time) operation {
	g := h.gen
	blob := partition.Blob{Hash: [32]byte{byte(g.pick(2))}, Team: g.team(), Size: 1}
	if g.one(2) {
		blob.Expires = now
	}
	slots := h.Info().Range
	cmds := []operation{
		partition.AddBlob(h.ref, blob, partition.BlobUsage{Files: 2, Bytes: 2}),
		partition.AddNotice(h.ref, partition.NewNotice{
			Notice: fsm.Notice{Key: string(blob.Team), Body: blob.Hash[:1]}, MaxBytes: 100,
		}),
		partition.RemoveBlob(h.ref, blob.Team, blob.Hash),
		partition.Split(uint64(1+g.pick(2)), slots, slots.Last-fsm.Slot(g.pick(2_000))),
		partition.FinishSplit(uint64(1 + g.pick(2))),
	}
	if expire := h.ExpireBlobs(h.ref, now); expire != nil {
		cmds = append(cmds, expire)
	}
	return cmds[g.pick(len(cmds))]
}
