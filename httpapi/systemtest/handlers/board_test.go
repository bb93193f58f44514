package handlers

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// slowBoard counts and gates the reads of all partitions.
type slowBoard struct{ asked atomic.Int64 }

func withSlowBoard(t *testing.T, gate func() error) (*server, *slowBoard) {
	s, b := newServer(t), &slowBoard{}
	s.withMaze(t)
	s.cluster.Fault = func(op string) error {
		if op != "Scatter" {
			return nil
		}
		b.asked.Add(1)
		return gate()
	}
	return s, b
}

const boardPath = "/v1/hunts/maze/leaderboard"

// TestBoardIsAtMostASecondOld checks that a default leaderboard is fetched at most once a second,
// and an organizer's strong one every time.
func TestBoardIsAtMostASecondOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, b := withSlowBoard(t, func() error { return nil })
		solve := func(team string) {
			s.must(t, nil, "POST", "/v1/hunts/maze/teams/"+team+"/submissions", apitest.Organizer, `{"clue":"gate","answer":"friend"}`)
		}
		has := func(path, team string) bool {
			return strings.Contains(s.must(t, nil, "GET", path, "", "").body, team)
		}
		solve("red")
		if !has(boardPath, "red") || b.asked.Load() != 1 {
			t.Fatal("the first board")
		}
		solve("blue")
		if has(boardPath, "blue") || b.asked.Load() != 1 {
			t.Error("the leaderboard was not cached")
		}
		if !strings.Contains(s.must(t, nil, "GET", boardPath+"?consistency=strong", apitest.Organizer, "").body,
			"blue") || b.asked.Load() != 2 {
			t.Error("a strong read was served from the cache")
		}
		<-time.After(time.Second) // virtual time
		if !has(boardPath, "blue") || b.asked.Load() != 3 {
			t.Error("the board is more than a second old")
		}
		// A recreated hunt does not share the cache entry.
		s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
		s.withMaze(t)
		if has(boardPath, "red") {
			t.Error("the leaderboard of a deleted incarnation was served")
		}
	})
}

// Only a page that the node keeps is compressed, so a response shows whether it takes memory.
func TestEmptyPageIsNotCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := withSlowBoard(t, func() error { return nil })
		division := func(i int) string { return fmt.Sprintf("d%049d", i) }
		for i := range 30 {
			id := fmt.Sprint("team-", i)
			team := fmt.Sprintf(`{"id":%q,"name":"Team","division":%q}`, id, division(i))
			s.must(t, nil, "POST", "/v1/hunts/maze/teams", apitest.Organizer, team)
			s.must(t, nil, "POST", "/v1/hunts/maze/teams/"+id+"/submissions", apitest.Organizer,
				`{"clue":"gate","answer":"friend"}`)
		}

		s.must(t, nil, "POST", "/v1/hunts/maze/teams", apitest.Organizer, `{"name":"Team","division":"idle"}`)

		for name, want := range map[string]string{division(0): "gzip", "idle": ""} {
			page := s.must(t, nil, "GET", boardPath+"?division="+name, "", "", "Accept-Encoding", "gzip")
			if got := page.header.Get("Content-Encoding"); got != want {
				t.Errorf("the page of %s has the encoding %q, want %q", name, got, want)
			}
		}
	})
}

// TestBoardUnchanged checks conditional requests and compression.
func TestBoardUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := withSlowBoard(t, func() error { return nil })
		for i := range 30 {
			id := fmt.Sprint("team-", i)
			s.must(t, nil, "POST", "/v1/hunts/maze/teams", apitest.Organizer, `{"id":"`+id+`","name":"`+id+`"}`, "Idempotency-Key", id)
			s.must(t, nil, "POST", "/v1/hunts/maze/teams/"+id+"/submissions", apitest.Organizer, `{"clue":"gate","answer":"friend"}`)
		}
		path := boardPath + "?page_size=20" // not the last page
		first := s.must(t, nil, "GET", path, "", "")
		tag := first.header.Get("ETag")
		<-time.After(2 * time.Second) // the cache entry expires
		if a := s.do(t, "GET", path, "", "", "If-None-Match", tag); a.status != 304 || a.body != "" ||
			a.header.Get("ETag") != tag {
			t.Errorf("with the tag of an unchanged page: %d %q, ETag %s", a.status, a.body, a.header.Get("ETag"))
		}
		compressed := s.must(t, nil, "GET", path, "", "", "Accept-Encoding", "br, gzip")
		r, err := gzip.NewReader(strings.NewReader(compressed.body))
		if err != nil {
			t.Fatal(err)
		}
		if plain, err := io.ReadAll(r); err != nil || string(plain) != first.body ||
			len(compressed.body) > len(plain)/2 || compressed.header.Get("Content-Encoding") != "gzip" {
			t.Errorf("compressed: %d bytes of %d, %v, %v",
				len(compressed.body), len(first.body), compressed.header, err)
		}
		s.must(t, nil, "PATCH", "/v1/hunts/maze/teams/team-0", apitest.Organizer, `{"name":"Ravens"}`)
		<-time.After(2 * time.Second)
		if a := s.must(t, nil, "GET", path, "", "", "If-None-Match", tag); a.header.Get("ETag") == tag {
			t.Errorf("after a solve: %s, ETag %s", a.body, a.header.Get("ETag"))
		}
	})
}

