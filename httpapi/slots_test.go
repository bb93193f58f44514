package httpapi

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/game"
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
		a := &api{encoding: make(chan struct{}, 1), site: &site{}}
		a.encoding <- struct{}{} // another document is being encoded
		document := json.RawMessage(`"` + strings.Repeat("x", c.size) + `"`)
		body, err := a.encodeHunt(&call{r: httptest.NewRequest(c.method, "/", nil), ctx: ended}, &game.HuntView{Document: document})
		if waits := err != nil; waits != c.waits || !waits && len(body) <= c.size {
			t.Errorf("%s of %d bytes: %d bytes, %v", c.method, c.size, len(body), err)
		}
	}
}

// TestReserveResponse checks which large responses move to the responses pool, which keep
// their slot, and which are rejected.
func TestReserveResponse(t *testing.T) {
	for _, tt := range []struct {
		name, method    string
		anonymous       bool
		size            int
		responses       int   // already being written
		bytes           int64 // of those
		rejected, moved bool
	}{
		{name: "small", method: "GET", size: smallBody - 1},
		{name: "large", method: "GET", size: smallBody, moved: true},
		{name: "anonymous", method: "GET", anonymous: true, size: smallBody, moved: true},
		{name: "pool full", method: "GET", size: smallBody, responses: maxResponses},
		{name: "pool full, anonymous", method: "GET", anonymous: true, size: smallBody, responses: maxResponses, rejected: true},
		{name: "over budget", method: "GET", size: smallBody, bytes: maxResponseBytes, rejected: true},
		{name: "over the anonymous budget", method: "GET", anonymous: true, size: smallBody, bytes: maxAnonymousBytes, rejected: true},
		{name: "over the anonymous budget, player", method: "GET", size: smallBody, bytes: maxAnonymousBytes, moved: true},
		{name: "over budget, write", method: "POST", size: smallBody, bytes: maxResponseBytes, moved: true},
		{name: "pool full, anonymous write", method: "POST", anonymous: true, size: smallBody, responses: maxResponses},
	} {
		s := newSlots(Config{MaxRequests: 4}.WithDefaults())
		for range tt.responses {
			s.responses.tryAcquire()
		}
		s.responseBytes.Store(tt.bytes)
		from := s.requests
		if tt.anonymous {
			from = s.anonymous
		}
		c := &call{r: httptest.NewRequest(tt.method, "/", nil), slots: s}
		if err := c.acquireSlot(t.Context(), from); err != nil {
			t.Fatal(err)
		}
		err := c.reserveResponse(tt.size)
		if (err != nil) != tt.rejected || err != nil && fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("%s: error %v", tt.name, err)
		}
		if moved := c.pool == s.responses; moved != tt.moved || err == nil && (len(from.held) == 0) != moved {
			t.Errorf("%s: moved is %t, and the first pool has %d slots in use", tt.name, moved, len(from.held))
		}
		if c.releaseSlot(); len(from.held) != 0 || len(s.responses.held) != tt.responses {
			t.Errorf("%s: a slot leaked", tt.name)
		}
	}
}

// TestStreamWaitsForSlot checks that more concurrent streams than slots are delayed, and
// rejected only after the timeout.
func TestStreamWaitsForSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		streams := newSlots(Config{MaxStreams: 1}.WithDefaults()).streams
		streams.tryAcquire()
		time.AfterFunc(DefaultTimeout/2, streams.release)
		if err := streams.acquire(t.Context()); err != nil {
			t.Errorf("a slot was released in time: %v", err)
		}
		if err := streams.acquire(t.Context()); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("no slot was released: %v, want Overloaded", err)
		}
	})
}
