package handlers

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	forest = `{"id":"forest","public":true,"starts_at":"2026-01-01T00:00:00Z","finish_clue":"home","ranking":["points","elapsed"],
	"clock":{"start":"team","limit":"1h","grace":"5m","late_penalty":{"points":2,"per":"1m"}},"clues":[
	{"id":"oak","points":30,"prompt":"A secret.","answers":["acorn"],"hints":[{"id":"h","text":"Small.","after":"20m"}]},
	{"id":"elm","points":10,"answers":["leaf"]},
	{"id":"home","answers":["tea"]}]}`
	runners = "/v1/hunts/forest/teams/red"
)

// newForest is like newCave, for a hunt in which teams start their own clocks.
func newForest(t *testing.T) (s *server, red string, advance func(time.Duration)) {
	s, now := newServer(t), afterStart(0)
	s.cluster.Clock = func() fsm.Time { return now }
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, forest)
	return s, s.team(t, "forest", "red"), func(d time.Duration) {
		now += fsm.Time(d.Microseconds())
		s.cluster.Tick()
	}
}

// expectClock makes a request that returns a team, and compares the team's clock.
func (s *server) expectClock(t *testing.T, want rest.TeamClock, method, path, token, body string) (team rest.Team) {
	t.Helper()
	a := s.must(t, &team, method, path, token, body)
	if team.Clock == nil || !reflect.DeepEqual(*team.Clock, want) {
		t.Errorf("%s %s: got %s, want the clock %+v", method, path, a.body, want)
	}
	return team
}

func TestTeamStartsItsClock(t *testing.T) {
	s, red, advance := newForest(t)
	team := s.expectClock(t, rest.TeamClock{State: "ready"}, "GET", runners, red, "")
	if body := s.must(t, nil, "GET", runners+"/clues", red, "").body; strings.Contains(body, "oak") ||
		len(team.Clues) > 0 {
		t.Errorf("before the start the team has %+v and sees %s", team.Clues, body)
	}
	for path, body := range map[string]string{"/submissions": `{"clue":"oak","answer":"acorn"}`, "/hints": `{"clue":"oak","hint":"h"}`} {
		if a := s.do(t, "POST", runners+path, red, body); a.code(t) != "hunt_not_open" {
			t.Errorf("%s before the start: %s", path, a.body)
		}
	}
	advance(time.Minute)
	running := rest.TeamClock{
		State: "running", StartsAt: new(afterStart(time.Minute)), Deadline: new(afterStart(61 * time.Minute)),
	}
	if team := s.expectClock(t, running, "POST", runners+"/start", red, ""); len(team.Clues) != 3 {
		t.Errorf("after the start the team has %+v", team.Clues)
	}
	advance(time.Minute)
	s.expectClock(t, running, "POST", runners+"/start", red, `{"player":"Bob"}`)
	var clues rest.Clues
	s.must(t, &clues, "GET", runners+"/clues", red, "")
	if clues.Clues[0].Finish || !clues.Clues[2].Finish {
		t.Errorf("only home is the finish: %+v", clues.Clues)
	}
	golden(t, "hunt_with_clock", s.must(t, nil, "GET", "/v1/hunts/forest", red, "").body)
}

func TestPauseStopsClocks(t *testing.T) {
	s, red, advance := newForest(t)
	s.must(t, nil, "POST", runners+"/start", red, "")
	advance(10 * time.Minute)
	s.must(t, nil, "POST", "/v1/hunts/forest/state", apitest.Organizer, `{"state":"paused"}`)
	advance(2 * time.Hour) // without writes, so the log time stays behind
	want := rest.TeamClock{
		State: "paused", StartsAt: new(afterStart(0)), Deadline: new(afterStart(3 * time.Hour)), Remaining: "50m0s",
	}
	s.expectClock(t, want, "GET", runners, red, "")
	s.must(t, nil, "POST", "/v1/hunts/forest/state", apitest.Organizer, `{"state":"open"}`)
	want.State, want.Remaining = "running", ""
	s.expectClock(t, want, "GET", runners, red, "")
	var p rest.Problem
	s.do(t, "POST", runners+"/hints", red, `{"clue":"oak","hint":"h"}`).decode(t, &p)
	if p.AvailableAt == nil || *p.AvailableAt != afterStart(140*time.Minute) {
		t.Errorf("the hint after the pause: %+v", p)
	}
}

