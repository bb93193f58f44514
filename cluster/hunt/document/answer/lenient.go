package answer

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

const (
	// maxLenient limits a clue's answers and nudges with typos or ignore, and their translations.
	// Each normalizes a wrong guess again.
	maxLenient = 32
	// minTypoLetters is the length of the shortest word in which a typo is forgiven.
	minTypoLetters = 5
)

var (
	// ignorableWord ends after an apostrophe, so that an elided article (l'arbre) is a word.
	ignorableWord = lazyregexp.New(`[^\s\pZ'’]+['’]?[\s\pZ]*`)
	romanNumber   = lazyregexp.New(`(?i)^M*(C[MD]|D?C*)(X[CL]|L?X*)(I[XV]|V?I*)$`)
)

func (a *Answer) isLenient() bool { return a.Typos > 0 || len(a.Ignore) > 0 }

func checkLenient(a *Answer, c *Guessable, report Report) {
	if !a.isLenient() {
		return
	}

	if a.Typos > 0 && len(c.Choices) > 0 {
		report("typos", "cannot be forgiven in a clue with choices")
	}
	for _, word := range a.Ignore {
		if word == "" || strings.Contains(word, " ") {
			report("ignore", "has %s, which is not one word; list each word by itself", quote(word))
		}
	}

	lenient := 0
	for index := range len(c.Answers) + len(c.Nudges) {
		if entry := c.entry(index); entry.isLenient() {
			lenient += 1 + len(entry.Translations)
		}
	}
	if lenient > maxLenient {
		report("", "at most %d answers of a clue can forgive typos or ignore words; each translation counts as one",
			maxLenient)
	}
}

// lenientText is a text answer or nudge with Typos or Ignore.
type lenientText struct {
	index     int
	normalize Normalization
	ignored   []string // in their Loose forms
	key       string   // the match key of the value without the ignored words
	words     []span   // the parts of key in which a typo is forgiven
	numerals  []string // the value's Roman numerals
}

// span is a range of bytes.
type span struct{ start, end int }

func lenientTexts(c *Guessable) (list []lenientText) {
	for index := range len(c.Answers) + len(c.Nudges) {
		a := c.entry(index)
		if !a.isLenient() || c.forgives(a) || c.isSigned(a) {
			continue
		}
		if _, needed := c.neededShape(a); needed { // it has no words
			continue
		}
		list = append(list, newLenientText(index, a))
		for _, translation := range a.Translated() {
			list = append(list, newLenientText(index, &translation))
		}
	}
	return list
}

func newLenientText(index int, a *Answer) lenientText {
	t := lenientText{index: index, normalize: a.Normalize}
	for _, word := range a.Ignore {
		t.ignored = append(t.ignored, Loose.Apply(word))
	}
	value := t.strip(splitWords(a.Value))
	t.key = t.keyOf(value)
	if a.Typos > 0 {
		t.findWords(value)
		t.numerals = romanNumerals(value)
	}
	return t
}

func (t *lenientText) keyOf(text string) string { return string(t.normalize.appendKey(nil, text)) }

// words is a text with the words that could be ignored.
type words struct {
	text  string
	spans []span
	forms []string // Loose
}

func splitWords(text string) words {
	w := words{text: text}
	for _, at := range ignorableWord.FindAllStringIndex(text, -1) {
		w.spans = append(w.spans, span{at[0], at[1]})
		w.forms = append(w.forms, Loose.Apply(text[at[0]:at[1]]))
	}
	return w
}

// strip returns the text without the ignored words, unless it has no others.
func (t *lenientText) strip(w words) string {
	var kept strings.Builder
	from := 0
	for i, word := range w.spans {
		if slices.Contains(t.ignored, w.forms[i]) {
			kept.WriteString(w.text[from:word.start])
			from = word.end
		}
	}
	if rest := trim(kept.String() + w.text[from:]); from > 0 && rest != "" {
		return rest
	}
	return w.text
}

