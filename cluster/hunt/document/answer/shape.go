package answer

import (
	"slices"
	"strings"
	"unicode"
)

// shape is what a text answer looks like. It decides which differences a teacher would forgive: an "s" is a plural
// after "egg", but another step after "NNESW".
//
// An entry is classified once, when its matcher is built. A guess has no shape of its own. It is read in the shape of
// each entry, and matches if one of its readings has the key of one of the entry's.
type shape uint8

const (
	wordsShape    shape = iota // "the old oak", "Apollo 13"; see words.go
	numberShape                // "14", "two hundred", "3rd"; see numerals.go
	sequenceShape              // "3 1 4 2", "R2-D2", "BDACE"; see sequence.go
	symbolsShape               // "... --- ..."; see symbols.go
	shapeEnd
)

// reading is one way to understand a text. "Löwe" has two, because it is typed as "Lowe" or as "Loewe".
type reading struct {
	key   string
	words []token // only in wordsShape, where different keys may still be a plural or a typo

	// lacksPreposition means that a leading one was set aside. Only one side may do so: "fridge" is "in the fridge",
	// but "on the fridge" is not.
	lacksPreposition bool
}

// forgives reports whether forgiving matching applies to an answer or a nudge. It does not if the normalization is one
// for passwords and flags, where each character counts.
func (c *Guessable) forgives(a *Answer) bool {
	return len(c.Forgiving) > 0 && a.Kind == Text && a.Normalize.strictness() <= Loose.strictness()
}

// neededShape reports whether an entry must be compared by its shape, also under strict matching, because its normal
// form would accept other answers. That form drops all of Morse but the slashes, and the spaces of "1 12".
func (c *Guessable) neededShape(a *Answer) (s shape, needed bool) {
	switch {
	case a.Kind != Text || a.Normalize.strictness() > Loose.strictness():
		return 0, false
	case isSymbols(a.Value):
		return symbolsShape, true
	case a.Normalize != Loose || !strings.ContainsFunc(a.Value, unicode.IsNumber):
		return 0, false
	}

	var strict textReader
	tokens := strict.tokens(a.Value, 0)
	items := itemsOf(tokens)
	isPair := len(tokens) == 1 && len(items) == 2 // the normal form of a score or a time keeps its separator
	return sequenceShape, strict.classify(a.Value, tokens) == sequenceShape && hasAdjacentNumbers(items) && !isPair
}

// textReader reads answers and guesses. The zero value knows no words, which suits strict matching.
type textReader struct {
	vocabulary vocabulary
	// knowsAll means that the vocabulary has all of the hunt's languages. If not, an unknown word may be a magnitude.
	knowsAll bool
	units    []string // see Guessable.Units

	// These depend on the entry.
	normalize     Normalization
	keepsArticles bool // the entry has its own list of words to ignore
}

func newTextReader(c *Guessable) textReader {
	isUnknown := func(code string) bool { return vocabularyOf([]string{code}) == nil }
	return textReader{
		vocabulary: vocabularyOf(c.Forgiving),
		knowsAll:   !slices.ContainsFunc(c.Forgiving, isUnknown),
		units:      c.Units,
	}
}

// classify returns the shape of an answer with its tokens.
func (r *textReader) classify(text string, tokens []token) shape {
	if isSymbols(text) {
		return symbolsShape
	}
	if value, rest := r.cutNumber(r.withoutArticles(tokens)); value != "" && len(rest) == 0 {
		return numberShape
	}
	if isSequence(text, tokens) {
		return sequenceShape
	}
	return wordsShape
}

// spellings returns a text and, if the hunt's languages write it in another way too, that way.
func (r *textReader) spellings(text string) []string {
	other := text
	for _, l := range r.vocabulary {
		if l.respell != nil {
			other = l.respell(other)
		}
	}
	if other == text || Blank(other) {
		return []string{text}
	}
	return []string{text, other}
}

// readAnswer passes each reading of an entry's text to add.
func (r *textReader) readAnswer(text string, add func(shape, reading)) {
	// An organizer who writes "1.250" means what the hunt's first language does.
	var groupMark byte
	if len(r.vocabulary) > 0 {
		groupMark = r.vocabulary[0].groupMark
	}

	for i, spelling := range r.spellings(text) {
		tokens := r.tokens(spelling, groupMark)
		switch s := r.classify(spelling, tokens); s {
		case symbolsShape:
			add(s, symbolsOfAnswer(spelling))

		case numberShape:
			value, _ := r.cutNumber(r.withoutArticles(tokens))
			add(s, reading{key: value})
			add(s, reading{key: value + withNoun})

			// A list can look like one number: "fifty-fifty" like a year, and "100 200" like thousands.
			if (len(tokens) > 1 || strings.Contains(tokens[0].text, " ")) && isSequence(spelling, tokens) {
				add(sequenceShape, sequenceOfGuess(tokens))
			}

		case sequenceShape:
			for _, each := range sequenceOfAnswer(spelling, tokens) {
				add(s, each)
			}

		default:
			if i == 0 { // "Loewe" is long enough for a typo, but "Möwe" is no typo of "Löwe"
				allowTypos(text, tokens)
			}
			for _, each := range r.wordsOfAnswer(tokens) {
				add(s, each)
			}
			if r.countsSomething(spelling, tokens) {
				add(numberShape, reading{key: tokens[0].meaning})
			}
		}
	}
}

