package handlers

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const (
	visitorTrail = `{"id":"trail","registration":"visitors","time_zone":"Etc/GMT+12",
		"clues":[{"id":"a","points":1,"answers":["yes"]},{"id":"b","points":1,"answers":["yes"]}]}`
	trailPath = "/v1/hunts/trail"
)

// visit registers a visitor of visitorTrail, who solves its first clues.
func (s *server) visit(t testing.TB, solves int, headers ...string) (v rest.TeamCreated, _ error) {
	a := s.do(t, "POST", trailPath+"/teams", "", "{}", headers...)
	if a.status != 201 || json.Unmarshal([]byte(a.body), &v) != nil {
		return v, fmt.Errorf("registration: %s", a.body)
	}
	for _, clue := range []string{"a", "b"}[:solves] {
		path := trailPath + "/teams/" + string(v.Team.ID) + "/submissions"
		if a := s.do(t, "POST", path, v.Token, `{"clue":"`+clue+`","answer":"yes"}`); a.status >= 300 {
			return v, fmt.Errorf("guess: %s", a.body)
		}
	}
	return v, nil
}

func TestVisitsOutliveVisitors(t *testing.T) {
	s := newServerFrom(t, apitest.Start)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, visitorTrail)
	s.must(t, nil, "PUT", trailPath+"/budget", apitest.Admin, `{"bytes":1048576}`)
	visit := func(solves int, headers ...string) rest.TeamCreated {
		v, err := s.visit(unchecked{t}, solves, headers...)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	key := []string{rest.KeyHeader, "0123456789-0123456789-0123"}
	first := visit(1, key...)
	s.cluster.Clock = newServerFrom(t, nextDay).cluster.Clock
	s.cluster.Tick()
	for i := range 900 {
		visit(i % 3)
	}
	for range 2 {
		if a := s.do(t, "GET", trailPath+"/teams/"+string(first.Team.ID), first.Token, ""); a.status != 401 {
			t.Fatalf("the token of a deleted visitor: %d %s", a.status, a.body)
		}
		s.must(t, nil, "POST", trailPath+"/teams", "", "{}", key...) // a late replay does not revive it
	}

	var visits rest.Visits
	s.must(t, &visits, "GET", trailPath+"/visits", apitest.Organizer, "")
	today := nextDay.Std().Add(-12 * time.Hour)
	want := fmt.Sprintf("{902 300 301 %s [{%s 1 0} {%[1]s 901 300}] [{a 601 0 301} {b 300 0 0}]}",
		today.Format(time.DateOnly), today.AddDate(0, 0, -1).Format(time.DateOnly))
	if fmt.Sprint(visits) != want {
		t.Errorf("the visits are %v, want %s", visits, want)
	}
	if a := s.must(t, nil, "GET", trailPath+"/budget", apitest.Organizer, ""); !strings.Contains(a.body, `"low":false`) {
		t.Errorf("a full trail has a warning: %s", a.body)
	}

	archive := s.must(t, nil, "GET", trailPath+"/export?results=true", apitest.Organizer, "").body
	for range 2 {
		s.must(t, nil, "POST", "/v1/archives?id=copy&results=true", apitest.Organizer, archive)
	}
	for _, path := range []string{"/visits", "/stats"} {
		got := s.must(t, nil, "GET", "/v1/hunts/copy"+path, apitest.Organizer, "").body
		if want := s.must(t, nil, "GET", trailPath+path, apitest.Organizer, "").body; got != want {
			t.Errorf("after an import, %s is %s, want %s", path, got, want)
		}
	}
}

func TestRegistrationWithoutANameRevealsNoHunt(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, secret)
	for _, id := range []string{"secret", "nowhere"} {
		if a := s.do(t, "POST", "/v1/hunts/"+id+"/teams", "", "{}"); a.code(t) != "invalid" {
			t.Errorf("%s: %s", id, a.body)
		}
	}
}

func TestHuntWithoutALeaderboard(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, blue string) {
		s.useBubbleTime()
		s.answer(t, "red", red, "door", "open")
		s.answer(t, "blue", blue, "gate", "friend")
		var display struct{ Token string }
		s.must(t, &display, "POST", "/v1/hunts/maze/displays", apitest.Organizer, `{"name":"Hall"}`)
		for _, setting := range []string{"shown", "none"} {
			doc := strings.Replace(maze, "{", `{"leaderboard":"`+setting+`",`, 1)
			s.must(t, nil, "PUT", "/v1/hunts/maze", apitest.Organizer, doc, "If-Match", "*")
			check := func(what, response, rank string) {
				if strings.Contains(response, rank) != (setting == "shown") {
					t.Errorf("%s with leaderboard %s: %s", what, setting, response)
				}
			}
			for _, token := range []string{"", red, display.Token} {
				for _, path := range []string{
					"", "?format=csv", "?format=ctftime", "/ctftime", "?include=all", "/history",
				} {
					check(path, s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard"+path, token, "").body, "blue")
				}
			}
			check("the solves", s.must(t, nil, "GET", "/v1/hunts/maze/screen", display.Token, "").body, "blue")
			check("the team", s.must(t, nil, "GET", teamsPath+"/red?rank=true", red, "").body, `"rank"`)
			stream := s.subscribe(display.Token, "")
			f := s.phone("maze", "red", red).connect()
			f.send(rest.ClientMessage{Watch: &rest.Watch{Size: 10}})
			s.elapse(3 * time.Second)
			check("the socket", asJSON(f.take()), "blue")
			f.disconnect()
			stream.close()
			check("the stream", fmt.Sprint(stream.boards), "blue")
		}
		a := s.must(t, nil, "GET", "/v1/hunts/maze/leaderboard", apitest.Organizer, "")
		if !strings.Contains(a.body, "blue") {
			t.Errorf("organizers get %s", a.body)
		}
	})
}

func TestEvictionEndsAVisitorsSocket(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, _, _ string) {
		s.useBubbleTime()
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, visitorTrail)
		s.must(t, nil, "PUT", trailPath+"/budget", apitest.Admin, `{"bytes":1048576}`)
		var first *phone
		for range 900 {
			v, err := s.visit(unchecked{t}, 0)
			if err != nil {
				t.Fatal(err)
			}
			if first == nil {
				first = s.phone("trail", v.Team.ID, v.Token).connect()
				s.elapse(time.Second)
			}
		}
		s.elapse(time.Second)
		if messages := asJSON(first.take()); !strings.Contains(messages, "unauthenticated") {
			t.Errorf("the phone got %s", messages)
		}
	})
}
