package pairing

import (
	"fmt"
	"testing"

	"cairn/fsm"
)

// The tests of package merge cover more kinds of change, with real imports.
func TestKeepClueIDs(t *testing.T) {
	before := mustParse(t, `{id: h, clues: [{id: old, prompt: "What is the capital of Austria?", answers: [Vienna]}],
		deleted_clues: [{id: gone, prompt: "What is the capital of Peru?", answers: [lima]}]}`)
	row := ImportedClueIDs([]string{"any task"})[0]

	for _, tt := range []struct {
		name            string
		id              fsm.ClueID
		country, answer string
		want            fsm.ClueID
	}{
		{"a typo", row, "Austira", "Vienna", "old"},
		{"a similar task", row, "Australia", "Canberra", row},
		{"restored", row, "Peru", "Lima", "gone"},
		{"the author's id", "own", "Austria", "Vienna", "own"},
	} {
		d := mustParse(t, fmt.Sprintf(
			`{id: h, finish_clue: %s, clues: [{id: %s, prompt: "What is the capital of %s?", answers: [%s]}]}`,
			tt.id, tt.id, tt.country, tt.answer,
		))

		KeepClueIDs(d, before)

		if d.Clue(tt.want) == nil || d.FinishClue != tt.want {
			t.Errorf("%s: got\n%s", tt.name, d.YAML())
		}
	}
}
