package game

import (
	"fmt"
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// TestEveryCommand applies random histories in which each command of the game and of the partition must change the
// state. A replica that is often restored from its snapshot must agree. Rejections and retries must have no effect.
func TestEveryCommand(t *testing.T) {
	seeds := uint64(12)
	if *long {
		seeds = 300
	}
	effective := map[partition.Kind]int{}
	evictions := 0
	for seed := range seeds {
		h := newHistory(seed)
		h.gen.keyed = seed%3 == 0
		h.gen.lifetime = 2
		replica := newMachine()
		for i := range 1_200 {
			now, op := h.nextOfAnyKind()
			deleted := h.deletedVisitors()
			if applyAndRetry(t, h.machine, replica, now, op) {
				effective[encode(op).Kind]++
			}
			if _, registers := op.(*CreateTeam); registers && h.deletedVisitors() > deleted {
				evictions++
			}
			if i%100 == 99 {
				replica = restored(t, replica)
				if err := h.Check(); err != nil || replica.Hash() != h.Hash() {
					t.Errorf("the replicas differ: %v", err)
				}
			}
			if t.Failed() {
				t.Fatalf("seed %d, command %d: %T %+[3]v", seed, i, op)
			}
		}
	}
	t.Logf("%d evictions; by kind: %v", evictions, effective)
	for number := range commands {
		if kind := partition.Kind(number); isCommand(kind) && effective[kind] == 0 {
			t.Errorf("no command of kind %d had an effect; add it to history.nextOfAnyKind", kind)
		}
	}
	if evictions == 0 {
		t.Error("no visitor was evicted")
	}
}

// isCommand reports whether the game or the partition knows a kind.
func isCommand(kind partition.Kind) bool {
	var b batch
	b.Add(epoch, &partition.Command{Kind: kind})
	_, err := partition.Decode(b.Bytes())
	return err == nil && (kind < partition.FirstGameKind || commands[kind] != nil)
}

// applyAndRetry applies op to both machines, and reports whether it had its effect.
func applyAndRetry(t *testing.T, m, replica *machine, now fsm.Time, op operation) bool {
	both := func(op operation) *fsm.Error {
		var b batch
		b.Add(now, op)
		got := must(m.Apply(b.Bytes()))
		if other := must(replica.Apply(b.Bytes())); !reflect.DeepEqual(got, other) {
			t.Errorf("the result is %+v, but %+v after a restore", got, other)
		}
		return got[0].Err
	}
	c := encode(op)
	// A rejected command advances the log time too, so that is done first.
	_ = both(&Tick{Envelope: partition.Envelope{Hunt: c.Hunt, Incarnation: c.Incarnation, Team: c.Team}})
	before := m.Hash()
	err := both(c)
	after := m.Hash()
	if after == before {
		_, ticks := op.(*Tick)
		return err == nil && (ticks || c.Kind == partition.KindConsistencyCheck)
	}
	if err != nil {
		t.Errorf("the state changed despite the rejection: %v", err)
	}
	switch op.(type) {
	case *RotateToken, *PatchTeam:
		if c.Key == "" { // each attempt is a new request
			return true
		}
	}
	err = both(c)
	if m.Hash() != after {
		t.Errorf("a retry changed the state (%v)", err)
	}
	return true
}

func (h *history) deletedVisitors() int {
	return must(NewReader(h.Machine, h.ref).GetVisits(view.GetVisits{OnlyDeleted: true})).Visitors
}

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
		return now, &SkipClue{Envelope: e, Clue: g.clue()}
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

// generatedPrize has its owner in slots that the splits of a history leave to the parent.
var generatedPrize = func() string {
	for id := "p"; ; id += "p" {
		if fsm.SlotOf("hunt-0", rules.PrizeOwner(id)) < fsm.Slots/2 {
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
	if r.Visitors && g.one(3) {
		r.Budget = 24 << 10
	}
	install.Body = wire.Marshal(partition.Installation{Rules: uncompressed(r)})
}

// prizeCommand returns any step of the protocol, of which TestPrizeProtocol is the model.
func (h *history) prizeCommand(team partition.Envelope, current *hunt) Command {
	g := h.gen
	team.Key = ""
	owner := team
	owner.Team = rules.PrizeOwner(generatedPrize)
	claimant := view.Claimant{Team: team.Team, Generation: 1}
	if t, exists := current.Teams.Get(team.Team); exists {
		claimant = t.Claimant()
	}
	w, _ := current.ledgerOf(owner.Team).find(claimant)
	w.Claimant = claimant
	version := current.Version - uint64(g.pick(8)/7)
	recovered := current.Rules.Recovered
	recorded := must(NewReader(h.Machine, h.ref).ListRecordedWinners(view.ListRecordedWinners{Prize: generatedPrize}))
	cmds := []Command{
		&ClaimPrize{Envelope: owner, Teams: []view.Claimant{claimant}, PendingUnder: version},
		&RecordPrize{Envelope: team, Prize: generatedPrize, DecidedUnder: version, Winner: w},
		&AckWinners{Envelope: owner, Winners: []view.Winner{w}, ReadUnder: version},
		&MarkWinner{Envelope: owner, Winner: team.Team, Revoke: g.one(3), Collector: 7},
		&FencePrize{Envelope: owner, Through: version},
		&ReconcilePrize{Envelope: owner, Recovered: recovered, Winners: recorded, Done: !g.one(4)},
		&ResumePrize{Envelope: owner, Recovered: recovered, Skip: uint32(g.pick(2))},
	}
	return cmds[g.pick(len(cmds))]
}

// partitionCommand returns a step of a split, or a command for files.
func (h *history) partitionCommand(now fsm.Time) operation {
	g := h.gen
	blob := partition.Blob{Hash: [32]byte{byte(g.pick(2))}, Owner: g.team(), Size: 1}
	if g.one(2) {
		blob.Expires = now
	}
	slots := h.Info().Range
	cmds := []operation{
		partition.AddBlob(h.ref, blob, partition.BlobUsage{Files: 2, Bytes: 2}),
		partition.RemoveBlob(h.ref, blob.Owner, blob.Hash),
		partition.Split(uint64(1+g.pick(2)), slots, slots.Last-fsm.Slot(g.pick(2_000))),
		partition.FinishSplit(uint64(1 + g.pick(2))),
	}
	if expire := h.ExpireBlobs(h.ref, now); expire != nil {
		cmds = append(cmds, expire)
	}
	return cmds[g.pick(len(cmds))]
}
