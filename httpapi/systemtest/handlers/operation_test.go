package handlers

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm/game"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
)

// TestLogHidesSecrets: at debug level every request is logged, and neither
// tokens, keys nor answers are.
func TestLogHidesSecrets(t *testing.T) {
	var log bytes.Buffer
	s := newServer(t, func(c *httpapi.Config) {
		c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	red, _ := s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions?proof=hushhush", red, `{"clue":"gate","answer":"friend"}`, "Idempotency-Key", "mykey")
	s.do(t, "GET", "/v1/hunts/maze?token=hushhush", red, "").is(t, 400, "a token in the URL")
	for _, word := range []string{red, apitest.Organizer, "friend", "mykey", "hushhush"} {
		if strings.Contains(log.String(), word) {
			t.Errorf("%q is in the log", word)
		}
	}
	if !strings.Contains(log.String(), "path=/v1/hunts/maze/teams/red/submissions status=200") {
		t.Errorf("the request is not in the log: %s", &log)
	}
}

func TestPanicBecomesAResponse(t *testing.T) {
	var log bytes.Buffer
	s := newServer(t, func(c *httpapi.Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	s.cluster.Fault = func(string) error { panic("the sky fell") }
	a := s.do(t, "GET", "/v1/hunts", apitest.Admin, "", "X-Request-Id", "my-id")
	if a.status != 500 || a.code(t) != "internal" || strings.Contains(a.body, "sky") {
		t.Errorf("%d %s", a.status, a.body)
	}
	if a.header.Get("X-Request-Id") != "my-id" || !strings.Contains(log.String(), "my-id") ||
		!strings.Contains(log.String(), "sky") {
		t.Errorf("header %q, log %s", a.header.Get("X-Request-Id"), &log)
	}
	id := s.do(t, "GET", "/livez", "", "", "X-Request-Id", "a\x01b").header.Get("X-Request-Id")
	if id == "a\x01b" || id == "" {
		t.Errorf("request id %q", id)
	}
}

// TestTooManyRequests checks that requests beyond the cap are rejected immediately, except for
// health checks.
func TestTooManyRequests(t *testing.T) {
	var refused []string
	s := newServer(t, func(c *httpapi.Config) {
		c.MaxRequests, c.MaxStreams, c.Rejected = 1, 1, func(reason string) { refused = append(refused, reason) }
	})
	s.withMaze(t)
	inside, release := make(chan struct{}), make(chan struct{})
	s.cluster.Before = func(context.Context, *game.Submit) error {
		inside <- struct{}{}
		<-release
		return nil
	}
	const path = "/v1/hunts/maze/teams/red/submissions"
	done := make(chan response)
	go func() {
		done <- s.do(t, "POST", path, apitest.Organizer, `{"clue":"gate","answer":"x"}`)
	}()
	<-inside
	if a := s.do(t, "GET", "/v1/hunts", "", ""); a.status != 503 || a.code(t) != "overloaded" ||
		a.header.Get("Retry-After") == "" {
		t.Errorf("%d %s", a.status, a.body)
	}
	if !slices.Equal(refused, []string{"queue_full"}) {
		t.Errorf("the metrics recorded %q", refused)
	}
	for path, token := range map[string]string{"/livez": "", "/readyz": "", "/metrics": apitest.Admin} {
		if a := s.do(t, "GET", path, token, ""); a.status != 200 {
			t.Errorf("%s: %d", path, a.status)
		}
	}
	close(release)
	if a := <-done; a.status != 200 {
		t.Errorf("the one inside: %d %s", a.status, a.body)
	}
	if a := s.do(t, "GET", "/v1/hunts", "", ""); a.status != 200 {
		t.Errorf("after it: %d", a.status)
	}
}

func TestChecks(t *testing.T) {
	s := newServer(t)
	if a := s.do(t, "GET", "/readyz", "", ""); a.status != 200 || a.body != "ok\n" {
		t.Errorf("%d %q", a.status, a.body)
	}
	if a := s.do(t, "GET", "/readyz?verbose", "", ""); a.body != "[+]controller ok\n[+]disk ok\nok\n" {
		t.Errorf("%q", a.body)
	}
	s.cluster.Failing = "the last sync took 12s"
	if a := s.do(t, "GET", "/readyz", "", ""); a.status != 503 ||
		a.body != "[-]disk failed: the last sync took 12s\nfailed\n" {
		t.Errorf("%d %q", a.status, a.body)
	}
	if a := s.do(t, "HEAD", "/livez", "", ""); a.status != 200 {
		t.Errorf("HEAD: %d", a.status)
	}
}

// TestMetricsFromTheStart checks that every metric and fixed label value exists before the first
// request, and counts afterward.
func TestMetricsFromTheStart(t *testing.T) {
	s := newServer(t)
	before := s.do(t, "GET", "/metrics", apitest.Admin, "").body
	for _, want := range []string{
		`cairn_submissions_total{verdict="correct"} 0`, `cairn_submissions_total{verdict="incorrect"} 0`,
		`cairn_submissions_total{verdict="nudge"} 0`, `cairn_submissions_total{verdict="duplicate"} 0`,
		`cairn_submissions_total{verdict="already_solved"} 0`,
		`cairn_submission_duration_seconds_count{outcome="recorded"} 0`, `cairn_submission_duration_seconds_count{outcome="unknown"} 0`,
		`cairn_http_request_duration_seconds_count{code="201",method="POST",route="/v1/hunts"} 0`,
		`cairn_http_request_duration_seconds_count{code="200",method="POST",route="/v1/hunts/{hunt}/submissions:batch"} 0`,
		`cairn_board_cache_total{result="hit"} 0`,
	} {
		if !strings.Contains(before, want+"\n") {
			t.Errorf("missing at the start: %s", want)
		}
	}
	s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", apitest.Organizer, `{"clue":"gate","answer":"friend"}`)
	s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", apitest.Organizer, `{"clue":"nope","answer":"friend"}`)
	s.do(t, "GET", "/no/such/path", "", "")
	after := s.do(t, "GET", "/metrics", apitest.Admin, "").body
	for _, want := range []string{
		`cairn_submissions_total{verdict="correct"} 1`,
		`cairn_submission_duration_seconds_count{outcome="recorded"} 1`,
		`cairn_submission_duration_seconds_count{outcome="refused"} 1`,
		`cairn_http_request_duration_seconds_count{code="404",method="POST",route="/v1/hunts/{hunt}/teams/{team}/submissions"} 1`,
		`cairn_http_request_duration_seconds_count{code="404",method="other",route="other"} 1`,
	} {
		if !strings.Contains(after, want+"\n") {
			t.Errorf("missing afterwards: %s", want)
		}
	}
	if strings.Contains(after, "maze") || strings.Contains(after, "/no/such/path") {
		t.Error("an id or a path of a request became a label")
	}
}

// TestLongRequest checks that a Cairn-Timeout beyond the server's timeouts extends the
// connection's deadlines.
func TestLongRequest(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	const limit = 50 * time.Millisecond
	s.cluster.Before = func(ctx context.Context, _ *game.Submit) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(4 * limit): // a slow cluster
			return nil
		}
	}
	ts := httptest.NewUnstartedServer(nil)
	ts.Config = pipeline.Server("", s)
	ts.Config.ReadTimeout, ts.Config.WriteTimeout = limit, limit
	ts.Start()
	defer ts.Close()
	req, err := http.NewRequest("POST", ts.URL+"/v1/hunts/maze/teams/red/submissions", strings.NewReader(`{"clue":"gate","answer":"friend"}`))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+apitest.Organizer)
	req.Header.Set("Cairn-Timeout", "20s")
	resp, err := ts.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != 200 {
		body, _ := io.ReadAll(resp.Body)
		t.Errorf("%d %s", resp.StatusCode, body)
	}
}
