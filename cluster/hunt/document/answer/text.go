package answer

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
)

func checkText(a *Answer, c *Guessable, report Report) {
	checkLenient(a, c, report)
	if a.Value == "" {
		report("value", "is empty")
	}
}

// textMatcher indexes texts by their normal forms. Correct and wrong guesses of the same length
// take the same work: one lookup per normalization that the clue uses, and one hash.
type textMatcher struct {
	clue     *Guessable
	digestBy Normalization
	indexes  [looseList + 1]map[string]int // nil where the clue does not use it
	signed   map[string]int                // the entries whose signs count, by their signed forms

	// digestShapes are the shapes of the answers that their normal forms cannot compare.
	digestShapes []shape
	digestSigns  bool // an answer is compared by its signed form
}

func newTextMatcher(c *Guessable) matcher {
	return &textMatcher{clue: c, digestBy: DigestNormalization(c.Answers)}
}

// DigestNormalization returns the normalization under which wrong guesses are duplicates: that of
// the most forgiving answer, unless it drops digits or signs that another answer needs. Beside a
// Letters answer, "41 km" would otherwise be a free guess at "42 km" after "40 km".
func DigestNormalization(answers []Answer) Normalization {
	n := Exact
	for i := range answers {
		if a := &answers[i]; a.Kind == Text && a.Normalize.strictness() < n.strictness() {
			n = a.Normalize
		}
	}

	// Tighten n until it keeps what each stricter answer depends on: signs and separators, or else digits.
	for i := range answers {
		a := &answers[i]
		if a.Kind != Text || n.strictness() >= min(a.Normalize.strictness(), Loose.strictness()) {
			continue
		}
		if a.Normalize != Alnum && Alnum.Apply(a.Value) != Loose.Apply(a.Value) {
			n = Loose
		} else if n.Apply(a.Value) != Alnum.Apply(a.Value) {
			n = Alnum
		}
	}
	return n
}

func (m *textMatcher) add(index int, a *Answer) {
	if m.clue.isSigned(a) {
		for _, key := range signedKeys(a.Value) {
			putFirst(&m.signed, key, index)
		}
		m.digestSigns = m.digestSigns || index < len(m.clue.Answers)
		return
	}

	// The normal form of "1 12" is also that of "11 2". Such a text is found here only if it is typed exactly, and is
	// otherwise left to the shapeMatcher.
	if s, needed := m.clue.neededShape(a); needed {
		m.put(Trim, string(Trim.appendKey(nil, a.Value)), index)
		if index < len(m.clue.Answers) && !slices.Contains(m.digestShapes, s) {
			m.digestShapes = append(m.digestShapes, s)
		}
		return
	}

	m.put(a.Normalize, string(a.Normalize.appendKey(nil, a.Value)), index)
	if a.Normalize == Loose {
		if form := looseList.Apply(a.Value); strings.Contains(form, " ") {
			m.put(looseList, form, index)
		}
	}
}

// put adds an entry to the table of a normalization.
func (m *textMatcher) put(n Normalization, key string, index int) {
	putFirst(&m.indexes[n], key, index)
}

// putFirst adds an entry to a table, which may be nil. It keeps the first of equal match keys.
func putFirst(table *map[string]int, key string, index int) {
	if *table == nil {
		*table = map[string]int{}
	}
	if _, taken := (*table)[key]; !taken {
		(*table)[key] = index
	}
}

func (m *textMatcher) match(g Guess) (int, uint64, error) {
	var buf [256]byte // most guesses are matched without an allocation
	key := m.digestBy.appendKey(buf[:0], g.Text)

	best := noMatch
	for n, table := range m.indexes {
		if table == nil {
			continue
		}
		form := key
		if n := Normalization(n); n != m.digestBy {
			// This writes to the unused rest of the buffer, so that key stays intact.
			form = n.appendKey(key[len(key):], g.Text)
		}
		if index, ok := table[string(form)]; ok {
			best = min(best, index)
		}
	}
	if m.signed != nil {
		if index, ok := m.signed[string(appendSigned(key[len(key):], withCarets(g.Text)))]; ok {
			best = min(best, index)
		}
	}
	return best, m.digest(g.Text, key), nil
}

// digest returns the digest of a guess, given its match key under digestBy.
func (m *textMatcher) digest(guess string, key []byte) uint64 {
	if n := m.clue.Notation; n.isNatural() && m.digestBy == Loose && !m.digestSigns { // "1,000" repeats "1000"
		if plain := n.plainNumbers(guess, n[0]); plain != guess {
			key = Loose.appendKey(nil, plain)
		}
	}

	// Wrong guesses that only signs or a shape tell apart are no duplicates. Otherwise trying all brackets of an
	// interval, or all Morse words, would take one attempt.
	if m.digestSigns {
		key = appendSigned(append(key, 0), withCarets(guess))
	}
	digest := digestOf(key)
	for _, s := range m.digestShapes {
		digest = digestf("%d %q", digest, new(textReader).readGuess(s, guess)[0].key)
	}
	return digest
}

// lookUpLoosely returns the first entry that matches a text and ignores at least what Loose does, or noMatch.
func (m *textMatcher) lookUpLoosely(text string) int {
	var buf [256]byte
	best := noMatch
	for _, n := range [...]Normalization{Loose, Letters, Alnum} {
		if m.indexes[n] == nil {
			continue
		}
		if index, ok := m.indexes[n][string(n.appendKey(buf[:0], text))]; ok {
			best = min(best, index)
		}
	}
	return best
}

// shortNumber can be found by enumeration in minutes at the default rate limit.
var shortNumber = lazyregexp.New(`^\d{1,4}$`)

func warnText(a *Answer, c *Guessable, report Report) {
	warnNumber(a, c, report)
	if _, needed := c.neededShape(a); needed || (a.Normalize != Letters && a.Normalize != Alnum) {
		return
	}

	// A text of which nothing remains must be typed exactly, and so accepts nothing else.
	if form := a.Normalize.Apply(a.Value); form != "" && form != Loose.Apply(a.Value) {
		report("", "%s also accepts %s; ignore less if the difference matters", quote(a.Value), quote(form))
	}
}
