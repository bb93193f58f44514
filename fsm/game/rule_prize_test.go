package game

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

var mugLedger = to(rules.LedgerID("mug"), "")

// prizeCommands has each command of prizes, for a team that has won.
func prizeCommands(team partition.Envelope, version uint64) []Command {
	toLedger := team
	toLedger.Team = mugLedger.Team
	w := view.Winner{Claimant: view.Claimant{Team: team.Team, Generation: 1}, Number: 1, At: epoch}
	return []Command{
		&ReconcilePrize{Envelope: toLedger, Recovered: 1, Winners: []view.Winner{w}, Done: true},
		&ResumePrize{Envelope: toLedger, Recovered: 1, Skip: 1},
		&ClaimPrize{Envelope: toLedger, Teams: []view.Claimant{{Team: "late", Generation: 1}}, PendingUnder: version},
		&RecordPrize{Envelope: team, Prize: "mug", DecidedUnder: version, Winner: w},
		&AckWinners{Envelope: toLedger, Winners: []view.Winner{w}, ReadUnder: version},
		&MarkWinner{Envelope: toLedger, Winner: team.Team, Number: 1, Revoke: true, Collector: 7},
		&FencePrize{Envelope: toLedger, Through: version},
	}
}

// prizePartition is a partition of a hunt with the prize "mug" for the clue "a".
type prizePartition struct {
	*machine
	t *testing.T
}

func newPrizePartition(t *testing.T, count uint32) *prizePartition {
	p := &prizePartition{newMachine(), t}
	p.send(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	p.install(1, count, 0)
	return p
}

func (p *prizePartition) install(version uint64, count uint32, recovered uint64) {
	p.send(partition.InstallHunt("h", 1, version, fsm.Layout{}, uncompressed(&rules.Hunt{
		Clues: []rules.Clue{{ID: "a"}}, Prizes: []rules.Prize{{ID: "mug", Clue: "a", Count: count}},
		Recovered: recovered,
	})))
}

func (p *prizePartition) send(op operation) partition.Result {
	var b batch
	b.Add(epoch, op)
	results, err := p.Apply(b.Bytes())
	if err != nil {
		p.t.Fatal(err)
	}
	return results[0]
}

// call returns an empty ledger after a rejection.
func (p *prizePartition) call(cmd Command) *view.Ledger {
	*cmd.Header() = mugLedger
	l, _ := DecodeResult[view.Ledger](p.send(cmd).Body)
	return l
}

func (p *prizePartition) read() Reader { return NewReader(p.Machine, mugLedger.Ref()) }

func (p *prizePartition) ledger(undelivered bool) *view.Ledger {
	l, _ := p.read().GetLedger(view.GetLedger{Prize: "mug", Limit: view.MaxPage, Undelivered: undelivered})
	return l
}

func (p *prizePartition) solve(team fsm.TeamID, key string) {
	p.send(&CreateTeam{Envelope: to(team, "create")})
	guess := &Submit{Envelope: to(team, key), Clue: "a", Answer: "yes", Match: Correct}
	guess.Version = p.read().hunt.Version
	p.send(guess)
}

func (p *prizePartition) record(version uint64, w view.Winner) *fsm.Error {
	return p.send(&RecordPrize{Envelope: to(w.Team, ""), Prize: "mug", DecidedUnder: version, Winner: w}).Err
}

func (p *prizePartition) prize(id fsm.TeamID) view.TeamPrize {
	if team, err := p.read().GetTeam(view.GetTeam{Team: id}); err == nil && len(team.Prizes) > 0 {
		return team.Prizes[0]
	}
	return view.TeamPrize{}
}

func (p *prizePartition) restart() {
	err := p.Check()
	if err == nil {
		p.machine, err = restore(bytes.NewReader(snapshot(p.t, p.Freeze())))
	}
	if err != nil {
		p.t.Fatal(err)
	}
}

// prizeNetwork runs the protocol between two partitions, one message at a time.
type prizeNetwork struct {
	ledgers, teams *prizePartition
	version        uint64
	count          uint32
	inFlight       []func()
}

func (n *prizeNetwork) post(message func()) { n.inFlight = append(n.inFlight, message) }

func (n *prizeNetwork) newVersion() {
	n.version++
	version, count := n.version, n.count
	n.post(func() { n.ledgers.install(version, count, 0) })
	n.post(func() { n.teams.install(version, count, 0) })
}

func (n *prizeNetwork) sweep() {
	version := n.teams.read().hunt.Version
	pending, _ := n.teams.read().ListPendingClaims(view.ListPendingClaims{Prize: "mug", Version: version})
	for _, claim := range pending {
		n.post(func() {
			l := n.ledgers.call(&ClaimPrize{Teams: []view.Claimant{claim.Claimant}, PendingUnder: version})
			if l.Gone {
				l.Winners = []view.Winner{{Claimant: claim.Claimant}}
			}
			for _, w := range l.Winners {
				n.post(func() { _ = n.teams.record(l.Version, w) })
			}
		})
	}
}

func (n *prizeNetwork) deliver() {
	l := n.ledgers.ledger(true)
	for _, w := range l.Winners {
		n.post(func() {
			if n.teams.record(l.Version, w) == nil {
				n.post(func() { n.ledgers.call(&AckWinners{Winners: []view.Winner{w}, ReadUnder: l.Version}) })
			}
		})
	}
}

// TestPrizeProtocol delays, repeats and loses messages, and checks the promises after each.
func TestPrizeProtocol(t *testing.T) {
	seeds := uint64(40)
	if os.Getenv("CAIRN_LONG") != "" {
		seeds = 3000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runPrizeProtocol(t, rand.New(rand.NewPCG(seed, 0))) })
	}
}

