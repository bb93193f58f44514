package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game"
)

// This file groups guesses into the rows that an organizer marks. It decides no verdict.

// Comparison says how a guess is written, compared with its clue's key.
type Comparison struct {
	// Form is equal for the guesses that a mark without MatchCase applies to. It is empty if the clue has no key.
	Form string
	// CasedForm is set if the guess needs a mark with MatchCase: it differs from the key only in its capital letters,
	// or has such a mark already. It is equal for the guesses that this mark applies to.
	CasedForm string
	// IsKey means that the guess is written like the key, apart from capital letters that are unlikely to matter.
	IsKey bool
	// OddLetters counts the letters whose case is unusual beside the key. Of the guesses with one form, the guess
	// with the fewest represents them best: "Canberra" and not "canberra" if the key is "Sydney".
	OddLetters int
}

// Compare compares a guess, whose result is r, with the key.
func (m *Matcher) Compare(guess string, r Result) Comparison {
	marks := m.marks()
	if marks == nil {
		return Comparison{}
	}

	c := Comparison{Form: marks.form(guess)}
	index, listed := marks.key[c.Form]
	if !listed {
		index = slices.IndexFunc(m.clue.Answers, func(a Answer) bool { return a.isKey() })
	}
	key := m.clue.Answers[index].Value
	c.OddLetters = oddLetters(guess, key)

	cased, mark := marks.casedForm(guess), marks.markOf(guess)
	otherCase := listed && !marks.casedKey[cased]
	if otherCase || (mark != nil && mark.MatchCase) {
		c.CasedForm = cased
	}

	// A pattern or a code has no spelling from which a guess could differ.
	kind := m.clue.Answers[r.Index].Kind
	hasNoSpelling := r.Match == game.Correct && !r.Marked && kind != Text && kind != Number
	changesMeaning := otherCase && symbolic.MatchString(key)
	c.IsKey = (listed && !changesMeaning) || hasNoSpelling
	return c
}

// symbolic matches a key that looks like a symbol or an abbreviation: one letter, two letters of which the first is a
// capital, or a word with a capital inside. Examples are "m", "Co" and "NaCl".
var symbolic = lazyregexp.New(`^\PL*(\pL|\p{Lu}\pL)\PL*$|[\pL\pN]\p{Lu}`)

// asOnAPhone returns a key as a keyboard writes it that begins each answer with a capital letter. It leaves a key
// alone whose meaning that could change, such as "pH" or "mm".
func asOnAPhone(key string) string {
	if utf8.RuneCountInString(key) <= 2 || symbolic.MatchString(key) {
		return key
	}
	_, size := utf8.DecodeRuneInString(key)
	return strings.ToUpper(key[:size]) + key[size:]
}

// oddLetters counts the letters of a guess that break the style of the key. If the key begins with a capital letter,
// so should each word of the guess. All other letters should be small.
func oddLetters(guess, key string) (n int) {
	first, _ := utf8.DecodeRuneInString(key)
	inWord := false
	for _, r := range guess {
		wantsCapital := unicode.IsUpper(first) && !inWord
		if (wantsCapital && unicode.IsLower(r)) || (!wantsCapital && unicode.IsUpper(r)) {
			n++
		}
		inWord = unicode.IsLetter(r)
	}
	return n
}
