package handlers

import (
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestEditWarnsOfKeptUnlocks(t *testing.T) {
	document := func(settings, round, clue string) string {
		return `{"id":"h",` + settings + `"rounds":[{"id":"r"` + round + `}],"clues":[{"id":"a","answers":["apple"]},
			{"id":"b","round":"r","answers":["pear"]},{"id":"c","round":"r","answers":["plum"]` + clue + `}]}`
	}
	const unlock, future = `,"unlock":"a"`, `"starts_at":"2999-01-01T00:00:00Z",`
	for name, tt := range map[string]struct {
		before, after string
		noTeam        bool
		kept          int // clues that the team loses by following the warning; 0 if there is none
	}{
		"clue":       {before: document("", "", ""), after: document("", "", unlock), kept: 1},
		"round":      {before: document("", "", ""), after: document("", unlock, ""), kept: 2},
		"route":      {before: document("", `,"open":2`, ""), after: document("", `,"open":1`, ""), kept: 1},
		"relaxed":    {before: document("", `,"open":1`, unlock), after: document("", `,"open":2`, "")},
		"other edit": {before: document("", "", unlock), after: document(`"title":"T",`, "", unlock)},
		"no team":    {before: document("", "", ""), after: document("", "", unlock), noTeam: true},
		"draft":      {before: document(`"state":"draft",`, "", ""), after: document("", "", unlock)},
		"postponed":  {before: document("", "", ""), after: document(future, "", unlock)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, tt.before)
			var token string
			if !tt.noTeam {
				token = s.team(t, "h", "red")
			}
			var h rest.Hunt
			s.must(t, &h, "PUT", "/v1/hunts/h", apitest.Organizer, tt.after, "If-Match", "*")
			warned := slices.ContainsFunc(h.Warnings, func(w rest.FieldError) bool {
				return strings.Contains(w.Detail, "make the hunt a draft")
			})
			if warned != (tt.kept > 0) {
				t.Fatalf("got the warnings %v", h.Warnings)
			}
			if !warned {
				return
			}
			var kept, locked rest.Clues
			s.must(t, &kept, "GET", "/v1/hunts/h/teams/red/clues", token, "")
			s.must(t, nil, "POST", "/v1/hunts/h/state", apitest.Organizer, `{"state":"draft"}`)
			s.must(t, nil, "POST", "/v1/hunts/h/state", apitest.Organizer, `{"state":"open"}`)
			s.must(t, &locked, "GET", "/v1/hunts/h/teams/red/clues", token, "")
			if len(kept.Clues) != 3 || len(locked.Clues) != 3-tt.kept {
				t.Errorf("the team has %d clues after the edit and %d after the draft, want 3 and %d",
					len(kept.Clues), len(locked.Clues), 3-tt.kept)
			}
		})
	}
}
