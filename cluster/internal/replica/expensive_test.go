package replica

import (
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"cairn/fsm/partition"
)

// TestSlowQueriesTakeTurns starts more queries of one tenant than there are cores, and holds them up.
func TestSlowQueriesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Replica{machine: new(Machine)}
		cores := int64(runtime.GOMAXPROCS(0))
		var started atomic.Int64
		finish := make(chan struct{})
		for range 3 * cores {
			go func() {
				_ = r.viewInTurn(t.Context(), "slow", func(*partition.Machine) {
					started.Add(1)
					<-finish
				})
			}()
		}

		synctest.Wait()
		if started.Load() != cores {
			t.Errorf("%d queries hold the lock, on %d cores", started.Load(), cores)
		}
		if err := r.viewInTurn(t.Context(), "other", func(*partition.Machine) {}); err != nil {
			t.Errorf("another tenant's query: %v", err)
		}

		close(finish)
		synctest.Wait()
		if started.Load() != 3*cores || len(r.evaluating.byTenant) != 0 {
			t.Errorf("%d queries were evaluated, and the semaphores are %v", started.Load(), r.evaluating.byTenant)
		}
	})
}
