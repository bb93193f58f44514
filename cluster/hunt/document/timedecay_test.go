package document

import (
	"strings"
	"testing"
)

// parseDecaying reads a hunt in which "; " separates the fields, and FALLS stands for the rest of a valid clue.
func parseDecaying(fields string) (*Document, error) {
	expand := strings.NewReplacer("; ", "\n", "FALLS", "points: 9, time_decay: {over: 20s}, answers: [acorn]")
	return ParseYAML([]byte(expand.Replace("id: h; " + fields)))
}

func TestInvalidTimeDecay(t *testing.T) {
	for fields, want := range map[string]string{
		`"points":9,"time_decay":{"over":"1s","to":10}`:             "time_decay.to: must be from 0 to the clue's",
		`"points":9,"time_decay":{"over":"1s","to":-1}`:             "time_decay.to",
		`"points":9,"time_decay":{"to":1}`:                          "time_decay.over",
		`"points":9,"time_decay":{"over":"0s"}`:                     "time_decay.over",
		`"points":9,"time_decay":{"over":"721h"}`:                   "time_decay.over",
		`"points":9,"time_decay":{"over":"1s","after":"-1s"}`:       "time_decay.after",
		`"time_decay":{"over":"1s"},"scoring":{"values":[9, 8, 7]}`: "time_decay: cannot be combined",
	} {
		if _, err := parseClue(fields); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}

	_, err := parseDecaying("offline: sealed; clues: [{id: a, FALLS}]")
	if err == nil || !strings.Contains(err.Error(), "time_decay: would favor teams without a signal") {
		t.Errorf("a sealed pack with times of arrival: got %v", err)
	}
}

func TestTimeDecayWarnings(t *testing.T) {
	const (
		one     = "clues: [{id: a, FALLS}]"
		three   = "clues: [{id: a, FALLS}, {id: b, FALLS}, {id: c, FALLS}]"
		inRound = "clues: [{id: a, round: r, FALLS}, {id: b, round: r, FALLS}]"
		apart   = "rounds: [{id: r}, {id: s}]; clues: [{id: a, round: r, FALLS}, {id: b, round: s, FALLS}]"
		claimed = "offline: all; clock: {offline_times: claimed}; ranking: [points]; "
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
		{"offline: all; " + one, "clock.offline_times", "earns less than its phone shows"},
		{claimed + one, "clock.offline_times", "keep points that fall with time"},
		{"release_grace: 24h; " + one, "release_grace", "no effect"},
		{fields: "release_grace: 24h; ranking: [points, release_time]; " + one},
	} {
		doc, err := parseDecaying(tt.fields)
		if err != nil {
			t.Fatalf("%s: %v", tt.fields, err)
		}

		got := doc.Warnings()
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail.Text, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", tt.fields, got, tt.path, tt.detail)
		}
	}
}
