package httpapi_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// tangle returns a version of a hunt whose clues unlock by solves and by time.
func tangle(rng *rand.Rand, start fsm.Time, dynamic bool) string {
	at := func(seconds int) string { return (start + fsm.Time(seconds)*1e6).String() }
	scoring := ""
	if dynamic {
		scoring = `"first_solves": [7], "scoring": {"curve": "linear", "minimum": 1, "decay": 3},`
	}
	return fmt.Sprintf(`{"id": "tangle", "title": "Version %d", "public": true, "starts_at": %q, "ends_at": %q,
		"intro": "Begin.", "ending": "Done.", "solutions": "on_solve",
		"rounds": [{"id": "one", "title": "One"}, {"id": "two", "title": "Two"}], "clues": [
		{"id": "a", "round": "one", "points": %d, %s "answers": ["a"], "solution": "It is a.", "attempts": {"cooldown": {"after": 1, "base": "20s"}},
		 "hints": [{"id": "h", "text": "A letter.", "cost": 2}]},
		{"id": "b", "round": "one", "points": 5, "answers": [%q], "skip": {"cost": 1}, "closes_at": %q},
		{"id": "c", "round": "two", "points": 20, "answers": ["c"], "unlock": %q},
		{"id": "d", "round": "two", "points": 8, "answers": ["d"], "unlock": {"at": %q}}]}`,
		rng.IntN(3), at(30), at(700), 10+10*rng.IntN(2), scoring, []string{"b", "x"}[rng.IntN(2)], at(400),
		[]string{"a", "b"}[rng.IntN(2)], at(100+200*rng.IntN(2)))
}

// withClockAndPrices adds a time limit, prices and divisions to a version of the tangle.
func withClockAndPrices(rng *rand.Rand, doc string) string {
	divisions := []string{`[]`, `[{"id":"u"},{"id":"v","rounds":["one"],"limit":"5m"}]`}[rng.IntN(2)]
	fields := fmt.Sprintf(`{"ranking": ["points", "solve_time", "last_score"], "finish_clue": "d", "divisions": %s,
		"attempts": {"cost": %d, "penalty": "1m", "only_if_solved": %t},
		"clock": {"limit": "%dm", "grace": "20s", "late_penalty": {"points": 1, "per": "30s", "max": "2m"}},`,
		divisions, rng.IntN(3), rng.IntN(2) == 0, 1+3*rng.IntN(3))
	return fields + strings.Replace(doc[1:], `"cost": 2`, fmt.Sprint(`"cost": `, rng.IntN(4)), 1)
}

// repairs returns requests that change the past, or the clock, of team red of the tangle.
func repairs(rng *rand.Rand, now fsm.Time) [][3]string {
	const hunt, red = "/v1/hunts/tangle", "/v1/hunts/tangle/teams/red"
	pick := func(options ...string) string { return options[rng.IntN(len(options))] }
	past := now - fsm.Time(20+rng.IntN(100))*1e6
	return [][3]string{
		{"POST", red + "/adjustments", fmt.Sprintf(`{"kind":"time","value":%q,"reason":"r"}`, pick("-90s", "2m"))},
		{"POST", red + "/adjustments", fmt.Sprintf(`{"kind":%q,"clue":%q,"at":%q,"reason":"r"}`,
			pick("solve", "solve", "unlock"), pick("a", "c", "d"), past)},
		{"DELETE", red + "/adjustments/" + pick("1", "2", "3"), ""},
		{"PATCH", red, pick(`{"time_limit":"1m"}`, `{"time_limit":""}`, `{"division":"u"}`, `{"division":"v"}`)},
		{"PATCH", red, pick(`{"kind":"guest"}`, `{"kind":"normal"}`, fmt.Sprintf(`{"starts_at":%q}`, past))},
		{"POST", hunt + "/teams:shift", pick(`{"by":"40s"}`, `{"by":"-20s"}`)},
		{"POST", hunt + "/pauses", fmt.Sprintf(`{"from":%q,"until":%q}`, past, past+19e6)},
		{"DELETE", fmt.Sprintf("%s/pauses?from=%v&until=%v", hunt, past, now), ""},
	}
}

// TestCopiesEqualFreshReads plays random histories, and compares the copies of a phone that stays connected, one
// that comes and goes, and one that polls, with what REST returns. From seed 8 on, the hunt has a clock and
// prices, and organizers make repairs.
func TestCopiesEqualFreshReads(t *testing.T) {
	for seed := range uint64(16) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) { playTangle(t, s, seed) })
		})
	}
}

