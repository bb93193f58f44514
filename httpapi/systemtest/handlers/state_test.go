package handlers

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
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

// During a pause, the ends of a team's time, of a cooldown and of the wait for a hint all move with the clock.
func TestLongPollWaitsDuringAPause(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.useBubbleTime()
		s.organize("PUT", "", `{"id":"maze","clock":{"start":"hunt","limit":"1h"},
			"clues":[{"id":"gate","answers":["friend"],
			"attempts":{"cooldown":{"after":1,"base":"10m"}},"hints":[{"id":"h","text":"Speak","after":"20m"}]}]}`)
		s.answer(t, "red", red, "gate", "enemy")
		s.organize("POST", "/state", `{"state":"paused"}`)
		changes := func(version string) (c rest.Changes) {
			s.elapse(time.Second)
			s.must(t, &c, "GET", "/v1/hunts/maze/teams/red/changes?version="+version, red, "")
			return c
		}

		paused := changes("")
		if clue := paused.Clues[0]; paused.Team.Clock.Deadline == nil || clue.NextAttemptAt == nil {
			t.Fatalf("the team waits for nothing: %s", asJSON(paused))
		}
		if later := changes(paused.Version); later.Version != paused.Version {
			t.Errorf("the state has changed during the pause: %s", asJSON(later))
		}

		s.organize("POST", "/state", `{"state":"open"}`)
		resumed := changes(paused.Version)
		if *resumed.Team.Clock.Deadline <= *paused.Team.Clock.Deadline ||
			resumed.Clues[0].Hints[0].AvailableAt <= paused.Clues[0].Hints[0].AvailableAt {
			t.Errorf("the pause has postponed nothing: %s", asJSON(resumed))
		}
	})
}

func TestOnlyChangesAreSent(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		ann, bob, rival := s.phone("maze", "red", red), s.phone("maze", "red", red), s.phone("maze", "blue", blue)
		for _, f := range []*phone{ann, bob, rival} {
			f.connect().expect("state hunt team 2 clues 1 entries;")
		}
		reads := s.cluster.Calls("Read")
		ann.send(guessMessage("k1", `{"clue":"gate","answer":"enemy"}`))
		bob.expect("state 1 clues 1 entries;")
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
		bob.connect().expect("state team 1 clues 1 entries;")
		bob.disconnect()
		s.organize("POST", "/notices", `{"text":"Lunch"}`)
		bob.connect().expect("state team 1 notices;")
		s.requireFresh(bob, "after two absences")
		for _, forged := range []string{"x", "1.1.0.zz.1.1", "1.zzzz.0.0.0.0", strings.Repeat(".", 99)} {
			bob.state.Version = forged
			bob.connect().expect("state hunt team 3 clues 2 notices 4 entries;")
		}

		// The notices follow once the node has made sure that it is not behind the phone.
		bob.state.Version = "1.zzzz.zzzz.0.0.0"
		bob.connect().expect("state hunt team 3 clues 4 entries; state 2 notices;")
	})
}

// manyClues returns a hunt with n clues and further settings, whose clues have further settings too.
func manyClues(n int, ofHunt, ofClue string) string {
	clues := make([]string, n)
	for i := range clues {
		clues[i] = fmt.Sprintf(`{"id":"c%d","points":100,"answers":["x"]%s}`, i, ofClue)
	}
	return fmt.Sprintf(`{"id":"many"%s,"clues":[%s]}`, ofHunt, strings.Join(clues, ","))
}

