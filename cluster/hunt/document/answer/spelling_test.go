package answer

import (
	"fmt"
	"strings"
	"testing"

	"cairn/fsm/game"
)

func TestStrictSpelling(t *testing.T) {
	const never, ifForgiving, always = 0, 1, 2
	for _, c := range []struct {
		key, guess string
		right      int
	}{
		{"cats", "cat", never},
		{"cat", "cats", never},
		{"walks", "walk", never},
		{"où", "ou", never},
		{"ou", "où", never},
		{"à", "a", never},
		{"its", "it's", never},
		{"it's", "its", never},
		{"dogs'", "dogs", never},
		{"'tis", "tis", never},
		{"l'eau", "leau", never},
		{"children", "child", never},
		{"une table", "un table", never},
		{"Straße", "Strasse", never},
		{"año", "ano", never},
		{"a lot", "alot", never},
		{"Jupiter", "Jupitre", never},
		{"eight", "8", never},
		{"2 élèves", "2 eleves", never},
		{"3 cats", "3 cat", never},

		{"où", "Ou\u0300.", always},
		{"it's", " IT’S ", always},
		{"l'eau", "l´eau", always},
		{"sœur", "soeur", always},
		{"Yes, I do.", "yes i do", always},
		{"U.S.A.", "USA", always},
		{"H2O", "h2o", always},

		{"heart", "the heart", ifForgiving},
		{"the cats", "cats", ifForgiving},
		{"8", "eight", ifForgiving},
		{"42 km", "42 kilometers", ifForgiving},
	} {
		for _, languages := range [][]string{nil, {"en", "fr"}} {
			clue := &Guessable{
				Answers: []Answer{{Value: c.key}}, Forgiving: languages, StrictSpelling: true, AskOnTypo: true,
			}
			want := c.right == always || (c.right == ifForgiving && languages != nil)
			if r := NewMatcher(clue).Match(Guess{Text: c.guess}); (r.Match == game.Correct) != want {
				t.Errorf("%q for %q, forgiving %v: got %+v", c.guess, c.key, languages, r)
			}
		}
	}
}

func TestStrictSpellingTellsSpellingsApart(t *testing.T) {
	m := NewMatcher(&Guessable{
		Answers: []Answer{{Value: "café"}, {Value: "cafe"}}, StrictSpelling: true, AskOnTypo: true, AttemptsCount: true,
	})

	if r := m.Match(Guess{Text: "cafe"}); r.Match != game.Correct || r.Index != 1 {
		t.Errorf("the second answer got %+v", r)
	}
	grave, circumflex := m.Match(Guess{Text: "cafè"}), m.Match(Guess{Text: "cafê"})
	if grave.Match != game.Wrong || !grave.NearMiss || grave.Digest == circumflex.Digest {
		t.Errorf("two wrong accents got %+v and %+v", grave, circumflex)
	}
}

func TestMarkAppliesToOneSpelling(t *testing.T) {
	m := NewMatcher(&Guessable{
		Answers:   []Answer{{Value: "où"}},
		Marks:     []Mark{{Answer: "ou"}, {Answer: "wherever", Right: true}},
		Forgiving: []string{"en"},
	})
	for guess, right := range map[string]bool{
		"où": true, "oú": true, "ou": false, "OU.": false, "Wherever": true, "whereever": false, "the wherever": false,
	} {
		if r := m.Match(Guess{Text: guess}); (r.Match == game.Correct) != right {
			t.Errorf("%q got %+v", guess, r)
		}
	}

	symbol := &Guessable{Answers: []Answer{{Value: "Fe", Normalize: Trim}}, Marks: []Mark{{Answer: "fe"}}}
	if r := NewMatcher(symbol).Match(Guess{Text: "Fe"}); r.Match != game.Correct {
		t.Errorf("a mark in another case made the key %+v", r)
	}
}

// Guessable.Cost does not allow for reading a long guess once for each answer.
func TestMisspelledGuessIsReadOnce(t *testing.T) {
	c := &Guessable{StrictSpelling: true, AskOnTypo: true}
	for i := range 256 {
		accents := strings.NewReplacer("0", "á", "1", "à").Replace(fmt.Sprintf("%08b", i))
		c.Answers = append(c.Answers, Answer{Kind: Text, Value: accents})
	}
	// A single letter is a word, and each word is an allocation.
	allocations := func(guess string) float64 { return testing.AllocsPerRun(1, func() { c.spelledAnswer(guess) }) }

	oneWord, eightWords := allocations("aaaaaaaa"), allocations("a a a a a a a a")

	if eightWords > oneWord+4*float64(len(c.Answers)) {
		t.Errorf("a guess of one word takes %v allocations, and one of eight %v", oneWord, eightWords)
	}
}

func TestWithoutFinalStop(t *testing.T) {
	for text, want := range map[string]string{
		"": "", ".": ".", "oak.": "oak", "oak .": "oak", "42.": "42", "東京。": "東京", "e\u0301.": "e\u0301",
		"oak..": "oak..", "oak!.": "oak!.", "- .": "- .", "a. b": "a. b",
	} {
		if got := withoutFinalStop(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
