package answer

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Under a natural Notation, one text can be typed in several ways, also if matching is strict: "1,000" is "1000", and
// "Müller" is "Mueller". Entries and guesses are both respelled, so it does not matter which side has which way.

// digraphs are the letters that are written as two on a keyboard that lacks them.
var digraphs = newReplacer("ä ae  ö oe  ü ue  å aa  ø oe  Ä AE  Ö OE  Ü UE  Å AA  Ø OE")

// forBasicKeyboard returns a text as it is typed without umlauts and mathematical signs. Where spelling counts, the
// umlauts remain.
func (c *Guessable) forBasicKeyboard(text string) string {
	if isASCII(text) {
		return text
	}
	text = keyboardSigns.Replace(norm.NFC.String(text))
	if c.StrictSpelling {
		return text
	}
	return digraphs.Replace(text)
}

// respell returns a text for a basic keyboard, with plain numbers that were written with a thousands separator.
func (c *Guessable) respell(text string, groupMark byte) string {
	text = c.forBasicKeyboard(text)
	if !isASCII(text) && strings.ContainsFunc(text, unicode.IsDigit) { // such as Arabic digits, or a narrow space
		text = string(appendFolded(nil, text))
	}
	return c.Notation.plainNumbers(text, groupMark)
}

// respelledMatcher finds the entries that a guess matches once either of them is respelled.
type respelledMatcher struct {
	clue      *Guessable
	written   *textMatcher
	respelled textMatcher // only the entries that respelling changes, so most clues have none
}

// newRespelledMatcher returns nil unless the notation is natural, and the clue has texts. written has them, or is nil.
// Forgiving matching needs no such matcher, because it reads each text in all of these ways.
func newRespelledMatcher(c *Guessable, written matcher) *respelledMatcher {
	if !c.Notation.isNatural() || written == nil || len(c.Forgiving) > 0 {
		return nil
	}

	m := &respelledMatcher{clue: c, written: written.(*textMatcher)}
	for index := range len(c.Answers) + len(c.Nudges) {
		entry := c.entry(index)
		if entry.Kind != Text || entry.Normalize.strictness() > Loose.strictness() {
			continue
		}

		written := append([]string{entry.Value}, entry.Translations...)
		for i, a := range append([]Answer{*entry}, c.translations(entry)...) {
			text := c.respell(a.Value, c.Notation.marksOf(a.Value)[0])
			if text == written[i] || c.isSigned(&a) {
				continue
			}
			if _, needed := c.neededShape(&a); !needed {
				m.respelled.put(a.Normalize, string(a.Normalize.appendKey(nil, text)), index)
			}
		}
	}
	return m
}

// match returns the lowest index that matches, or noMatch. m may be nil.
func (m *respelledMatcher) match(guess string) int {
	if m == nil {
		return noMatch
	}

	best := noMatch
	for _, mark := range []byte(m.clue.Notation.marksOf(guess)) {
		text := m.clue.respell(guess, mark)
		best = min(best, m.respelled.lookUpLoosely(text))
		if text != guess {
			best = min(best, m.written.lookUpLoosely(text))
		}
	}
	return best
}
