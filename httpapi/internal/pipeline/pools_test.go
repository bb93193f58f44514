package pipeline

import (
	"context"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// TestReserveResponse checks which responses are sent while one tenant's use up the budget.
func TestReserveResponse(t *testing.T) {
	for _, tt := range []struct {
		method, tenant               string
		size                         int
		rejected, hurried, displaces bool
	}{
		{method: "GET", size: admission.SmallBytes - 1},
		{method: "GET", size: admission.SmallBytes, rejected: true},
		{method: "POST", size: admission.SmallBytes, hurried: true},
		{method: "GET", size: admission.SmallBytes, tenant: "other", displaces: true},
	} {
		p := newPools(Config{})
		unread := new(leases)
		p.responses.Acquire(t.Context(), admission.Claim{Units: admission.ResponseBytes, Displace: unread.displace})
		c := &Call{R: httptest.NewRequest(tt.method, "/", nil), Ctx: t.Context(), Pools: p, leases: new(leases)}
		c.W = &Response{ResponseWriter: httptest.NewRecorder()}
		c.Account().Memory.Bind(p.responses, admission.Holder{Tenant: tt.tenant}, nil, c.leases.displace)
		err := c.ReserveResponse(tt.size)
		if (err != nil) != tt.rejected || unread.displaced != tt.displaces || c.W.interrupted != tt.hurried {
			t.Errorf("%+v: error %v, displaced %t", tt, err, unread.displaced)
		}
	}
}

func TestTransferWaitsForItsTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pools := newPools(Config{Memory: 1 << 30})
		begin := func() (*Call, error) {
			ctx, cancel := context.WithTimeout(t.Context(), DefaultTimeout)
			defer cancel()
			c := &Call{R: httptest.NewRequest("GET", "/", nil), Ctx: ctx, Pools: pools, leases: new(leases)}
			c.W = &Response{ResponseWriter: httptest.NewRecorder(), leases: c.leases}
			return c, c.BeginTransfer()
		}
		var last *Call
		for range MaxTenantTransfers {
			last, _ = begin()
		}

		time.AfterFunc(DefaultTimeout/2, func() { last.W.WriteHeader(200) })
		if _, err := begin(); err != nil {
			t.Errorf("a response has begun in time: %v", err)
		}
		if _, err := begin(); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("no response has begun: %v, want Overloaded", err)
		}
	})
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
