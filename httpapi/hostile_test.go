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

	"cairn/cluster/engine"
	"cairn/cluster/game"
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

func (f *fired) Authenticate(ctx context.Context, token string) (*game.Principal, error) {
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
	for _, query := range []string{"", "?consistency=stale"} {
		s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions"+query, red, `{"clue":"gate","answer":"no"}`)
	}
	// Each GET checks the token and then reads the team.
	if want := []engine.Consistency{engine.Default, engine.Default, engine.Stale, engine.Stale, engine.Default, engine.Strong}; !slices.Equal(got, want) {
		t.Errorf("read with %v, want %v", got, want)
	}
}