// TestBoardIsMadeOnceForMany checks that concurrent requests share one fetch, which survives the
// timeout of any of them.
func TestBoardIsMadeOnceForMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		s, b := withSlowBoard(t, func() error { <-release; return nil })
		var wg sync.WaitGroup
		var fine, gaveUp atomic.Int64
		ask := func(timeout string) {
			switch s.do(t, "GET", boardPath, "", "", "Cairn-Timeout", timeout).status {
			case 200:
				fine.Add(1)
			case 503:
				gaveUp.Add(1)
			}
		}
		wg.Go(func() { ask("100ms") })
		synctest.Wait() // the request that started the fetch times out first
		for i := range 49 {
			wg.Go(func() { ask([]string{"10s", "100ms"}[i%2]) })
		}
		<-time.After(500 * time.Millisecond) // half of them time out
		close(release)
		wg.Wait()
		if b.asked.Load() != 1 || fine.Load() != 25 || gaveUp.Load() != 25 {
			t.Errorf("asked %d times; %d got it, %d gave up", b.asked.Load(), fine.Load(), gaveUp.Load())
		}
	})
}

// TestBoardFailureIsNotKept checks that an error is not cached.
func TestBoardFailureIsNotKept(t *testing.T) {
	fail := true
	s, _ := withSlowBoard(t, func() error {
		if fail {
			return errGone
		}
		return nil
	})
	if a := s.do(t, "GET", boardPath, "", ""); a.status != 500 {
		t.Errorf("%d %s", a.status, a.body)
	}
	fail = false
	if a := s.do(t, "GET", boardPath, "", ""); a.status != 200 {
		t.Errorf("%d %s", a.status, a.body)
	}
}

// TestOldFetchIsNotJoined checks that a request does not join a fetch that began more than a
// second ago.
func TestOldFetchIsNotJoined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		s, b := withSlowBoard(t, func() error { <-release; return nil })
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() { s.must(t, nil, "GET", boardPath, "", "") })
			<-time.After(700 * time.Millisecond) // virtual time
		}
		close(release)
		wg.Wait()
		if n := b.asked.Load(); n != 2 {
			t.Errorf("three requests 700 ms apart asked %d times, want 2", n)
		}
	})
}

// rankTeams adds n teams with a solve, in two divisions and with many ties.
func (s *server) rankTeams(t *testing.T, n int) {
	t.Helper()
	s.edit(t, `"ranking": ["points"]`)
	for i := range n {
		id := fmt.Sprint("team-", i)
		s.must(t, nil, "POST", teamsPath, apitest.Organizer, fmt.Sprintf(`{"id":%q,"name":"<T>","division":"d%d"}`, id, i%2))
		for _, body := range []string{`{"clue":"gate","answer":"friend"}`, `{"clue":"door","answer":"open"}`}[:1+i%3/2] {
			s.must(t, nil, "POST", teamsPath+"/"+id+"/submissions", apitest.Organizer, body)
		}
	}
}

// TestCachedPages checks that no query bypasses the cache, and that pages cut from
// it equal those that the partitions compute.
func TestCachedPages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, b := withSlowBoard(t, func() error { return nil })
		s.rankTeams(t, 230)
		b.asked.Store(0)
		queries := []string{"paginate=false", "paginate=false&division=d1"}
		for _, size := range []string{"1", "7", "100", "115", "230", "1000"} {
			queries = append(queries, "page_size="+size, "division=d0&page_size="+size)
		}
		var direct int64
		for _, query := range queries {
			for path := boardPath + "?" + query; ; {
				var page rest.Leaderboard
				want := s.must(t, &page, "GET", path+"&consistency=strong", apitest.Organizer, "").body
				direct++
				if canonical, _ := json.Marshal(page); string(canonical)+"\n" != want {
					t.Fatalf("%s is not the encoding of a rest.Leaderboard:\n%s", path, want)
				}
				for _, consistency := range []string{"", "stale"} {
					if got := s.must(t, nil, "GET", path+"&consistency="+consistency, "", "").body; got != want {
						t.Fatalf("%s, consistency %q:\n got %s\nwant %s", path, consistency, got, want)
					}
				}
				if page.NextPageToken == "" {
					break
				}
				path = boardPath + "?" + query + "&page_token=" + page.NextPageToken
			}
		}
		if n := b.asked.Load() - direct; n != 1 {
			t.Errorf("anonymous requests read the partitions %d times in one second, want 1", n)
		}
	})
}

