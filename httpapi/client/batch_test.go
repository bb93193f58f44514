package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// batchLines is the number of lines that guesses returns.
const batchLines = 2000

// guesses returns submissions of one team.
func guesses() []rest.BatchLine {
	lines := make([]rest.BatchLine, batchLines)
	for i := range lines {
		lines[i] = rest.BatchLine{Key: fmt.Sprint(i), Team: "red", Clue: "gate", Answer: fmt.Sprintf("guess %d", i)}
	}
	return lines
}

// withRed returns a node with one hunt and team, and a client that tries a dead address first.
func withRed(t *testing.T) (*apitest.Cluster, *client.Client) {
	t.Helper()
	ctx := context.Background()
	fake, addr := node(t)
	c := dial(t, addr)
	if _, err := client.Call(ctx, c, rest.CreateHunt, nil, []byte(maze)); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Call(ctx, c, rest.CreateTeam, rest.HuntPath{Hunt: "maze"},
		rest.NewTeam{ID: "red", Name: "Red"}); err != nil {
		t.Fatal(err)
	}
	return fake, dial(t, deadAddress(t), addr)
}

// TestBatchAll checks that the reachable node returns a result for every line, in order.
func TestBatchAll(t *testing.T) {
	ctx := context.Background()
	_, c := withRed(t)
	got := 0
	_, err := c.SubmitBatch(ctx, "maze", guesses(), func(_ int, r rest.BatchResult) error {
		if r.Error != nil || r.LineKey != fmt.Sprint(got) {
			t.Fatalf("answer %d: %+v", got, r)
		}
		got++
		return nil
	})
	if got != batchLines || err != nil {
		t.Errorf("%d answers, %v", got, err)
	}
}

// TestBatchRequests checks that each request has a Content-Length within nginx's default limit,
// and that all share one connection.
func TestBatchRequests(t *testing.T) {
	fake, _ := withRed(t)
	h := httpapi.New(httpapi.Config{Cluster: fake})
	var from sync.Map
	ts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		from.Store(r.RemoteAddr, true)
		if r.ContentLength <= 0 || r.ContentLength > 1<<20 {
			t.Errorf("Content-Length is %d", r.ContentLength)
		}
		h.ServeHTTP(w, r)
	}))
	defer ts.Close()
	lines := slices.Repeat([]rest.BatchLine{
		{Key: "k", Team: "red", Clue: "gate", Answer: strings.Repeat("🧭", 1000)},
	}, 600)
	for i := range lines {
		lines[i].Team = fsm.TeamID(fmt.Sprint("t", i))
	}
	got, connections := 0, 0
	_, err := dial(t, ts.URL).SubmitBatch(t.Context(), "maze", lines,
		func(int, rest.BatchResult) error { got++; return nil })
	for range from.Range {
		connections++
	}
	if got != len(lines) || connections != 1 || err != nil {
		t.Errorf("%d results over %d connections, %v", got, connections, err)
	}
}

// TestBatchOrderAcrossRequests checks that no request follows one with a timestamped line that
// must be retried, which would reorder the team's submissions.
func TestBatchOrderAcrossRequests(t *testing.T) {
	fake, c := withRed(t)
	var judged atomic.Int64
	fake.Before = func(_ context.Context, in *game.Submit) error {
		if in.Key == "0" {
			return fsm.Errorf(fsm.Unavailable, "an election")
		}
		judged.Add(1)
		return nil
	}
	lines := guesses()
	for i := range lines {
		lines[i].At = new(apitest.Start)
	}
	for _, c.Attempts = range []int{1, 3} {
		_, err := c.SubmitBatch(t.Context(), "maze", lines, func(int, rest.BatchResult) error { return nil })
		if fsm.KindOf(err) != fsm.Unavailable || judged.Load() > 0 {
			t.Errorf("%d later lines were judged, %v", judged.Load(), err)
		}
	}
}

// TestBatchCallbackError checks that an error from result ends the batch and is returned.
func TestBatchCallbackError(t *testing.T) {
	ctx := context.Background()
	_, c := withRed(t)
	enough := errors.New("enough")
	_, err := c.SubmitBatch(ctx, "maze", guesses(), func(int, rest.BatchResult) error { return enough })
	if !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
}

// TestBatchRejected checks the error when a whole request is rejected.
func TestBatchRejected(t *testing.T) {
	ctx := context.Background()
	_, c := withRed(t)
	_, err := c.SubmitBatch(ctx, "nowhere", guesses(), func(int, rest.BatchResult) error { return nil })
	if fsm.KindOf(err) != fsm.NotFound {
		t.Errorf("got %v", err)
	}
}

