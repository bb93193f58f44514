package lint

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestTimeDecayWarnings(t *testing.T) {
	// In the cases, "; " separates the fields, and FALLS stands for the rest of a valid clue.
	expand := strings.NewReplacer("; ", "\n", "FALLS", "points: 9, time_decay: {over: 20s}, answers: [acorn]")
	const (
		one     = "clues: [{id: a, FALLS}]"
		three   = "clues: [{id: a, FALLS}, {id: b, FALLS}, {id: c, FALLS}]"
		inRound = "clues: [{id: a, round: r, FALLS}, {id: b, round: r, FALLS}]"
		apart   = "rounds: [{id: r}, {id: s}]; clues: [{id: a, round: r, FALLS}, {id: b, round: s, FALLS}]"
	)
	for _, tt := range []struct{ fields, path, detail string }{
		{fields: one},
		{three, "clues[1].time_decay", "together with that of clue a"},
		{fields: "order: fixed; " + three},
		{fields: "clues: [{id: a, FALLS}, {id: b, unlock: a, FALLS}, {id: c, unlock: b, FALLS}]"},
		{
			"clues: [{id: a, FALLS}, {id: b, unlock: a, FALLS}, {id: c, unlock: a, FALLS}]",
			"clues[2].time_decay", "clue b",
		},
		{fields: "rounds: [{id: r, order: fixed}]; " + inRound},
		{"rounds: [{id: r, order: fixed, open: 2}]; " + inRound, "clues[1].time_decay", "clue a"},
		{apart, "clues[1].time_decay", "clue a"},
		{fields: "divisions: [{id: x, rounds: [r]}, {id: y, rounds: [s]}]; " + apart},
		{"offline: all; finish_clue: a; " + one, "clock.offline_times", "earns less than its phone shows"},
		{fields: "offline: all; " + one},
		{"release_grace: 24h; " + one, "release_grace", "no effect"},
		{fields: "release_grace: 24h; ranking: [points, release_time]; " + one},
	} {
		doc, err := document.ParseYAML([]byte(expand.Replace("id: h; " + tt.fields)))
		if err != nil {
			t.Fatalf("%s: %v", tt.fields, err)
		}

		got := Warnings(t.Context(), doc)
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail.Text, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", tt.fields, got, tt.path, tt.detail)
		}
	}
}
