package handlers

import (
	"encoding/json"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestRosterBecomesTeams follows the console: read a list for a hunt, and register its teams.
func TestRosterBecomesTeams(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id": "race", "starts_at": "2130-05-01T08:00:00Z",
		"time_zone": "Asia/Tokyo", "divisions": [{"id": "w21", "title": "Women"}],
		"clues": [{"id": "a", "answers": ["x"]}]}`)

	var list rest.TeamImport
	const pasted = "First name\tLast name\tClass\tStart\nAda\tStone\tWomen\t17:30\nAda\tReed\tWomen\t17:32"
	s.must(t, &list, "POST", "/v1/team-imports?hunt=race", apitest.Organizer, pasted)

	var batch strings.Builder
	for _, row := range list.Rows {
		if err := json.NewEncoder(&batch).Encode(row.Team); err != nil {
			t.Fatal(err)
		}
	}
	s.must(t, nil, "POST", "/v1/hunts/race/teams:batch", apitest.Organizer, batch.String(),
		"Content-Type", "application/x-ndjson")

	team := s.must(t, nil, "GET", "/v1/hunts/race/teams/"+string(list.Rows[1].Team.ID), apitest.Organizer, "").body
	for _, want := range []string{`"name":"Ada Reed"`, `"division":"w21"`, `"starts_at":"2130-05-01T08:32:00`} {
		if !strings.Contains(team, want) {
			t.Errorf("got %s, want %s", team, want)
		}
	}

	corrected := strings.Replace(pasted, "Reed", "Reid", 1)
	s.must(t, &list, "POST", "/v1/team-imports?hunt=race", apitest.Organizer, corrected)
	if same := list.Rows[0].Existing; same == nil || !same.Certain || same.Update != nil {
		t.Errorf("an unchanged row has %+v", same)
	}
	if similar := list.Rows[1].Existing; similar == nil || similar.Certain || *similar.Update.Name != "Ada Reid" {
		t.Errorf("a corrected name has %+v", similar)
	}
}

func TestRosterIsRejected(t *testing.T) {
	s := newServer(t)
	for _, tt := range []struct {
		query, list string
		status      int
	}{
		{"columns=A=answer", "Owls", 400},
		{"columns=B=name", "Owls", 400},
		{"header_row=maybe", "Owls", 400},
		{"time_zone=Local", "Owls", 400},
		{"hunt=nowhere", "Owls", 404},
	} {
		if r := s.do(t, "POST", "/v1/team-imports?"+tt.query, apitest.Organizer, tt.list); r.status != tt.status {
			t.Errorf("%s: got %d %.200s, want %d", tt.query, r.status, r.body, tt.status)
		}
	}

	r := s.do(t, "POST", "/v1/team-imports", apitest.Organizer, strings.Repeat("a\n", 50_001))
	if r.status != 413 || !strings.Contains(r.body, "more than 50000 teams") {
		t.Errorf("a long list: got %d %.200s", r.status, r.body)
	}
}
