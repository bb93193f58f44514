package handlers

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (s *server) award(t *testing.T, team string, points int) {
	t.Helper()
	s.must(t, nil, "POST", teamsPath+"/"+team+"/adjustments", apitest.Organizer, fmt.Sprintf(`{"kind":"points","value":%d,"reason":"test"}`, points))
}

// TestIncludeAll reads a leaderboard in every way that has its own code: from the cached head, from
// the cached whole, and from the partitions, each in pages of every size.
func TestIncludeAll(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for _, id := range []string{"minus", "idle", "hidden", "even"} {
		s.team(t, "maze", id)
	}
	s.must(t, nil, "POST", teamsPath, apitest.Organizer, `{"id":"tester","name":"Tester","kind":"test","division":"staff"}`)
	for id, patch := range map[string]string{
		"hidden": `{"status":"hidden","division":"secret"}`, "idle": `{"division":"kids"}`, "minus": `{"division":"kids"}`, "red": `{"division":"adults"}`, "blue": `{"division":"aliens"}`,
	} {
		s.must(t, nil, "PATCH", teamsPath+"/"+id, apitest.Organizer, patch)
	}
	s.answer(t, "red", red, "gate", "friend")
	s.award(t, "minus", -5)
	s.award(t, "even", 3)
	s.award(t, "even", -3)
	for query, want := range map[string]string{
		"":                          "1:red 2:minus",
		"include=all":               "1:red 2:blue 2:even 2:idle 5:minus",
		"include=all&division=kids": "1:idle 2:minus",
	} {
		for _, paging := range []string{"&paginate=false", "&page_size=1", "&page_size=2", "&page_size=3", ""} {
			for token, consistency := range map[string]string{"": "", apitest.Organizer: "&consistency=strong"} {
				var rows []string
				for next, first := "", true; first || next != ""; first = false {
					var page rest.Leaderboard
					s.must(t, &page, "GET", boardPath+"?"+query+paging+consistency+"&page_token="+next, token, "")
					for _, row := range page.Leaderboard {
						rows = append(rows, fmt.Sprintf("%d:%s", row.Rank, row.Team))
					}
					next = page.NextPageToken
					if fmt.Sprint(page.Divisions) != "[adults aliens kids]" {
						t.Errorf("%s%s%s: divisions %v", query, paging, consistency, page.Divisions)
					}
				}
				if got := strings.Join(rows, " "); got != want {
					t.Errorf("%s%s%s: %s, want %s", query, paging, consistency, got, want)
				}
			}
		}
	}
	for _, query := range []string{
		"?include=some", "?paginate=false&page_size=1", "/history?top=0", "/history?top=21",
	} {
		if a := s.do(t, "GET", boardPath+query, "", ""); a.code(t) != "invalid" {
			t.Errorf("%s: %s", query, a.body)
		}
	}
}

// scores returns each team's scores in the current history, and checks that they end at its row.
func (s *server) scores(t *testing.T, query string) (out []string) {
	t.Helper()
	time.Sleep(time.Second) // the cache expires
	var h rest.History
	var board rest.Leaderboard
	s.must(t, &h, "GET", boardPath+"/history"+query, "", "")
	s.must(t, &board, "GET", boardPath+strings.Replace(query, "top=", "page_size=", 1), "", "")
	for i, team := range h.History {
		line, last := string(team.Team), rest.ScorePoint{}
		for _, p := range team.Points {
			if p.At < last.At {
				t.Errorf("the points of %s are out of order", team.Team)
			}
			line, last = fmt.Sprint(line, " ", p.Score), p
		}
		if row := board.Leaderboard[i]; row.Team != team.Team || row.Score != last.Score {
			t.Errorf("the history %s does not end at the row %+v", line, row)
		}
		out = append(out, line)
	}
	return out
}

func TestHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		red, blue := s.withMaze(t)
		expect := func(query, want string) {
			t.Helper()
			if got := strings.Join(s.scores(t, query), ", "); got != want {
				t.Errorf("history%s: %s, want %s", query, got, want)
			}
		}
		expect("", "")
		s.must(t, nil, "PATCH", teamsPath+"/blue", apitest.Organizer, `{"division":"kids"}`)
		s.must(t, nil, "POST", teamsPath+"/red/hints", red, `{"clue":"gate","hint":"h1"}`)
		s.answer(t, "red", red, "gate", "enemy")
		s.answer(t, "blue", blue, "door", "open")
		expect("", "blue 5, red -2")
		s.answer(t, "red", red, "gate", "friend")
		expect("", "red -2 8, blue 5")
		expect("?top=1", "red -2 8")
		expect("?division=kids", "blue 5")

		for range 500 {
			s.award(t, "blue", 1)
		}
		if points := strings.Fields(s.scores(t, "")[0])[1:]; len(points) != 200 || points[0] != "5" {
			t.Errorf("%d points, beginning with %s", len(points), points[0])
		}
		reads := s.cluster.Calls("Read")
		for top := range 20 {
			s.must(t, nil, "GET", fmt.Sprint(boardPath, "/history?top=", top+1), "", "")
		}
		if n := s.cluster.Calls("Read") - reads; n != 0 {
			t.Errorf("%d reads for a cached history", n)
		}
	})
}

// TestHistoryIsServedWithLeaderboard makes the reads of the teams' scores fail or hang, while the leaderboard works.
func TestHistoryIsServedWithLeaderboard(t *testing.T) {
	for name, fault := range map[string]func() error{
		"shed": func() error { return fsm.Errorf(fsm.Overloaded, "the request was shed") },
		"slow": func() error {
			time.Sleep(20 * time.Second)
			return nil
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			defer time.Sleep(time.Minute) // a shared read continues after its requests have ended
			s := newServer(t)
			s.withMaze(t)
			var failing atomic.Bool
			s.cluster.Fault = func(op string) error {
				if op == "Read" && failing.Load() {
					return fault()
				}
				return nil
			}
			expect := func(approximate bool, want string) {
				t.Helper()
				failing.Store(approximate)
				got := strings.Join(s.scores(t, ""), ", ")
				var h rest.History
				s.must(t, &h, "GET", boardPath+"/history", "", "")
				if got != want || h.Approximate != approximate {
					t.Errorf("%s: %s, approximate: %t; want %s", name, got, h.Approximate, want)
				}
				failing.Store(false)
				time.Sleep(time.Minute)
			}

			s.award(t, "red", 1)
			s.award(t, "red", 2)
			expect(true, "red 3")
			expect(false, "red 1 3")

			s.award(t, "red", 4)
			s.award(t, "red", 8)
			s.award(t, "blue", 20)
			expect(true, "blue 20, red 1 3 15")
			expect(false, "blue 20, red 1 3 7 15")
		})
	}
}

// A client may send an idempotency key with every request, but a read has no attempt that could have been applied.
func TestFailedReadMentionsNoKey(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.cluster.Fault = func(string) error { return fsm.Errorf(fsm.Unavailable, "the partition has no quorum") }

	a := s.do(t, "GET", boardPath+"/history", "", "", rest.KeyHeader, "k")
	if a.status != 503 || strings.Contains(a.body, rest.KeyHeader) {
		t.Errorf("%d %s", a.status, a.body)
	}
}

func TestHistoryWithLatePenalty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		now := apitest.Start
		s.cluster.Clock = func() fsm.Time { return now }
		clock := `"clock": {"start": "team", "limit": "1h", "late_penalty": {"points": 3, "per": "10m"}}, "title"`
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(maze, `"title"`, clock, 1))
		red := s.team(t, "maze", "red")
		s.must(t, nil, "POST", teamsPath+"/red/start", red, "{}")
		s.answer(t, "red", red, "gate", "friend")
		now += fsm.Time((75 * time.Minute).Microseconds())
		s.answer(t, "red", red, "core", "heart")
		late := s.scores(t, "")
		s.must(t, nil, "PATCH", teamsPath+"/red", apitest.Organizer, `{"time_limit":"2h"}`)
		if got := fmt.Sprint(late, s.scores(t, "")); got != "[red 10 24] [red 10 30]" {
			t.Errorf("before and after a longer limit: %s", got)
		}
	})
}
