package client_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// batchNodes is a transport that calls a function with the node and the lines of each batch. The
// response ends after its results, and an error rejects the whole request.
type batchNodes func(node string, lines []rest.BatchLine) ([]rest.BatchResult, error)

// These errors of a batchNodes function simulate failures below HTTP.
var (
	errRefused = errors.New("connection refused")
	errFrozen  = errors.New("no response")
)

func (serve batchNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	var lines []rest.BatchLine
	for in := json.NewDecoder(r.Body); in.More(); {
		var line rest.BatchLine
		if err := in.Decode(&line); err != nil {
			return nil, err
		}
		lines = append(lines, line)
	}
	w := httptest.NewRecorder()
	results, err := serve(r.URL.Host, lines)
	switch {
	case errors.Is(err, errRefused):
		return nil, err
	case errors.Is(err, errFrozen):
		return new(frozen).RoundTrip(r)
	case err != nil:
		w.WriteHeader(fsm.KindOf(err).Info().Status)
		json.NewEncoder(w).Encode(rest.Problem{Code: fsm.KindOf(err).String()})
	}
	for _, res := range results {
		json.NewEncoder(w).Encode(res)
	}
	resp := w.Result()
	resp.Request = r
	return resp, nil
}

func (serve batchNodes) client(giveUp time.Duration) *client.Client {
	return &client.Client{
		Addrs: []string{"http://a", "http://b", "http://c"}, HTTP: &http.Client{Transport: serve}, GiveUp: giveUp,
	}
}

// faultyCluster deduplicates lines by key and injects faults.
type faultyCluster struct {
	rng      *rand.Rand
	faults   float64 // probability of a fault per line
	down     map[string]error
	recorded map[fsm.TeamID][]string
	received int
}

func (c *faultyCluster) serve(node string, lines []rest.BatchLine) (results []rest.BatchResult, err error) {
	if err := c.down[node]; err != nil {
		return nil, err
	}
	c.received += len(lines)
	kinds := []fsm.Kind{fsm.Unavailable, fsm.Overloaded, fsm.OutcomeUnknown, fsm.HuntPaused}
	for _, line := range lines {
		roll := c.rng.Float64() / max(c.faults, 1e-9)
		if roll >= 0.65 && !slices.Contains(c.recorded[line.Team], line.Key) {
			c.recorded[line.Team] = append(c.recorded[line.Team], line.Key)
		}
		switch {
		case roll < 0.05: // the request was cut off
			return append(results, failedLine("", fsm.Invalid)), nil
		case roll < 0.5:
			results = append(results, failedLine(line.Key, kinds[c.rng.IntN(len(kinds))]))
		case roll < 0.8: // the response is cut off, before or after the line is recorded
			return results, nil
		case roll < 1:
			results = append(results, failedLine(line.Key, fsm.OutcomeUnknown))
		default:
			results = append(results, judgedLine(line.Key))
		}
	}
	return results, nil
}

func failedLine(key string, kind fsm.Kind) rest.BatchResult {
	return rest.BatchResult{LineKey: key, Error: &rest.Problem{Code: kind.String()}}
}

func judgedLine(key string) rest.BatchResult {
	return rest.BatchResult{Submission: &rest.Submission{Key: key, Verdict: "incorrect"}}
}

// TestBatchExactlyOnceInOrder checks that under any faults every line is recorded and reported once, in
// its team's order.
func TestBatchExactlyOnceInOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		lines := guesses()[:rapid.IntRange(0, 400).Draw(rt, "lines")]
		teams := rapid.IntRange(1, 60).Draw(rt, "teams")
		want := map[fsm.TeamID][]string{}
		for i := range lines {
			team := fsm.TeamID(fmt.Sprint("t", rng.IntN(1+rng.IntN(teams)))) // a few are much busier
			lines[i].Team = team
			want[team] = append(want[team], lines[i].Key)
		}
		node := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(rt, "node")
		failure := rapid.SampledFrom([]error{nil, errRefused, errFrozen}).Draw(rt, "failure")
		c := &faultyCluster{
			rng: rng, down: map[string]error{node: failure}, recorded: map[fsm.TeamID][]string{},
			faults: rapid.SampledFrom([]float64{0, 0.02, 0.2, 0.6}).Draw(rt, "faults"),
		}
		reported := map[fsm.TeamID][]string{}
		report := func(i int, r rest.BatchResult) error {
			if r.Error != nil {
				return client.ProblemError(r.Error)
			}
			reported[lines[i].Team] = append(reported[lines[i].Team], r.Key)
			return nil
		}
		var resent int
		var err error
		synctest.Test(t, func(t *testing.T) { // rapid cannot fail inside of the bubble
			resent, err = batchNodes(c.serve).client(10*time.Minute).SubmitBatch(t.Context(), "maze", lines, report)
		})
		if err != nil || !reflect.DeepEqual(c.recorded, want) || !reflect.DeepEqual(reported, want) {
			rt.Fatalf("%v\nrecorded %v\nreported %v\nwant %v", err, c.recorded, reported, want)
		}
		if !errors.Is(failure, errFrozen) && resent != c.received-len(lines) {
			rt.Fatalf("%d of %d lines were sent again, but %d arrived", resent, len(lines), c.received)
		}
	})
}