// A wrong guess, and the end of its cooldown, reach all phones without a query, and without work for the other clues.
func TestWrongGuessCostsWhatChanged(t *testing.T) {
	const cooldown = `"cooldown":{"after":1,"base":"5s"}`
	for name, tt := range map[string]struct{ ofHunt, ofClue, sent string }{
		"free":    {`,"attempts":{` + cooldown + `}`, "", "state 1 clues 1 entries;"},
		"priced":  {`,"attempts":{"cost":2,"penalty":"1m",` + cooldown + `}`, "", "state team 1 clues 1 entries;"},
		"dynamic": {`,"attempts":{` + cooldown + `}`, `,"first_solves":[7]`, "state 1 clues 1 entries;"},
	} {
		t.Run(name, func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
				s.useBubbleTime()
				s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, manyClues(400, tt.ofHunt, tt.ofClue))
				token := s.team(t, "many", "red")
				ann, bob := s.phone("many", "red", token).connect(), s.phone("many", "red", token).connect()
				ann.send(guessMessage("k0", `{"clue":"c0","answer":"x"}`))
				s.elapse(25 * time.Second) // until the values have settled
				ann.take()
				bob.take()

				calls := func() string {
					return fmt.Sprint(s.cluster.Calls("Read"), s.cluster.Calls("Feed"), s.cluster.Calls("Verify"))
				}
				before := calls()
				ann.send(guessMessage("k1", `{"clue":"c7","answer":"no"}`))
				bob.expect(tt.sent)
				ann.expect(tt.sent)
				s.elapse(6 * time.Second)
				bob.expect("state 1 clues;")
				if after := calls(); after != before {
					t.Errorf("reads, queries of the hub and checks of signatures were %s, and are %s", before, after)
				}
				s.requireFresh(ann, "on the phone that guessed")
				s.requireFresh(bob, "on a teammate's phone")

				// Another node would find the copy current.
				bob.take()
				bob.connect()
				s.elapse(2 * time.Second) // it may wait for the next round of values
				bob.expect("state;")
			}, func(cfg *httpapi.Config) { cfg.Limits.Team = 1000 })
		})
	}
}

// inRounds returns a hunt of n clues in rounds of ten. A round opens after six clues of the one before it.
func inRounds(n int) string {
	rounds, clues := []string{`{"id":"r0"}`}, []string(nil)
	for r := 1; r < n/10; r++ {
		rounds = append(rounds, fmt.Sprintf(`{"id":"r%d","unlock":{"at_least":6,"round":"r%d"}}`, r, r-1))
	}
	for i := range n {
		clues = append(clues, fmt.Sprintf(`{"id":"c%d","round":"r%d","points":10,"answers":["x"],"skip":{"cost":1},
			"prompt":"Where the river bends.","hints":[{"id":"h","text":"Look down.","cost":2}]}`, i, i/10))
	}
	return fmt.Sprintf(`{"id":"many","rounds":[%s],"clues":[%s]}`, strings.Join(rounds, ","), strings.Join(clues, ","))
}

// A hint, a skip, a solve and the round that it opens reach all phones and a console without a query.
func TestPlayCostsWhatChanged(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		const red = "/v1/hunts/maze/teams/red"
		s.organize("PUT", "", strings.Replace(inRounds(400), `"many"`, `"maze"`, 1))
		var joined rest.TeamCreated
		s.must(t, &joined, "POST", red+"/token", apitest.Organizer, "")
		token := joined.Token
		ann, bob := s.phone("maze", "red", token).connect(), s.phone("maze", "red", token).connect()
		console := s.subscribe(apitest.OfMaze, "")
		for i := range 4 {
			s.answer(t, "red", token, fmt.Sprint("c", i), "x")
		}
		ann.take()
		bob.take()
		console.events = nil

		queries := s.cluster.Calls("Read") + s.cluster.Calls("Feed")
		s.must(t, nil, "POST", red+"/hints", token, `{"clue":"c4","hint":"h"}`)
		bob.expect("state team 1 clues 1 entries;")
		s.must(t, nil, "POST", red+"/skips", token, `{"clue":"c4"}`)
		bob.expect("state team 1 clues 1 entries;")
		ann.send(guessMessage("k", `{"clue":"c5","answer":"x"}`))
		bob.expect("state team 11 clues 1 entries;")
		console.expect("submission red 9 correct")

		const tokenChecks = 2 // of the requests for the hint and the skip
		if n := s.cluster.Calls("Read") + s.cluster.Calls("Feed") - queries - tokenChecks; n != 0 {
			t.Errorf("delivery took %d queries", n)
		}
		s.requireFresh(ann, "on the phone that guessed")
		s.requireFresh(bob, "on a teammate's phone")
	})
}