// TestBatchCancelled checks that canceling ctx ends the batch with an unknown outcome.
func TestBatchCancelled(t *testing.T) {
	fake, c := withRed(t)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	fake.Before = func(context.Context, *game.Submit) error {
		cancel()
		<-t.Context().Done()
		return nil
	}
	_, err := c.SubmitBatch(ctx, "maze", guesses(), nil)
	if !errors.Is(err, context.Canceled) || !errors.Is(err, client.ErrLost) {
		t.Errorf("got %v", err)
	}
}

// TestBatchNodeDies checks that with one attempt a broken response is ErrLost, even after some results.
func TestBatchNodeDies(t *testing.T) {
	ctx := context.Background()
	fake, _ := withRed(t)
	ts := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: fake}))
	defer ts.Close()
	dying := dial(t, ts.URL)
	dying.Attempts = 1
	fake.Before = func(_ context.Context, in *game.Submit) error {
		if in.Key == "10" {
			ts.CloseClientConnections()
		}
		return nil
	}
	got := 0
	_, err := dying.SubmitBatch(ctx, "maze", guesses(), func(int, rest.BatchResult) error { got++; return nil })
	if !errors.Is(err, client.ErrLost) || got == batchLines {
		t.Errorf("%d answers, %v", got, err)
	}
}

// TestBatchUnreachable: lines that reached no node are not reported as lost.
func TestBatchUnreachable(t *testing.T) {
	c := dial(t, deadAddress(t))
	c.Attempts = 2
	_, err := c.SubmitBatch(t.Context(), "maze", guesses(), nil)
	if !errors.Is(err, client.ErrUnreachable) {
		t.Errorf("got %v", err)
	}
}

// TestBatchLineRejected checks that with one attempt a line's error is its result, with its retry delay.
func TestBatchLineRejected(t *testing.T) {
	ctx := context.Background()
	fake, c := withRed(t)
	fake.Before = func(context.Context, *game.Submit) error {
		return &fsm.Error{Kind: fsm.Overloaded, Msg: "full", After: 20 * time.Millisecond}
	}
	defer func() { fake.Before = nil }()
	c.Attempts = 1
	_, err := c.SubmitBatch(ctx, "maze",
		[]rest.BatchLine{{Key: "z", Team: "red", Clue: "gate", Answer: "x"}}, func(_ int, r rest.BatchResult) error {
			e := client.ProblemError(r.Error)
			if e.Kind != fsm.Overloaded || e.Msg != "full" || e.After != 20*time.Millisecond {
				t.Errorf("got %+v", e)
			}
			return nil
		})
	if err != nil {
		t.Error(err)
	}
}

// frozen is a transport that accepts requests and never responds, like a node that lost power. It
// records the hosts contacted.
type frozen struct{ asked []string }

func (f *frozen) RoundTrip(r *http.Request) (*http.Response, error) {
	f.asked = append(f.asked, r.URL.Host)
	httptrace.ContextClientTrace(r.Context()).GotConn(httptrace.GotConnInfo{})
	go io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return nil, context.Cause(r.Context())
}

// TestBatchFrozen checks that a silent node with outstanding results times out, and that the next
// attempt goes to another node.
func TestBatchFrozen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &frozen{}
		c := &client.Client{Addrs: []string{"http://one", "http://two"}, HTTP: &http.Client{Transport: f}}
		c.Attempts = 2
		_, err := c.SubmitBatch(t.Context(), "maze", guesses(), nil)
		if !errors.Is(err, client.ErrLost) || !strings.Contains(err.Error(), "silent") {
			t.Errorf("got %v", err)
		}
		if !slices.Equal(f.asked, []string{"one", "two"}) {
			t.Errorf("asked %v", f.asked)
		}
	})
}

// TestBatchSlowCaller checks that time spent in the caller does not count toward the timeout.
func TestBatchSlowCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &client.Client{Addrs: []string{"http://one"}, HTTP: &http.Client{Transport: echo{}}}
		_, err := c.SubmitBatch(t.Context(), "maze", guesses()[:3], func(int, rest.BatchResult) error {
			time.Sleep(time.Minute)
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// echo responds to each line with the line itself.
type echo struct{}

func (echo) RoundTrip(r *http.Request) (*http.Response, error) {
	httptrace.ContextClientTrace(r.Context()).GotConn(httptrace.GotConnInfo{})
	return &http.Response{StatusCode: http.StatusOK, Body: r.Body, Request: r}, nil
}
