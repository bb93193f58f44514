package game

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

var budgetHunt = fsm.HuntRef{ID: "h", Incarnation: 1}

func setBudget(t *testing.T, m *machine, budget int64) {
	rules := tenClues()
	rules.Registration = true
	rules.Budget = budget
	in, _ := m.Installed("h")
	applyOne(t, m, partition.InstallHunt("h", 1, in.Version+1, fsm.Layout{}, rules.Encode()))
}

// guessUntilRejected sends long wrong answers under version 2.
func guessUntilRejected(t *testing.T, m *machine, id fsm.TeamID) *fsm.Error {
	for i := 0; ; i++ {
		cmd := &Submit{Envelope: to(id, fmt.Sprint(i)), Clue: "clue-0", Answer: strings.Repeat("x", rules.MaxAnswer)}
		cmd.Version = 2
		cmd.Generation = 1
		if err := applyOne(t, m, cmd).Err; err != nil {
			return err
		}
	}
}

func TestFewTeamsCannotSpendTheBudget(t *testing.T) {
	for _, public := range []bool{false, true} {
		m := populated(t, 0, 0)
		setBudget(t, m, 1<<20) // the share of a partition in a very large cluster
		for i := range 4 {
			applyOne(t, m, &CreateTeam{Envelope: to(benchTeam(i), "k"), Public: public})
			_ = guessUntilRejected(t, m, benchTeam(i))
		}
		if err := applyOne(t, m, &CreateTeam{Envelope: to(benchTeam(9), "k"), Public: true}).Err; err != nil {
			t.Fatal(err)
		}
		for n := range 100 {
			cmd := benchSubmit(9, n)
			cmd.Version = 2
			if err := applyOne(t, m, cmd).Err; err != nil {
				t.Fatalf("guess %d of an honest team: %v", n, err)
			}
		}
	}
}

func TestFullHunt(t *testing.T) {
	m := populated(t, 2, 4)
	setBudget(t, m, 1)
	if o := applyOne(t, m, benchSubmit(0, 3)); o.Err != nil || !o.Submission.Replayed {
		t.Errorf("a retry: %v", o.Err)
	}
	upload := partition.AddBlob(budgetHunt, partition.Blob{Owner: benchTeam(0)},
		partition.BlobUsage{Files: 1, Bytes: 1})
	if err := applyOne(t, m, upload).Err; err != partition.ErrBudget {
		t.Errorf("an upload: %v", err)
	}
	if err := newForged().importAs(t, m, "a"); err != partition.ErrBudget {
		t.Errorf("an import: %v", err)
	}
	before := m.Usage(budgetHunt).Used
	for i := range 100 {
		if err := applyOne(t, m, &ResetTeam{Envelope: to(benchTeam(0), fmt.Sprint(i))}).Err; err != nil {
			t.Fatal(err)
		}
	}
	if after := m.Usage(budgetHunt).Used; after > before {
		t.Errorf("resets grew the hunt from %d to %d bytes", before, after)
	}
}

// TestSplitsCreateNoBudget fills the lowest slots, and then each part that is split from them.
func TestSplitsCreateNoBudget(t *testing.T) {
	const budget = 1 << 20
	fill := func(m *machine, slots fsm.Range) partition.Usage {
		for i := 0; ; i++ {
			cmd := &CreateTeam{Envelope: to(benchTeam(i), "k"), Name: strings.Repeat("x", rules.MaxName)}
			if slots.Contains(fsm.SlotOf("h", cmd.Team)) && applyOne(t, m, cmd).Err != nil {
				return m.Usage(budgetHunt)
			}
		}
	}
	m := populated(t, 0, 0)
	setBudget(t, m, budget)
	used := fill(m, fsm.Range{Last: 1_000}).Used
	var shares int64
	for id := range uint64(2) {
		slots := m.Info().Range
		applyOne(t, m, partition.Split(id, slots, slots.Last/2+1))
		m = restored(t, m)
		_, child := m.Child(id, 1)
		applyOne(t, m, partition.FinishSplit(id))
		u := fill(&machine{child, reader{m: child}}, child.Info().Range)
		used += u.Used
		shares += u.Share
	}
	if shares += m.Usage(budgetHunt).Share; shares != budget || used > budget {
		t.Errorf("the shares add up to %d, and %d bytes are used of %d", shares, used, budget)
	}
}

