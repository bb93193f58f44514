package handlers

import (
	"context"
	"io"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/internal/apitest"
)

// TestEarlyFailuresAreCounted checks that a submission counts as failed if its token cannot be
// checked or its handler panics, but not if its token is invalid.
func TestEarlyFailuresAreCounted(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	submission := func(token string) int {
		return s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", token, `{"clue":"gate","answer":"x"}`).status
	}
	if got := submission("cairn_o_stranger"); got != 401 {
		t.Errorf("an invalid token: %d", got)
	}
	s.cluster.Fault = func(method string) error {
		if method == "Authenticate" {
			return fsm.Errorf(fsm.Unavailable, "the controller did not answer in time; nothing was done")
		}
		return nil
	}
	if got := submission(apitest.Organizer); got != 503 {
		t.Errorf("without a controller: %d", got)
	}
	s.cluster.Fault = nil
	s.cluster.Before = func(context.Context, *game.Submit) error { panic("a mistake") }
	if got := submission(apitest.Organizer); got != 500 {
		t.Errorf("a panic: %d", got)
	}
	metrics := s.do(t, "GET", "/metrics", apitest.Admin, "").body
	for _, want := range []string{`{outcome="unavailable"} 1`, `{outcome="internal"} 1`, `{outcome="refused"} 0`} {
		if !strings.Contains(metrics, "cairn_submission_duration_seconds_count"+want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

// TestClientDisconnect checks that a canceled request does not count as a cluster failure.
func TestClientDisconnect(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	ctx, leave := context.WithCancel(t.Context())
	s.cluster.Before = func(ctx context.Context, _ *game.Submit) error {
		leave()
		<-ctx.Done()
		return fsm.Errorf(fsm.Unavailable, "no leader could be reached in time; nothing was done")
	}
	r := httptest.NewRequestWithContext(ctx, "POST", "/v1/hunts/maze/teams/red/submissions", strings.NewReader(`{"clue":"gate","answer":"x"}`))
	r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
	s.ServeHTTP(httptest.NewRecorder(), r)
	const counted = `cairn_http_request_duration_seconds_count{code="499",method="POST",route="/v1/hunts/{hunt}/teams/{team}/submissions"} 1`
	a := s.do(t, "GET", "/metrics", apitest.Admin, "")
	if !strings.Contains(a.body, counted) {
		t.Errorf("the metrics lack %s", counted)
	}
	if none := `cairn_submission_duration_seconds_count{outcome="unavailable"} 0`; !strings.Contains(a.body, none) {
		t.Errorf("the metrics lack %s", none)
	}
}

// TestRetryAfter checks that an Overloaded error without a delay gets the default one.
func TestRetryAfter(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.cluster.Fault = func(method string) error {
		if method == "Submit" {
			return fsm.Errorf(fsm.Overloaded, "the partition's queue is full")
		}
		return nil
	}
	a := s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", apitest.Organizer, `{"clue":"gate","answer":"x"}`)
	if a.status != 503 || (a.header.Get("Retry-After") != "2" && a.header.Get("Retry-After") != "1") {
		t.Errorf("%d %v, want 503 with a Retry-After of 1 or 2: %s", a.status, a.header, a.body)
	}
}

// slowly starts n submissions whose bodies never end, and returns how many were read up to the end
// of body.
func (s *server) slowly(t *testing.T, token, team string, n int, body string) (taken int) {
	t.Helper()
	for range n {
		in, out := io.Pipe()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			s.submitStatus(token, team, in)
			in.Close()
		}()
		t.Cleanup(func() { out.Close(); <-ended })
		if _, err := io.WriteString(out, body); err == nil { // the server read it instead of rejecting the request
			taken++
		}
	}
	return taken
}

// submitStatus submits a body of unknown length and returns the status.
func (s *server) submitStatus(token, team string, body io.Reader) int {
	r := httptest.NewRequest("POST", "/v1/hunts/maze/teams/"+team+"/submissions", io.MultiReader(body))
	r.Header.Set("Authorization", "Bearer "+token)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Code
}

// TestChunkedAnswers checks that a client that sends chunked bodies, as .NET does, can submit
// while another client leaves many chunked bodies unfinished.
func TestChunkedAnswers(t *testing.T) {
	s := newServer(t)
	red, blue := s.withMaze(t)
	s.slowly(t, red, "red", 600, "{")
	if status := s.submitStatus(blue, "blue", strings.NewReader(`{"clue":"gate","answer":"friend"}`)); status != 200 {
		t.Errorf("an answer of another team: %d", status)
	}
}

// TestSlowBodiesTakeLittle checks that unfinished oversized bodies are not all kept in memory. A
// node may have 16,384 connections.
func TestSlowBodiesTakeLittle(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	if taken := s.slowly(t, red, "red", 520, strings.Repeat(" ", 32<<10)); taken > 512 {
		t.Errorf("%d bodies of 32 KiB are in memory", taken)
	}
}

// TestOrganizerBesideSlowBodies checks that a player's unfinished bodies do not keep an organizer
// from changing the hunt.
func TestOrganizerBesideSlowBodies(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.slowly(t, red, "red", 520, strings.Repeat(" ", 32<<10))
	a := s.do(t, "PUT", "/v1/hunts/maze", apitest.Organizer, maze+strings.Repeat(" ", 32<<10), "If-Match", "*")
	if a.status != 200 {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestBatchLinesAreBulk checks that batch lines have the Bulk class and single submissions do not.
func TestBatchLinesAreBulk(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	var bulk, not atomic.Int64
	s.cluster.Before = func(_ context.Context, in *game.Submit) error {
		if admission.Class(in.Class) == admission.Bulk {
			bulk.Add(1)
		} else {
			not.Add(1)
		}
		return nil
	}
	s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", apitest.Organizer, `{"clue":"gate","answer":"x"}`)
	results(t, listen(t, s), strings.NewReader(batchLine("k1", "red", "gate", "y")+batchLine("k2", "red", "gate", "z")))
	if p, n := bulk.Load(), not.Load(); p != 2 || n != 1 {
		t.Errorf("%d were bulk and %d not, want 2 and 1", p, n)
	}
	metrics := s.do(t, "GET", "/metrics", apitest.Admin, "").body
	for _, want := range []string{`{outcome="imported"} 2`, `{outcome="recorded"} 1`} {
		if !strings.Contains(metrics, "cairn_submission_duration_seconds_count"+want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}