func playTangle(t *testing.T, s *pipeServer, seed uint64) {
	const hunt, red = "/v1/hunts/tangle", "/v1/hunts/tangle/teams/red"
	rng := rand.New(rand.NewPCG(seed, 0))
	s.useBubbleTime()
	start, dynamic := s.cluster.Now(), seed%2 == 1
	timed := seed >= 8
	version := func() string {
		if timed {
			return withClockAndPrices(rng, tangle(rng, start, dynamic))
		}
		return tangle(rng, start, dynamic)
	}
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tangle(rng, start, dynamic))
	token := s.team(t, "tangle", "red")
	s.team(t, "tangle", "blue")
	if timed {
		s.must(t, nil, "PUT", hunt, apitest.Organizer, version(), "If-Match", "*")
		s.must(t, nil, "PATCH", red, apitest.Organizer, fmt.Sprintf(`{"starts_at":%q}`, start+40e6))
	}
	steady := s.phone("tangle", "red", token).connect()
	roaming := s.phone("tangle", "red", token)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	polling := s.phone("tangle", "red", token).poll(ctx)
	steady.send(rest.ClientMessage{Watch: &rest.Watch{Size: 10}})
	pick := func(options ...string) string { return options[rng.IntN(len(options))] }
	guess := func(team string) [3]string {
		clue := pick("a", "b", "c", "d")
		return [3]string{"POST", team + "/submissions", fmt.Sprintf(`{"clue":%q,"answer":%q}`, clue, pick(clue, "x"))}
	}
	for step := range 60 {
		requests := [][3]string{
			guess(red), guess(red), guess(red), guess(red), guess(hunt + "/teams/blue"), guess(hunt + "/teams/blue"),
			{"POST", red + "/hints", `{"clue":"a","hint":"h"}`},
			{"POST", red + "/skips", `{"clue":"b"}`},
			{"POST", red + "/requests", `{"text":"Where?","player":"Ann"}`},
			{"POST", red + "/adjustments", `{"kind":"points","value":3,"reason":"r"}`},
			{"POST", red + pick("/reset", "/join_code"), ""},
			{"PATCH", red, fmt.Sprintf(`{"status":%q}`, pick("active", "active", "hidden", "disqualified"))},
			{"PUT", hunt, version()},
			{"POST", hunt + "/rejudge", `{"clue":"b"}`},
			{"POST", hunt + "/notices", fmt.Sprintf(`{"text":"n",%s}`, pick(`"clue":"c"`, `"clue":"d"`, `"teams":["blue"]`))},
			{"POST", hunt + pick("/freeze", "/reveal"), "{}"},
			{"POST", hunt + "/erase", `{"nicknames":true,"questions":true}`},
		}
		if timed {
			requests = append(requests, repairs(rng, s.cluster.Now())...)
		}
		r := requests[rng.IntN(len(requests))]
		if step == 55 {
			r = [3]string{"POST", hunt + "/state", `{"state":"closed"}`}
		}
		if rng.IntN(8) == 0 {
			s.cluster.Interrupt(nil)
		}
		a := s.do(t, r[0], r[1], apitest.Organizer, r[2], "If-Match", "*")
		outsidePlay := strings.Contains(a.body, `"at: is `)
		if a.status == 400 && !outsidePlay || a.status == 422 {
			t.Fatalf("%s %s: %s", r[0], r[1], a.body)
		}
		when := fmt.Sprintf("after step %d, %s %s %.60s (%d)", step, r[0], r[1], r[2], a.status)
		if !dynamic {
			s.requireFresh(steady, "right "+when)
		}
		s.elapse(13 * time.Second) // values may take 11 s
		if rng.IntN(3) == 0 {
			roaming.connect()
			if timed && dynamic {
				s.elapse(2 * time.Second) // it may wait for the next round of values
			}
			s.requireFresh(roaming, when)
			roaming.disconnect()
		}
		s.requireFresh(steady, when)
		s.requireFresh(polling, when)
		var board rest.Leaderboard
		s.must(t, &board, "GET", hunt+"/leaderboard?include=all&page_size=10", token, "")
		if asJSON(steady.rows) != asJSON(board.Leaderboard) || steady.board.Frozen != board.Frozen {
			t.Fatalf("%s, the leaderboard is %s, want %s", when, asJSON(steady.rows), asJSON(board))
		}
	}
}

func guessMessage(key, guess string) rest.ClientMessage {
	return rest.ClientMessage{Submit: &rest.Submit{Key: key, Guess: json.RawMessage(guess)}}
}

