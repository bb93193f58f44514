//go:build full

package handlers

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// mutableClues has a clue of every kind. The first variant of each accepts nothing that the
// second does not, and the third differs from both.
var mutableClues = []struct {
	id       string
	variants [3]string
	guesses  []string
}{
	{
		"text",
		[3]string{`"answers":["color"],"nudges":[{"value":"hue","reply":"Close."}]`, `"answers":["color","colour","hue"]`, `"answers":["tint"]`},
		[]string{`"answer":"color"`, `"answer":"Colour"`, `"answer":"colour!"`, `"answer":"hue"`, `"answer":"tint"`},
	},
	{
		"flag",
		[3]string{`"answers":["f{A}"]`, `"answers":[{"value":"f{A}","normalize":"case"}]`, `"answers":[{"kind":"regex","value":"f.b."}]`},
		[]string{`"answer":"f{A}"`, `"answer":"F{a}"`, `"answer":"f{b}"`},
	},
	{
		"number",
		[3]string{`"answers":[{"kind":"number","value":3}]`, `"answers":[{"kind":"number","value":3,"tolerance":0.5}]`, `"answers":[{"kind":"number","value":4}]`},
		[]string{`"answer":"3"`, `"answer":"3,4"`, `"answer":"4.0"`},
	},
	{
		"choice",
		[3]string{anyChoice + `"x"}]`, anyChoice + `"x"},{"kind":"choice","value":"y"}]`, anyChoice + `"z"}]`},
		[]string{`"answer":"x"`, `"answer":"y"`, `"answer":"z"`},
	},
	{
		"geo",
		[3]string{circleAnswer("geo", 50, 25), circleAnswer("geo", 50, 200), circleAnswer("geo", 50.01, 25)},
		[]string{checkInAt(50), checkInAt(50.001), checkInAt(50.01)},
	},
	{
		"coordinates",
		[3]string{
			circleAnswer("coordinates", 50, 25), circleAnswer("coordinates", 50, 200),
			circleAnswer("coordinates", 50.01, 25),
		},
		[]string{`"answer":"50, 8"`, `"answer":"50.001, 8"`, `"answer":"50.01, 8"`},
	},
	{
		"parts",
		[3]string{partAnswers(`"all"`, "red", "green", "blue"), partAnswers("2", "red", "green", "blue"), partAnswers(`"all"`, "green", "pink")},
		[]string{`"answer":"red"`, `"answer":"green"`, `"answer":"blue"`, `"answer":"pink"`},
	},
	{"north", [3]string{codeAnswers("NORTH"), codeAnswers("NORTH", "SPARE"), codeAnswers("SUNNY")}, []string{`"answer":"north"`, `"answer":"spare"`, `"answer":"sunny"`}},
	{"south", [3]string{codeAnswers("SUNNY"), codeAnswers("SUNNY"), codeAnswers("NORTH")}, []string{`"answer":"north"`, `"answer":"sunny"`}},
}

func codeAnswers(values ...string) string {
	return `"answers":[{"kind":"code","value":"` + strings.Join(values, `"},{"kind":"code","value":"`) + `"}]`
}

func mutableHunt(variant int) string {
	var clues []string
	for i, c := range mutableClues {
		clues = append(clues, fmt.Sprintf(`{"id":%q,"points":%d,"hints":[{"id":"h","text":"Think.","cost":1}],%s}`, c.id, 10+i, c.variants[variant]))
	}
	return `"attempts":{"cooldown":"none"},"clues":[` + strings.Join(clues, ",") + `]`
}

// outcome returns the leaderboard, and each team's solves and parts.
func (h *testHunt) outcome() string {
	var board rest.Leaderboard
	h.must(h.t, &board, "GET", "/v1/hunts/h/leaderboard?consistency=strong&include=all", apitest.Organizer, "")
	all := []any{board.Leaderboard}
	for _, team := range slices.Sorted(maps.Keys(h.tokens)) {
		var clues rest.Clues
		h.must(h.t, &clues, "GET", "/v1/hunts/h/teams/"+team+"/clues", h.tokens[team], "")
		for _, c := range clues.Clues {
			all = append(all, team, c.ID, c.SolvedAt)
			if c.SolvedAt == nil {
				all = append(all, c.Parts)
			}
		}
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// TestRejudgeEqualsPlay plays the same moves under two versions. Rejudging one hunt by the other's
// version must give the same outcome. Hints are comparable only if the answers were widened,
// because a hint that was free after a solve remains so.
func TestRejudgeEqualsPlay(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		from, to := rapid.IntRange(0, 2).Draw(r, "from"), rapid.IntRange(0, 2).Draw(r, "to")
		widened, teams := from == 0 && to == 1, []string{"red", "blue"}
		edited, reference := newTestHunt(t, mutableHunt(from), teams...), newTestHunt(t, mutableHunt(to), teams...)
		now := apitest.Start + 1e6
		for range rapid.IntRange(5, 30).Draw(r, "moves") {
			team, clue := rapid.SampledFrom(teams).Draw(r, "team"), rapid.SampledFrom(mutableClues).Draw(r, "clue")
			path, body := "/submissions", rapid.SampledFrom(clue.guesses).Draw(r, "guess")
			if widened && rapid.IntRange(0, 3).Draw(r, "hint") == 0 {
				path, body = "/hints", `"hint":"h"`
			}
			if isCode := strings.Contains(clue.variants[0], `"code"`); path == "/hints" || !isCode || rapid.Bool().Draw(r, "named") {
				body += fmt.Sprintf(`,"clue":%q`, clue.id)
			}
			now += 1e6
			for _, h := range []*testHunt{edited, reference} {
				h.cluster.Clock = func() fsm.Time { return now }
				h.post(nil, "/teams/"+team+path, h.tokens[team], "{"+body+"}")
			}
		}
		before := edited.outcome()
		edited.edit(mutableHunt(to))
		request := fmt.Sprintf(`{"revoke":%v`, !widened)
		dry, _ := json.Marshal(edited.rejudge(request + `,"dry_run":true}`))
		rejudged := edited.rejudge(request + "}")
		if rejudged.Results == nil {
			r.Fatalf("the rejudge did not report its effect on the results")
		}
		rejudged.Results = nil // a dry run leaves that to previewResults
		if made, _ := json.Marshal(rejudged); string(made) != string(dry) {
			r.Fatalf("the dry run showed %s, and the rejudge made %s", dry, made)
		}
		if got, want := edited.outcome(), reference.outcome(); got != want {
			r.Fatalf("after the rejudge:\n%s\nplayed under that version:\n%s", got, want)
		}
		if again := edited.rejudge(request + "}"); len(again.Changes) > 0 {
			r.Fatalf("a repetition made %+v", again.Changes)
		}
		edited.edit(mutableHunt(from))
		edited.rejudge(`{"revoke":true}`)
		if edited.outcome() != before {
			r.Fatalf("after undoing the rejudge:\n%s\nbefore it:\n%s", edited.outcome(), before)
		}
	})
}

// anyChoice is choiceAnswers for a clue at which a team can try every choice.
const anyChoice = `"attempts":{"limit":"none"},` + choiceAnswers
