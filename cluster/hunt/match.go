package hunt

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game"
)

// Matcher matches guesses against the answers of one version of a hunt. It is immutable and safe
// for concurrent use.
type Matcher struct{ clues map[fsm.ClueID]*clueMatcher }

// NewMatcher prepares the answers of a valid document for lookup.
func NewMatcher(d *Document) *Matcher {
	m := &Matcher{clues: make(map[fsm.ClueID]*clueMatcher, len(d.Clues))}
	for i := range d.Clues {
		m.clues[d.Clues[i].ID] = newClueMatcher(d.Clues[i].Answers, d.Clues[i].Nudges)
	}
	return m
}

// Match matches an answer that passed CheckAnswer; ok is false if the hunt has no such clue.
// Answers take precedence over nudges, and earlier entries over later ones. reply belongs to the
// entry that matched.
//
// Wrong guesses with equal digests are duplicates. The digest is the first 8 bytes (big-endian) of
// the SHA-256 of the guess, normalized like the clue's most lenient answer, or only trimmed if
// that leaves nothing. A correct guess may share the digest of a wrong one ("Fe" and "fe"), so the
// match takes precedence over the digest.
//
// Correct and wrong guesses of the same length take the same work: one lookup per normalization
// that the clue uses, and one hash.
func (m *Matcher) Match(clue fsm.ClueID, answer string) (match game.Match, digest uint64, reply string, ok bool) {
	c := m.clues[clue]
	if c == nil {
		return game.Wrong, 0, "", false
	}
	match, reply, digest = c.match(answer)
	return match, digest, reply, true
}

// clueMatcher holds the accepted answers and nudges of one clue, by normal form.
type clueMatcher struct {
	digestBy Normalization
	known    [looseList + 1]map[string]known // nil where the clue does not use it
}

// known is the answer or nudge that a normal form maps to.
type known struct {
	rank  int // answers first, then nudges, each in the document's order
	match game.Match
	reply string
}

func newClueMatcher(answers, nudges []Answer) *clueMatcher {
	c := &clueMatcher{}
	for i, a := range answers {
		if i == 0 || a.Normalize.strictness() < c.digestBy.strictness() {
			c.digestBy = a.Normalize
		}
		c.add(a, known{i, game.Correct, a.Reply})
	}
	for i, a := range nudges {
		c.add(a, known{len(answers) + i, game.Nudged, a.Reply})
	}
	return c
}

func (c *clueMatcher) add(a Answer, k known) {
	c.index(a.Normalize, string(a.Normalize.appendKey(nil, a.Value)), k)
	if a.Normalize == Loose {
		if form := looseList.Apply(a.Value); strings.Contains(form, " ") {
			c.index(looseList, form, k)
		}
	}
}

// index keeps the first of equal keys.
func (c *clueMatcher) index(n Normalization, key string, k known) {
	if c.known[n] == nil {
		c.known[n] = map[string]known{}
	}
	if _, taken := c.known[n][key]; !taken {
		c.known[n][key] = k
	}
}

func (c *clueMatcher) match(answer string) (match game.Match, reply string, digest uint64) {
	var buf [256]byte // most answers are matched without an allocation
	best := known{rank: -1, match: game.Wrong}
	for n, table := range c.known {
		if table == nil {
			continue
		}
		k, ok := table[string(Normalization(n).appendKey(buf[:0], answer))]
		if ok && (best.rank < 0 || k.rank < best.rank) {
			best = k
		}
	}
	sum := sha256.Sum256(c.digestBy.appendKey(buf[:0], answer))
	return best.match, best.reply, binary.BigEndian.Uint64(sum[:])
}