// fields returns the messages as the names of their fields, with the lengths of lists.
func fields(messages []*rest.ServerMessage) string {
	var words []string
	add := func(name string, present bool) {
		if present {
			words = append(words, name)
		}
	}
	for _, m := range messages {
		if c := m.State; c != nil {
			words = append(words, "state")
			add("hunt", c.Hunt != nil)
			add("team", c.Team != nil)
			add(fmt.Sprint(len(c.Clues), " clues"), len(c.Clues) > 0)
			add(fmt.Sprint(len(c.Notices), " notices"), len(c.Notices) > 0)
			add(fmt.Sprint(len(c.Timeline), " entries"), len(c.Timeline) > 0)
			add("more", c.More)
		}
		if m.Leaderboard != nil {
			words = append(words, fmt.Sprint("board ", len(m.Leaderboard.Rows), " rows, rank ", m.Leaderboard.Rank))
		}
		if m.Error != nil {
			words = append(words, "error "+m.Error.Code)
		}
		add("outdated", m.Outdated != nil)
		add(";", m.Result == nil)
	}
	return strings.ReplaceAll(strings.Join(words, " "), " ;", ";")
}

func (f *phone) expect(want string) {
	f.t.Helper()
	if got := fields(f.take()); got != want {
		f.t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyChangesAreSent(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		ann, bob, rival := s.phone("maze", "red", red), s.phone("maze", "red", red), s.phone("maze", "blue", blue)
		for _, f := range []*phone{ann, bob, rival} {
			f.connect().expect("state hunt team 2 clues 1 entries;")
		}
		reads := s.cluster.Calls("Read")
		ann.send(guessMessage("k1", `{"clue":"gate","answer":"enemy"}`))
		bob.expect("state team 1 clues 1 entries;")
		s.organize("POST", "/notices", `{"text":"Deeper","clue":"core"}`)
		bob.expect("")
		ann.send(guessMessage("k2", `{"clue":"gate","answer":"friend"}`))
		bob.expect("state team 2 clues 1 notices 1 entries;")
		time.Sleep(2 * time.Minute)
		rival.expect("")
		if n := s.cluster.Calls("Read") - reads; n != 0 {
			t.Errorf("delivery took %d linearizable reads", n)
		}
		if n := s.cluster.Calls("Aggregate"); n != 0 {
			t.Errorf("the standings were read %d times, although no phone shows them", n)
		}
		bob.connect().expect("state;")
		bob.disconnect()
		ann.send(guessMessage("k3", `{"clue":"door","answer":"push"}`))
		bob.connect().expect("state hunt team 3 clues 1 notices 1 entries;")
		for _, forged := range []string{"x", "1.1.0.zz.1.1", "1.zzzz.zzzz.0.0.0", strings.Repeat(".", 99)} {
			bob.state.Version = forged
			bob.connect().expect("state hunt team 3 clues 1 notices 4 entries;")
		}
	})
}

