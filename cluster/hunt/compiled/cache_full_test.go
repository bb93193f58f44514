//go:build full

package compiled

import (
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
)

// TestRecompilingHasAQuota evicts a hunt before each request, as its organizer's other hunts could.
func TestRecompilingHasAQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewForTest(hunttest.NewBareEngine())
		CreateHunts(t, c, 2)
		load := func(id fsm.HuntID) (*Hunt, error) {
			c.lru.RemoveFunc(func(fsm.Incarnation) bool { return true })
			return c.Load(t.Context(), fsm.HuntRef{ID: id})
		}

		var spent admission.Work
		h, err := load("h0")
		for ; err == nil && spent < tenantWindow; h, err = load("h0") {
			spent += h.work
		}
		if fsm.KindOf(err) != fsm.Overloaded || spent < tenantWindow/8 {
			t.Fatalf("after %v of work: %v", spent, err)
		}
		if _, err := load("h1"); err != nil {
			t.Errorf("the hunt of another tenant: %v", err)
		}
		time.Sleep(fsm.AsError(err).After)
		if _, err := load("h0"); err != nil {
			t.Errorf("after the wait: %v", err)
		}
	})
}
