package answer

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game"
)

func TestForgiving(t *testing.T) {
	for _, test := range []struct {
		languages    string
		answer       Answer
		right, wrong string // guesses, separated by |
	}{
		{"en", Answer{Value: "piano"}, "a piano|The Piano!|pinao|a pianno", "a|no piano|ein piano|piano a b|pnaio"},
		{"en", Answer{Value: "the moon"}, "moon|a moon", "the|noon"},
		{"en", Answer{Value: "The The"}, "the the", "a"},
		{"en", Answer{Value: "A, B, C"}, "a b c", "b c"},
		{"en", Answer{Value: "8"}, "eight|Eight.|the eight", "night|eigth|eighty|acht|9"},
		{"en", Answer{Value: "eight"}, "8", "night|eights|18"},
		{"en", Answer{Value: "eight", Typos: 1}, "8", "night"},
		{"en", Answer{Value: "night"}, "nigth", "eight|8"},
		{"en", Answer{Value: "21 candles"}, "twenty-one candles|twenty one candels", "twenty candles|22 candles"},
		{"en", Answer{Value: "100"}, "a hundred|one hundred", "two hundred|one"},
		{"en", Answer{Value: "Henry V"}, "henri v", "Henry IV|Henry VI"},
		{"en", Answer{Kind: Number, Value: "42"}, "forty-two|42", "forty-three"},
		{"de-CH fi", Answer{Value: "21"}, "einundzwanzig|ein und zwanzig", "twenty-one|zwanzig"},
		{"de", Answer{Value: "35 Eichen"}, "die fuenfunddreißig Eichen", "fünf Eichen"},
		{"de en", Answer{Value: "Klavier", Translations: []string{"piano"}}, "ein Klavir|a piano", "kein Klavier"},
		{"es", Answer{Value: "26"}, "veintiséis|el veintiseis", "veinte"},
		{"es", Answer{Value: "1"}, "un|una|uno", "unos"},
		{"fr", Answer{Value: "l'arbre"}, "arbre|un arbre|L’arbre", "l'"},
		{"fr", Answer{Value: "99"}, "quatre-vingt-dix-neuf|nonante-neuf", "quatre-vingt-dix"},
		{"fr", Answer{Value: "71"}, "soixante et onze|septante et un", "soixante et un"},
		{"ar", Answer{Value: "قمر"}, "القمر", "ال"},
		{"ar", Answer{Value: "23"}, "ثلاثة وعشرون|ثلاث و عشرين", "ثلاثة عشر"},
		{"ja", Answer{Value: "28本"}, "二十八本", "八本"},
		{"ja", Answer{Value: "8"}, "八|はち", "はちじゅう"},

		// An answer's own settings win.
		{"en", Answer{Value: "piano", NoTypos: true}, "a piano", "pinao"},
		{"en", Answer{Value: "piano", Ignore: []string{"my"}}, "my pinao", "the piano"},
		{"en", Answer{Value: "piano", Normalize: Case}, "PIANO", "a piano|pinao"},
		{"en", Answer{Value: "eight legs", Normalize: Letters}, "the eight legs", "six legs"},
	} {
		m := NewMatcher(&Guessable{Answers: []Answer{test.answer}, Forgiving: strings.Fields(test.languages)})
		for want, guesses := range map[game.Match]string{game.Correct: test.right, game.Wrong: test.wrong} {
			for guess := range strings.SplitSeq(guesses, "|") {
				if got := m.Match(Guess{Text: guess}).Match; got != want {
					t.Errorf("%q for %q: got match %d, want %d", guess, test.answer.Value, got, want)
				}
			}
		}
	}
}

func TestForgivingPrefersWhatIsSpelled(t *testing.T) {
	m := NewMatcher(&Guessable{
		Answers:   []Answer{{Value: "mouse"}, {Value: "moose"}},
		Nudges:    []Answer{{Value: "house"}},
		Forgiving: []string{"en"},
	})
	if r := m.Match(Guess{Text: "a moose"}); r.Match != game.Correct || r.Index != 1 {
		t.Errorf("another answer was taken for a typo: %+v", r)
	}
	for guess, want := range map[string]game.Match{"the house": game.Nudged, "housse": game.Wrong} {
		if got := m.Match(Guess{Text: guess}).Match; got != want {
			t.Errorf("%q: got match %d, want %d", guess, got, want)
		}
	}
}

// A hunt may have all languages, so a word must have one value in all of them.
func TestNumberWords(t *testing.T) {
	values := map[string]int{}
	for code, build := range languages {
		numbers := build().numbers
		if n := len(slices.Compact(slices.Sorted(maps.Values(numbers)))); n != 101 {
			t.Errorf("%s has words for %d numbers", code, n)
		}
		for word, n := range numbers {
			if other, known := values[word]; word == "" || known && other != n {
				t.Errorf("%q is %d in %s, and %d elsewhere", word, n, code, other)
			}
			values[word] = n
		}
	}
}