// TestAccountedMemory compares the usage with the heap, for each thing that a hunt can have many of.
func TestAccountedMemory(t *testing.T) {
	for name, tt := range memoryWorkloads() {
		m := populated(t, 0, 0)
		empty := liveHeap()
		teams := max(20, 4_000/max(1, tt.each))
		applyAll(t, m, (&workload{now: epoch}).entries(teams*(1+tt.each), 40, func(i int) operation {
			if i < teams {
				id := benchTeam(i)
				return &CreateTeam{
					Envelope: to(id, strings.Repeat("k", 25)), Name: "A team",
					JoinCode: joincode.Sealed(fmt.Sprintf("%025d", uint64(i))),
				}
			}
			return tt.op(i%teams, i/teams-1)
		}))
		heap := liveHeap() - empty
		ratio := heap / float64(m.Usage(budgetHunt).Used)
		t.Logf("%s: %.0f bytes of heap, %.2f per accounted byte", name, heap, ratio)
		if ratio < 0.5 || ratio > 1.1 {
			t.Errorf("%s: the estimate is wrong", name)
		}
		runtime.KeepAlive(m)
	}
}

// TestAccountedRules compares the usage with the heap for rules with many prices, and for their past revisions.
func TestAccountedRules(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector pads short strings to 16 bytes")
	}
	compiled := tenClues()
	compiled.Clues[0].Unlock = rules.Cond{Op: rules.MinScore, K: 1}
	for i := range 1_000 {
		clue := rules.Clue{ID: fsm.ClueID(fmt.Sprint("priced-", i)), Skip: &rules.Skip{Cost: 1}}
		for j := range 30 {
			clue.Hints = append(clue.Hints, rules.Hint{ID: fmt.Sprint("hint-", j), Cost: 1, Requires: "hint-0"})
		}
		compiled.Clues = append(compiled.Clues, clue)
	}
	m := populated(t, 1, 0)
	empty := liveHeap()
	for version := range uint64(4) {
		compiled.Clues[0].Points++
		applyOne(t, m, partition.InstallHunt("h", 1, 2+version, fsm.Layout{}, compiled.Encode()))
	}
	const free = 2 << 20
	if ratio := (liveHeap() - empty) / float64(m.Usage(budgetHunt).Used+free); ratio < 0.5 || ratio > 1.1 {
		t.Errorf("%.2f bytes of heap per accounted byte", ratio)
	}
	runtime.KeepAlive(m)
	runtime.KeepAlive(compiled)
}

type memoryWorkload struct {
	each int // operations per team
	op   func(team, n int) operation
}

func memoryWorkloads() map[string]memoryWorkload {
	key := func(team, n int) partition.Envelope { return to(benchTeam(team), fmt.Sprint(n)) }
	clue := func(n int) fsm.ClueID { return fsm.ClueID(fmt.Sprint("clue-", n%10)) }
	return map[string]memoryWorkload{
		"teams":      {},
		"tombstones": {1, func(i, n int) operation { return &DeleteTeam{Envelope: key(i, n)} }},
		"divisions": {
			1, func(i, n int) operation { return &PatchTeam{Envelope: key(i, n), Division: new(fmt.Sprint(i))} },
		},
		"notes": {
			2, func(i, n int) operation { return &PatchTeam{Envelope: key(i, n), Meta: new(strings.Repeat("x", 999))} },
		},
		"guesses":       {200, func(i, n int) operation { return benchSubmit(i, n) }},
		"wrong answers": {200, func(i, n int) operation { return benchSubmit(i, 4*n) }},
		"moved solves": {200, func(i, n int) operation {
			return &Adjust{
				Envelope: key(i, n), Kind: view.AdjustSolve, Clue: "clue-0", Reason: "r", At: epoch - fsm.Time(n),
			}
		}},
		"hints":     {9, func(i, n int) operation { return &TakeHint{Envelope: key(i, n), Clue: clue(n), Hint: "h"} }},
		"skips":     {9, func(i, n int) operation { return &SkipClue{Envelope: key(i, n), Clue: clue(n)} }},
		"questions": {5, func(i, n int) operation { return &Ask{Envelope: key(i, n), Text: "?"} }},
		"adjustments": {200, func(i, n int) operation {
			return &Adjust{
				Envelope: key(i, n), Kind: view.AdjustSolve + view.AdjustmentKind(n%2), Clue: "clue-0", Reason: "r",
			}
		}},
		"files": {20, func(i, n int) operation {
			b := partition.Blob{
				Hash: [32]byte{byte(n)}, Owner: benchTeam(i), Type: "image/jpeg", Location: strings.Repeat("x", 150),
			}
			return partition.AddBlob(budgetHunt, b, partition.BlobUsage{Files: 20, Bytes: 1})
		}},
	}
}
