package answer

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// Forgiving matching accepts what a person who reads the guess would: "a piano" for piano, "eight" for 8, and "pinao".
// It rewrites the answer and the guess alike, and compares the results. Number words become digits before typos are
// looked for, so neither side's number can pass for a misspelled word: "night" is not "eight".

// forgives reports whether forgiving matching applies to an answer or a nudge. It does not if the normalization is one
// for passwords and flags, where each character counts.
func (c *Guessable) forgives(a *Answer) bool {
	return len(c.Forgiving) > 0 && a.Kind == Text && a.Normalize.strictness() <= Loose.strictness()
}

// forgivingMatcher holds the entries of a clue that it forgives.
type forgivingMatcher struct {
	vocabulary vocabulary
	texts      []forgivingText
}

// forgivingText is one reading of an entry.
type forgivingText struct {
	lenientText
	numerals []string // the words that may be Roman numerals
}

func newForgivingMatcher(c *Guessable) *forgivingMatcher {
	if len(c.Forgiving) == 0 {
		return nil
	}

	m := &forgivingMatcher{vocabulary: vocabularyOf(c.Forgiving)}
	for index := range len(c.Answers) + len(c.Nudges) {
		a := c.entry(index)
		if !c.forgives(a) {
			continue
		}
		withTypo := index < len(c.Answers) && !a.NoTypos && len(c.Choices) == 0
		for _, value := range append([]string{a.Value}, a.Translations...) {
			m.add(index, a, value, withTypo)
		}
	}
	if m.texts == nil {
		return nil
	}
	return m
}

func (m *forgivingMatcher) add(index int, a *Answer, value string, withTypo bool) {
	blank := lenientText{index: index, normalize: a.Normalize}
	for _, word := range a.Ignore {
		blank.ignored = append(blank.ignored, Loose.Apply(word))
	}

	for _, r := range m.readings(&blank, value) {
		t := forgivingText{lenientText: blank, numerals: r.numerals}
		t.key = r.key
		if withTypo {
			t.findWords(r.text)
		}
		m.texts = append(m.texts, t)
	}
}

// reading is a text as forgiving matching compares it.
type reading struct {
	text, key string
	numerals  []string
}

// readings returns the ways to read a text under the settings of an entry. One with a leading article has two, because
// the word may be no article: "un" is also a number, and "A" also a letter.
func (m *forgivingMatcher) readings(t *lenientText, text string) (list []reading) {
	texts := []string{text}
	if t.ignored != nil { // an entry's own list replaces the articles
		texts[0] = t.strip(splitWords(text))
	} else if rest, found := m.vocabulary.cutArticle(text); found {
		texts = append(texts, rest)
	}

	for _, text := range texts {
		if t.normalize != Letters { // which drops digits, so all number words would be equal
			text = m.vocabulary.withDigits(text)
		}
		list = append(list, reading{text: text, key: t.keyOf(text), numerals: romanNumerals(text)})
	}
	return list
}

// romanNumerals returns the words of a text that have the form of a Roman numeral, in capitals.
func romanNumerals(text string) (numerals []string) {
	for word := range strings.FieldsFuncSeq(text, func(c rune) bool { return !isLetter(c) }) {
		if romanNumber.MatchString(word) {
			numerals = append(numerals, strings.ToUpper(word))
		}
	}
	return numerals
}

// match returns the first entry that a guess spells. If there is none, it returns the first one of which the guess is a
// typo, and the guess as it was read for that. An index is noMatch if there is no such entry. m may be nil.
func (m *forgivingMatcher) match(guess string) (exact, typo int, mistyped string) {
	typo = noMatch
	if m == nil {
		return noMatch, typo, ""
	}

	// A clue can have thousands of entries, but only a few with words to ignore. The others share their readings.
	var shared [normalizationEnd][]reading
	for i := range m.texts {
		t := &m.texts[i]
		readings := shared[t.normalize]
		if t.ignored != nil {
			readings = m.readings(&t.lenientText, guess)
		} else if readings == nil {
			readings = m.readings(&t.lenientText, guess)
			shared[t.normalize] = readings
		}

		for _, r := range readings {
			if r.key == t.key {
				return t.index, noMatch, ""
			}
			if typo == noMatch && t.isTypo(r) {
				typo = t.index
				mistyped = r.text
			}
		}
	}
	return noMatch, typo, mistyped
}

// isTypo reports whether a reading of a guess differs from t by one typo.
func (t *forgivingText) isTypo(r reading) bool {
	if max(len(r.key)-len(t.key), len(t.key)-len(r.key)) > utf8.UTFMax {
		return false
	}
	// Keys have no spaces, so the I of "Henry IV" would pass for an extra letter of the name in "Henry V".
	sameNumerals := t.numerals == nil || slices.Equal(t.numerals, r.numerals)
	return sameNumerals && t.forgives(r.key)
}