func TestGraceAndLateness(t *testing.T) {
	s, red, advance := newForest(t)
	s.must(t, nil, "POST", runners+"/start", red, "")
	advance(62 * time.Minute)
	claimed := afterStart(59 * time.Minute)
	var got rest.Submission
	s.must(t, &got, "POST", runners+"/submissions", red, fmt.Sprintf(`{"clue":"oak","answer":"acorn","claimed_at":%q}`, claimed))
	if got.Score != 30 || got.ClaimedAt == nil || *got.ClaimedAt != claimed || !got.InGrace {
		t.Errorf("in grace: %+v", got)
	}
	want := rest.TeamClock{State: "late", StartsAt: new(afterStart(0)), Deadline: new(afterStart(time.Hour))}
	s.expectClock(t, want, "GET", runners, red, "")
	advance(time.Second)
	s.must(t, nil, "POST", runners+"/submissions", red, `{"clue":"home","answer":"tea"}`)
	want.State, want.Elapsed, want.LatePoints = "finished", "1h2m1s", 6
	s.expectClock(t, want, "GET", runners, red, "")
	if a := s.do(t, "POST", runners+"/submissions", red, `{"clue":"elm","answer":"leaf"}`); a.code(t) != "hunt_over" {
		t.Errorf("after the finish: %s", a.body)
	}
	if body := s.must(t, nil, "GET", runners+"/submissions", apitest.Organizer, "").body; strings.Count(body,
		"claimed_at") != 1 {
		t.Errorf("the history must mark one submission: %s", body)
	}
	s.must(t, nil, "PATCH", runners, apitest.Organizer, `{"division":"juniors"}`)
	golden(t, "timeline_late", s.must(t, nil, "GET", runners+"/timeline", red, "").body)
	golden(t, "board_elapsed",
		s.must(t, nil, "GET", "/v1/hunts/forest/leaderboard?consistency=strong", apitest.Organizer, "").body)
}

func TestOwnStartAndLimit(t *testing.T) {
	s, _, advance := newForest(t)
	const blue = "/v1/hunts/forest/teams/blue"
	var made rest.TeamCreated
	s.must(t, &made, "POST", "/v1/hunts/forest/teams", apitest.Organizer,
		fmt.Sprintf(`{"id":"blue","name":"Blue","starts_at":%q,"time_limit":"90m"}`, afterStart(time.Hour)))
	want := rest.TeamClock{
		State: "waiting", StartsAt: new(afterStart(time.Hour)), Deadline: new(afterStart(150 * time.Minute)),
	}
	if team := s.expectClock(t, want, "GET", blue, made.Token, ""); len(team.Clues) > 0 || team.TimeLimit != "1h30m0s" {
		t.Errorf("before its start: %+v", team)
	}
	advance(time.Hour)
	want.State = "running"
	if team := s.expectClock(t, want, "GET", blue, made.Token, ""); len(team.Clues) != 3 {
		t.Errorf("at its start: %+v", team)
	}
	want.Deadline = new(afterStart(2 * time.Hour))
	s.expectClock(t, want, "PATCH", blue, apitest.Organizer, `{"time_limit":""}`)
	s.expectClock(t, rest.TeamClock{State: "ready"}, "PATCH", blue, apitest.Organizer, `{"starts_at":""}`)

	for _, field := range []string{`"time_limit":"90"`, `"time_limit":"-1h"`, `"time_limit":"721h"`, `"starts_at":"noon"`, `"starts_at":"1970-01-01T00:00:00Z"`} {
		for _, a := range []response{
			s.do(t, "PATCH", blue, apitest.Organizer, "{"+field+"}"),
			s.do(t, "POST", "/v1/hunts/forest/teams", apitest.Organizer, `{"name":"N",`+field+"}"),
		} {
			if name, _, _ := strings.Cut(field, ":"); a.code(t) != "invalid" || !strings.Contains(a.body, name) {
				t.Errorf("%s: %s", field, a.body)
			}
		}
	}
}