// TestTeamsShareStrongReads checks that teams' strong reads of a whole leaderboard
// are current, but reach the partitions only once a second.
func TestTeamsShareStrongReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, b := withSlowBoard(t, func() error { return nil })
		token := s.team(t, "maze", "green")
		s.must(t, nil, "GET", boardPath+"?paginate=false", "", "")
		s.must(t, nil, "POST", teamsPath+"/green/submissions", token, `{"clue":"gate","answer":"friend"}`)
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				a := s.do(t, "GET", boardPath+"?paginate=false&consistency=strong", token, "")
				if !strings.Contains(a.body, "green") {
					t.Errorf("%d %s", a.status, a.body)
				}
			})
			wg.Go(func() { s.must(t, nil, "GET", teamsPath+"/green?rank=true", token, "") })
		}
		wg.Wait()
		if n := b.asked.Load(); n != 2 {
			t.Errorf("%d reads of the partitions, want 2", n)
		}
		s.must(t, nil, "POST", teamsPath+"/green/token", apitest.Organizer, "")
		if a := s.do(t, "GET", boardPath+"?consistency=strong", token, ""); a.status != 401 {
			t.Errorf("with a revoked token: %d", a.status)
		}
	})
}

func TestPageTokenOfAnotherRanking(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.rankTeams(t, 5)
	var page rest.Leaderboard
	s.must(t, &page, "GET", boardPath+"?page_size=2", "", "")
	next := boardPath + "?page_token=" + page.NextPageToken
	s.edit(t, `"ranking": ["points"], "registration": "open"`)
	s.must(t, nil, "GET", next, "", "")
	s.edit(t, `"ranking": ["solves"]`)
	if a := s.do(t, "GET", next, "", ""); a.status != 400 {
		t.Errorf("after an edit of the ranking: %d %s", a.status, a.body)
	}
}

// TestAsOfFollowsScoreChanges checks that as_of covers hints, adjustments and their
// reversal, on the first page and on a division's board.
func TestAsOfFollowsScoreChanges(t *testing.T) {
	s, _, advance := newCave(t)
	s.must(t, nil, "PATCH", cavers, apitest.Organizer, `{"division":"x"}`)
	s.must(t, nil, "POST", "/v1/hunts/cave/teams", apitest.Organizer, `{"name":"X","division":"x","kind":"test"}`)
	for i, step := range []struct{ method, path, body string }{
		{"POST", "/hints", `{"clue":"pool","hint":"now"}`},
		{"POST", "/adjustments", `{"kind":"points","value":7,"reason":"costume"}`},
		{"DELETE", "/adjustments/1", ""},
	} {
		advance(time.Minute)
		s.must(t, nil, step.method, cavers+step.path, apitest.Organizer, step.body)
		for _, division := range []string{"", "&division=x"} {
			var b rest.Leaderboard
			a := s.must(t, &b, "GET", "/v1/hunts/cave/leaderboard?consistency=strong"+division, apitest.Organizer, "")
			if want := afterStart(time.Duration(i+1) * time.Minute); b.AsOf == nil || *b.AsOf != want {
				t.Errorf("after %s %s: %s, want as_of %v", step.method, step.path, a.body, want)
			}
		}
	}
}

func TestDivisionRank(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"d","public":true,"ranking":["points"],"clues":[{"id":"a","answers":["x"]}]}`)
	const path = "/v1/hunts/d/teams/"
	teams := []struct {
		id, division               string
		points, rank, divisionRank int
	}{
		{"a", "", 9, 1, 0},
		{"b", "old", 8, 2, 1},
		{"c", "young", 7, 3, 1},
		{"d", "young", 7, 3, 1},
		{"e", "old", 6, 5, 2},
		{"f", "young", 5, 6, 3},
		{"unlisted", "young", 0, 0, 0},
	}
	tokens := map[string]string{}
	for _, team := range teams {
		tokens[team.id] = s.team(t, "d", team.id)
		s.must(t, nil, "PATCH", path+team.id, apitest.Organizer, fmt.Sprintf(`{"division":%q}`, team.division))
		if team.points > 0 {
			s.must(t, nil, "POST", path+team.id+"/adjustments", apitest.Organizer, fmt.Sprintf(`{"kind":"points","value":%d,"reason":"bonus"}`, team.points))
		}
	}
	for _, want := range teams {
		for _, token := range []string{tokens[want.id], apitest.Organizer} {
			var got rest.Team
			s.must(t, &got, "GET", path+want.id+"?rank=true", token, "")
			if got.Rank != want.rank || got.DivisionRank != want.divisionRank {
				t.Errorf("got ranks %d and %d, want %+v", got.Rank, got.DivisionRank, want)
			}
		}
	}
}
