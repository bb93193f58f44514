package handlers

import (
	"encoding/json"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const clubHunt = `{"id": "club", "title": "Club", "public": false, "registration": "open", "clues": [
	{"id": "gate", "prompt": "Speak.", "points": 1, "answers": ["friend"]},
	{"id": "hall", "prompt": "Still locked.", "points": 1, "answers": ["echo"], "unlock": "gate"}]}`

// wantSocketState checks that a join has exactly what the team's connection would get first.
func (s *server) wantSocketState(t *testing.T, joined *rest.Joined) {
	t.Helper()
	if joined == nil || joined.State == nil || len(joined.State.Clues) == 0 {
		t.Fatalf("the join lacks the state: %s", asJSON(joined))
	}
	var want rest.Changes
	s.must(t, &want, "GET", "/v1/hunts/club/teams/"+string(joined.Team.ID)+"/changes", joined.Token, "")
	if asJSON(joined.State) != asJSON(want) {
		t.Errorf("got  %s\nwant %s", asJSON(joined.State), asJSON(want))
	}
}

func TestJoinWithState(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, clubHunt)
	s.team(t, "club", "owls")
	s.must(t, nil, "POST", "/v1/hunts/club/notices", apitest.Organizer, `{"text": "Mind the step."}`)
	code := s.joinCode(t, "club", "owls")

	var joined rest.Joined
	a := s.join(t, "club", code, rest.StateHeader, "true", "Accept-Encoding", "gzip")
	if err := json.Unmarshal([]byte(a.decoded(t)), &joined); err != nil {
		t.Fatal(err)
	}
	s.wantSocketState(t, &joined)

	var unasked, preview rest.Joined
	s.join(t, "club", code).decode(t, &unasked)
	s.must(t, &preview, "POST", "/v1/hunts/club/join", "", `{"code": "`+code+`", "dry_run": true}`,
		rest.StateHeader, "true")
	if unasked.State != nil || preview.State != nil {
		t.Errorf("a state without the header: %v; after a dry run: %v", unasked.State, preview.State)
	}
}

func TestJoinAndStart(t *testing.T) {
	s := newServer(t)
	timed := strings.Replace(clubHunt, `"clues"`, `"clock": {"start": "team"}, "clues"`, 1)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, timed)
	s.team(t, "club", "owls")
	code := s.joinCode(t, "club", "owls")
	join := func(fields string, headers ...string) (joined rest.Joined) {
		s.must(t, &joined, "POST", "/v1/hunts/club/join", "", `{"code": "`+code+`"`+fields+`}`, headers...)
		return joined
	}
	start := []string{rest.StartHeader, "start-1", rest.StateHeader, "true"}

	// A preview, a malformed key and a start that the rules reject all leave the clock alone.
	join(`, "dry_run": true`, start...)
	s.join(t, "club", code, rest.StartHeader, "é").is(t, 400, "a key that is not ASCII")
	s.must(t, nil, "POST", "/v1/hunts/club/state", apitest.Organizer, `{"state": "paused"}`)
	if paused := join("", start...); paused.Token == "" || paused.Team.Receipt != "" {
		t.Errorf("in a pause: %s", asJSON(paused))
	}
	s.must(t, nil, "POST", "/v1/hunts/club/state", apitest.Organizer, `{"state": "open"}`)
	if clock := join("").Team.Clock; clock.State != "ready" {
		t.Fatalf("the clock is %s before a start", clock.State)
	}

	// The receipt is that of a start with the same key, which the phone sends if a restore loses this start.
	joined := join(`, "player": "Ada"`, start...)
	s.wantSocketState(t, &joined)
	var repeated rest.Team
	s.must(t, &repeated, "POST", "/v1/hunts/club/teams/owls/start", joined.Token, "{}", rest.KeyHeader, "start-1")
	if team := joined.Team; team.Clock.State != "running" || team.Receipt == "" || team.Receipt != repeated.Receipt {
		t.Errorf("got  %s\nwant %s", asJSON(team), asJSON(repeated))
	}
	if teammate := join("", rest.StartHeader, "start-2").Team; asJSON(teammate.Clock) != asJSON(joined.Team.Clock) {
		t.Errorf("after a teammate has joined, the clock is %s", asJSON(teammate.Clock))
	}

	// A malformed key must not leave a team behind.
	register := func(key string) response {
		return s.do(t, "POST", "/v1/hunts/club/teams", "", `{"name": "Jays", "check_name": true}`,
			rest.JoinHeader, "player=", rest.StateHeader, "true", rest.StartHeader, key)
	}
	register("é").is(t, 400, "a key that is not ASCII")
	var created rest.TeamCreated
	register("start-3").decode(t, &created)
	s.wantSocketState(t, created.Joined)
	if clock := created.Joined.State.Team.Clock; clock.State != "running" {
		t.Errorf("the clock of a new team is %s", clock.State)
	}
}

func TestRegisterAndJoin(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, clubHunt)
	register := func(name string, headers ...string) response {
		return s.do(t, "POST", "/v1/hunts/club/teams", "", `{"name": "`+name+`"}`, headers...)
	}

	var created rest.TeamCreated
	a := register("Owls", rest.JoinHeader, "player=Zo%C3%AB+L", rest.StateHeader, "true")
	a.decode(t, &created)
	s.wantSocketState(t, created.Joined)
	var who rest.WhoAmI
	s.must(t, &who, "GET", "/v1/whoami?hunt=club", "", "", "Cookie", a.cookie(t))
	if a.status != 201 || who.Team != created.Team.ID || who.Player != "Zoë L" {
		t.Errorf("after status %d, the browser is signed in as %+v", a.status, who)
	}

	// Another site's page must not sign the browser in, and neither does a registration that has not asked for it.
	for _, headers := range [][]string{{rest.JoinHeader, "player=", "Origin", "https://other.example"}, nil} {
		if a := register("Jays", headers...); a.header.Get("Set-Cookie") != "" {
			t.Errorf("with %q: %d %v", headers, a.status, a.header)
		}
	}

	for _, value := range []string{"Ada", "player=%", "player=a&player=b", "player=a&team=b"} {
		register("Foxes", rest.JoinHeader, value).is(t, 400, value)
	}
}
