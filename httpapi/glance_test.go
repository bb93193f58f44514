package httpapi

import (
	"strings"
	"testing"

	"cairn/fsm"
)

// rooms has room for the requests of some teams, and counts those that were not seen yet.
type rooms struct {
	room   map[string]bool // by hunt/team
	coming int
}

func (r *rooms) Expect(hunt fsm.HuntID, team fsm.TeamID) (seen func(), room, small bool) {
	if !r.room[string(hunt)+"/"+string(team)] {
		return nil, false, false
	}
	r.coming++
	return func() { r.coming-- }, true, hunt == "tiny"
}

// TestGlance: what will be refused for want of room is laid aside, and nothing else is.
func TestGlance(t *testing.T) {
	const head = " HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer y\r\n"
	rooms := &rooms{room: map[string]bool{"maze/red": true, "tiny/red": true}}
	glance := Glance(rooms)
	for _, c := range []struct {
		name, first   string
		aside, expect bool
	}{
		{"an answer", "POST /v1/hunts/maze/teams/blue/submissions" + head, true, false},
		{"clues", "GET /v1/hunts/maze/teams/blue/clues" + head, true, false},
		{"a team's answers", "GET /v1/hunts/maze/teams/blue/submissions" + head, true, false},
		{"an answer with room", "POST /v1/hunts/maze/teams/red/submissions" + head, false, true},
		{"a small hunt's", "POST /v1/hunts/tiny/teams/red/submissions" + head, false, true},
		{"another hunt's team", "POST /v1/hunts/fog/teams/red/submissions" + head, true, false},
		{"in a hurry", "POST /v1/hunts/maze/teams/blue/submissions" + head + "cairn-Timeout: 1s\r\n", false, false},
		{"a stale read", "GET /v1/hunts/maze/teams/blue/clues?consistency=stale" + head, false, false},
		{"a board", "GET /v1/hunts/maze/leaderboard" + head, false, false},
		{"a patch", "PATCH /v1/hunts/maze/teams/blue" + head, false, false},
		{"an id that is none", "POST /v1/hunts/maze/teams/b%6Cue/submissions" + head, false, false},
		{"a path in a header", "GET /v1/hunts/maze" + head + "X: /teams/blue/clues \r\n", false, false},
		{"a part of a header", "POST /v1/hunts/maze/teams/blue/submissions" + head, false, false},
		{"a part", "POST /v1/hunts/maze/teams/blue/subm", false, false},
		{"nothing known", "\x16\x03\x01", false, false},
	} {
		if !strings.HasPrefix(c.name, "a part") {
			c.first += "\r\n"
		}
		sight := glance([]byte(c.first))
		if sight.Apart != strings.Contains(c.first, "/tiny/") {
			t.Errorf("%s: it waits apart: %t", c.name, sight.Apart)
		}
		aside := sight.Aside
		if is := aside > 0; is != c.aside || is && (aside < refusalTakes || aside >= refusalTakes+asideFor) {
			t.Errorf("%s: laid aside for %v", c.name, aside)
		}
		if expected := rooms.coming > 0; expected != c.expect {
			t.Errorf("%s: it is expected: %t", c.name, expected)
		}
		if sight.Seen != nil {
			sight.Seen()
		}
		if rooms.coming != 0 {
			t.Errorf("%s: it is still expected after it was seen", c.name)
		}
	}
}

// BenchmarkGlance is what each request of a team costs before its turn.
func BenchmarkGlance(b *testing.B) {
	glance := Glance(&rooms{room: map[string]bool{"maze/red": true}})
	first := []byte("POST /v1/hunts/maze/teams/red/submissions HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer y\r\n\r\n")
	b.ReportAllocs()
	for b.Loop() {
		glance(first).Seen()
	}
}
