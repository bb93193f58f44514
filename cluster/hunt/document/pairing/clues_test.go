package pairing

import (
	"fmt"
	"testing"

	"cairn/fsm"
)

// The tests of package importer cover more kinds of change, with real imports.
func TestKeepClueIDs(t *testing.T) {
	before := mustParse(t, `{id: h, clues: [{id: old, prompt: "What is the capital of Austria?", answers: [Vienna]}]}`)
	row := ImportedClueIDs([]string{"any task"})[0]

	for _, tt := range []struct {
		name                     string
		id                       fsm.ClueID
		country, answer, changed string
		want                     fsm.ClueID
		unsure                   int
	}{
		{"a typo", row, "Austira", "Vienna", "", "old", 0},
		{"a similar task", row, "Australia", "Canberra", "", row, 1},
		{"confirmed", row, "Australia", "Canberra", ChangedSame, "old", 0},
		{"denied", row, "Australia", "Canberra", ChangedNew, row, 0},
		{"the author's id", "own", "Austria", "Vienna", "", "own", 0},
	} {
		d := mustParse(t, fmt.Sprintf(
			`{id: h, finish_clue: %s, clues: [{id: %s, prompt: "What is the capital of %s?", answers: [%s]}]}`,
			tt.id, tt.id, tt.country, tt.answer))

		unsure := KeepClueIDs(d, before, tt.changed)

		if d.Clue(tt.want) == nil || d.FinishClue != tt.want || len(unsure) != tt.unsure {
			t.Errorf("%s: %d rows are unsure in\n%s", tt.name, len(unsure), d.YAML())
		}
	}
}
