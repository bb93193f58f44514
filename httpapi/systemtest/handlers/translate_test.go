package handlers

import (
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestTranslatedMessages(t *testing.T) {
	s := newServer(t)
	const hunt = `{"id": "h", "clues": [
		{"id": "a", "title": "Gate", "answers": ["1"], "attempts": {"limit": 1}},
		{"id": "b", "title": "Secret Tower", "unlock": "a", "answers": ["2"]}],
		"defaults": 1, "finish_clue": "b", "clock": {"offline_times": "claimed"}}`
	const cycle = `{"id": "h", "clues": [
		{"id": "a", "title": "Gate", "unlock": "b", "answers": ["1"]},
		{"id": "b", "unlock": "a", "answers": ["2"]}]}`
	const unsolve = `{"kind": "unsolve", "clue": "b", "reason": "test"}`
	const checkIn = `{"clue": "a", "position": {"lat": 47, "lon": 8, "accuracy_m": 5}}`
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, hunt)
	red := s.team(t, "h", "red")

	for _, tt := range []struct{ path, body, english, german string }{
		{"/v1/hunts:validate", hunt, "has no effect unless", "wirkt nur, wenn"},
		{"/v1/hunts", strings.Replace(hunt, `"h"`, `"other"`, 1), "has no effect unless", "wirkt nur, wenn"},
		{"/v1/hunts:validate", cycle, `\"Gate\" needs b needs`, "„Gate“ braucht b braucht „Gate“"},
		{"/v1/hunts", cycle, "has a dependency cycle", `"localized_detail":"die Aufgaben setzen einander`},
		{"/v1/hunts:rehearse", `{"document": ` + hunt + `}`, "attempts at “Gate”", "Versuche bei „Gate“"},
		{"/v1/imports?name=a.csv", "task,answer,points\n,x,many\n", `"item":"line 2"`, `"item":"Zeile 2"`},
		{"/v1/team-imports", "Ada\nAda", "Line 1 has the same name", "Zeile 1 hat denselben Namen"},
		{"/v1/team-imports", "team,name\na,", "the name is empty", "kein Name sein: der Name ist leer"},
		{"/v1/hunts/h/teams", `{"name": ""}`, "the name is empty", "der Name ist leer"},
		{"/v1/hunts/h/teams/red/adjustments", unsolve, "not solved clue b", "Aufgabe „Secret Tower“ nicht gelöst"},
		{"/v1/hunts/h/teams/red/submissions", checkIn, "takes only an answer", `"localized_detail":"diese Aufgabe`},
	} {
		// A browser sends Accept-Language by itself, so that must not change these texts.
		english := s.do(t, "POST", tt.path, apitest.Organizer, tt.body, "Accept-Language", "de").body
		if !strings.Contains(english, tt.english) || strings.Contains(english, "localized_detail") {
			t.Errorf("%s: got %s, want %s", tt.path, english, tt.english)
		}
		german := s.do(t, "POST", tt.path, apitest.Organizer, tt.body, rest.LanguageHeader, "de").body
		if !strings.Contains(german, tt.german) {
			t.Errorf("%s: got %s, want %s", tt.path, german, tt.german)
		}
	}

	const guess = `{"clue": "b", "answer": "2"}`
	locked := s.do(t, "POST", "/v1/hunts/h/teams/red/submissions", red, guess, rest.LanguageHeader, "en")
	if locked.code(t) != "clue_locked" || strings.Contains(locked.body, "Secret") {
		t.Errorf("a team's guess at a locked clue: got %s", locked.body)
	}
}
