package handlers

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func (s *server) wantStatus(t *testing.T, want int, method, path, token, body string, headers ...string) {
	t.Helper()
	if a := s.do(t, method, path, token, body, headers...); a.status != want {
		t.Errorf("%s %s %v: got %d %s, want %d", method, path, headers, a.status, a.body, want)
	}
}

func TestDeletedTeamSharesNothingWithItsSuccessor(t *testing.T) {
	const (
		team, key  = teamsPath + "/teal", "Idempotency-Key"
		teal       = `{"id":"teal","name":"Teal"}`
		adjustment = `{"kind":"points","value":5,"reason":"r"}`
		guess      = `{"clue":"gate","answer":"friend"}`
		org        = apitest.Organizer
	)
	s := newServer(t)
	s.withMaze(t)
	var old, created rest.TeamCreated
	s.must(t, &old, "POST", teamsPath, org, teal, key, "create")
	s.must(t, nil, "POST", team+"/submissions", old.Token, guess, key, "guess")
	s.must(t, nil, "POST", team+"/adjustments", org, adjustment, key, "adjust")
	s.must(t, nil, "POST", "/v1/hunts/maze/media?team="+string(old.Team.ID), apitest.Organizer, photo(1))
	s.wantStatus(t, http.StatusNoContent, "DELETE", team, org, "", key, "delete")
	s.wantStatus(t, http.StatusNotFound, "DELETE", team, org, "")
	s.wantStatus(t, http.StatusNotFound, "GET", team, org, "")
	for _, recreate := range []bool{false, true} {
		if recreate {
			s.must(t, &created, "POST", teamsPath, org, teal)
		}
		s.wantStatus(t, http.StatusNoContent, "DELETE", team, org, "", key, "delete")
		s.wantStatus(t, http.StatusConflict, "POST", teamsPath, org, teal, key, "create")
		s.wantStatus(t, http.StatusUnauthorized, "GET", team, old.Token, "")
		s.wantStatus(t, http.StatusUnauthorized, "POST", team+"/submissions", old.Token, guess, key, "guess")
		s.wantStatus(t, http.StatusNotFound, "POST", "/v1/hunts/maze/join", "", `{"code":"`+old.Team.JoinCode+`"}`)
		s.wantStatus(t, http.StatusNotFound, "GET", "/v1/hunts/maze/media/"+mediaID(photo(1)), org, "")
	}
	s.wantStatus(t, http.StatusConflict, "POST", team+"/adjustments", org, adjustment, key, "adjust")
	var first rest.Submission
	s.must(t, &first, "POST", team+"/submissions", created.Token, guess, key, "guess")
	if first.Replayed || first.Score != 10 || first.Verdict != "correct" {
		t.Errorf("the new team's first guess: %+v", first)
	}
}

func TestDeletedTeamIsImportedAgain(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	load := func(key string) (line rest.TeamLine) {
		s.must(t, &line, "POST", teamsPath+":batch", apitest.Organizer, `{"id":"teal","name":"Teal"}`+"\n", "Idempotency-Key", key)
		return line
	}
	old := load("first")
	s.must(t, nil, "DELETE", teamsPath+"/teal", apitest.Organizer, "")
	if retry := load("first"); retry.Error == nil {
		t.Errorf("a retry of the first import: %+v", retry)
	}
	again := load("second")
	if again.Status != "created" || again.Token == old.Token || again.Team.JoinCode == old.Team.JoinCode {
		t.Errorf("the second import: %+v", again)
	}
}

func TestResetTeam(t *testing.T) {
	const team, key, guess = teamsPath + "/red", "Idempotency-Key", `{"clue":"gate","answer":"friend"}`
	s := newServer(t)
	red, blue := s.withMaze(t)
	s.must(t, nil, "POST", team+"/submissions", red, guess, key, "old")
	s.answer(t, "blue", blue, "gate", "friend")
	var before, after rest.Team
	s.must(t, &before, "GET", team, apitest.Organizer, "")
	s.must(t, &after, "POST", team+"/reset", apitest.Organizer, "", key, "reset")
	if after.Score != 0 || after.JoinCode != before.JoinCode {
		t.Errorf("after the reset: %+v", after)
	}
	s.wantStatus(t, http.StatusConflict, "POST", team+"/submissions", red, guess, key, "old")
	s.must(t, nil, "POST", team+"/submissions", red, guess, key, "new")
	s.must(t, &after, "POST", team+"/reset", apitest.Organizer, "", key, "reset")
	if after.Score != 10 {
		t.Errorf("after a retry of the reset: %+v", after)
	}
	var stats rest.Stats
	s.must(t, &stats, "GET", "/v1/hunts/maze/stats", apitest.Organizer, "")
	if stats.Clues[0].Solved != 2 || stats.Clues[0].FirstSolve.Team != "blue" {
		t.Errorf("the statistics are %+v", stats.Clues[0])
	}
}

