package handlers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func overBothProtocols(t *testing.T, test func(t *testing.T, s *pipeServer, red, blue string)) {
	for _, major := range []int{1, 2} {
		t.Run(fmt.Sprint("HTTP", major), func(t *testing.T) { withStreams(t, major, test) })
	}
}

// TestEventsByRole checks who gets which event, on streams that outlive all of the server's timeouts.
func TestEventsByRole(t *testing.T) {
	overBothProtocols(t, func(t *testing.T, s *pipeServer, red, blue string) {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
		phone, teammate, rival := s.subscribe(red, ""), s.subscribe(red, ""), s.subscribe(blue, "")
		organizer := s.subscribe(apitest.OfMaze, "")
		spectator := s.subscribe("", "")
		foreign := s.subscribe(s.team(t, "lake", "red"), "")
		all := []*subscriber{phone, teammate, rival, organizer, spectator, foreign}
		if h := phone.resp.Header; h.Get("Content-Type") != "text/event-stream" || h.Get("X-Accel-Buffering") != "no" {
			t.Errorf("headers: %v", h)
		}
		time.Sleep(2*time.Minute + time.Second)
		for _, sub := range all {
			sub.expect("hunt open")
			if comments := strings.Count(sub.received.String(), ":\n\n"); comments != 9 {
				t.Errorf("%d comments in two minutes, want one at once and one every 15 s", comments)
			}
		}
		reads := s.cluster.Calls("Read")
		s.answer(t, "red", red, "gate", "enemy")
		s.answer(t, "red", red, "gate", "friend")
		phone.expect("team 2 incorrect", "team 3 correct")
		teammate.expect("team 2 incorrect", "team 3 correct")
		organizer.expect("submission red 2 incorrect", "submission red 3 correct")
		if n := s.cluster.Calls("Read") - reads; n != 0 {
			t.Errorf("delivery took %d linearizable reads", n)
		}
		s.must(t, nil, "POST", "/v1/hunts/maze/state", apitest.Organizer, `{"state":"paused"}`)
		for _, sub := range all {
			sub.expect("hunt paused")
			if rows := sub.boards[len(sub.boards)-1].Leaderboard; len(rows) != 1 || rows[0].Score != 10 {
				t.Errorf("the last leaderboard is %+v", rows)
			}
			sub.close()
		}
		if open, closed := s.metric(t, "cairn_event_streams"), s.metric(t, `cairn_event_streams_closed_total{reason="client"}`); open != "0" || closed != "6" {
			t.Errorf("%s streams open and %s closed by their client", open, closed)
		}
	})
}

// A console reads nothing unless its stream reports a change, so every change of a team must be reported.
func TestProgressEvents(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		organizer, rival, spectator := s.subscribe(apitest.OfMaze, ""), s.subscribe(blue, ""), s.subscribe("", "")
		const team = "/v1/hunts/maze/teams/red"
		changed := rest.ProgressEvent{Team: "red"}
		for _, step := range []struct {
			method, path, token, body string
			want                      rest.ProgressEvent
		}{
			{"POST", "/v1/hunts/maze/join", "", `{"code":"` + s.joinCode(t, "maze", "red") + `"}`, changed},
			{"POST", team + "/submissions", red, `{"clue":"door","answer":"a"}`, rest.ProgressEvent{Team: "red", Clue: "door", Attempts: 1}},
			{"POST", team + "/submissions", red, `{"clue":"door","answer":"b"}`, changed}, // the last attempt
			{"POST", team + "/hints", red, `{"clue":"gate","hint":"h1"}`, changed},
			{"POST", team + "/submissions", red, `{"clue":"gate","answer":"friend"}`, changed},
			{"POST", team + "/skips", red, `{"clue":"door"}`, changed},
			{"POST", team + "/adjustments", apitest.OfMaze, `{"kind":"points","value":5,"reason":"r"}`, changed},
			{"PATCH", team, apitest.OfMaze, `{"name":"Crimson"}`, changed},
			{"POST", "/v1/hunts/maze/teams", apitest.OfMaze, `{"id":"new","name":"New"}`, rest.ProgressEvent{Team: "new"}},
		} {
			s.must(t, nil, step.method, step.path, step.token, step.body)
			synctest.Wait()
			if got := slices.Compact(organizer.progress); len(got) != 1 || got[0] != step.want {
				t.Errorf("%s %s %s: got %+v, want %+v", step.method, step.path, step.body, got, step.want)
			}
			organizer.progress = nil
		}

		organizer.events = nil
		s.must(t, nil, "POST", team+"/reset", apitest.OfMaze, "")
		organizer.expect("reset")
		s.must(t, nil, "DELETE", team, apitest.OfMaze, "")
		organizer.expect("reset")

		if len(rival.progress)+len(spectator.progress) > 0 {
			t.Errorf("a rival got %v, and a spectator %v", rival.progress, spectator.progress)
		}
	})
}

