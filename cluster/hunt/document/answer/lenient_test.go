package answer

import (
	"testing"

	"cairn/fsm/game"
)

func TestLenientText(t *testing.T) {
	articles := []string{"die", "eine", "l'"}
	m := NewMatcher(&Guessable{
		Answers: []Answer{
			{Value: "die Eiche", Typos: 1, Ignore: articles},
			{Value: "red squirrel", Typos: 1},
			{Value: "Apollo 12345", Typos: 1},
			{Value: "Louis XVIII", Typos: 1},
			{Value: "Bär", Typos: 1},
			{Value: "érable", Ignore: articles},
			{Value: "Rote Buche", Normalize: Exact, Ignore: articles},
		},
		Nudges: []Answer{{Value: "Eichel"}, {Value: "Linde", Ignore: articles}},
	})
	for want, guesses := range map[game.Match][]string{
		game.Correct: {
			"Eiche", "EINE Eiche!", "Eiche, die", "Eihce", "eine Eich", "Aiche", "Eicche", "redsquirel", "Apolo 12345",
			"Luis XVIII", "l’érable", "eine Rote Buche",
		},
		game.Nudged: {"Eichel", "eine Eichel", "die Linde"},
		game.Wrong: {
			"keine Eiche", "eine", "Aihce", "Eich3", "rad squirrel", "a big red squirrel", "Apollo 12346",
			"Apollo 2345", "Apollo 112345", "Louis XVII", "Bor", "erabel", "eine rote Buche", "Lindo",
		},
	} {
		for _, guess := range guesses {
			if got := m.Match(Guess{Text: guess}).Match; got != want {
				t.Errorf("%q: got match %d, want %d", guess, got, want)
			}
		}
	}
}
