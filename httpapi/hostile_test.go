package httpapi_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/apitest"
	"cairn/httpapi/rest"
)

// TestAnswersDoNotGrow: nobody has a node keep much more in memory than he sent: what he does not
// read stays there.
func TestAnswersDoNotGrow(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	name := strings.Repeat("<", 12<<10)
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
	told := 0
	for path := "/v1/hunts/maze/teams/red/submissions?page_size=1000"; ; {
		var page rest.Submissions
		a := s.must(t, &page, "GET", path, apitest.Organizer, "")
		told += len(page.Submissions)
		if len(a.body) > 1<<20 {
			t.Fatalf("a page of %d bytes", len(a.body))
		}
		if page.NextPageToken == "" {
			break
		}
		path = "/v1/hunts/maze/teams/red/submissions?page_size=1000&page_token=" + page.NextPageToken
	}
	if told != many {
		t.Errorf("%d of %d answers are on the pages", told, many)
	}
}

// TestDismissedStreamEnds: whoever's token was revoked does not keep the place of a stream by
// sending nothing but ends of lines.
func TestDismissedStreamEnds(t *testing.T) {
	f := &fired{}
	s := newServer(t, func(c *httpapi.Config) { f.inner = c.Cluster; c.Cluster = f })
	s.withMaze(t)
	body, lines := io.Pipe()
	defer lines.Close()
	go io.WriteString(lines, "{}\n")
	resp, end := open(t, listen(t, s)+"/v1/hunts/maze/submissions:batch", apitest.Organizer, body)
	defer end()
	f.now.Store(true)
	go func() {
		_, err := io.WriteString(lines, `{"key":"k","team":"red","clue":"gate","answer":"a"}`+"\n")
		for ; err == nil; _, err = io.WriteString(lines, "\n") {
			time.Sleep(time.Millisecond)
		}
	}()
	told, err := io.ReadAll(resp.Body) // ends though the body does not
	if err != nil || !strings.Contains(string(told), "unauthenticated") {
		t.Errorf("%q, %v", told, err)
	}
}

// fired is a cluster that revokes every token at some moment.
type fired struct {
	inner
	now atomic.Bool
}

func (f *fired) Authenticate(ctx context.Context, token string) (*cluster.Principal, error) {
	if f.now.Load() {
		return nil, fsm.Errorf(fsm.Unauthenticated, "revoked")
	}
	return f.inner.Authenticate(ctx, token)
}

// asked notes how fresh it must know that a team's token holds.
type asked struct {
	inner
	fresh []engine.Consistency
}

func (a *asked) CheckTeam(ctx context.Context, p *cluster.Principal, c engine.Consistency) error {
	a.fresh = append(a.fresh, c)
	return a.inner.CheckTeam(ctx, p, c)
}

// TestFreshnessOfTokens: only a read that may be stale is answered to a token that was valid a
// moment ago: a submission says in vain that it may be stale.
func TestFreshnessOfTokens(t *testing.T) {
	a := &asked{}
	s := newServer(t, func(c *httpapi.Config) { a.inner = c.Cluster; c.Cluster = a })
	red, _ := s.withMaze(t)
	a.fresh = nil
	for _, query := range []string{"", "?consistency=stale", "?consistency=strong"} {
		s.must(t, nil, "GET", "/v1/hunts/maze/teams/red"+query, red, "")
	}
	for _, query := range []string{"", "?consistency=stale"} {
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions"+query, red, `{"clue":"gate","answer":"no"}`)
	}
	if want := []engine.Consistency{engine.Default, engine.Stale, engine.Default}; !slices.Equal(a.fresh, want) {
		t.Errorf("checked with %v, want %v", a.fresh, want)
	}
}
