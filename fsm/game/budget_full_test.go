//go:build full

package game

import (
	"testing"

	"cairn/fsm"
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
