package game

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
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
	upload := partition.AddBlob(budgetHunt, partition.Blob{Team: benchTeam(0)},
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

// TestAccountedRules compares the usage with the heap for rules with many prices, and for their past revisions.
func TestAccountedRules(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector pads short strings to 16 bytes")
	}
	compiled := tenClues()
	compiled.Clues[0].Unlock = rules.Cond{Op: rules.MinScore, K: 1}
	for i := range 1_000 {
		clue := rules.Clue{
			ID:           fsm.ClueID(fmt.Sprint("priced-", i)),
			ClueSettings: rules.ClueSettings{Skip: &rules.Skip{Cost: 1}},
		}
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
