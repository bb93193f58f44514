package httpapi_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestBatchKeepsOrder checks that a team's next line waits for the retry of a line without a
// definite result. Otherwise the retry would be rejected as out of order.
func TestBatchKeepsOrder(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	down := true
	s.cluster.Before = func(_ context.Context, in *game.Submit) error {
		if down && in.Key == "k1" {
			down = false
			return fsm.Errorf(fsm.Unavailable, "an election")
		}
		return nil
	}
	s.cluster.Clock = func() fsm.Time { return apitest.Start + 60_000_000 }
	line := func(key string, second int) string {
		return fmt.Sprintf(`{"key":%q,"team":"red","clue":"gate","answer":%q,"at":"2026-01-02T03:04:0%d.002Z"}`+"\n", key, key, second)
	}
	send := func(want string) {
		t.Helper()
		a := s.do(t, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, line("k1", 5)+line("k2", 6))
		if n := strings.Count(a.body, want); n != 2 {
			t.Errorf("%d of 2 lines have %s:\n%s", n, want, a.body)
		}
	}
	send(`"unavailable"`)
	send(`"incorrect"`)
}

// TestImportedAgain checks that importing a team again returns its current token, even after a
// rotation.
func TestImportedAgain(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	load := func() (line rest.TeamLine) {
		s.must(t, &line, "POST", "/v1/hunts/maze/teams:batch", apitest.Organizer, `{"id":"red","name":"Red"}`)
		return line
	}
	load()
	var rotated rest.TeamCreated
	s.must(t, &rotated, "POST", "/v1/hunts/maze/teams/red/token", apitest.Organizer, "")
	if again := load(); again.Status != "exists" || again.Token != rotated.Token {
		t.Errorf("imported again: %+v", again)
		s.must(t, nil, "GET", "/v1/hunts/maze/teams/red", again.Token, "")
	}
}
