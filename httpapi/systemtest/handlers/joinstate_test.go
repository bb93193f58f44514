package handlers

import (
	"encoding/json"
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
