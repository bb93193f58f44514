//go:build full

package game

import (
	"fmt"
	"testing"

	"cairn/fsm/partition"
)

// TestModelInbox complements TestModelLongHistories, whose decisions seldom name an existing item.
func TestModelInbox(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(30) {
		gen, m, naive := newGenerator(seeded(seed), 1, 3, 4_000, 30), newMachine(), &model{}
		for n := 1; n <= 1_500; n++ {
			now, op := gen.next()
			if h := naive.hunts["hunt-0"]; h != nil && n%3 == 0 && encode(op).ForTeam() {
				if team := h.teams[op.Header().Team]; team != nil && len(team.items) > 0 {
					e := partition.Envelope{Hunt: "hunt-0", Incarnation: h.inc, Team: team.ID, Key: gen.key()}
					op = gen.inboxCommand(e, team.items[len(team.items)-1-gen.pick(min(len(team.items), 4))].Key.Seq)
				}
			}
			got, want := applyAt(t, m, now, op), naive.apply(now, op)
			if !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			if v := got.Item; v != nil {
				seen[fmt.Sprintf("%T %v counted=%v", op, v.State, v.Counted)]++
			}
			if n%100 == 0 {
				compareQueries(t, m, naive)
				m = restored(t, m)
			}
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	for _, name := range []string{
		"answered counted=false", "dismissed counted=false", "accepted counted=false", "accepted counted=true",
		"rejected counted=false", "rejected counted=true", "open counted=false", "open counted=true",
		"obsolete counted=false",
	} {
		if n := seen["*game.Decide "+name]; n < 3 {
			t.Errorf("the histories have only %d decisions %q", n, name)
		}
	}
}
