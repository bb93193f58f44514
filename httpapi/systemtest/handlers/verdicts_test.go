package handlers

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const forge = `{"id":"forge","clues":[
	{"id":"metal","points":100,"answers":["iron",{"value":"Fe","normalize":"exact"}],"attempts":{"limit":3}},
	{"id":"survey","answers":["done"]}]}`

func (s *server) guess(t *testing.T, team, clue, text string) response {
	t.Helper()
	body, err := json.Marshal(map[string]string{"clue": clue, "answer": text})
	if err != nil {
		t.Fatal(err)
	}
	return s.do(t, "POST", "/v1/hunts/forge/teams/"+team+"/submissions", apitest.Organizer, string(body))
}

func TestDuplicateAndBlankGuessesCostNoAttempt(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, forge)
	s.team(t, "forge", "red")
	for _, blank := range []string{"", " ", "\t\n", "\u200b\u3000"} {
		if a := s.guess(t, "red", "metal", blank); a.status != http.StatusBadRequest || a.code(t) != "invalid" {
			t.Errorf("%q: got %d %s, want invalid", blank, a.status, a.body)
		}
	}
	for _, tt := range []struct {
		guess, verdict string
		attempts       int
	}{
		{"tin", "incorrect", 1},
		{"Tin", "duplicate", 1},
		{"tin ", "duplicate", 1},
		{"fe", "incorrect", 2},
		{"FE", "duplicate", 2},
		{"Fe", "correct", 2},
	} {
		var got rest.Submission
		s.guess(t, "red", "metal", tt.guess).decode(t, &got)
		if got.Verdict != tt.verdict || int(got.Attempts) != tt.attempts {
			t.Errorf("%q: got %s and %d attempts, want %s and %d",
				tt.guess, got.Verdict, got.Attempts, tt.verdict, tt.attempts)
		}
	}
}

func TestClueWithoutPointsCostsNoRank(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, forge)
	s.team(t, "forge", "red")
	s.team(t, "forge", "blue")
	s.guess(t, "red", "metal", "iron")
	s.guess(t, "blue", "metal", "iron")
	s.guess(t, "red", "survey", "done")
	var board struct{ Leaderboard []rest.Row }
	s.must(t, &board, "GET", "/v1/hunts/forge/leaderboard?consistency=strong", apitest.Organizer, "")
	if rows := board.Leaderboard; len(rows) != 2 || rows[0].Team != "red" || rows[0].Solves != 2 || rows[1].Rank != 2 {
		t.Errorf("got %+v, want red before blue", rows)
	}
}

func TestWarningsOnCreateAndUpdate(t *testing.T) {
	s := newServer(t)
	const doc = `{"id":"h","public":true,"normalize":"alnum","clues":[{"id":"a","answers":["-3.5"]}]}`
	created := s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, doc)
	repeated := s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, doc)
	updated := s.must(t, nil, "PUT", "/v1/hunts/h", apitest.Organizer, strings.Replace(doc, "-", "", 1),
		"If-Match", created.header.Get("ETag"))
	for _, a := range []response{created, repeated, updated} {
		var h rest.Hunt
		a.decode(t, &h)
		if w := h.Warnings; len(w) != 1 || w[0].Path != "clues[0].answers[0]" || !strings.Contains(w[0].Detail, `also accepts "35"`) {
			t.Errorf("got the warnings %+v", w)
		}
	}
	// Warnings quote answers, so they must not reach the cached public view.
	for _, path := range []string{"/v1/hunts", "/v1/hunts/h"} {
		if a := s.must(t, nil, "GET", path, "", ""); strings.Contains(a.body, "warnings") {
			t.Errorf("GET %s: %s", path, a.body)
		}
	}
}