// A version has 32 groups of clues, so one of 64 clues returns with one other.
func TestReturningPhoneGetsWhatItMissed(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, manyClues(64, "", ""))
		token := s.team(t, "many", "red")
		f := s.phone("many", "red", token).connect()
		f.disconnect()
		f.take()

		s.must(t, nil, "POST", "/v1/hunts/many/teams/red/submissions", token, `{"clue":"c9","answer":"x"}`)
		f.connect().expect("state team 2 clues 1 entries;")
		f.disconnect()
		edited := strings.Replace(manyClues(64, "", ""), `"c40",`, `"c40","prompt":"New",`, 1)
		s.must(t, nil, "PUT", "/v1/hunts/many", apitest.Organizer, edited, "If-Match", "*")
		f.connect().expect("state hunt team 2 clues;")
		s.requireFresh(f, "after an edit")
	})
}

func TestResultAndChangesShareAWrite(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		near, far := net.Pipe() // each read returns one write
		defer near.Close()
		s.conns <- far
		read := func() string {
			b := make([]byte, 64<<10)
			n, _ := near.Read(b)
			settle()
			return string(b[:n])
		}

		fmt.Fprint(near, handshake("maze", red))
		for !strings.Contains(read(), `{"state"`) {
			continue
		}
		for _, answer := range []string{"enemy", "friend"} {
			near.Write(textFrame(fmt.Sprintf(`{"submit":{"key":%q,"guess":{"clue":"gate","answer":%[1]q}}}`, answer)))
			if got := read(); !strings.Contains(got, `{"result"`) || !strings.Contains(got, `{"state"`) {
				t.Errorf("the first write after %q is %q", answer, got)
			}
		}
	})
}

// handshake returns the request for a socket of a hunt's team red.
func handshake(hunt, token string) string {
	return fmt.Sprintf("GET /v1/hunts/%s/teams/red/socket HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer %s\r\n"+
		"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n", hunt, token)
}

// textFrame returns a client's message of up to 125 bytes, with a mask of zeros.
func textFrame(message string) []byte {
	return append([]byte{0x81, 0x80 | byte(len(message)), 0, 0, 0, 0}, message...)
}

// The handshake has verified the token, so each guess must notice what has happened to it since. The socket's stream
// is kept from ending first, by a read that does not return.
func TestGuessesOnASocketNeedAValidToken(t *testing.T) {
	for name, tt := range map[string]struct {
		do   func(*pipeServer)
		want string
	}{
		"keys rotated": {func(s *pipeServer) { s.cluster.SetSecret("new") }, "unauthenticated"},
		"new token":    {func(s *pipeServer) { s.organize("POST", "/teams/red/token", "") }, "unauthenticated"},
		"team deleted": {func(s *pipeServer) { s.organize("DELETE", "/teams/red", "") }, "unauthenticated"},
		"hunt deleted": {func(s *pipeServer) { s.organize("DELETE", "", "") }, "unauthenticated"},
		"hunt trashed": {func(s *pipeServer) { s.organize("POST", "/trash", "") }, "hunt_paused"},
	} {
		t.Run(name, func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
				f := s.phone("maze", "red", red).connect()
				var isFirst atomic.Bool
				isFirst.Store(true)
				s.cluster.Fault = func(op string) error {
					if op == "Read" && isFirst.Swap(false) {
						time.Sleep(5 * time.Second)
					}
					return nil
				}
				s.cluster.Interrupt(nil)
				f.take()

				tt.do(s)
				f.send(guessMessage("k", `{"clue":"gate","answer":"friend"}`))
				if m := f.take(); len(m) == 0 || m[0].Result == nil || m[0].Result.Problem == nil ||
					m[0].Result.Problem.Code != tt.want {
					t.Errorf("got %s, want the problem %s", asJSON(m), tt.want)
				}
			})
		})
	}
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
		"hunt trashed": {func(s *pipeServer, _ *phone) { s.organize("POST", "/trash", "") }, "hunt_paused"},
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

// The results of guesses must not postpone the check of the token that comes with a keepalive.
func TestSocketEndsDespiteRejectedGuesses(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		f := s.phone("maze", "red", apitest.OfMaze).connect()
		s.must(t, nil, "DELETE", "/v1/tokens/tk-maze", apitest.Admin, "")
		for range 6 {
			time.Sleep(5 * time.Second)
			_ = f.socket.Send(t.Context(), guessMessage("k", `{"clue":"gate","answer":"x"}`)) // fails once it has ended
		}
		f.take()
		if !f.ended {
			t.Error("the socket of a revoked token is still open")
		}
	})
}

