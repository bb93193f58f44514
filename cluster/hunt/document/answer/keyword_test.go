package answer

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestWrongGuessAllocations(t *testing.T) {
	for _, c := range []struct {
		languages, answer, guess string
		most                     float64
	}{
		{"en", "piano", "Guitar", 0},
		{"en", "birthday candle", "It is the old oak", 0},
		{"en", "Apollo 13", "Gemini7", 0},
		{"fr", "bougie", "le vieux chêne", 0},
		{"en de es fr ar ja", "lighthouse", "room 101", 0},

		// These answers have no keyword, or the guess has its letters. So the guess is split into tokens.
		{"en", "14", "banana", 0},
		{"en", "piano", "pink and orange", 1},

		// Each of these guesses has a second spelling.
		{"de", "Löwe", "Schlüssel", 3},
		{"ja", "ピアノ", "ギター", 3},
	} {
		m := NewMatcher(&Guessable{
			Answers:   []Answer{{Value: c.answer}},
			Forgiving: strings.Fields(c.languages),
			Notation:  CommaGroups,
			AskOnTypo: true,
		})

		got := testing.AllocsPerRun(200, func() { m.Match(Guess{Text: c.guess}) })

		if got > c.most {
			t.Errorf("%q for %q takes %v allocations, want at most %v", c.guess, c.answer, got, c.most)
		}
	}
}

// TestKeywordsChangeNoResult compares a matcher with one that has no keywords, and so reads every guess.
func TestKeywordsChangeNoResult(t *testing.T) {
	words := strings.Fields("a the die it is in ice cream egg knife knives mouse mice chi ldren child city cities " +
		"birthday Löwe Loewe lehrerin lehrerinnen cheval chevaux luz luces grey gray two 2 II st street ピアノ القمر")
	phrase := rapid.SliceOfN(rapid.SampledFrom(words), 0, 2)
	codes := rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(languages))), 1, 3)

	rapid.Check(t, func(t *rapid.T) {
		answer := strings.Join(append(phrase.Draw(t, "answer"), rapid.SampledFrom(words).Draw(t, "last")), " ")
		clue := &Guessable{
			Answers:   []Answer{{Value: answer}},
			Forgiving: codes.Draw(t, "languages"),
			AskOnTypo: rapid.Bool().Draw(t, "asks"),
		}
		screening, reading := NewMatcher(clue), NewMatcher(clue)
		for _, texts := range [][]shapedText{reading.shapes.texts, reading.shapes.phrases} {
			for i := range texts {
				texts[i].keyword = keyword{}
			}
		}

		// The guesses are each word, and the answer with one or two letters replaced or removed at each position.
		prefix := strings.Join(append(phrase.Draw(t, "prefix"), ""), " ")
		guesses, letters := slices.Clone(words), []rune(answer)
		for i := range letters {
			for _, edit := range []string{"", "q", "qq"} {
				guesses = append(guesses, string(letters[:i])+edit+string(letters[i+1:]))
				guesses = append(guesses, string(letters[:i])+edit+string(letters[min(i+2, len(letters)):]))
			}
		}

		for _, text := range guesses {
			for _, g := range []Guess{{Text: text}, {Text: prefix + text}} {
				got, want := screening.Match(g), reading.Match(g)
				if got.Match != want.Match || got.NearMiss != want.NearMiss {
					t.Fatalf("%q for %q: got %+v, want %+v", g.Text, answer, got, want)
				}
			}
		}
	})
}