// findWords locates the long words of value in the key, which may have no spaces.
func (t *lenientText) findWords(value string) {
	end := 0
	for word := range strings.FieldsFuncSeq(value, func(c rune) bool { return !isLetter(c) && !unicode.IsNumber(c) }) {
		form := t.normalize.Apply(word)
		i := strings.Index(t.key[end:], form)
		if i < 0 {
			continue
		}
		end += i + len(form)

		// One changed character in a number, Roman or not, makes it another number.
		isLong := len([]rune(norm.NFC.String(word))) >= minTypoLetters
		if isLong && onlyLetters(word) && !romanNumber.MatchString(word) {
			t.words = append(t.words, span{end - len(form), end})
		}
	}
}

func isLetter(c rune) bool { return unicode.IsLetter(c) || unicode.IsMark(c) }

func isNoLetter(c rune) bool { return !isLetter(c) }

func onlyLetters(s string) bool { return strings.TrimLeftFunc(s, isLetter) == "" }

// forgives reports whether the key of a guess has one typo, in a long word.
func (t *lenientText) forgives(key string) bool {
	return slices.ContainsFunc(t.words, func(w span) bool {
		rest, starts := strings.CutPrefix(key, t.key[:w.start])
		word, ends := strings.CutSuffix(rest, t.key[w.end:])
		return starts && ends && onlyLetters(word) && withinEdits([]rune(word), []rune(t.key[w.start:w.end]), 1)
	})
}

// romanNumerals returns the words of a text that can be Roman numerals, in lower case.
func romanNumerals(text string) []string {
	all := strings.FieldsFunc(strings.ToLower(text), isNoLetter)
	return slices.DeleteFunc(all, func(word string) bool { return !romanNumber.MatchString(word) })
}

// changesNumeral reports whether what looks like a typo is another Roman numeral. Most normalizations drop spaces, so
// the I of "Henry IV" looks like an extra letter at the end of the name in "Henry V".
func (m *Matcher) changesNumeral(t *lenientText, guess string) bool {
	return m.clue.Notation.isNatural() && !slices.Equal(t.numerals, romanNumerals(guess))
}

// matchLenient matches a guess that no entry accepts as it was typed, and returns the entry's index or noMatch. Typos
// are tried last, so that a guess which spells another answer or a nudge is never taken for a typo.
func (m *Matcher) matchLenient(guess string) (int, likeness) {
	closest, best, mistyped := m.shapes.match(guess)
	if best > misspelled {
		return closest, best
	}

	var split words
	if m.lenient != nil {
		split = splitWords(guess)
	}
	for i := range m.lenient {
		t := &m.lenient[i]
		stripped := t.strip(split)
		key := t.keyOf(stripped)
		if key == t.key {
			return t.index, same
		}
		if best < misspelled && t.forgives(key) && !m.changesNumeral(t, stripped) {
			closest, best = t.index, misspelled
			mistyped = stripped
		}
	}
	if best != misspelled {
		return closest, best
	}

	// Without its ignored words, the guess may spell an entry that is not lenient.
	for _, k := range m.kinds {
		if k.takes != typed {
			continue
		}
		if index, _, _ := k.match(Guess{Text: mistyped}); index != noMatch {
			return index, same
		}
	}
	return closest, misspelled
}

// isFreeTypo reports whether a guess that is misspelled costs nothing, however many such guesses a team makes.
//
// The reply tells a team that it is close. Where attempts count, only the one edit that a party would accept is
// therefore free. "Austria" is not free for "Australia", nor "increase" for "decrease". If spelling is strict, it is
// what the clue asks for.
func (m *Matcher) isFreeTypo(guess string) bool {
	c := m.clue
	if !c.FreeMisses || c.StrictSpelling {
		return false
	}
	if !c.AttemptsCount || m.shapes == nil {
		return true
	}

	narrow, shapes := *m, *m.shapes
	shapes.tolerance = acceptedTypos
	narrow.shapes = &shapes
	_, resemblance := narrow.matchLenient(guess)
	return resemblance == misspelled
}
