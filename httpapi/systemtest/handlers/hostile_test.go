package handlers

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestResponsesDoNotGrow checks that a client cannot make a node buffer much more than it sent.
func TestResponsesDoNotGrow(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	name := strings.Repeat("<", 6<<10)
	a := s.do(t, "POST", "/v1/hunts/maze/teams", "", `{"`+name+`":0}`, "Idempotency-Key", "x")
	if a.status != 400 || len(a.body) > 4<<10 {
		t.Errorf("an unknown field of %d bytes: %d, %d bytes", len(name), a.status, len(a.body))
	}
	if a := s.do(t, "POST", "/v1/hunts/maze/teams", "", `{"name":"`+strings.Repeat("x", 20<<10)+`"}`); a.status != 413 {
		t.Errorf("a stranger's large body: %d %.200s", a.status, a.body)
	}

	const many = 200
	for i := range many {
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red,
			fmt.Sprintf(`{"clue":"gate","answer":"%s%d"}`, strings.Repeat("<", 900), i), "Idempotency-Key", fmt.Sprint("k", i))
	}
	got := 0
	for path := "/v1/hunts/maze/teams/red/submissions?page_size=1000"; ; {
		var page rest.Submissions
		a := s.must(t, &page, "GET", path, apitest.Organizer, "")
		got += len(page.Submissions)
		if len(a.body) > 1<<20 {
			t.Fatalf("a page of %d bytes", len(a.body))
		}
		if page.NextPageToken == "" {
			break
		}
		path = "/v1/hunts/maze/teams/red/submissions?page_size=1000&page_token=" + page.NextPageToken
	}
	if got != many {
		t.Errorf("%d of %d answers are on the pages", got, many)
	}
}

// TestRevokedStreamEnds checks that a client with a revoked token cannot keep a stream's slot by
// sending blank lines.
func TestRevokedStreamEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &revoking{}
		s := newServer(t, func(c *httpapi.Config) {
			f.inner = c.Cluster
			c.Cluster = f
		})
		s.withMaze(t)
		body, lines := io.Pipe()
		var sender sync.WaitGroup
		defer sender.Wait()
		defer lines.Close()
		sender.Go(func() {
			_, err := io.WriteString(lines, batchLine("k", "red", "gate", "a"))
			f.now.Store(true)
			for ; err == nil; _, err = io.WriteString(lines, "\n") {
				time.Sleep(time.Second)
			}
		})
		w := httptest.NewRecorder()
		postBatch(s, w, body, -1, "") // the response ends although the request does not
		if w.Code != 401 || s.cluster.Calls("Submit") > 0 {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}

// revoking is a cluster that can be made to reject every token.
type revoking struct {
	inner
	now atomic.Bool
}

func (f *revoking) Authenticate(ctx context.Context, token string) (*access.Principal, error) {
	if f.now.Load() {
		return nil, fsm.Errorf(fsm.Unauthenticated, "revoked")
	}
	return f.inner.Authenticate(ctx, token)
}

// TestTokenCheckConsistency checks that only a stale read accepts a stale check of a
// team's token. A submission needs no read at all, whatever its query says.
func TestTokenCheckConsistency(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	var got []engine.Consistency
	s.cluster.OnRead = func(c engine.Consistency, resp []byte) []byte {
		got = append(got, c)
		return resp
	}
	for _, query := range []string{"", "?consistency=stale", "?consistency=strong"} {
		s.must(t, nil, "GET", "/v1/hunts/maze/teams/red"+query, red, "")
	}
	for query, status := range map[string]int{"": 200, "?consistency=stale": 400} {
		s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions"+query, red, `{"clue":"gate","answer":"no"}`).
			is(t, status, "a submission"+query)
	}
	// Each GET checks the token and then reads the team.
	want := []engine.Consistency{
		engine.Default, engine.Default, engine.Stale, engine.Stale, engine.Default, engine.Strong,
	}
	if !slices.Equal(got, want) {
		t.Errorf("read with %v, want %v", got, want)
	}
}
