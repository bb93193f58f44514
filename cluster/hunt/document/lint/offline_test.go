package lint

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestOfflineWarnings(t *testing.T) {
	const (
		tiles   = "map: {tiles: 'https://tiles.example.org/{z}/{x}/{y}.png'}"
		claimed = "offline: all; clock: {start: team, offline_times: claimed}"
		end     = "ends_at: 2030-05-01T10:00:00Z"
	)
	for _, tt := range []struct{ fields, path, detail string }{
		{fields: "offline: sealed"},
		{fields: tiles + "; " + end},
		{fields: "offline: sealed; " + tiles, path: "map", detail: "tile server"},
		{fields: "offline: all; " + end},
		{fields: "offline: all; finish_clue: a"},
		{fields: "clock: {offline_times: claimed}", path: "clock.offline_times", detail: "no effect"},
		{fields: claimed},
	} {
		source := "id: h; clues: [{id: a, points: 1, answers: [acorn]}]; " + tt.fields
		doc, err := document.ParseYAML([]byte(strings.ReplaceAll(source, "; ", "\n")))
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		got := Warnings(t.Context(), doc)
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail.Text, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", source, got, tt.path, tt.detail)
		}
	}
}
