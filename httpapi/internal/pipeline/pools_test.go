package pipeline

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// TestLargeDocumentsOneByOne checks that reads of large hunt documents are encoded one at a time.
// Small documents do not wait.
func TestLargeDocumentsOneByOne(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for size, waits := range map[int]bool{smallBody: true, 9: false} {
		p := newPools(Config{})
		p.encoding.Acquire(t.Context(), admission.Claim{}) // another document is being encoded
		w := httptest.NewRecorder()
		c := &Call{W: &Response{ResponseWriter: w}, Ctx: ended, Pools: p}
		err := c.WriteLarge(strings.Repeat("x", size), size)
		if (err != nil) != waits || !waits && w.Body.Len() <= size {
			t.Errorf("%d bytes: %d bytes, %v", size, w.Body.Len(), err)
		}
	}
}

// TestReserveResponse checks which responses are sent while one tenant's use up the budget.
func TestReserveResponse(t *testing.T) {
	for _, tt := range []struct {
		method, tenant      string
		size                int
		rejected, displaces bool
	}{
		{method: "GET", size: smallBody - 1},
		{method: "GET", size: smallBody, rejected: true},
		{method: "POST", size: smallBody},
		{method: "GET", size: smallBody, tenant: "other", displaces: true},
	} {
		p := newPools(Config{})
		unread := new(leases)
		p.responses.Acquire(t.Context(), admission.Claim{Units: maxResponseBytes, Displace: unread.displace})
		c := &Call{R: httptest.NewRequest(tt.method, "/", nil), Ctx: t.Context(), Pools: p, leases: new(leases)}
		c.Holder.Tenant = tt.tenant
		err := c.ReserveResponse(tt.size)
		if (err != nil) != tt.rejected || unread.displaced != tt.displaces {
			t.Errorf("%+v: error %v, displaced %t", tt, err, unread.displaced)
		}
	}
}

// TestStreamWaitsForLease checks that streams beyond the limit are delayed, and rejected only after
// the timeout.
func TestStreamWaitsForLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streams := newPools(Config{MaxStreams: 1}).streams
		first, _ := streams.Acquire(t.Context(), admission.Claim{})
		time.AfterFunc(DefaultTimeout/2, first.Release)
		if _, err := streams.Acquire(t.Context(), admission.Claim{}); err != nil {
			t.Errorf("a lease was released in time: %v", err)
		}
		if _, err := streams.Acquire(t.Context(), admission.Claim{}); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("no lease was released: %v, want Overloaded", err)
		}
	})
}
