package game

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

var someVisits = view.Visits{
	Visitors: 3, Finished: 1, Submissions: []int{4, 2},
	Days:  []view.DayVisits{{Day: 20_000, Visitors: 3, Finished: 1}},
	Clues: []view.ClueVisits{{ID: "start", Solved: 2, Attempts: 4, Stopped: 1}},
}

// trail is a hunt for visitors whose finish is its third clue. Its commands must succeed.
type trail struct {
	*machine
	t       *testing.T
	now     fsm.Time
	version uint64
}

func newTrail(t *testing.T, budget int64) *trail {
	tr := &trail{machine: populated(t, 0, 0), t: t, now: epoch, version: 1}
	tr.install(budget)
	return tr
}

func (tr *trail) install(budget int64) {
	r := tenClues()
	r.Registration = true
	r.Visitors = true
	r.FinishClue = "clue-2"
	r.Retain = time.Hour
	r.EndsAt = epoch + state.Micros(1000*time.Hour)
	r.Budget = budget
	tr.version++
	tr.do(partition.InstallHunt("h", 1, tr.version, fsm.Layout{}, r.Encode()))
}

func (tr *trail) do(op operation) {
	tr.t.Helper()
	tr.now += 1000
	if err := applyAt(tr.t, tr.machine, tr.now, op).Err; err != nil {
		tr.t.Fatalf("%T of %s: %v", op, op.Header().Team, err)
	}
}

// visit registers visitor i, who makes some guesses; every fourth is right.
func (tr *trail) visit(i, guesses int) {
	tr.t.Helper()
	tr.do(&CreateTeam{Envelope: to(benchTeam(i), "k"), Public: true, VisitDay: view.Day(20_000 + i/100)})
	for n := range guesses {
		tr.do(tr.guess(i, n))
	}
}

func (tr *trail) guess(i, n int) *Submit {
	s := benchSubmit(i, n)
	s.Version = tr.version
	return s
}

func (tr *trail) has(i int) bool { return !tr.hunt("h", 1).Deleted(benchTeam(i)) }

func visitsOf(machines ...*partition.Machine) (total view.Visits) {
	for _, m := range machines {
		v, _ := NewReader(m, budgetHunt).GetVisits(view.GetVisits{})
		total.Add(&v)
	}
	return total
}

func TestEvictionKeepsTheCounts(t *testing.T) {
	small, unlimited := newTrail(t, 100<<10), newTrail(t, 0)
	replica := newTrail(t, 100<<10) // it is restored from time to time
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 300 {
		guesses := random.IntN(13)
		for _, tr := range []*trail{small, unlimited, replica} {
			tr.visit(i, guesses)
		}
		if i%37 == 0 {
			replica.machine = restored(t, replica.machine)
		}
	}
	if small.Hash() != replica.Hash() {
		t.Error("a restored replica has evicted other visitors")
	}
	got, want := small.hunt("h", 1).Stats(), unlimited.hunt("h", 1).Stats()
	if got.Registered > 60 || small.Size().Teams != got.Registered {
		t.Errorf("%d visitors and %d journals are kept", got.Registered, small.Size().Teams)
	}
	want.Registered = got.Registered
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the statistics are %+v, want %+v", got, want)
	}

	small.do(partition.Split(1, fsm.Range{Last: fsm.Slots - 1}, fsm.Slots/2))
	if err := small.Check(); err != nil {
		t.Fatal(err)
	}
	_, child := small.Child(1, 1)
	if got, want := visitsOf(small.Machine, child), visitsOf(unlimited.Machine); !reflect.DeepEqual(got, want) {
		t.Errorf("after a split the visits are %+v, want %+v", got, want)
	}
}

func TestLongestIdleVisitorIsEvictedFirst(t *testing.T) {
	tr := newTrail(t, 30<<10)
	tr.do(&CreateTeam{Envelope: to(benchTeam(999), "k"), Name: "The guides"})
	tr.visit(0, 0)
	tr.visit(1, 4)
	tr.visit(2, 0)
	tr.do(tr.guess(0, 0))
	tr.now += state.Micros(3 * time.Hour)
	var evicted []fsm.TeamID
	for i := 3; i < 60; i++ {
		tr.visit(i, 0)
		for _, change := range tr.Changes()[1:] {
			evicted = append(evicted, change.Team)
		}
	}
	if fmt.Sprint(evicted[:3]) != "[team-000001 team-000002 team-000000]" || !tr.has(999) {
		t.Errorf("evicted %v, want visitors 1, 2 and 0 first, and no team", evicted)
	}
	if err := applyAt(t, tr.machine, tr.now, tr.guess(1, 4)).Err; err == nil || err.Kind != fsm.Unauthenticated {
		t.Errorf("a guess of an evicted visitor: %v", err)
	}
}

