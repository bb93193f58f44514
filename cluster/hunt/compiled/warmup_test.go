package compiled

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
)

// TestWarmupReleasesPermits delays the hunts of two tenants. The many commands of the first must be rejected before
// any request times out in the scheduler's queue, and the single command of the second may wait.
func TestWarmupReleasesPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewForTest(hunttest.NewBareEngine())
		CreateHunts(t, c, 2)
		all, _ := c.leases.pool.Acquire(t.Context(), admission.Claim{Units: minLeases})

		var rejected, loaded atomic.Int32
		command := func(id fsm.HuntID) {
			if _, err := c.LoadForCommand(t.Context(), fsm.HuntRef{ID: id}); err == nil {
				loaded.Add(1)
			} else if fsm.KindOf(err) == fsm.Overloaded {
				rejected.Add(1)
			}
		}
		for range 100 {
			go command("h0")
		}
		go command("h1")
		time.Sleep(admission.MaxWait - 1)
		if n := rejected.Load(); n != 100 {
			t.Errorf("%d commands were rejected", n)
		}

		// The rejected commands find their hunt ready when they are sent again.
		all.Release()
		synctest.Wait()
		if _, hunts := CacheContents(c); len(hunts) != 2 || loaded.Load() != 1 || len(c.warmups.tenants) != 0 {
			t.Errorf("%d hunts, %d commands and %d warmups", len(hunts), loaded.Load(), len(c.warmups.tenants))
		}
	})
}
