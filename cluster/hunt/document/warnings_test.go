package document

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOfflineWarnings(t *testing.T) {
	const (
		tiles   = "map: {tiles: 'https://tiles.example.org/{z}/{x}/{y}.png'}"
		claimed = "offline: all; clock: {start: team, offline_times: claimed}; "
		end     = "ends_at: 2030-05-01T10:00:00Z"
	)
	for _, tt := range []struct{ fields, clue, path, detail string }{
		{fields: "offline: sealed"},
		{fields: tiles + "; " + end},
		{fields: "offline: sealed; " + tiles, path: "map", detail: "tile server"},
		{fields: "offline: all; clock: {grace: 5m}; " + end, path: "clock.grace", detail: "hunt's end"},
		{fields: "offline: all; " + end},
		{fields: "offline: all; clock: {start: team, limit: 1h, grace: 0s}", path: "clock.grace", detail: "time limit"},
		{fields: "offline: all; clock: {grace: 0s}; finish_clue: a", path: "clock.grace", detail: "finish"},
		{fields: "offline: all; finish_clue: a"},
		{fields: "clock: {offline_times: claimed}", path: "clock.offline_times", detail: "no effect"},
		{fields: claimed, path: "clock.offline_times", detail: "tie"},
		{fields: claimed + "ranking: [solve_time]", path: "clock.offline_times", detail: "faster"},
		{fields: claimed + "divisions: [{id: d, limit: 1h}]", path: "clock.offline_times", detail: "time limit"},
		{
			fields: claimed + "ranking: [points]", clue: "first_solves: [5]",
			path: "clock.offline_times", detail: "bonus",
		},
		{fields: claimed + "ranking: [points, solves]"},
	} {
		source := "id: h; clues: [{id: a, points: 1, answers: [acorn], " + tt.clue + "}]; " + tt.fields
		doc, err := ParseYAML([]byte(strings.ReplaceAll(source, "; ", "\n")))
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		got := doc.Warnings()
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail.Text, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", source, got, tt.path, tt.detail)
		}
	}
}

func TestWarningOfAnotherNumber(t *testing.T) {
	for answer, want := range map[string]string{
		"Apollo 13":                              "",
		"{value: Apollo 13, typos: 1}":           "",
		"{value: Apollo 13, normalize: letters}": "with any other number",
		"Henry V":                                "",
		"{value: Henry V, typos: 1}":             `also accepts "Henry IV"`,
		"{value: Leo X, typos: 1}":               "",
	} {
		doc, err := ParseYAML([]byte("{id: h, clues: [{id: a, answers: [" + answer + "]}]}"))
		if err != nil {
			t.Fatal(err)
		}
		got := doc.Warnings()
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0].Detail.Text, want)) {
			t.Errorf("%s: got %v, want %q", answer, got, want)
		}
	}
}

// TestTemplatesTellNumbersApart checks the default that each template gives to the answers that an organizer adds.
func TestTemplatesTellNumbersApart(t *testing.T) {
	files, _ := filepath.Glob("../../../docs/examples/*/hunt.yaml")
	if len(files) == 0 {
		t.Fatal("found no templates")
	}

	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := ParseYAML(source)
		if err != nil {
			t.Fatal(err)
		}
		for right, wrong := range map[string]string{"Apollo 13": "Apollo 11", "3.5 km": "35 km", "-5": "5"} {
			if doc.Normalize.Apply(right) == doc.Normalize.Apply(wrong) {
				t.Errorf("%s: %s is correct for %s", name, wrong, right)
			}
		}
	}
}