func TestFloodDoesNotStopATrail(t *testing.T) {
	tr := newTrail(t, 300<<10)
	tr.visit(0, 4)
	for i := 100; i < 600; i++ {
		tr.visit(i, 0)
	}
	tr.visit(1, 0)
	for i := 600; i < 630; i++ {
		tr.visit(i, 4)
		for n := range 10 {
			s := tr.guess(i, 4)
			s.Key = fmt.Sprint("large", n)
			s.Answer = strings.Repeat(fmt.Sprint(n), 3900)
			s.Digest = digest(s.Answer)
			tr.do(s)
		}
	}
	tr.do(tr.guess(0, 7))
	tr.do(tr.guess(1, 3))

	tr.install(30 << 10)
	tr.visit(2, 12)
	if percent := tr.Machine.Usage(budgetHunt).Percent(); percent >= evictPercent {
		t.Errorf("%d%% of a lowered budget is in use", percent)
	}
}

func TestVisitorsExpireBeforeTheEnd(t *testing.T) {
	tr := newTrail(t, 0)
	for i, guesses := range []int{0, 5, 12} {
		tr.visit(i, guesses)
		for _, idle := range []time.Duration{59 * time.Minute, time.Hour} {
			tr.do(&Expire{Envelope: to(benchTeam(i), ""), Now: tr.now + state.Micros(idle)})
			if tr.has(i) != (idle < time.Hour) {
				t.Errorf("after %v, visitor %d exists: %t", idle, i, tr.has(i))
			}
		}
	}
	if !tr.Discarded() || tr.Size() != (partition.Size{}) {
		t.Errorf("the size is %v, discarded: %t", tr.Size(), tr.Discarded())
	}
	tr.do(&ImportVisits{Envelope: to("", ""), Visits: someVisits}) // it has no effect now
	const want = "{3 1 [13 4] [{20000 3 1}] [{clue-0 2 6 1} {clue-1 1 4 0} {clue-2 1 3 0}]}"
	if got := fmt.Sprint(visitsOf(restored(t, tr.machine).Machine)); got != want {
		t.Errorf("the visits are %s, want %s", got, want)
	}
}

// win registers visitor i, who solves a clue and wins a mug.
func (tr *trail) win(i int) {
	tr.t.Helper()
	tr.visit(i, 4)
	tr.recordWin(i, 0)
}

func (tr *trail) recordWin(i int, collected fsm.Time) {
	tr.t.Helper()
	winner := view.Winner{Claimant: tr.team(i).Claimant(), Number: uint32(i + 1), CollectedAt: collected}
	tr.do(&RecordPrize{Envelope: to(benchTeam(i), ""), Prize: "mug", DecidedUnder: tr.version, Winner: winner})
}

func (tr *trail) team(i int) *state.Team {
	t, _ := NewReader(tr.Machine, budgetHunt).hunt.Teams.Get(benchTeam(i))
	return t
}

func TestEvictionSparesWinners(t *testing.T) {
	tr := newTrail(t, 60<<10)
	tr.win(0)
	tr.win(1)
	tr.recordWin(1, tr.now)
	tr.now += state.Micros(3 * time.Hour)

	// A replica of version 2.1 deletes the winner, so at its level all replicas must.
	if next := NewReader(tr.Machine, budgetHunt).hunt.Visitors.NextToEvict(tr.now, "", false); next != tr.team(0) {
		t.Errorf("below level 7, %s is evicted first", next.ID)
	}

	for i := 2; i < 200; i++ {
		tr.visit(i, i%5)
		if i == 100 {
			tr.machine = restored(t, tr.machine)
		}
	}
	if !tr.has(0) || tr.has(1) {
		t.Errorf("the visitor with a prize exists: %t; the visitor that has collected it: %t", tr.has(0), tr.has(1))
	}
}

func TestLargeWinnersDoNotStopATrail(t *testing.T) {
	tr := newTrail(t, 300<<10)
	tr.win(0)
	tr.visit(1, 4)

	for i := 100; i < 130; i++ {
		tr.win(i)
		for n := range 10 {
			s := tr.guess(i, 4)
			s.Key = fmt.Sprint("large", n)
			s.Answer = strings.Repeat(fmt.Sprint(n), 3900)
			s.Digest = digest(s.Answer)
			tr.do(s)
		}
	}

	tr.do(tr.guess(1, 7))
	tr.visit(2, 12)
	if !tr.has(0) {
		t.Error("an ordinary winner was evicted")
	}
}

func TestWinnerOutlastsItsPeriod(t *testing.T) {
	tr := newTrail(t, 0)
	tr.win(0)
	generation := tr.team(0).Generation
	expireAfter := func(idle time.Duration) {
		tr.now += state.Micros(idle)
		tr.do(&Expire{Envelope: to(benchTeam(0), ""), Now: tr.now})
		tr.machine = restored(t, tr.machine)
	}

	expireAfter(time.Hour)
	expireAfter(100 * time.Hour)
	if v := tr.team(0); v == nil || !v.Retention.Expired || v.Generation != generation {
		t.Fatalf("the winner is %+v", v)
	}

	tr.recordWin(0, tr.now)
	if expireAfter(59 * time.Minute); !tr.has(0) {
		t.Fatal("the visitor was deleted before staff could undo the collection")
	}
	if expireAfter(2 * time.Minute); tr.has(0) {
		t.Error("the visitor stays although its prize is collected")
	}
}