func TestStreamsFollowResetAndDeletion(t *testing.T) {
	withStreams(t, 1, func(t *testing.T, s *pipeServer, red, _ string) {
		s.answer(t, "red", red, "gate", "one")
		old := s.subscribe(red, "").close()
		team, staff := s.subscribe(red, ""), s.subscribe(apitest.Organizer, "")
		team.expect("hunt open")
		staff.expect("hunt open")
		s.must(t, nil, "POST", teamsPath+"/red/reset", apitest.Organizer, "") // the timeline keeps its length
		team.expect("reset")
		staff.expect("reset")
		s.answer(t, "red", red, "gate", "two")
		team.expect("team 3 incorrect")
		s.subscribe(red, old).expect("reset", "hunt open")
		s.subscribe(red, team.id).expect("hunt open")
		s.must(t, nil, "DELETE", teamsPath+"/red", apitest.Organizer, "")
		successor := s.team(t, "maze", "red")
		s.answer(t, "red", successor, "gate", "three")
		team.expect()
		s.subscribe(successor, old).expect("reset", "hunt open")
	})
}

func TestErasureKeepsScoresAndSurvivesARejudge(t *testing.T) {
	red, _ := goOutdoors(t)
	const hunt = "/v1/hunts/out"
	checkIn := `{"clue":"pier",` + positionAt(47.205751, 8.5, 5) + `}`
	red.send(`{"clue":"pier",`+positionAt(47.219876, 8.5, 5)+`}`, "not_there")
	red.send(checkIn, "correct", "Idempotency-Key", "in")
	red.send(`{"clue":"oak","answer":"acorn",`+positionAt(47.234568, 8.543219, 5)+`}`, "correct")
	red.must(t, nil, "POST", hunt+"/media", red.token, photo(1))
	pose := `{"clue":"pose","media":"` + mediaID(photo(1)) + `"}`
	red.send(pose, "pending", "Idempotency-Key", "pose")
	red.must(t, nil, "POST", hunt+"/inbox/red.5/accept", apitest.Organizer, "{}")
	for i := range 300 { // more than one step
		red.team(t, "out", fmt.Sprint("idle-", i))
	}
	read := func() (all string) {
		for _, path := range []string{
			red.path + "/submissions", red.path + "/timeline", red.path + "/clues", hunt + "/submissions",
			hunt + "/inbox?state=closed", hunt + "/progress", hunt + "/report",
		} {
			all += red.must(t, nil, "GET", path, apitest.Organizer, "").body
		}
		return all +
			fmt.Sprint(unzip(t, red.must(t, nil, "GET", hunt+"/export?results=true", apitest.Organizer, "").body))
	}
	board := func() string {
		return red.must(t, nil, "GET", hunt+"/leaderboard?consistency=strong", apitest.Organizer, "").body
	}
	before, scores := read(), board()
	red.wantStatus(t, http.StatusBadRequest, "POST", hunt+"/erase", apitest.Organizer, `{}`)
	var erased rest.Erasure
	red.must(t, &erased, "POST", hunt+"/erase", apitest.Organizer, `{"photos":true,"positions":true}`, "Cairn-Timeout", "60s")
	if want := (rest.Erasure{Teams: 301, Submissions: 4, Photos: 1, Done: true}); erased != want {
		t.Errorf("erased %+v, want %+v", erased, want)
	}
	after := read()
	for _, trace := range []string{"47.205751", "47.219876", "47.234568", "distance_m", mediaID(photo(1))} {
		if !strings.Contains(before, trace) || strings.Contains(after, trace) {
			t.Errorf("%s: found before the erasure: %v; after it: %v",
				trace, strings.Contains(before, trace), strings.Contains(after, trace))
		}
	}
	var rejudge rest.Rejudge
	red.must(t, &rejudge, "POST", hunt+"/rejudge", apitest.Organizer, `{"revoke":true}`)
	if len(rejudge.Changes) > 0 || board() != scores {
		t.Errorf("a rejudge made the changes %+v; the leaderboard is %s, was %s", rejudge.Changes, board(), scores)
	}
	red.send(checkIn, "correct", "Idempotency-Key", "in")
	red.send(pose, "pending", "Idempotency-Key", "pose")
	red.wantStatus(t, http.StatusBadRequest, "POST", red.path+"/submissions", red.token, pose, "Idempotency-Key", "new")
}

func TestErasureCoversRemovedClues(t *testing.T) {
	const word = `{"id":"word","answers":["kelp"]}`
	h := newTestHunt(t, `"clues":[{"id":"cache","answers":[{"kind":"coordinates","lat":47.2,"lon":8.5}]},`+word+`]`, "red")
	h.guess("red", "cache", "47.212345, 8.5")
	h.guess("red", "word", "coral")
	h.edit(`"clues":[` + word + `]`)
	h.post(nil, "/erase", apitest.Organizer, `{"positions":true}`)
	feed := h.get(nil, "/submissions", apitest.Organizer).body
	if strings.Contains(feed, "47.212345") || !strings.Contains(feed, "coral") {
		t.Errorf("after the erasure, the guesses are %s", feed)
	}
}