func TestPrizeEvents(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		const hunt = "/v1/hunts/maze"
		withPrize := `{"id":"maze","clues":[{"id":"gate","answers":["friend"]}],"prizes":[{"id":"mug","count":2}]}`
		s.must(t, nil, "PUT", hunt, apitest.OfMaze, withPrize, "If-Match", "*")
		organizer, judge := s.subscribe(apitest.OfMaze, ""), s.subscribe(s.judge(t, "maze", "Ada").Secret, "")

		s.must(t, nil, "POST", hunt+"/prizes/mug/awards", apitest.OfMaze, `{"team":"red"}`)
		synctest.Wait()
		if got := slices.Compact(judge.progress); !slices.Equal(got, []rest.ProgressEvent{{}}) {
			t.Errorf("the judge got %+v, want an event without a team", got)
		}

		organizer.progress, judge.progress = nil, nil
		s.must(t, nil, "POST", hunt+"/freeze", apitest.OfMaze, "{}")
		s.must(t, nil, "POST", hunt+"/prizes/mug/awards", apitest.OfMaze, `{"team":"blue"}`)
		synctest.Wait()
		if !slices.Contains(organizer.progress, rest.ProgressEvent{}) || len(judge.progress) > 0 {
			t.Errorf("during a freeze, the organizer got %+v, and the judge %+v", organizer.progress, judge.progress)
		}
	})
}

func TestEventsResume(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		id := s.subscribe(red, "").close()
		want := []string{"hunt open"}
		for i := range 300 { // more than one page
			s.answer(t, "red", red, "gate", fmt.Sprint("wrong ", i))
			want = append(want, fmt.Sprintf("team %d incorrect", i+2))
		}
		sub := s.subscribe(red, id)
		sub.expect(want...)
		s.subscribe(red, sub.close()).expect("hunt open")
		s.subscribe(red, "0").expect(append([]string{"hunt open", "team 1"}, want[1:]...)...)
		s.subscribe(apitest.Organizer, s.subscribe(apitest.Organizer, "").close()).expect("reset", "hunt open")
		for _, unusable := range []string{"302", "9.1.0", "1.1.-1", "1.1", "x", "1.1." + strings.Repeat("z", 201)} {
			s.subscribe(red, unusable).expect("reset", "hunt open")
		}
	})
}

// withoutDelta is an adjustment. The hub reads its entry, so a test can delay or fail that read.
const withoutDelta = `{"kind":"points","value":1,"reason":"r"}`

// TestEventsAcrossGaps loses changes between the engine and the service.
func TestEventsAcrossGaps(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		var gate atomic.Pointer[chan error]
		s.cluster.Fault = func(op string) error {
			if op == "Feed" {
				if c := gate.Swap(nil); c != nil {
					return <-*c
				}
			}
			return nil
		}
		behind, idle, organizer := s.subscribe(red, ""), s.subscribe(blue, ""), s.subscribe(apitest.Organizer, "")
		for i, failure := range []error{nil, errors.New("the leader failed")} {
			release, reads := make(chan error), s.cluster.Calls("Read")
			gate.Store(&release)
			s.must(t, nil, "POST", teamsPath+"/red/adjustments", apitest.Organizer, withoutDelta)
			synctest.Wait()
			s.cluster.LoseChanges()
			s.answer(t, "red", red, "gate", fmt.Sprint("lost ", i))
			s.cluster.Interrupt(nil)
			synctest.Wait()
			release <- failure
			synctest.Wait()
			if n := s.cluster.Calls("Read") - reads; n != 1 {
				t.Errorf("%d reads, want one for the stream that is behind", n)
			}
		}
		behind.expect("hunt open", "team 2", "team 3 incorrect", "team 4", "team 5 incorrect")
		idle.expect("hunt open")
		if last := organizer.events[len(organizer.events)-1]; last != "reset" {
			t.Errorf("the organizer missed submissions without a reset: %q", organizer.events)
		}
	})
}

