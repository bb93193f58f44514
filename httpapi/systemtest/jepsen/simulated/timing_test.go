//go:build full

package simulated

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/systemtest/jepsen"
)

// interruptedShifts is an HTTP transport that gives each attempt of a shift a millisecond more than the previous
// attempt. A shift is one request, but one command for each team, so some attempts end between two commands.
type interruptedShifts struct {
	next    http.RoundTripper
	timeout time.Duration
	unknown int // the attempts that may have moved starts
}

func (s *interruptedShifts) RoundTrip(req *http.Request) (*http.Response, error) {
	if !strings.HasSuffix(req.URL.Path, ":shift") {
		return s.next.RoundTrip(req)
	}

	s.timeout += time.Millisecond
	req = req.Clone(req.Context())
	req.Header.Set("Cairn-Timeout", s.timeout.String())
	resp, err := s.next.RoundTrip(req)
	if err == nil && resp.StatusCode == http.StatusGatewayTimeout {
		s.unknown++
	}
	return resp, err
}

// TestInterruptedShift checks that each start moves once, however many attempts the shift takes.
func TestInterruptedShift(t *testing.T) {
	runDirected(t, 3, 3, func(t *testing.T, r *rig) {
		shifts := &interruptedShifts{next: r.client.HTTP.Transport}
		r.client.HTTP.Transport = shifts
		r.SlowDisks(10 * time.Millisecond)

		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		r.check(jepsen.PlayTiming(ctx, r.client, callTimeout, 0))

		if shifts.unknown == 0 {
			t.Error("precondition failed: no shift was interrupted after it had proposed a command")
		}
	})
}