func runPrizeProtocol(t *testing.T, random *rand.Rand) {
	const teams = 10
	n := &prizeNetwork{ledgers: newPrizePartition(t, 2), teams: newPrizePartition(t, 2), version: 1, count: 2}
	seen := map[fsm.TeamID]view.TeamPrize{}
	check := func() (won uint32) {
		holders := map[uint32]bool{}
		for i := range teams {
			id := benchTeam(i)
			was, is := seen[id], n.teams.prize(id)
			if was.State != view.PrizePending && was != is && (was.State != view.PrizeWon || !is.Revoked) {
				t.Fatalf("%s had %+v, and has %+v", id, was, is)
			}
			seen[id] = is
			if is.State == view.PrizeWon {
				holders[is.Number] = true
				won++
			}
		}
		if won > n.count || int(won) != len(holders) {
			t.Fatalf("%d teams hold %d numbers of %d", won, len(holders), n.count)
		}
		// An undelivered version or a fence must keep the ledger from awarding what the teams' partition calls gone.
		if l := n.ledgers.ledger(false); n.teams.read().hunt.gone.Version == l.Version && l.Fenced < l.Version &&
			l.Left(n.ledgers.read().hunt.Rules.Prizes[0]) > 0 {
			t.Fatalf("the prize is marked as gone, but the ledger is %+v", l)
		}
		return won
	}
	for step := range 250 {
		team, key := benchTeam(random.IntN(teams)), fmt.Sprint(step)
		switch action := random.IntN(50); {
		case action < 6:
			n.teams.solve(team, key)
		case action < 10:
			n.sweep()
		case action < 12:
			n.deliver()
		case action < 14:
			n.ledgers.call(&MarkWinner{Winner: team, Revoke: true})
		case action < 15:
			n.count += random.Uint32N(2)
			n.newVersion()
		case action < 17 && seen[team].State != view.PrizeMissed:
			n.teams.send(&ResetTeam{Envelope: to(team, key)})
		case action < 19:
			n.teams.send(&Adjust{Envelope: to(team, key), Kind: view.AdjustUnsolve, Clue: "a", Reason: "r"})
		case len(n.inFlight) > 0:
			i := random.IntN(len(n.inFlight))
			if random.IntN(5) > 0 {
				n.inFlight[i]()
			}
			if random.IntN(5) > 0 {
				n.inFlight = slices.Delete(n.inFlight, i, i+1)
			}
		}
		check()
	}
	n.ledgers.restart()
	n.teams.restart()
	for _, heal := range []func(){n.newVersion, n.deliver, n.newVersion, n.sweep, n.deliver} {
		for heal(); len(n.inFlight) > 0; n.inFlight = n.inFlight[1:] {
			n.inFlight[0]()
			check()
		}
	}
	work := append(n.ledgers.read().PrizeWork(epoch, 0), n.teams.read().PrizeWork(epoch, 0)...)
	if l := n.ledgers.ledger(false); len(work) > 0 || check() != l.Won || l.Issued == 0 {
		t.Errorf("%d teams have won; the ledger is %+v, and the work %+v", check(), l, work)
	}
}

