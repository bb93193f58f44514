//go:build full && !race

package costs

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"cairn/cluster/hunt/standings"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
)

// TestComparisonOfManyTeams has more teams, and more planned commands, than one page of a comparison.
func TestComparisonOfManyTeams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const players, clueCount, solves = 1200, 40, 10
		n := newNode(t, pipeline.Limits{Staff: pipeline.MaxRate})
		var clues []object
		for i := range clueCount {
			clues = append(clues, object{
				"id": fmt.Sprint("c", i), "answers": []string{"yes"}, "points": 777, "first_solves": []int{3},
			})
		}
		h := n.create("ctf", object{"clues": clues})

		forTeams := func(path string, from, to int, line string) {
			var lines strings.Builder
			for i := from; i < to; i++ {
				fmt.Fprintf(&lines, line+"\n", i)
			}
			n.must("POST", h.path(path), apitest.Admin, lines.String())
		}
		forTeams("/teams:batch", 0, players, `{"id":"p%d","name":"P"}`)
		forTeams("/submissions:batch", 0, players, `{"team":"p%d","key":"no","clue":"c39","answer":"no"}`)
		for i := range solves {
			guess := fmt.Sprintf(`{"team":"p%%d","key":"k%d","clue":"c%d","answer":"yes"}`, i, i)
			forTeams("/submissions:batch", 0, players, guess)
		}
		want := func(r request, text string) {
			t.Helper()
			if body := n.do(r).Body.String(); !strings.Contains(body, text) {
				t.Fatalf("the response lacks %s: %.500s", text, body)
			}
		}

		// The default limit lets an organizer try one edit after another.
		doubled := strings.ReplaceAll(h.document, `"points":777`, `"points":1554`)
		edit := request{"PUT", h.path(""), apitest.Organizer, doubled}
		n.api.SetLimits(pipeline.Limits{Staff: 1000})
		for range clueCount {
			want(edit, fmt.Sprintf(`"teams":%d,`, players))
		}

		const rejudge = `{"rejudge":{"clue":"c39","accept":"no"}}`
		want(request{"POST", h.path("/results/preview"), apitest.Organizer, rejudge},
			fmt.Sprintf(`"total_changes":%d}`, players))

		// Beyond the limit the effect is unknown, unless a team's own row shows that there is none.
		forTeams("/teams:batch", players, standings.MaxComparedTeams, `{"id":"p%d","name":"P"}`)
		want(edit, "too large to compare")
		const ownLimit = `{"time_limit":"1h","starts_at":"2100-01-01T00:00:00Z"}`
		want(request{"PATCH", h.path("/teams/p2000"), apitest.Organizer, ownLimit}, `"id":"p2000"`)
	})
}