func TestEventStreamsEnd(t *testing.T) {
	var draining atomic.Bool
	var stop context.CancelFunc
	for _, tt := range []struct {
		name, ends, reason string // ends: team, organizer, spectator
		status             int    // of the first of them, when it reconnects
		do                 func(t *testing.T, s *server)
	}{
		{"team token", "t", "revoked", 401, func(t *testing.T, s *server) {
			s.must(t, nil, "POST", teamsPath+"/red/token", apitest.Organizer, "")
		}},
		{"team key rotated", "t", "revoked", 401, func(_ *testing.T, s *server) {
			s.cluster.SetSecret("rotated")
			time.Sleep(15 * time.Second) // an idle stream checks at its next comment
		}},
		{"organizer token", "o", "revoked", 401, func(t *testing.T, s *server) {
			s.must(t, nil, "DELETE", "/v1/tokens/tk-maze", apitest.Admin, "")
			s.answer(t, "blue", apitest.Organizer, "gate", "a secret")
		}},
		{"private", "s", "revoked", 404, func(t *testing.T, s *server) {
			s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, strings.Replace(maze, `"public": true`, `"public": false`, 1), "If-Match", `"v1-1"`)
		}},
		{
			"deleted", "tos", "revoked", 401,
			func(t *testing.T, s *server) { s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "") },
		},
		{
			"drained", "tos", "unavailable", 503,
			func(*testing.T, *server) { draining.Store(true); time.Sleep(time.Second) },
		},
		{"stopping", "tos", "unavailable", 503, func(*testing.T, *server) { stop() }},
		{"partition unreachable", "t", "unavailable", 200, func(_ *testing.T, s *server) {
			s.cluster.Interrupt(fsm.Errorf(fsm.Unavailable, "no leader"))
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			draining.Store(false)
			withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
				s.cluster.Fault = func(op string) error {
					if op == "Serving" && draining.Load() {
						return errors.New("the node is draining")
					}
					return nil
				}
				tokens, subs := map[byte]string{'t': red, 'o': apitest.OfMaze, 's': ""}, map[byte]*subscriber{}
				for role, token := range tokens {
					subs[role] = s.subscribe(token, "")
					subs[role].expect("hunt open")
				}
				tt.do(t, s.server)
				synctest.Wait()
				for role, sub := range subs {
					want := strings.IndexByte(tt.ends, role) >= 0
					if sub.ended != want || (want && len(sub.events) > 0) {
						t.Errorf("stream %c: ended is %v after the events %q", role, sub.ended, sub.events)
					}
				}
				if n := s.metric(t, `cairn_event_streams_closed_total{reason="`+tt.reason+`"}`); n != fmt.Sprint(len(tt.ends)) {
					t.Errorf("%s streams counted as %s", n, tt.reason)
				}
				status := s.request(tokens[tt.ends[0]], "", "").StatusCode
				if status != tt.status && (tt.name != "deleted" || status != 404) {
					t.Errorf("reconnecting: %d", status)
				}
			}, func(c *httpapi.Config) { c.Stopping, stop = context.WithCancel(context.Background()) })
		})
	}
}

func TestSlowReaderIsDropped(t *testing.T) {
	overBothProtocols(t, func(t *testing.T, s *pipeServer, red, _ string) {
		s.request(red, "", "")
		reader := s.subscribe(red, "")
		for range 30 { // more than the window of an HTTP/2 stream
			s.must(t, nil, "POST", noticesPath, apitest.Organizer, `{"text":"`+strings.Repeat("x", 4000)+`"}`)
		}
		synctest.Wait()
		if len(reader.events) != 31 {
			t.Errorf("the slow reader delayed another: %d events", len(reader.events))
		}
		time.Sleep(31 * time.Second)
		if open, slow := s.metric(t, "cairn_event_streams"), s.metric(t, `cairn_event_streams_closed_total{reason="slow"}`); open != "1" || slow != "1" {
			t.Errorf("%s streams open and %s dropped", open, slow)
		}
	})
}

