//go:build full

package game

import (
	"testing"

	"cairn/fsm/game/view"
)

// TestModelKeys compares histories with many purchases and edits of prices after every command.
func TestModelKeys(t *testing.T) {
	var bought, unaffordable int
	for seed := range uint64(40) {
		gen := newGenerator(seeded(seed), 1, 2, 100, 1_000)
		gen.keyed = true
		m := newMachine()
		naive := &model{}
		for range 120 {
			now, op := gen.next()
			if e := *op.Header(); e.Team != "" && gen.one(3) {
				e.Version = 0
				e.Key = gen.key()
				op = gen.purchase(e)
			}
			got := applyAt(t, m, now, op)
			if want := naive.apply(now, op); !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			if purchase, _ := got.Move.(*view.Purchase); deref(purchase).KeyCost > 0 {
				bought++
			} else if deref(got.Err).Kind == NotEnoughKeys {
				unaffordable++
			}
			compareQueries(t, m, naive)
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	if min(bought, unaffordable) < 20 {
		t.Errorf("the histories have only %d purchases, and %d without enough keys", bought, unaffordable)
	}
}