// A stream that has just sent changes pauses. A guess during that pause must not cancel what waits for its end.
func TestGuessKeepsAPostponedWatch(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		s.phone("maze", "blue", blue).connect().send(rest.ClientMessage{Watch: &rest.Watch{Size: 2}})
		f := s.phone("maze", "red", red).connect()
		f.take()

		for _, m := range []rest.ClientMessage{
			{Watch: &rest.Watch{Size: 1}},
			{Watch: &rest.Watch{Size: 2}},
			guessMessage("k2", `{"clue":"door","answer":"x"}`),
		} {
			if err := f.socket.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		f.expect("board 1 rows, rank 0; state 1 clues 1 entries; board 2 rows, rank 0;")
	})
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

// TestWatchHasTheTeamsRanks checks that a team below the watched rows gets its rank and its rank in its division.
func TestWatchHasTheTeamsRanks(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.useBubbleTime()
		s.team(t, "maze", "green")
		for _, team := range []struct{ id, division, points string }{
			{"green", "adults", "30"}, {"blue", "youth", "20"}, {"red", "youth", "10"},
		} {
			s.organize("PATCH", "/teams/"+team.id, `{"division":"`+team.division+`"}`)
			bonus := `{"kind":"points","reason":"bonus","value":` + team.points + `}`
			s.organize("POST", "/teams/"+team.id+"/adjustments", bonus)
		}
		s.elapse(3 * time.Second)
		f := s.phone("maze", "red", red).connect()
		f.take()

		f.send(rest.ClientMessage{Watch: &rest.Watch{Division: "youth", Size: 1}})

		messages := f.take()
		if len(messages) != 1 || messages[0].Leaderboard == nil {
			t.Fatalf("the messages are %s, want one leaderboard", asJSON(messages))
		}
		if board := messages[0].Leaderboard; len(board.Rows) != 1 || board.Rank != 3 || board.DivisionRank != 2 {
			t.Errorf("the leaderboard is %s, want one row, rank 3 and rank 2 in the division", asJSON(board))
		}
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
	fmt.Fprintf(conn, "%s%s", handshake("maze", red), textFrame(message))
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
			"clock": {"start": "hunt", "limit": "1h", "late_penalty": {"points": 1, "per": "1s"}},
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

// Backdating the unlock of a clue changes the points of an entry that the phone already has.
func TestCopyFollowsPointsThatFallWithTime(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		const red = "/v1/hunts/quiz/teams/red"
		s.useBubbleTime()
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id": "quiz", "clues": [{"id": "a", "answers": ["a"]},
			{"id": "b", "points": 10, "time_decay": {"over": "100s", "to": 0}, "unlock": "a", "answers": ["b"]}]}`)
		token := s.team(t, "quiz", "red")
		f := s.phone("quiz", "red", token).connect()
		requireClue := func(when string, value int64, falling bool) {
			t.Helper()
			s.requireFresh(f, when)
			var list rest.Clues
			s.must(t, &list, "GET", red+"/clues", token, "")
			if b := list.Clues[1]; b.Value != value || (b.TimeDecay.CountsFrom != nil) != falling {
				t.Fatalf("%s: %s", when, asJSON(b))
			}
		}

		began := s.cluster.Clock()
		s.elapse(50 * time.Second)
		s.must(t, nil, "POST", red+"/submissions", token, `{"clue":"a","answer":"a"}`)
		s.elapse(20 * time.Second)
		requireClue("after the unlock", 10, true)

		s.must(t, nil, "POST", red+"/submissions", token, `{"clue":"b","answer":"b"}`)
		requireClue("after the solve", 8, false)

		s.must(t, nil, "POST", red+"/adjustments", apitest.Organizer, `{"kind":"unsolve","clue":"a","reason":"Copied"}`)
		requireClue("after the revocation", 8, false)

		s.must(t, nil, "POST", red+"/adjustments", apitest.Organizer,
			fmt.Sprintf(`{"kind":"unlock","clue":"b","at":"%v","reason":"Had it on paper"}`, began))
		requireClue("after the backdated unlock", 3, false)
	})
}

// A delta has the base points of a solve, which differ from its value in a dynamic hunt.
func TestSolveInADynamicHuntHasItsValueAtOnce(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		s.useBubbleTime()
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
			manyClues(2, "", `,"scoring":{"curve":"linear","minimum":1,"decay":30}`))
		for _, rival := range []string{"blue", "green"} {
			token := s.team(t, "many", rival)
			s.must(t, nil, "POST", "/v1/hunts/many/teams/"+rival+"/submissions", token, `{"clue":"c0","answer":"x"}`)
		}
		f := s.phone("many", "red", s.team(t, "many", "red")).connect()
		s.elapse(25 * time.Second) // until the values have settled

		f.send(guessMessage("k", `{"clue":"c0","answer":"x"}`))
		s.requireFresh(f, "after the solve")
		for _, m := range f.take() {
			if m.State != nil && m.State.Team != nil && m.State.Team.Score >= 100 {
				t.Errorf("the third solve of a clue of 100 points has earned %d", m.State.Team.Score)
			}
		}
	})
}

// The solves of other teams reach a phone only every 10 s, and the cached values predate the team's own solve.
func TestOwnSolveBringsItsBonus(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.useBubbleTime()
		s.organize("PUT", "", `{"id":"maze",
			"clues":[{"id":"gate","answers":["friend"],"points":10,"first_solves":[5]}]}`)
		f := s.phone("maze", "red", red).connect()
		s.elapse(25 * time.Second) // until the values have settled
		s.freshState(f)            // which leaves the values in the cache

		f.send(guessMessage("k", `{"clue":"gate","answer":"friend"}`))
		s.elapse(1500 * time.Millisecond)

		if score, solves := f.state.Team.Score, f.state.Clues[0].Solved; score != 15 || solves != 1 {
			t.Errorf("the phone shows %d points and %d solves, want 15 and 1", score, solves)
		}
	})
}

// An earlier end takes a solve away. The clue has no points, so the leaderboard does not show that counts have changed.
func TestEditRefreshesTheCountsOfSolves(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.useBubbleTime()
		const hunt = `{"id":"maze",%s"clues":[{"id":"gate","answers":["friend"],"points":0},
			{"id":"door","answers":["push"],"first_solves":[3]}]}`
		s.organize("PUT", "", fmt.Sprintf(hunt, ""))
		s.answer(t, "red", red, "gate", "friend")
		f := s.phone("maze", "red", red).connect()
		s.elapse(25 * time.Second) // until the values have settled
		s.freshState(f)            // which leaves the counts in the cache

		s.organize("PUT", "?confirm=true", fmt.Sprintf(hunt, `"ends_at":"2026-01-01T00:00:00Z",`))
		settle()

		if got := f.state.Clues[0].Solved; got != 0 {
			t.Errorf("the phone counts %d solves, although the only one came after the end", got)
		}
	})
}

// Phones that need a read at the same moment share it, although a prize's title in it has only one language.
func TestSharedReadKeepsEachLanguage(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.organize("PUT", "", `{"id":"maze","languages":["en","de"],"clues":[{"id":"gate","answers":["friend"]}],
			"prizes":[{"id":"mug","count":2,"title":{"en":"A mug","de":"Eine Tasse"}}]}`)
		phones := map[string]*phone{"A mug": s.phone("maze", "red", red), "Eine Tasse": s.phone("maze", "red", red)}
		phones["Eine Tasse"].client.HTTP = &http.Client{Transport: inGerman{s.client.Transport}}
		for _, f := range phones {
			f.connect()
		}
		for range 3 { // so that some phones wait for the read of another
			s.phone("maze", "red", red).connect()
		}

		s.cluster.Fault = func(op string) error {
			if op == "Read" {
				time.Sleep(time.Millisecond)
			}
			return nil
		}
		s.organize("POST", "/prizes/mug/awards", `{"team":"red"}`)
		for range 10 {
			s.cluster.Interrupt(nil)
			settle()
			for title, f := range phones {
				if prizes := f.state.Team.Prizes; len(prizes) != 1 || prizes[0].Title != title {
					t.Fatalf("a phone has %s, want the title %q", asJSON(prizes), title)
				}
			}
		}
	})
}

type inGerman struct{ http.RoundTripper }

func (g inGerman) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Accept-Language", "de")
	return g.RoundTripper.RoundTrip(r)
}
