//go:build full

package game

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestNothingGrowsBeyondTheBudget sends every kind of command to hunts that have no room.
func TestNothingGrowsBeyondTheBudget(t *testing.T) {
	rejected := map[partition.Kind]bool{}
	for seed := range uint64(20) {
		h := newHistory(seed).play(t, 300)
		for range 700 {
			now, op := h.gen.nextOrRewrite()
			state := h.hunt(h.ref.ID, h.ref.Incarnation)
			if state == nil || !encode(op).ForTeam() {
				applyAt(t, h.machine, now, op)
				continue
			}
			state.Rules.Budget = 1
			before := h.Usage(h.ref).Used
			err := applyAt(t, h.machine, now, op).Err
			state.Rules.Budget = 0
			switch op.(type) {
			case *ResetTeam, *Erase, *Expire: // they always work, and the first of each adds a record
				before = h.Usage(h.ref).Used
			}
			if after := h.Usage(h.ref).Used; before > 0 && after > before {
				t.Fatalf("seed %d: %T grew the hunt from %d to %d bytes", seed, op, before, after)
			}
			if err != nil && err.Kind == fsm.BudgetExceeded {
				rejected[encode(op).Kind] = true
				applyAt(t, h.machine, now, op)
			}
		}
	}
	for _, cmd := range []Command{new(DeleteTeam), new(ResetTeam), new(Erase), new(Expire)} {
		if rejected[kindOf(cmd).number] {
			t.Errorf("%T was rejected", cmd)
		}
	}
	if len(rejected) < 10 {
		t.Errorf("the rejected kinds are %v", rejected)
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
				Hash: [32]byte{byte(n)}, Team: benchTeam(i), Type: "image/jpeg", Location: strings.Repeat("x", 150),
			}
			return partition.AddBlob(budgetHunt, b, partition.BlobUsage{Files: 20, Bytes: 1})
		}},
	}
}