// TestLeaderboardWork counts the computations of a leaderboard, and the events.
func TestLeaderboardWork(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
		var subs []*subscriber
		for range 250 {
			subs = append(subs, s.subscribe("", ""))
		}
		const computations = "cairn_board_computations_total"
		during := func(what string, want int, each func(i int)) {
			t.Helper()
			time.Sleep(3 * time.Second)
			var before, after int
			fmt.Sscan(s.metric(t, computations), &before)
			for _, sub := range subs {
				sub.boards = nil
			}
			for i := range 45 {
				each(i)
				time.Sleep(100 * time.Millisecond)
			}
			time.Sleep(time.Second)
			fmt.Sscan(s.metric(t, computations), &after)
			if after-before != want {
				t.Errorf("%s: %d computations, want %d", what, after-before, want)
			}
			for _, sub := range subs {
				if len(sub.boards) != want {
					t.Fatalf("%s: %d events, want %d", what, len(sub.boards), want)
				}
			}
		}
		award := func(int) {
			s.must(t, nil, "POST", teamsPath+"/red/adjustments", apitest.Organizer, `{"kind":"points","value":1,"reason":"bonus"}`)
		}
		during("idle", 0, func(int) {})
		during("wrong answers", 0, func(i int) { s.answer(t, "red", red, "gate", fmt.Sprint("wrong ", i)) })
		during("another hunt", 0, func(i int) { s.team(t, "lake", fmt.Sprint("t", i)) })
		during("scoring and reading", 6, func(i int) {
			award(i)
			synctest.Wait()
			s.must(t, nil, "GET", boardPath, "", "")
		})
		for _, sub := range subs {
			if score := sub.boards[5].Leaderboard[0].Score; score != 45 {
				t.Fatalf("the last event has the score %d", score)
			}
			sub.close()
		}
		subs = nil
		during("unwatched", 0, award)
	})
}

func TestLeaderboardEventHasTenRows(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		for i := range 12 {
			id := fmt.Sprint("t", i)
			s.answer(t, id, s.team(t, "maze", id), "gate", "friend")
		}
		sub := s.subscribe("", "")
		var want rest.Leaderboard
		s.must(t, &want, "GET", boardPath+"?page_size=10", "", "")
		want.NextPageToken = ""
		if fmt.Sprint(sub.boards[0]) != fmt.Sprint(want) {
			t.Errorf("got %+v, want %+v", sub.boards[0], want)
		}
	})
}

func TestEventStreamLimits(t *testing.T) {
	fill := func(t *testing.T, s *pipeServer, token string, n, status int) (last *http.Response) {
		t.Helper()
		for range n {
			if last = s.request(token, "", ""); last.StatusCode != http.StatusOK {
				t.Fatalf("below the limit: %s", last.Status)
			}
		}
		if resp := s.request(token, "", ""); resp.StatusCode != status || resp.Header.Get("Retry-After") == "" {
			t.Fatalf("after %d streams: %s, %v", n, resp.Status, resp.Header)
		}
		return last
	}
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		fill(t, s, "", 6, 503)
		fill(t, s, red, 3, 503).Body.Close() // the spectators yield half
		synctest.Wait()
		fill(t, s, red, 1, 503)
		fill(t, s, blue, 1, 503)
		s.answer(t, "blue", blue, "gate", "friend")
	}, func(c *httpapi.Config) { c.MaxEventStreams = 6 })
}

// TestShedCatchUpIsRetried checks that overload delays a stream that is behind, but does not end it.
func TestShedCatchUpIsRetried(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		var shedding atomic.Bool
		s.cluster.Fault = func(op string) error {
			if shedding.Load() && (op == "Feed" || op == "Read") {
				return fsm.Errorf(fsm.Overloaded, "the request was shed")
			}
			return nil
		}
		behind := s.subscribe(red, "")
		shedding.Store(true)
		s.must(t, nil, "POST", teamsPath+"/red/adjustments", apitest.Organizer, withoutDelta)
		time.Sleep(5 * time.Second)
		behind.expect("hunt open")

		shedding.Store(false)
		time.Sleep(2 * time.Second)
		behind.expect("team 2")
	})
}

// TestSlowReadDelaysNoOtherChange blocks the read of one team's entry. The goroutine that receives the changes of the
// whole partition must go on, and the team's next entry must not overtake the first.
func TestSlowReadDelaysNoOtherChange(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		var slow atomic.Bool
		release := make(chan struct{})
		s.cluster.Fault = func(op string) error {
			if op == "Feed" && slow.Load() {
				<-release
			}
			return nil
		}
		ofRed, ofBlue := s.subscribe(red, ""), s.subscribe(blue, "")
		slow.Store(true)
		s.must(t, nil, "POST", teamsPath+"/red/adjustments", apitest.Organizer, withoutDelta)
		synctest.Wait()

		s.answer(t, "red", red, "gate", "lost")
		s.answer(t, "blue", blue, "gate", "lost")
		ofRed.expect("hunt open")
		ofBlue.expect("hunt open", "team 2 incorrect")

		close(release)
		ofRed.expect("team 2", "team 3 incorrect")
	})
}