// TestBatchBusyTeam checks that other teams do not wait for one with thousands of earlier lines.
func TestBatchBusyTeam(t *testing.T) {
	c := &faultyCluster{rng: rand.New(rand.NewPCG(1, 0)), recorded: map[fsm.TeamID][]string{}}
	lines := append(guesses(), rest.BatchLine{Key: "k", Team: "blue"})
	var order []int
	_, err := batchNodes(c.serve).client(0).SubmitBatch(t.Context(), "maze", lines,
		func(i int, _ rest.BatchResult) error {
			order = append(order, i)
			return nil
		})
	if at := slices.Index(order, batchLines); err != nil || at != 1 {
		t.Errorf("the other team had its result after %d lines: %v", at, err)
	}
}

// TestBatchEnds checks which failures end a batch immediately, and which after GiveUp.
func TestBatchEnds(t *testing.T) {
	for name, tt := range map[string]struct {
		results []rest.BatchResult
		err     error
		kind    fsm.Kind
		stalls  bool
	}{
		"refused":   {err: errRefused, kind: fsm.Unavailable, stalls: true},
		"silent":    {err: errFrozen, kind: fsm.OutcomeUnknown, stalls: true},
		"truncated": {kind: fsm.OutcomeUnknown, stalls: true},
		"paused":    {results: []rest.BatchResult{failedLine("0", fsm.HuntPaused)}, kind: fsm.HuntPaused, stalls: true},
		"forbidden": {err: fsm.Errorf(fsm.Forbidden, "no"), kind: fsm.Forbidden},
		"revoked":   {results: []rest.BatchResult{failedLine("0", fsm.Unauthenticated)}, kind: fsm.Unauthenticated},
		"mismatch":  {results: []rest.BatchResult{judgedLine("another")}, kind: fsm.Internal},
	} {
		synctest.Test(t, func(t *testing.T) {
			serve := func(string, []rest.BatchLine) ([]rest.BatchResult, error) { return tt.results, tt.err }
			start := time.Now()
			_, err := batchNodes(serve).client(time.Minute).SubmitBatch(t.Context(), "maze", guesses(), nil)
			if err == nil || fsm.KindOf(err) != tt.kind || errors.Is(err, client.ErrStalled) != tt.stalls {
				t.Errorf("%s: got %v", name, err)
			}
			took := time.Since(start) // virtual time
			if (tt.stalls && took.Truncate(time.Minute) != time.Minute) || (!tt.stalls && took > 0) {
				t.Errorf("%s: ended after %v", name, took)
			}
		})
	}
}

// TestBatchLineRetries checks the requests for two lines of a team, of which the first fails some times.
func TestBatchLineRetries(t *testing.T) {
	for _, tt := range []struct {
		kind            fsm.Kind
		times, attempts int
		requests        string
		rejected        int
	}{
		{fsm.HuntPaused, 2, 0, "0 0 0 1 ", 0},
		{fsm.Internal, 1, 0, "0 0 1 ", 0},
		{fsm.Internal, 100, 0, "0 0 0 0 0 0 1 ", 1},
		{fsm.ClueLocked, 1, 0, "0 1 ", 1},
		{fsm.OutcomeUnknown, 1, 1, "01 ", 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			requests := ""
			c := batchNodes(func(_ string, lines []rest.BatchLine) (results []rest.BatchResult, err error) {
				for _, line := range lines {
					requests += line.Key
					results = append(results, judgedLine(line.Key))
				}
				requests += " "
				if lines[0].Key == "0" && strings.Count(requests, "0") <= tt.times {
					results[0] = failedLine("0", tt.kind)
				}
				return results, nil
			}).client(0)
			c.Attempts = tt.attempts
			rejected := 0
			_, err := c.SubmitBatch(t.Context(), "maze", guesses()[:2], func(_ int, r rest.BatchResult) error {
				if r.Error != nil {
					rejected++
				}
				return nil
			})
			if err != nil || requests != tt.requests || rejected != tt.rejected {
				t.Errorf("%+v: requests %q, %d rejected, %v", tt, requests, rejected, err)
			}
		})
	}
}
