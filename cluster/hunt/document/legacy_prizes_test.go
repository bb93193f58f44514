package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestWithoutRemovedSettings(t *testing.T) {
	for _, tt := range []struct {
		settings string
		want     string // a part of the document or of the error
		warnings int
	}{
		{"one_prize_per_team: true", `"id":"h"`, 1},
		{"prizes: [{id: p, rank: 4, division: d}]", `[{"id":"p","count":1}]`, 1},
		{"prizes: [{id: p, rank: 1, each: division}, {id: q, rank: [4, 6]}]", `[{"id":"q","count":3}]`, 2},
		{"prizes: [{id: p, rank: 1, each: division}]", `"id":"h"`, 1},
		{"prizes: [{id: p, rank: [1, 2], codes: [A1, B2]}]", `[{"id":"p","codes":["A1","B2"]}]`, 1},
		{"prizes: [{id: p, rank: [1, 2], codes: []}]", `"count":2`, 1},
		{"prizes: [{id: p, rank: [3, 1]}]", `unknown field "rank"`, 0},
		{"prizes: [7, {rank: 1}]", `unknown field "rank"`, 0},
	} {
		draft, err := ParseDraftYAML(t.Context(), []byte("id: h\nclues: [{id: a, answers: [x]}]\n"+tt.settings))
		if err != nil {
			t.Fatal(err)
		}

		doc, dropped, err := draft.WithoutRemovedSettings(t.Context())
		got := fmt.Sprint(err)
		if err == nil {
			got = string(doc.JSON())
		}
		if !strings.Contains(got, tt.want) || len(dropped) != tt.warnings {
			t.Errorf("%s: got %s with the warnings %v, want %s", tt.settings, got, dropped, tt.want)
		}

		// The draft is unchanged, and is not valid as a hunt file.
		if _, err := ParseYAML(draft.YAML()); !strings.Contains(fmt.Sprint(err), "unknown field") {
			t.Errorf("%s: as a hunt file, the error is %v", tt.settings, err)
		}
	}
}
