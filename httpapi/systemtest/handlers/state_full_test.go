//go:build full

package handlers

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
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
// prices, and organizers make repairs. Odd seeds have dynamic values.
func TestCopiesEqualFreshReads(t *testing.T) {
	seeds := []uint64{0, 1, 8, 9, 10, 11}
	if os.Getenv("CAIRN_LONG") == "1" {
		seeds = append(seeds, 2, 3, 4, 5, 6, 7, 12, 13, 14, 15)
	}
	for _, seed := range seeds {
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
		if rng.IntN(3) == 0 { // a phone's own guess reaches it in another way
			wrong := fmt.Sprintf(`{"clue":%q,"answer":%q}`, pick("a", "b", "c", "d"), pick("x", "y", "z"))
			steady.send(guessMessage(fmt.Sprint("own-", step), wrong))
		}
		a := s.doConfirming(t, r[0], r[1], apitest.Organizer, r[2], "If-Match", "*")
		outsidePlay := strings.Contains(a.body, `"that time is `)
		if (a.status == 400 && !outsidePlay) || a.status == 422 {
			t.Fatalf("%s %s: %s", r[0], r[1], a.body)
		}
		when := fmt.Sprintf("after step %d, %s %s %.60s (%d)", step, r[0], r[1], r[2], a.status)
		if !dynamic {
			s.requireFresh(steady, "right "+when)
		}

		// Values may take 11 s. The engine's clock moves only at a tick, so a stream whose timer has fired just before
		// the last tick notices the end of a cooldown one tick later.
		s.elapse(13*time.Second - tickInterval)
		time.Sleep(tickInterval)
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
