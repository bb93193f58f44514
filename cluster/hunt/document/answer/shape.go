package answer

import (
	"slices"
	"strings"
	"sync"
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
	unit  string  // only in numberShape: the id of the number's unit, anyNoun, or empty

	canonical bool // it is not how the text was written; see values.go

	// lacksPreposition means that a leading one was set aside. Only one side may do so: "fridge" is "in the fridge",
	// but "on the fridge" is not.
	lacksPreposition bool
}

// forgives reports whether forgiving matching applies to an answer or a nudge. It does not if the normalization is one
// for passwords and flags, where each character counts, or if the entry's signs count.
func (c *Guessable) forgives(a *Answer) bool {
	return len(c.Forgiving) > 0 && a.Kind == Text && a.Normalize.strictness() <= Loose.strictness() && !c.isSigned(a)
}

// neededShape reports whether an entry must be compared by its shape, also under strict matching, because its normal
// form would accept other answers. That form drops all of Morse but the slashes, and the spaces of "1 12".
func (c *Guessable) neededShape(a *Answer) (s shape, needed bool) {
	switch {
	case a.Kind != Text || a.Normalize.strictness() > Loose.strictness():
		return 0, false
	case isSymbols(a.Value):
		return symbolsShape, true
	case a.Normalize != Loose || !strings.ContainsFunc(a.Value, unicode.IsNumber) || c.isSigned(a):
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
	forgiving  bool
	vocabulary vocabulary
	// knowsAll means that the vocabulary has all of the hunt's languages. If not, an unknown word may be a magnitude.
	knowsAll bool
	units    []string // see Guessable.Units
	notation Notation
	// respell is Guessable.forBasicKeyboard, or nil under the basic Notation.
	respell func(string) string
	// refusesNouns means that no entry has a reading with anyNoun, which saves the slow test for a noun.
	refusesNouns bool
	// buffers is nil unless the reader belongs to one guess.
	buffers *guessBuffers

	// These depend on the entry.
	normalize     Normalization
	keepsArticles bool // the entry has its own list of words to ignore
}

func newTextReader(c *Guessable) textReader {
	isUnknown := func(code string) bool { return vocabularyOf([]string{code}) == nil }
	reader := textReader{
		forgiving:  len(c.Forgiving) > 0,
		vocabulary: vocabularyOf(c.Forgiving),
		knowsAll:   !slices.ContainsFunc(c.Forgiving, isUnknown),
		units:      c.Units,
		notation:   c.Notation,
	}
	if c.Notation.isNatural() {
		reader.respell = c.forBasicKeyboard
	}
	return reader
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

// variant is the tokens of one way to write a text.
type variant struct {
	spelling  string
	tokens    []token
	canonical bool // see values.go
}

// spellings has a text as it was written, and as the hunt's languages write it too. The second is empty if they agree.
type spellings [2]string

func (s *spellings) list() []string {
	if s[1] == "" {
		return s[:1]
	}
	return s[:]
}

func (r *textReader) spellingsOf(text string) spellings {
	other := text
	for _, l := range r.vocabulary {
		if l.respell != nil {
			other = l.respell(other)
		}
	}
	if r.respell != nil {
		other = r.respell(other)
	}
	if other == text || Blank(other) {
		return spellings{text}
	}
	return spellings{text, other}
}

// variantsOf reads each spelling of a text with each of some thousands separators, and in the canonical notation.
func (r *textReader) variantsOf(text spellings, groupMarks string) []variant {
	const usualVariants = 2
	variants := r.buffers.newVariants(usualVariants)
	for _, spelling := range text.list() {
		for _, mark := range []byte(groupMarks) {
			tokens := r.tokens(spelling, mark)
			written := variant{spelling: spelling, tokens: tokens}
			if rewritten := r.canonical(tokens, mark); rewritten != nil {
				variants = append(variants, written, variant{spelling: spelling, tokens: rewritten, canonical: true})
			} else {
				variants = append(variants, written)
			}
		}
	}
	return variants
}

// readAnswer passes each reading of a variant of an entry's text to add.
func (r *textReader) readAnswer(text string, v variant, add func(shape, ...reading)) {
	spelling, tokens := v.spelling, v.tokens
	switch s := r.classify(spelling, tokens); s {
	case symbolsShape:
		add(s, symbolsOfAnswer(spelling))

	case numberShape:
		value, _ := r.cutNumber(r.withoutArticles(tokens))
		add(s, reading{key: value}, reading{key: value, unit: anyNoun})

		// A list can look like one number: "fifty-fifty" like a year, and "100 200" like thousands.
		if (len(tokens) > 1 || strings.Contains(tokens[0].text, " ")) && isSequence(spelling, tokens) {
			add(sequenceShape, sequenceOfGuess(tokens))
		}

	case sequenceShape:
		add(s, sequenceOfAnswer(spelling, tokens)...)
		if _, used := timeOfDay(tokens); r.forgiving && used == len(tokens) { // words may have fillers: "at 9:30"
			add(wordsShape, wordsReading(tokens))
		}

	default:
		if spelling == text { // "Loewe" is long enough for a typo, but "Möwe" is no typo of "Löwe"
			allowTypos(text, tokens)
		}
		add(s, r.wordsOfAnswer(tokens)...)
		if r.countsSomething(spelling, tokens) {
			add(numberShape, reading{key: tokens[0].meaning})
		}
	}
	add(numberShape, r.amountOfAnswer(spelling, tokens)...)
}

// readGuess returns the readings of a guess in a shape. In the shape of symbols or of a sequence there is at least one.
func (r *textReader) readGuess(s shape, text string) []reading {
	if s == symbolsShape {
		return symbolsOfGuess(text)
	}
	return r.readVariants(s, r.variantsOf(r.spellingsOf(text), r.groupMarks(text)))
}

func (r *textReader) readVariants(s shape, variants []variant) []reading {
	const usualReadings = 4 // of a variant: with and without a filler, each with and without articles
	readings := r.buffers.newReadings(usualReadings * len(variants))
	for _, v := range variants {
		first := len(readings)
		switch s {
		case numberShape:
			readings = r.appendNumbersOfGuess(readings, v.tokens)
		case sequenceShape:
			readings = append(readings, sequenceOfGuess(v.tokens))
		default:
			readings = r.appendWordsOfGuess(readings, v.tokens)
		}
		for i := first; i < len(readings); i++ {
			readings[i].canonical = v.canonical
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
	phrases   []shapedText // the words of each answer, for which a longer guess is searched
}

// shapedText is one reading of an entry.
type shapedText struct {
	reading
	entry *lenientText // its index and settings
	shape shape
	typos bool

	keyword keyword // of the reading's words

	asWritten bool // canonical readings do not count
}

// newShapeMatcher returns nil if the clue has no such entry.
func newShapeMatcher(c *Guessable) *shapeMatcher {
	m := &shapeMatcher{reader: newTextReader(c), tolerance: acceptedTypos}
	if c.AskOnTypo {
		m.tolerance = askedTypos
	}

	for index := range len(c.Answers) + len(c.Nudges) {
		for _, a := range append([]Answer{*c.entry(index)}, c.translations(c.entry(index))...) {
			if _, needed := c.neededShape(&a); needed || c.forgives(&a) {
				m.add(index, &a, index < len(c.Answers) && len(c.Choices) == 0)
			}
		}
	}
	if m.texts == nil {
		return nil
	}
	m.reader.refusesNouns = !slices.ContainsFunc(m.texts, func(t shapedText) bool { return t.unit == anyNoun })
	return m
}

func (m *shapeMatcher) add(index int, a *Answer, hasNearMisses bool) {
	entry := &lenientText{index: index, normalize: a.Normalize}
	for _, word := range a.Ignore {
		entry.ignored = append(entry.ignored, Loose.Apply(word))
	}

	reader := m.reader
	text := reader.prepare(entry, a.Value)
	shaped := shapedText{entry: entry, typos: hasNearMisses && !a.NoTypos, asWritten: a.NoTypos}

	// An organizer who writes "1.250" means what the hunt's first language does.
	for _, v := range reader.variantsOf(reader.spellingsOf(text), reader.groupMarks(text)[:1]) {
		if v.canonical && shaped.asWritten {
			continue
		}
		reader.readAnswer(text, v, func(s shape, readings ...reading) {
			for _, r := range readings {
				shaped.shape, shaped.reading = s, r
				shaped.keyword = reader.keywordOf(r.words, m.tolerance)
				m.texts = append(m.texts, shaped)
			}
		})
		if hasNearMisses && reader.forgiving && len(v.tokens) > 0 && !isSymbols(text) {
			shaped.reading = reading{words: v.tokens}
			if !isSequence(v.spelling, v.tokens) { // "A C B" has no article
				shaped.words = reader.withoutArticles(v.tokens)
			}
			shaped.keyword = reader.keywordOf(shaped.words, tolerance{}) // extra words and typos do not combine
			m.phrases = append(m.phrases, shaped)
		}
	}
}

// prepare applies the settings of an entry to a copy of the matcher's reader. It returns the entry's own text, or a
// guess, without the ignored words.
func (r *textReader) prepare(entry *lenientText, text string) string {
	r.normalize = entry.normalize
	if entry.ignored == nil {
		return text
	}
	r.keepsArticles = true
	return entry.strip(splitWords(text))
}

// match returns the first of the entries that a guess resembles most, or noMatch, and how closely. For a typo, it also
// returns the guess as it was read. m may be nil.
func (m *shapeMatcher) match(guess string) (index int, best likeness, mistyped string) {
	if m == nil {
		return noMatch, unlike, ""
	}

	index = noMatch
	var closest []token
	cache := newGuessReadings(m, guess)
	defer cache.release()

	for i := 0; i < len(m.texts) && best != same; i++ {
		t := &m.texts[i]
		for _, r := range cache.of(t) {
			if likeness := m.compare(t, r); likeness > best {
				best, index, closest = likeness, t.entry.index, r.words
			}
		}
	}

	if best == misspelled {
		mistyped = joinWords(closest)
	}

	for i := 0; i < len(m.phrases) && best == unlike; i++ {
		t := &m.phrases[i]
		p := cache.under(t.entry)
		if p.lacks(&t.keyword) {
			continue
		}
		for _, v := range p.variants() {
			if counts := !v.canonical || !t.asWritten; counts && m.reader.hasExtraWords(t.words, v.tokens) {
				best, index = contained, t.entry.index
			}
		}
	}
	return index, best, mistyped
}

func (m *shapeMatcher) compare(t *shapedText, guess reading) likeness {
	switch {
	case guess.lacksPreposition && t.lacksPreposition, guess.canonical && t.asWritten:
		return unlike
	case guess.key == t.key && guess.unit == t.unit:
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
	buffers guessBuffers

	shared [Alnum + 1]preparedGuess
	own    preparedGuess
	owner  *lenientText
}

// guessReadingsPool saves allocating and clearing some kilobytes for each guess. They cannot be on the stack, because
// the slices in the buffers refer to each other.
var guessReadingsPool = sync.Pool{New: func() any { return new(guessReadings) }}

func newGuessReadings(m *shapeMatcher, text string) *guessReadings {
	g := guessReadingsPool.Get().(*guessReadings)
	g.matcher, g.text = m, text
	return g
}

// release returns g to the pool. Its readings and tokens must not be used afterward.
func (g *guessReadings) release() {
	g.matcher, g.text, g.owner = nil, "", nil // without an owner, own is cleared before its next use
	for i := range g.shared {
		if g.shared[i].ready {
			g.shared[i] = preparedGuess{}
		}
	}
	g.buffers.reset()
	guessReadingsPool.Put(g)
}

// preparedGuess is a guess under the settings of an entry.
type preparedGuess struct {
	reader    textReader
	text      string
	spellings spellings
	ready     bool // the fields above are set

	folded     [len(spellings{})][]rune // see lacks
	screenings int                      // how often lacks has searched folded

	split   []variant // see variants
	byShape [shapeEnd]struct {
		done bool
		list []reading
	}
}

// variants splits the guess once for all shapes.
func (p *preparedGuess) variants() []variant {
	if p.split == nil {
		p.split = p.reader.variantsOf(p.spellings, p.reader.groupMarks(p.text))
	}
	return p.split
}

// lacksNumberOf reports whether the guess lacks the first number of an entry's words. A number has no plural or typo,
// so "41 km" need not be compared with "42 km" word by word.
func (p *preparedGuess) lacksNumberOf(words []token) bool {
	i := slices.IndexFunc(words, func(t token) bool { return t.kind == digitsToken })
	return i >= 0 && !slices.ContainsFunc(p.variants(), func(v variant) bool {
		return slices.ContainsFunc(v.tokens, func(t token) bool { return sameWord(&t, &words[i]) })
	})
}

// hasMoreLetters reports whether the words of the guess have more than limit bytes in each reading. Each letter is an
// item, so such a guess need not be split into items to compare it with a shorter sequence.
func (p *preparedGuess) hasMoreLetters(limit int) bool {
	return !slices.ContainsFunc(p.variants(), func(v variant) bool {
		bytes := 0
		for _, t := range v.tokens {
			if t.kind == wordToken {
				bytes += len(t.text)
			}
		}
		return bytes <= limit
	})
}

func (g *guessReadings) under(entry *lenientText) *preparedGuess {
	p := &g.shared[entry.normalize]
	if entry.ignored != nil {
		if g.owner != entry {
			g.owner = entry
			g.own = preparedGuess{}
		}
		p = &g.own
	}

	if !p.ready {
		p.reader = g.matcher.reader
		p.reader.buffers = &g.buffers
		p.text = p.reader.prepare(entry, g.text)
		p.spellings = p.reader.spellingsOf(p.text)
		p.ready = true
	}
	return p
}

func (g *guessReadings) of(t *shapedText) []reading {
	p := g.under(t.entry)
	if p.lacks(&t.keyword) || p.lacksNumberOf(t.words) || (t.shape == sequenceShape && p.hasMoreLetters(len(t.key))) {
		return nil
	}

	cached := &p.byShape[t.shape]
	switch {
	case cached.done:
	case t.shape == symbolsShape:
		cached.list = symbolsOfGuess(p.text)
	default:
		cached.list = p.reader.readVariants(t.shape, p.variants())
	}
	cached.done = true
	return cached.list
}