// readGuess returns the readings of a guess in a shape. In the shape of symbols or of a sequence there is at least one.
func (r *textReader) readGuess(s shape, text string) (readings []reading) {
	if s == symbolsShape {
		return symbolsOfGuess(text)
	}

	for _, spelling := range r.spellings(text) {
		for _, groupMark := range r.groupMarks(spelling) {
			switch tokens := r.tokens(spelling, groupMark); s {
			case numberShape:
				readings = append(readings, r.numbersOfGuess(tokens)...)
			case sequenceShape:
				readings = append(readings, sequenceOfGuess(tokens))
			default:
				readings = append(readings, r.wordsOfGuess(tokens)...)
			}
		}
	}
	return readings
}

// shapeMatcher holds the text entries of a clue that are compared by their shapes. Under forgiving matching those are
// nearly all, and otherwise only those that have a neededShape.
type shapeMatcher struct {
	reader    textReader
	tolerance tolerance
	texts     []shapedText
}

// shapedText is one reading of an entry.
type shapedText struct {
	reading
	entry *lenientText // its index and settings
	shape shape
	typos bool
}

// newShapeMatcher returns nil if the clue has no such entry.
func newShapeMatcher(c *Guessable) *shapeMatcher {
	m := &shapeMatcher{reader: newTextReader(c), tolerance: acceptedTypos}
	if c.AskOnTypo {
		m.tolerance = askedTypos
	}

	for index := range len(c.Answers) + len(c.Nudges) {
		for _, a := range append([]Answer{*c.entry(index)}, c.entry(index).Translated()...) {
			if _, needed := c.neededShape(&a); needed || c.forgives(&a) {
				m.add(index, &a, index < len(c.Answers) && !a.NoTypos && len(c.Choices) == 0)
			}
		}
	}
	if m.texts == nil {
		return nil
	}
	return m
}

func (m *shapeMatcher) add(index int, a *Answer, typos bool) {
	entry := &lenientText{index: index, normalize: a.Normalize}
	for _, word := range a.Ignore {
		entry.ignored = append(entry.ignored, Loose.Apply(word))
	}

	reader, text := m.prepare(entry, a.Value)
	reader.readAnswer(text, func(s shape, r reading) {
		m.texts = append(m.texts, shapedText{reading: r, entry: entry, shape: s, typos: typos})
	})
}

// prepare applies the settings of an entry to its own text or to a guess.
func (m *shapeMatcher) prepare(entry *lenientText, text string) (textReader, string) {
	reader := m.reader
	reader.normalize = entry.normalize
	if entry.ignored != nil {
		reader.keepsArticles = true
		text = entry.strip(splitWords(text))
	}
	return reader, text
}

// match returns the first of the entries that a guess resembles most. If the resemblance is a typo, it returns that
// entry as typo instead, with the guess as it was read. An index is noMatch if there is no such entry. m may be nil.
func (m *shapeMatcher) match(guess string) (exact, typo int, mistyped string) {
	if m == nil {
		return noMatch, noMatch, ""
	}

	best, index := unlike, noMatch
	var closest []token
	cache := guessReadings{matcher: m, text: guess}
	for i := 0; i < len(m.texts) && best != same; i++ {
		t := &m.texts[i]
		for _, r := range cache.of(t) {
			if likeness := m.compare(t, r); likeness > best {
				best, index, closest = likeness, t.entry.index, r.words
			}
		}
	}

	if best == misspelled {
		return noMatch, index, joinWords(closest)
	}
	return index, noMatch, ""
}

func (m *shapeMatcher) compare(t *shapedText, guess reading) likeness {
	switch {
	case guess.lacksPreposition && t.lacksPreposition:
		return unlike
	case guess.key == t.key:
		return same
	case t.shape != wordsShape:
		return unlike
	case !t.typos:
		return m.reader.compareWords(t.words, guess.words, tolerance{})
	}
	return m.reader.compareWords(t.words, guess.words, m.tolerance)
}

// guessReadings reads a guess once for each shape and normalization, because a clue can have thousands of entries. Only
// the few entries with words to ignore need readings of their own.
type guessReadings struct {
	matcher *shapeMatcher
	text    string

	shared [Alnum + 1]readingsByShape
	own    readingsByShape
	owner  *lenientText
}

type readingsByShape [shapeEnd]struct {
	done bool
	list []reading
}

func (g *guessReadings) of(t *shapedText) []reading {
	cached := &g.shared[t.entry.normalize][t.shape]
	if t.entry.ignored != nil {
		if g.owner != t.entry {
			g.owner = t.entry
			g.own = readingsByShape{}
		}
		cached = &g.own[t.shape]
	}

	if !cached.done {
		reader, text := g.matcher.prepare(t.entry, g.text)
		cached.list = reader.readGuess(t.shape, text)
		cached.done = true
	}
	return cached.list
}