func TestPrizeRecovery(t *testing.T) {
	p := newPrizePartition(t, 6)
	claim := &ClaimPrize{Teams: []view.Claimant{firstClaimant("blue")}, PendingUnder: 2}
	p.solve("red", "k")
	p.solve("blue", "k")
	_ = p.record(1, view.Winner{Claimant: firstClaimant("red"), Number: 3}) // the ledger has lost it
	p.install(2, 6, 2)
	if err := p.record(1, view.Winner{Claimant: firstClaimant("blue"), Number: 4}); err != errRecovered {
		t.Errorf("a decision of the lost history: %v", err)
	}
	p.call(&ResumePrize{Recovered: 2})
	if l := p.call(claim); l.Gone || l.Issued != 0 {
		t.Errorf("before the reconciliation: %+v", l)
	}
	winners, _ := p.read().ListRecordedWinners(view.ListRecordedWinners{Prize: "mug"})
	winners = append(winners, view.Winner{Claimant: firstClaimant("forged"), Number: 3})
	p.call(&ReconcilePrize{Recovered: 2, Winners: winners, Done: true})
	for range 2 {
		p.call(&ResumePrize{Recovered: 2, Skip: 1})
	}
	if l := p.call(claim); l.Won != 2 || l.Winners[0].Number != 5 {
		t.Errorf("after resuming: %+v", l)
	}
	p.restart()
}

// TestLedgerIsCompacted claims, acknowledges and collects in separate records.
func TestLedgerIsCompacted(t *testing.T) {
	count := uint32(300)
	if os.Getenv("CAIRN_LONG") != "" {
		count = rules.MaxPrizeCount
	}
	p := newPrizePartition(t, count)
	for i := range count + 1 {
		team := view.Claimant{Team: fsm.TeamID(fmt.Sprintf("%064d", i)), Generation: 1 << 31}
		l := p.call(&ClaimPrize{Teams: []view.Claimant{team}, PendingUnder: 1})
		p.call(&AckWinners{Winners: l.Winners})
		p.call(&MarkWinner{Winner: team.Team, Collector: 1 << 63})
	}
	p.restart()
	if l := p.read().hunt.ledgerOf(mugLedger.Team); l.Collected != count || l.records >= int(3*count) {
		t.Errorf("%+v in %d records", l.PrizeStatus, l.records)
	}
}

func TestCheckpointHidesPrizes(t *testing.T) {
	checkpoint := func(count, number uint32) []byte {
		p := newPrizePartition(t, count)
		p.solve("red", "k")
		w := view.Winner{Claimant: view.Claimant{Team: "red", Generation: 1}, Number: number}
		if err := p.record(1, w); err != nil {
			t.Fatal(err)
		}
		c, err := p.read().GetCheckpoint(GetCheckpoint{Team: "red"})
		if err != nil {
			t.Fatal(err)
		}
		return c.State
	}
	if !bytes.Equal(checkpoint(5, 2), checkpoint(9, 7)) {
		t.Error("a checkpoint reveals the winner's number or the count")
	}
}

func firstClaimant(id fsm.TeamID) view.Claimant { return view.Claimant{Team: id, Generation: 1} }

// TestCollectionCopiesInAnyOrder delivers each state of a win that is collected, undone, and so on.
func TestCollectionCopiesInAnyOrder(t *testing.T) {
	ledgers := newPrizePartition(t, 1)
	copies := ledgers.call(&ClaimPrize{Teams: []view.Claimant{firstClaimant("red")}, PendingUnder: 1}).Winners
	for i := range uint64(4) {
		copies = append(copies, ledgers.call(&MarkWinner{Winner: "red", Undo: i%2 == 1, Collector: i}).Winners[0])
	}
	ledgers.restart()

	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		teams := newPrizePartition(t, 1)
		teams.solve("red", "k")
		newest := 0
		for _, i := range random.Perm(len(copies)) {
			newest = max(newest, i)
			_ = teams.record(1, copies[i])
			if got := teams.prize("red"); got.State != view.PrizeWon || got.Collected != (newest%2 == 1) {
				t.Fatalf("after copy %d, with %d as the newest, the team has %+v", i, newest, got)
			}
		}
	}
}

// A prize is taken back and awarded again. The copies of the first win then arrive once more.
func TestSecondAwardOutlastsTheFirst(t *testing.T) {
	p := newPrizePartition(t, 3)
	p.solve("red", "k")
	award := &AwardPrize{Winner: firstClaimant("red"), ChosenUnder: 1}
	first := p.call(award).Winners
	first = append(first, p.call(&MarkWinner{Winner: "red", Collector: 1}).Winners...)
	revoked := p.call(&MarkWinner{Winner: "red", Revoke: true}).Winners
	_ = p.record(1, revoked[0])

	award.Replaces = 1
	if l := p.call(award); l.Issued != 1 || l.Released != 0 {
		t.Errorf("before the revocation is acknowledged: %+v", l)
	}
	p.call(&AckWinners{Winners: revoked, ReadUnder: 1})
	p.call(award)
	second := p.call(award).Winners // a repetition
	p.restart()

	for _, w := range slices.Concat(second, first, revoked) {
		_ = p.record(1, w)
		if got := p.prize("red"); got.State != view.PrizeWon || got.Number != 2 || got.Collected {
			t.Fatalf("after %+v, the team has %+v", w, got)
		}
	}
}

