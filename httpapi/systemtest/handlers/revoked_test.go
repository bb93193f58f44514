package handlers

import (
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestListsAfterCorrection checks that no list shows a guess as counting once its solve has been taken away.
func TestListsAfterCorrection(t *testing.T) {
	const clues = `"clues":[{"id":"riddle","points":20,"answers":["piano","organ"]},{"id":"b","answers":["x"]}]`
	for name, correct := range map[string]func(h *timedHunt){
		"a mark": func(h *timedHunt) {
			h.organize("POST", "/rejudge", `{"clue":"riddle","mark":{"answer":"piano","right":false}}`)
		},
		"a corrected key": func(h *timedHunt) {
			h.organize("PUT", "?revoke=true", testDocument(strings.Replace(clues, `"piano",`, "", 1)))
		},
		"an adjustment": func(h *timedHunt) { h.adjust("red", `"kind":"unsolve","clue":"riddle"`) },
		"a revoked clue": func(h *timedHunt) {
			h.update(`"revoked_clues":["riddle"],"clues":[{"id":"b","answers":["x"]}]`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTimedHunt(t, clues, func(t *testing.T, h *timedHunt) {
				h.add("red")
				h.guess("red", "riddle", "piano")
				h.at("1m").solve("b", "red")
				correct(h)

				for _, list := range []struct{ path, token string }{
					{"/submissions", apitest.Organizer},
					{"/teams/red/submissions", apitest.Organizer},
					{"/teams/red/submissions", h.tokens["red"]},
				} {
					var got rest.Submissions
					h.must(t, &got, "GET", "/v1/hunts/h"+list.path, list.token, "")
					if s := got.Submissions; len(s) != 2 || s[0].Revoked || !s[1].Revoked || s[1].Verdict != "correct" {
						t.Errorf("%s: %+v", list.path, s)
					}
				}

				var stats rest.Stats
				h.organize("GET", "/stats?consistency=strong", "").decode(t, &stats)
				riddleSolved := func(c rest.ClueStats) bool { return c.ID == "riddle" && c.Solved > 0 }
				if slices.ContainsFunc(stats.Clues, riddleSolved) {
					t.Errorf("stats: %+v", stats)
				}
				// The table has the times of the start and of the solve that remains.
				if table := h.organize("GET", "/results?format=clues", "").body; strings.Count(table, "2026-") != 2 {
					t.Errorf("the times of solves:\n%s", table)
				}
			})
		})
	}
}

func TestTeamsListShowsAcceptedGuess(t *testing.T) {
	withTimedHunt(t, `"clues":[{"id":"a","answers":["x"]}]`, func(t *testing.T, h *timedHunt) {
		h.add("red")
		h.guess("red", "a", "y")
		h.organize("POST", "/rejudge", `{"clue":"a","accept":"y"}`)
		h.wantText(h.must(t, nil, "GET", "/v1/hunts/h/teams/red/submissions", h.tokens["red"], ""),
			`"verdict":"incorrect"`, `"accepted":true`)
	})
}
