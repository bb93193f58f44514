package answer

import (
	"testing"

	"cairn/fsm/game"
)

// TestHiddenIDIsNotRecorded sends the ids of shuffled choices to a clue whose nudge and other answer can parse them.
func TestHiddenIDIsNotRecorded(t *testing.T) {
	m := NewMatcher(&Guessable{
		Choices: []string{"ash", "birch"},
		Aliases: []Alias{{Alias: "x1", ID: "ash"}, {Alias: "x2", ID: "birch"}},
		Answers: []Answer{{Kind: Choice, Value: "birch"}, {Kind: Text, Value: "betula"}},
		Nudges:  []Answer{{Kind: Text, Value: "birch"}},
	})
	for text, want := range map[string]game.Match{
		"birch": game.Malformed, "ash": game.Malformed, "x2": game.Correct, "x1": game.Wrong, "oak": game.Wrong,
	} {
		if got := m.Match(Guess{Text: text, NeedsAliases: true}).Match; got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
