//go:build !race

package handlers

import (
	"bytes"
	"fmt"
	"net"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
)

// guessCost is what a wrong guess allocates on a node: in net/http or the WebSocket library, the API, the game
// service, the test's engine and the state machine. That engine has no log and no peers; see TestAllocations in
// systemtest/traffic.
type guessCost struct{ allocations, bytes float64 }

// guessCosts are the measured costs by transport. A change that raises one must say why it is worth that, and one that
// lowers it must lower it here. "make bench ARGS=compare" shows the effect on speed.
var guessCosts = map[string]guessCost{
	"request":                {103, 10_200},
	"batch":                  {68, 6_700},   // forgiving matching, which is the default, splits the guess into words
	"socket":                 {130, 13_800}, // the leader builds a delta, which also serves teammates and consoles
	"socket with a teammate": {138, 14_200},
}

// headroom is the share by which a cost may differ from guessCosts.
const headroom = 0.1

// TestGuessAllocations keeps features from making every guess a little more expensive. The hunt has so many clues
// that work for each of them cannot hide. The race detector empties pools at random, so it is excluded.
func TestGuessAllocations(t *testing.T) {
	for transport, want := range guessCosts {
		t.Run(transport, func(t *testing.T) {
			withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
				s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
					manyClues(100, `,"attempts":{"cooldown":"none"}`, `,"prompt":"Where the river bends."`))
				got := measureGuesses(s, transport)

				differs := func(got, want float64) bool { return got > want*(1+headroom) || got < want*(1-headroom) }
				if differs(got.allocations, want.allocations) || differs(got.bytes, want.bytes) {
					t.Errorf("a guess takes %.1f allocations and %.0f bytes, want %v", got.allocations, got.bytes, want)
				}
			}, func(cfg *httpapi.Config) { cfg.Limits.Team, cfg.Limits.Staff = 1_000_000, 1_000_000 })
		})
	}
}

// TestSolveAllocations checks that a solve costs what it changes, and that teammates share that cost. Allocated bytes
// stand in for CPU time, which "make bench ARGS=compare" measures.
func TestSolveAllocations(t *testing.T) {
	small, large, shared := measureSolves(t, 30, 1), measureSolves(t, 1000, 1), measureSolves(t, 30, 4)
	if large > 1.2*small || shared > 1.4*small {
		t.Errorf("a solve allocates %.0f bytes, but %.0f among 1,000 clues, and %.0f with four phones",
			small, large, shared)
	}
}

// measureSolves returns the bytes that one solve allocates, in a hunt whose clues are all open.
func measureSolves(t *testing.T, clues, phones int) (bytes float64) {
	const rounds = 12
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, manyClues(clues, "", `,"prompt":"Where the river bends."`))
		token := s.team(t, "many", "red")
		var conn net.Conn
		var verdicts atomic.Int64
		for range phones {
			conn = s.connectRaw(`"verdict":"correct"`, &verdicts)
			fmt.Fprint(conn, handshake("many", token))
			settle()
		}

		var messages [][]byte
		for i := range 2 * rounds {
			messages = append(messages, textFrame(fmt.Sprintf(`{"submit":{"key":"%d","guess":{"clue":"c%[1]d","answer":"x"}}}`, i)))
		}
		bytes = costOfSecondHalf(conn, messages).bytes / rounds
		if want := 2 * rounds * (1 + phones); verdicts.Load() != int64(want) { // in the result, and in each timeline
			t.Fatalf("the phones got %d verdicts, want %d", verdicts.Load(), want)
		}
	}, func(cfg *httpapi.Config) { cfg.Limits.Team = 1_000_000 })
	return bytes
}

// connectRaw returns a connection whose responses are discarded, after the occurrences of a text have been counted.
func (p *pipeServer) connectRaw(text string, count *atomic.Int64) net.Conn {
	near, far := net.Pipe()
	p.t.Cleanup(func() { near.Close() })
	p.conns <- far
	go func() {
		for b, wanted := make([]byte, 64<<10), []byte(text); ; {
			n, err := near.Read(b)
			if err != nil {
				return
			}
			count.Add(int64(bytes.Count(b[:n], wanted)))
		}
	}()
	return near
}

// costOfSecondHalf sends the messages one by one, and returns the total cost of the second half. A collection would
// empty the pools, which the first half fills.
func costOfSecondHalf(conn net.Conn, messages [][]byte) guessCost {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var before, after runtime.MemStats
	for i, m := range messages {
		if i == len(messages)/2 {
			runtime.ReadMemStats(&before)
		}
		conn.Write(m)
		settle()
	}
	runtime.ReadMemStats(&after)
	return guessCost{float64(after.Mallocs - before.Mallocs), float64(after.TotalAlloc - before.TotalAlloc)}
}

// measureGuesses returns the mean cost of some guesses. Its clients allocate nothing meanwhile.
func measureGuesses(s *pipeServer, transport string) guessCost {
	const rounds, linesPerBatch = 100, 20
	const hunt = "/v1/hunts/many"
	token := s.team(s.t, "many", "red")
	post := func(path, token, key, body string) []byte {
		return fmt.Appendf(nil, "POST %s HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer %s\r\nIdempotency-Key: %s\r\n"+
			"Content-Length: %d\r\n\r\n%s", hunt+path, token, key, len(body), body)
	}

	guesses := 0
	message := func() []byte {
		guesses++
		key := fmt.Sprintf("%026d", guesses)
		guess := fmt.Sprintf(`"clue":"c7","answer":"an answer %d"`, guesses)
		switch transport {
		case "request":
			return post("/teams/red/submissions", token, key, "{"+guess+"}")
		case "batch":
			var lines strings.Builder
			for i := range linesPerBatch {
				fmt.Fprintf(&lines, `{"team":"red","key":"%s-%d",%s %d"}`+"\n", key, i, strings.TrimSuffix(guess, `"`), i)
			}
			return post("/submissions:batch", apitest.Organizer, key, lines.String())
		}
		return textFrame(fmt.Sprintf(`{"submit":{"key":%q,"guess":{%s}}}`, key, guess))
	}
	messages := make([][]byte, 2*rounds)
	for i := range messages {
		messages[i] = message()
	}

	var verdicts atomic.Int64
	connect := func(isSocket bool) net.Conn {
		near := s.connectRaw(`"verdict":"incorrect"`, &verdicts)
		if isSocket {
			fmt.Fprint(near, handshake("many", token))
		}
		settle()
		return near
	}
	conn := connect(strings.HasPrefix(transport, "socket"))
	if transport == "socket with a teammate" {
		connect(true)
	}

	total := costOfSecondHalf(conn, messages)
	n := rounds
	if transport == "batch" {
		n *= linesPerBatch
	}
	if verdicts.Load() < int64(n*19/10) { // the search misses a verdict that is split between two reads
		s.t.Fatalf("only %d guesses were judged", verdicts.Load())
	}
	return guessCost{total.allocations / float64(n), total.bytes / float64(n)}
}