func TestSelfRegistrationCannotSetItsClock(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, strings.Replace(forest, "{", `{"registration":"open",`, 1))
	for _, field := range []string{`"time_limit":"9h"`, `"starts_at":"2020-01-01T00:00:00Z"`} {
		if a := s.do(t, "POST", "/v1/hunts/forest/teams", "", `{"name":"N",`+field+"}"); a.code(t) != "forbidden" {
			t.Errorf("%s: %s", field, a.body)
		}
	}
}

func TestRepairTime(t *testing.T) {
	s, red, advance := newForest(t)
	advance(3 * time.Hour)
	s.must(t, nil, "POST", runners+"/start", red, "")
	advance(-2 * time.Hour)
	s.cluster.SetBack()
	var before, repaired, repeated rest.HuntTime
	s.must(t, &before, "GET", "/v1/hunts/forest/time", apitest.Organizer, "")
	s.must(t, &repaired, "POST", "/v1/hunts/forest/time/repair", apitest.Organizer, "")
	s.must(t, &repeated, "POST", "/v1/hunts/forest/time/repair", apitest.Organizer, "")
	if !before.Ahead || repaired.Ahead || repaired.MovedBackSeconds != 7200 || repeated.MovedBackSeconds != 0 {
		t.Errorf("before: %+v, repaired: %+v, repeated: %+v", before, repaired, repeated)
	}
	if log := s.audit(t, apitest.Admin, "action=hunt.repair_time"); len(log.Records) != 1 {
		t.Errorf("the audit log has %q", summarize(log))
	}
}

func TestScheduleBeyondTheEndWarns(t *testing.T) {
	h := newTestHunt(t, `"starts_at":"2090-01-01T10:00:00Z","ends_at":"2090-01-01T12:00:00Z","clock":{"limit":"1h"}`)
	for _, tt := range []struct{ method, path, body, want string }{
		{"POST", "/teams", `{"id":"a","name":"A","starts_at":"2090-01-01T12:00:00Z"}`, "starts_at"},
		{"POST", "/teams:batch", `{"id":"b","name":"B","time_limit":"3h"}`, "time_limit"},
		{"PATCH", "/teams/a", `{"name":"Renamed"}`, ""},
		{"PATCH", "/teams/a", `{"starts_at":"2090-01-01T11:30:00Z"}`, "starts_at"}, // with the hunt's limit
		{"PATCH", "/teams/a", `{"starts_at":"2090-01-01T10:30:00Z"}`, ""},
		{"PATCH", "/teams/b", `{"time_limit":"2h"}`, ""},
		{"POST", "/teams:shift", `{"by":"30m"}`, ""},
		{"POST", "/teams:shift", `{"by":"2h"}`, "starts_at"},
	} {
		body := h.must(t, nil, tt.method, "/v1/hunts/h"+tt.path, apitest.Organizer, tt.body).body
		if warned := strings.Contains(body, `"warnings":[{"path":"`+tt.want); warned != (tt.want != "") {
			t.Errorf("%s %s: got %s, want a warning of %q", tt.path, tt.body, body, tt.want)
		}
	}
}

func TestTestTeamNeedNotWaitForADate(t *testing.T) {
	h := newTestHunt(t, `"clues":[{"id":"a","answers":["yes"]},
		{"id":"b","answers":["yes"],"unlock":{"all":["a",{"at":"2090-01-01T12:00:00Z"}]}}]`, "red")
	h.must(t, nil, "POST", "/v1/hunts/h/teams", apitest.Organizer, `{"id":"tester","name":"Tester","kind":"test"}`)
	wantClues := func(team string, want int) {
		t.Helper()
		var got rest.Team
		if h.get(&got, "/teams/"+team, apitest.Organizer); len(got.Clues) != want {
			t.Errorf("%s has the clues %+v, want %d", team, got.Clues, want)
		}
	}

	wantClues("tester", 1) // the other conditions still apply
	h.tokens["tester"] = apitest.Organizer
	h.guess("tester", "a", "yes")
	h.guess("tester", "b", "yes")

	h.guess("red", "a", "yes")
	wantClues("red", 1)
	h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"kind":"test"}`)
	wantClues("red", 2)
	h.must(t, nil, "PATCH", "/v1/hunts/h/teams/red", apitest.Organizer, `{"kind":"normal"}`)
	wantClues("red", 1)
}
