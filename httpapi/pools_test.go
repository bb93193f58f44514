package httpapi

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/hunts"
	"cairn/fsm"
)

// TestLargeDocumentsOneByOne checks that reads of large hunt documents are encoded one at a time.
// Small documents and responses to writes do not wait.
func TestLargeDocumentsOneByOne(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		method string
		size   int
		waits  bool
	}{{"GET", smallBody, true}, {"GET", 9, false}, {"PUT", smallBody, false}} {
		a := &api{site: &site{}}
		p := newPools(Config{}.WithDefaults())
		p.encoding.Acquire(t.Context(), admission.Claim{}) // another document is being encoded
		document := json.RawMessage(`"` + strings.Repeat("x", c.size) + `"`)
		body, err := a.encodeHunt(&call{r: httptest.NewRequest(c.method, "/", nil), ctx: ended, pools: p},
			&hunts.View{Document: document})
		if waits := err != nil; waits != c.waits || !waits && len(body) <= c.size {
			t.Errorf("%s of %d bytes: %d bytes, %v", c.method, c.size, len(body), err)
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
		p := newPools(Config{}.WithDefaults())
		unread := new(leases)
		p.responses.Acquire(t.Context(), admission.Claim{Units: maxResponseBytes, Displace: unread.displace})
		c := &call{r: httptest.NewRequest(tt.method, "/", nil), ctx: t.Context(), pools: p, leases: new(leases)}
		c.holder.Tenant = tt.tenant
		err := c.reserveResponse(tt.size)
		if (err != nil) != tt.rejected || unread.displaced != tt.displaces {
			t.Errorf("%+v: error %v, displaced %t", tt, err, unread.displaced)
		}
	}
}

// TestStreamWaitsForLease checks that streams beyond the limit are delayed, and rejected only after
// the timeout.
func TestStreamWaitsForLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streams := newPools(Config{MaxStreams: 1}.WithDefaults()).streams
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