func TestAddressesAreErased(t *testing.T) {
	const address = 0x1122334455667788
	p := newPrizePartition(t, 9)
	p.send(partition.InstallHunt("h", 1, 2, fsm.Layout{}, uncompressed(&rules.Hunt{
		Clues:  []rules.Clue{{ID: "a"}},
		Prizes: []rules.Prize{{ID: "mug", Clue: "a", Count: 9, PerAddress: 1}},
		Retain: time.Hour,
	})))
	p.send(&CreateTeam{Envelope: to("red", "create")})
	guess := &Submit{Envelope: to("red", "k"), Clue: "a", Answer: "yes", Match: Correct, Address: address}
	guess.Version = 2
	p.send(guess)
	teams := []view.Claimant{firstClaimant("red"), firstClaimant("blue")}
	l := p.call(&ClaimPrize{Teams: teams, Addresses: []uint64{address, address}, PendingUnder: 2})
	if len(l.Winners) != 1 || !slices.Equal(l.Held, teams[1:]) || l.Gone {
		t.Fatalf("the claim has the result %+v", l)
	}
	p.call(&MarkWinner{Winner: "red"})
	p.restart()

	var hash wire.Codec
	hash.StartEncoding(nil)
	wire.Fixed64(&hash, new(uint64(address)))
	stored := func() int { return bytes.Count(snapshot(t, p.Freeze()), hash.Encoded()) }
	if n := stored(); n != 3 {
		t.Errorf("the hash is stored %d times, want once for the guess and for each change of the ledger", n)
	}

	hour := fsm.Time(time.Hour.Microseconds())
	early, due := p.read().PrizeWork(epoch+hour-1, 0)[0], p.read().PrizeWork(epoch+hour, 0)[0]
	if early.ForgetBefore != 0 || due.ForgetBefore < epoch {
		t.Errorf("before and at the end of the retention period, the work is %+v and %+v", early, due)
	}
	if work := p.read().PrizeWork(epoch+hour, epoch+1)[0]; work.ForgetBefore != 0 {
		t.Errorf("after the period has started again, the work is %+v", work)
	}
	p.send(&Erase{Envelope: to("red", ""), Nicknames: true})
	p.send(&ForgetAddresses{Envelope: mugLedger, Teams: []fsm.TeamID{"blue"}, Before: epoch - 1})
	if n := stored(); n != 2 {
		t.Errorf("after the team's erasure the hash is stored %d times, want only the ledger's", n)
	}
	p.send(&ForgetAddresses{Envelope: mugLedger, Before: epoch})
	p.restart()
	if n, l := stored(), p.ledger(false); n != 0 || l.Won != 1 || l.Collected != 1 || l.Undelivered != 1 {
		t.Errorf("the hash is stored %d times, and the ledger is %+v", n, l)
	}
}

func TestRestoredLedgerHasNoAddresses(t *testing.T) {
	winner := view.Winner{Claimant: firstClaimant("red"), Number: 1, Address: 7}
	rec := newRecord(epoch, &ledgerChanged{issued: 1, winners: []view.Winner{winner}})
	ledger := backupTeam{records: []partition.Record{{Data: marshal(&rec)}}}
	ledger.forgetWinnersAddresses()

	winner.Address = 0
	if got := find[*ledgerChanged](mustDecode(ledger.records[0])).winners; got[0] != winner {
		t.Errorf("the winners are %+v", got)
	}
}

func TestFullJournalRecordsItsPrize(t *testing.T) {
	p := newPrizePartition(t, 1)
	p.solve("red", "k")

	// Rotations are the fastest way to a long journal. Ordinary commands then take what they can.
	for range 63 {
		var b batch
		for range partition.MaxRecords/64 - 1 {
			b.Add(epoch, &RotateToken{Envelope: to("red", "")})
		}
		must(p.Apply(b.Bytes()))
	}
	for i, full := 0, false; !full; i++ {
		full = p.send(&PatchTeam{Envelope: to("red", ""), Meta: new(fmt.Sprintf(`{"a":%d}`, i))}).Err != nil
	}

	winner := view.Winner{Claimant: view.Claimant{Team: "red", Generation: 1}, Number: 1}
	for _, winner.CollectedAt = range []fsm.Time{0, epoch} {
		if err := p.record(1, winner); err != nil {
			t.Fatal(err)
		}
	}
	if got := p.prize("red"); got.Number != 1 || !got.Collected {
		t.Errorf("the prize is %+v", got)
	}
}
