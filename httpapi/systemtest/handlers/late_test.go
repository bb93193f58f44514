package handlers

import (
	"strings"
	"testing"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
	fsmwire "cairn/fsm/wire"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// TestRegisteredInTime checks that a retried registration returns its token after registration has
// closed, and that other requests reveal nothing.
func TestRegisteredInTime(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	var first, again rest.TeamCreated
	s.must(t, &first, "POST", "/v1/hunts/maze/teams", "", `{"name":"Late"}`, "Idempotency-Key", longKey("k"))
	var h rest.Hunt
	etag := s.must(t, &h, "GET", "/v1/hunts/maze", apitest.Organizer, "").header.Get("ETag")
	closed := strings.Replace(maze, `"registration": "open"`, `"registration": "closed"`, 1)
	s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, closed, "If-Match", etag)

	s.must(t, &again, "POST", "/v1/hunts/maze/teams", "", `{"name":"Late"}`, "Idempotency-Key", longKey("k"))
	if again.Token != first.Token || again.Team.ID != first.Team.ID {
		t.Errorf("it was %+v, and is %+v", first, again)
	}
	for body, key := range map[string]string{`{"name":"Late"}`: "other", `{"name":"Later"}`: "k"} {
		if a := s.do(t, "POST", "/v1/hunts/maze/teams", "", body, "Idempotency-Key", longKey(key)); a.status != 401 {
			t.Errorf("%s with the key %s: %d %s", body, key, a.status, a.body)
		}
	}
}

// TestReadsByTheNewVersion checks that a read waits for the partition to install a new version,
// and that a failed retry does not discard an earlier result.
func TestReadsByTheNewVersion(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	var reads, fail int // the partition lags until reads reaches 0, and read number fail fails
	s.cluster.Fault = func(op string) error {
		if op == "Read" {
			reads--
			if reads == fail {
				return fsm.Errorf(fsm.Unavailable, "an election")
			}
		}
		return nil
	}
	s.cluster.OnRead = func(_ engine.Consistency, resp []byte) []byte {
		if reads <= 0 {
			return resp
		}
		var team view.Team
		if err := fsmwire.Unmarshal(resp, &team); err != nil {
			t.Error(err)
		}
		team.Version, team.Score = 0, 77
		return fsmwire.Marshal(team)
	}
	for _, tt := range []struct {
		reads, fail int
		score       int64
	}{{3, -1, 0}, {3, 1, 0}, {100, 98, 77}} {
		reads, fail = tt.reads, tt.fail
		var team rest.Team
		s.must(t, &team, "GET", "/v1/hunts/maze/teams/red", apitest.Organizer, "")
		if team.Score != tt.score {
			t.Errorf("%+v: score %d", tt, team.Score)
		}
	}
}

// TestRegisteredBefore checks that the registration rate limit applies to new teams only, not to
// retries or organizers.
func TestRegisteredBefore(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.Limits = pipeline.Limits{Register: 1} })
	s.withMaze(t)
	const path = "/v1/hunts/maze/teams"
	for _, step := range []struct {
		what, token, key string
		want             int
	}{
		{"a team", "", "a", 201},
		{"the same again, which does not count", "", "a", 200},
		{"another one", "", "b", 201},
		{"one too many", "", "c", 429},
		{"one too many, without a key", "", "", 429},
		{"the first one again", "", "a", 200},
		{"an organizer's", apitest.Organizer, "d", 201},
	} {
		var header []string
		if step.key != "" {
			header = []string{"Idempotency-Key", longKey(step.key)}
		}
		if a := s.do(t, "POST", path, step.token, `{"name":"T"}`, header...); a.status != step.want {
			t.Errorf("%s: %d, want %d: %s", step.what, a.status, step.want, a.body)
		}
	}
}
