package answer

import "testing"

func TestLexiconAdmitsEveryNumberWord(t *testing.T) {
	for code, build := range languages {
		l := build()
		for _, table := range []map[string]int{l.numbers, l.ordinals, l.scales, l.hundreds} {
			for word := range table {
				compound := word + word
				for end := range len(compound) {
					if !l.lexicon.mayBeginNumber(compound[:end+1]) {
						t.Errorf("%q cannot begin a number in %s", compound[:end+1], code)
					}
				}
			}
		}
	}
}
