//go:build full

package traffic

import (
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestOneNodeMeasuresStorage lets an owner's hunt grow in all partitions. What it stores must be recorded, without a
// read of all partitions by each of them.
func TestOneNodeMeasuresStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const playFor = 20 * time.Second
		s := newSim(t, smallCluster)
		owner, err := client.Call(t.Context(), s.client(0, s.tokens.AdminToken), rest.CreateToken, nil,
			rest.NewToken{Role: "creator", Name: "Ada"})
		s.check(err)
		h := s.newSpreadHunt("town", owner.Secret, 2000)
		calls := func() (sum int64) {
			for _, work := range s.work {
				sum += work.calls.Load()
			}
			return sum
		}

		before := calls()
		h.play(1000, playFor)
		ticks := int64(playFor/cluster.MaintainInterval) + 1
		if got, limit := calls()-before, smallCluster*ticks; got > limit {
			t.Errorf("%d calls, where one read of all partitions in each tick takes %d", got, limit)
		}

		time.Sleep(10 * time.Second)
		budget, err := client.Call(t.Context(), h.admin, rest.GetBudget, rest.HuntRead{Hunt: h.path.Hunt}, nil)
		s.check(err)
		entry, _ := cluster.InternalsOf(s.nodes[0]).Meta.State().Hunt(h.path.Hunt)
		if missing := budget.UsedBytes - int64(entry.Storage.StateKiB)<<10; missing < 0 || missing > 1<<20 {
			t.Errorf("the hunt stores %d KiB, and %d are recorded", budget.UsedBytes>>10, entry.Storage.StateKiB)
		}
	})
}
