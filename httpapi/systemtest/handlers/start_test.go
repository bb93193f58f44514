package handlers

import (
	"io"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
)

// TestPostponedStart checks that once a postponement is acknowledged, a node with a lagging
// catalog shows no clues.
func TestPostponedStart(t *testing.T) {
	s := newServer(t)
	red, _ := s.withMaze(t)
	old := s.cluster.Metadata().State()
	later := strings.Replace(maze, "2020-01-01", "2090-01-01", 1)
	s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, later, "If-Match", "*")
	s.cluster.Lag(old)
	if a := s.do(t, "GET", "/v1/hunts/maze/teams/red/clues", red, ""); strings.Contains(a.body, "Who goes there?") {
		t.Errorf("the start was postponed to 2090, and the team reads %d %s", a.status, a.body)
	}
}

// TestStartByTheClustersClock: a node whose wall clock is ahead of the cluster's shows no
// clues before the hunt starts.
func TestStartByTheClustersClock(t *testing.T) {
	s := newServer(t) // the cluster's clock is at apitest.Start, this process's is later
	starts := time.UnixMicro(int64(apitest.Start)).Add(time.Hour).UTC()
	if time.Now().Before(starts) {
		t.Skip("this machine's clock is not ahead")
	}
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
		strings.Replace(maze, "2020-01-01T00:00:00Z", starts.Format(time.RFC3339), 1))
	red := s.team(t, "maze", "red")
	if a := s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"friend"}`); a.code(t) != "hunt_not_open" {
		t.Fatalf("it has begun: %s", a.body)
	}
	if a := s.do(t, "GET", "/v1/hunts/maze/teams/red/clues", red, ""); strings.Contains(a.body, "Who goes there?") {
		t.Errorf("the hunt has not begun, and the team reads %d %s", a.status, a.body)
	}
}

// TestRecreated checks that a node that has not yet seen a hunt's recreation does not report the
// new hunt or its teams as missing.
func TestRecreated(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	old := s.cluster.Metadata().State()
	s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
	s.withMaze(t)
	for _, tt := range []struct{ method, path, token, body string }{
		{"GET", "/teams/red", apitest.Organizer, ""},
		{"POST", "/teams", apitest.Organizer, `{"name":"Green"}`},
		{"POST", "/teams", "", `{"name":"Grey"}`},
		{"POST", "/teams/red/submissions", apitest.Organizer, `{"clue":"gate","answer":"friend"}`},
		{"POST", "/teams:batch", apitest.Organizer, `{"id":"black","name":"Black"}`},
		{"POST", "/submissions:batch", apitest.Organizer, batchLine("k", "red", "gate", "x")},
	} {
		s.cluster.Lag(old)
		a := s.do(t, tt.method, "/v1/hunts/maze"+tt.path, tt.token, tt.body)
		if (a.status >= 300 && a.code(t) != "unavailable") || strings.Contains(a.body, "not_found") {
			t.Errorf("%s %s: %d %s", tt.method, tt.path, a.status, a.body)
		}
	}
	s.cluster.Lag(old)
	if a := s.do(t, "GET", "/v1/hunts/maze/teams/nobody", apitest.Organizer, ""); a.code(t) != "unavailable" {
		t.Errorf("an unknown team, with a lagging catalog: %s", a.body)
	}
	s.cluster.Lag(nil)
	if a := s.do(t, "GET", "/v1/hunts/maze/teams/nobody", apitest.Organizer, ""); a.code(t) != "not_found" {
		t.Errorf("of a team that does not exist: %s", a.body)
	}
}

// TestRecreatedDuringImport checks that a batch is bound to one incarnation of its hunt.
func TestRecreatedDuringImport(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	body, lines := io.Pipe()
	w := httptest.NewRecorder()
	var request sync.WaitGroup
	request.Go(func() { postBatch(s, w, body, -1, "") })
	io.WriteString(lines, batchLine("k1", "red", "gate", "x"))
	s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
	s.withMaze(t)
	lines.Close()
	request.Wait()
	if !strings.Contains(w.Body.String(), `"unavailable"`) {
		t.Errorf("the line is answered %s", w.Body)
	}
}