func TestGuessesOnASocket(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		f := s.phone("maze", "red", red).connect()
		submit := func(key, guess string) (outcome string) {
			f.send(guessMessage(key, guess))
			for _, m := range f.take() {
				if r := m.Result; r != nil && r.Key == key && r.Problem != nil {
					outcome = r.Problem.Code
				} else if r != nil && r.Key == key && r.Submission.Key == key {
					outcome = fmt.Sprint(r.Submission.Verdict, " ", r.Submission.Replayed)
				}
			}
			return outcome
		}
		for _, tt := range [][3]string{
			{`a "key"\`, `{"clue":"gate","answer":"x"}`, "incorrect false"},
			{`a "key"\`, `{"clue":"gate","answer":"x"}`, "incorrect true"},
			{"k2", `{"clue":"core","answer":"heart"}`, "clue_locked"},
			{"k3", `{"clue":"gate","anwser":"x"}`, "invalid"},
			{"k4", `{"clue":"gate","answer":"` + strings.Repeat("x", rest.MaxBody) + `"}`, "too_large"},
		} {
			if got := submit(tt[0], tt[1]); got != tt[2] {
				t.Errorf("%s %.50s: got %q, want %q", tt[0], tt[1], got, tt[2])
			}
		}
		for i := range 20 { // the team's quota is shared with its requests
			s.do(t, "GET", teamsPath+"/red", red, "", "X-Request-Id", fmt.Sprint(i))
		}
		if got := submit("k5", `{"clue":"gate","answer":"friend"}`); got != "rate_limited" {
			t.Errorf("beyond the team's rate: %q", got)
		}
		f.send(rest.ClientMessage{Watch: &rest.Watch{Size: 1}})
		f.expect("error rate_limited;")
	}, func(cfg *httpapi.Config) { cfg.Limits.Team = 2 })
}

func TestSocketsEnd(t *testing.T) {
	for name, tt := range map[string]struct {
		do   func(*pipeServer, *phone)
		want string
	}{
		"new token": {
			func(s *pipeServer, _ *phone) { s.organize("POST", "/teams/red/token", "") }, "unauthenticated",
		},
		"team deleted": {func(s *pipeServer, _ *phone) { s.organize("DELETE", "/teams/red", "") }, "unauthenticated"},
		"hunt deleted": {func(s *pipeServer, _ *phone) { s.organize("DELETE", "", "") }, "not_found"},
		"keys rotated": {func(s *pipeServer, _ *phone) { s.cluster.SetSecret("new") }, "unauthenticated"},
		"no field":     {func(_ *pipeServer, f *phone) { f.send(rest.ClientMessage{}) }, "invalid"},
		"no key":       {func(_ *pipeServer, f *phone) { f.send(guessMessage("", "{}")) }, "invalid"},
		"too many rows": {
			func(_ *pipeServer, f *phone) { f.send(rest.ClientMessage{Watch: &rest.Watch{Size: 1001}}) }, "invalid",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
				f := s.phone("maze", "red", red).connect()
				f.take()
				tt.do(s, f)
				time.Sleep(20 * time.Second)
				f.expect("error " + tt.want + ";")
				if open := s.metric(t, "cairn_event_streams"); !f.ended || open != "0" {
					t.Errorf("ended is %t, and %s streams are open", f.ended, open)
				}
			})
		})
	}
}

func TestSocketNeedsAHandshake(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	r, w := httptest.NewRequest("GET", teamsPath+"/red/socket", nil), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer "+red)
	s.ServeHTTP(w, r)
	if w.Code != 400 || !strings.Contains(w.Body.String(), "a proxy must pass") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

// A browser sends no Sec-Fetch-Site with a handshake, so the origin decides.
func TestSocketChecksItsOrigin(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	for origin, want := range map[string]int{
		"http://example.com": 101, "http://example.com:81": 403, "http://evil.test": 403, "null": 403,
	} {
		a := s.do(t, "GET", teamsPath+"/red/socket", "", "", "Cookie", "cairn_team_maze="+red, "Origin", origin)
		if a.status != want {
			t.Errorf("from %s: %d, want %d", origin, a.status, want)
		}
	}
}

func TestWatchedLeaderboard(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		s.useBubbleTime()
		f := s.phone("maze", "red", red).connect()
		f.take()
		f.send(rest.ClientMessage{Watch: &rest.Watch{Size: 2}})
		f.expect("board 2 rows, rank 0;")
		s.answer(t, "blue", blue, "gate", "friend")
		s.elapse(3 * time.Second)
		f.expect("board 1 rows, rank 0;")
		s.answer(t, "blue", blue, "door", "push")
		s.elapse(3 * time.Second)
		f.expect("")

		s.organize("POST", "/freeze", "{}")
		s.elapse(3 * time.Second)
		f.take()
		s.answer(t, "blue", blue, "core", "heart")
		s.elapse(20 * time.Second)
		f.expect("")
		s.organize("POST", "/reveal", "")
		s.elapse(3 * time.Second)
		f.expect("state hunt team; board 1 rows, rank 0;")

		f.send(rest.ClientMessage{Watch: &rest.Watch{}})
		s.answer(t, "blue", blue, "door", "open")
		s.elapse(3 * time.Second)
		f.expect("")
	})
}

// A read that is shed is repeated on the same socket, and an edit is not shown before the partition has it.
func TestStateSurvivesRejections(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		f := s.phone("maze", "red", red).connect()
		f.take()
		shedUntil := time.Now().Add(time.Minute)
		s.cluster.Fault = func(op string) error {
			if op == "Read" && time.Now().Before(shedUntil) {
				return fsm.Errorf(fsm.Overloaded, "shed")
			}
			return nil
		}
		reads := s.cluster.Calls("Read")
		s.organize("POST", "/state", `{"state":"paused"}`)
		time.Sleep(59 * time.Second)
		f.expect("")
		if n := s.cluster.Calls("Read") - reads; n > 35 {
			t.Errorf("%d reads in a minute of overload", n)
		}
		time.Sleep(6 * time.Second)
		f.expect("state hunt team;")
	})
}

// A node whose catalog is behind the phone's copy catches up before it sends anything.
func TestStateNeverGoesBack(t *testing.T) {
	for name, change := range map[string][2]string{
		"notice": {"/notices", `{"text":"Lunch"}`}, "edit": {"/state", `{"state":"paused"}`},
	} {
		t.Run(name, func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
				old := s.cluster.Metadata().State()
				s.organize("POST", change[0], change[1])
				f := s.phone("maze", "red", red).connect()
				f.disconnect()
				f.take()
				s.cluster.Lag(old)
				f.connect().expect("state;")
			})
		})
	}
}

func TestLargeStateArrivesInParts(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		var clues []string
		for i := range 200 {
			clues = append(clues, fmt.Sprintf(`{"id":"c%d","prompt":%q,"answers":["x"]}`, i, strings.Repeat("word ", 80)))
		}
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
			`{"id":"large","attempts":{"cooldown":"none"},"clues":[`+strings.Join(clues, ",")+`]}`)
		token := s.team(t, "large", "red")
		for i := range 300 {
			s.must(t, nil, "POST", "/v1/hunts/large/teams/red/submissions", token, fmt.Sprintf(`{"clue":"c0","answer":"%d"}`, i))
		}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		socket, polling := s.phone("large", "red", token).connect(), s.phone("large", "red", token).poll(ctx)
		socket.expect("state 256 entries more; " + strings.Repeat("state 41 clues more; ", 4) +
			"state hunt team 36 clues 45 entries;")
		polling.expect("state 256 entries more; state hunt team 200 clues 45 entries;")
		s.requireFresh(socket, "on a socket")
		s.requireFresh(polling, "by polling")
	})
}

func TestNoticesArriveInParts(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		for range 20 {
			s.organize("POST", "/notices", fmt.Sprintf(`{"text":%q}`, strings.Repeat("word ", 800)))
		}
		f := s.phone("maze", "red", red).connect()
		f.expect("state 8 notices more; state 8 notices more; state hunt team 2 clues 4 notices 1 entries;")
		s.requireFresh(f, "on a socket")
	})
}

// The work for a team's changes does not grow with the product of its guesses and its sockets.
func TestManySocketsOfATeamShareItsChanges(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		var last *phone
		for range 100 {
			last = s.phone("maze", "red", red).connect()
		}
		last.take()
		for range 50 {
			s.organize("POST", "/teams/red/adjustments", `{"kind":"points","value":1,"reason":"r"}`)
			time.Sleep(2 * time.Millisecond)
		}
		if n := len(last.take()); n > 4 {
			t.Errorf("one of 100 sockets got %d messages for 50 changes in 0.1 s", n)
		}
		s.requireFresh(last, "afterwards")
	})
}

// A client may send its first message before the server has taken over the connection.
func TestSocketKeepsAnEarlyMessage(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	server := httptest.NewServer(s)
	defer server.Close()
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	defer time.AfterFunc(time.Minute, func() { conn.Close() }).Stop()
	const message = `{"submit":{"key":"early","guess":{"clue":"gate","answer":"x"}}}`
	frame := append([]byte{0x81, 0x80 | byte(len(message)), 0, 0, 0, 0}, message...) // text, with a mask of zeros
	fmt.Fprintf(conn, "GET %s/red/socket HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer %s\r\n"+
		"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n%s", teamsPath, red, frame)
	for r := bufio.NewReader(conn); ; {
		text, err := r.ReadString('}')
		if err != nil {
			t.Fatalf("the guess got no result: %v", err)
		}
		if strings.Contains(text, `{"result":{"key":"early"`) {
			return
		}
	}
}

// Another limit changes the late penalty in entries that the phone already has.
func TestCopyFollowsAChangedLimit(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		const red = "/v1/hunts/race/teams/red"
		s.useBubbleTime()
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id": "race",
			"clock": {"limit": "1h", "late_penalty": {"points": 1, "per": "1s"}},
			"clues": [{"id": "a", "points": 100, "answers": ["a"]}]}`)
		token := s.team(t, "race", "red")
		f := s.phone("race", "red", token).connect()
		s.elapse(10 * time.Second)
		s.must(t, nil, "POST", red+"/submissions", token, `{"clue":"a","answer":"a"}`)
		s.requireFresh(f, "after the solve")
		s.must(t, nil, "PATCH", red, apitest.Organizer, `{"time_limit":"5s"}`)
		s.requireFresh(f, "after the change")
	})
}
