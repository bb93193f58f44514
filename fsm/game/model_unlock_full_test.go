//go:build full

package game

import (
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// TestModelUnlocks complements TestModelLongHistories, whose teams soon have every clue. Its
// histories are short, have many edits and skips, and are compared after every command.
func TestModelUnlocks(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range uint64(150) {
		gen, m, naive := newGenerator(seeded(seed), 1, 2, 400, 1_000), newMachine(), &model{}
		for range 100 {
			now, op := gen.next()
			switch id, state := gen.hunts[0], gen.states[gen.hunts[0]]; {
			case state.version == 0 || op.Header().Team == "":
			case gen.one(25):
				state.version++
				op = partition.InstallHunt(id, state.inc, state.version, fsm.Layout{}, uncompressed(gen.rules()))
			case gen.one(20):
				e := partition.Envelope{Hunt: id, Incarnation: state.inc, Team: gen.team(), Key: gen.key()}
				op = &ShiftStart{Envelope: e, By: gen.seconds(20) - 9500*time.Millisecond}
			case gen.one(4):
				op = &SkipClue{
					Envelope: partition.Envelope{Hunt: id, Incarnation: state.inc, Team: gen.team(), Key: gen.key()},
					Clue:     gen.clue(),
				}
			}
			got, want := applyAt(t, m, now, op), naive.apply(now, op)
			if !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			countOutcomes(outcomes, []outcome{got})
			compareQueries(t, m, naive)
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	for _, name := range []string{
		"unlocking skip", "skip_not_available", "clue_closed", "clue_locked", "shifted true", "shifted false",
	} {
		if outcomes[name] < 20 {
			t.Errorf("the histories have only %d outcomes %q", outcomes[name], name)
		}
	}
}
