package answer

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/game"
)

// Guess is what a team sent. It is a photo if it has Media, else typed if it has Text, and else a
// check-in. A position beside a text or photo therefore never matches a Geo answer.
type Guess struct {
	Text  string
	Media string
	Video bool   // Media is a video
	Team  string // the id; without it, no PerTeam answer matches

	Located   bool // Position and AccuracyM are set
	Position  geo.Point
	AccuracyM float64
}

// form is the part of a guess that a kind examines.
type form uint8

const (
	typed form = iota
	checkIn
	upload
	clip
	nothing
)

func (g Guess) form() form {
	switch {
	case g.Video:
		return clip
	case g.Media != "":
		return upload
	case g.Text == "" && g.Located:
		return checkIn
	}
	return typed
}

// IsCheckIn reports whether the guess is a position alone.
func (g Guess) IsCheckIn() bool { return g.form() == checkIn }

// matcher holds the answers and nudges of one kind in one clue.
type matcher interface {
	// add adds a valid entry. It is called in the order of the ranks, and never after match.
	add(rank int, a *Answer)
	// match returns the lowest rank that matches, or none, and a digest of the parsed guess. The
	// error says how to correct a guess that cannot be parsed, and must not depend on the entries'
	// values. It is safe for concurrent use.
	match(g Guess) (rank int, digest uint64, err error)
}

// none is greater than any rank.
const none = 1 << 30

// digestOf returns the first 8 bytes (big-endian) of the SHA-256 of key.
func digestOf(key []byte) uint64 {
	sum := sha256.Sum256(key)
	return binary.BigEndian.Uint64(sum[:])
}

// digestf returns the digest of a parsed value. The prefix keeps it apart from those of texts.
func digestf(format string, args ...any) uint64 {
	return digestOf(fmt.Appendf([]byte{0}, format, args...))
}

// Result is the outcome of matching a guess.
type Result struct {
	Match game.Match
	// Digest is equal for guesses that are duplicates if both are wrong. A correct guess may share
	// the digest of a wrong one ("Fe" and "fe"), so Match takes precedence.
	Digest uint64
	Reply  string // of the entry that matched, or the reason why the guess was not judged
	Index  int    // of the answer, if Match is Correct or Pending

	Lenient bool // it matched only because of Answer.Typos or Answer.Ignore
}

// Matcher matches guesses against one clue. It is immutable and safe for concurrent use.
type Matcher struct {
	clue  *Clue
	kinds []kindMatcher // in the order of bySyntax

	lenient []lenientText
}

type kindMatcher struct {
	matcher
	takes   form
	accepts bool // it has an accepted answer, not only nudges
}

// bySyntax orders the kinds for a clue that has several. The first that can parse a guess defines
// its duplicates, so those that parse any text come last.
var bySyntax = []Kind{Number, Coordinates, Choice, Text, Regex, PerTeam, Code, Geo, Photo, Continue, Video, Open}

// NewMatcher prepares a clue whose answers are valid. It retains c.
func NewMatcher(c *Clue) *Matcher {
	var byKind [len(kinds)]matcher
	for rank := range len(c.Answers) + len(c.Nudges) {
		a := c.entry(rank)
		if !slices.Contains(bySyntax, a.Kind) {
			continue
		}
		if byKind[a.Kind] == nil {
			byKind[a.Kind] = kinds[a.Kind].matcher(c)
		}
		byKind[a.Kind].add(rank, a)
		for _, translation := range a.Translated() {
			byKind[a.Kind].add(rank, &translation)
		}
	}
	m := &Matcher{clue: c, lenient: lenientTexts(c)}
	for _, k := range bySyntax {
		if byKind[k] != nil {
			m.kinds = append(m.kinds, kindMatcher{byKind[k], kinds[k].takes, c.Has(k)})
		}
	}
	return m
}

// entry returns the answer or nudge with a rank. Answers rank first.
func (c *Clue) entry(rank int) *Answer {
	if rank < len(c.Answers) {
		return &c.Answers[rank]
	}
	return &c.Nudges[rank-len(c.Answers)]
}

// Match judges a guess. Answers take precedence over nudges, and earlier entries over later ones.
// A guess that matches nothing is Wrong only if the kind of some answer can parse it. Otherwise it
// is Malformed or a PoorFix. Those spend no attempt, and neither does a NearMiss.
func (m *Matcher) Match(g Guess) Result {
	var r Result
	var problem error
	best := none
	parsed := false
	for _, k := range m.kinds {
		if k.takes != g.form() {
			continue
		}
		rank, digest, err := k.match(g)
		switch {
		case err == nil && k.accepts && !parsed:
			r.Digest = digest
			parsed = true
		case err != nil && k.accepts && problem == nil:
			problem = err
		}
		best = min(best, rank)
	}
	if best == none && m.lenient != nil && g.form() == typed {
		best = m.matchLenient(g.Text)
		r.Lenient = best != none
	}
	switch {
	case best < len(m.clue.Answers):
		a := &m.clue.Answers[best]
		r.Match = game.Correct
		r.Reply = a.Reply
		r.Index = best
		if a.Kind.Judged() && !a.ReviewAfter {
			r.Match = game.Pending
		}
	case best != none:
		r.Match = game.Nudged
		r.Reply = m.clue.entry(best).Reply
	case parsed && g.IsCheckIn() && m.clue.WithinAccuracy(g):
		r.Match = game.NearMiss
		r.Reply = NearMissReply(g.AccuracyM)
	case parsed:
		r.Match = game.Wrong
	case errors.Is(problem, errPoorFix):
		r.Match = game.PoorFix
		r.Reply = problem.Error()
	case problem != nil:
		r.Match = game.Malformed
		r.Reply = problem.Error()
	default:
		r.Match = game.Malformed
		r.Reply = m.usage()
	}
	return r
}

// usage describes the guesses that the clue takes.
func (m *Matcher) usage() string {
	var forms []string
	descriptions := [...]string{
		typed:   "an answer",
		checkIn: "a check-in (a position without an answer)",
		upload:  "a photo (the media id of an upload)",
		clip:    "a video (the media id of an upload)",
	}
	for f, text := range descriptions {
		if slices.ContainsFunc(m.kinds, func(k kindMatcher) bool { return k.accepts && k.takes == form(f) }) {
			forms = append(forms, text)
		}
	}
	if forms == nil {
		return "this clue takes no guesses; ask the staff to mark it as solved"
	}
	return "this clue takes only " + strings.Join(forms, " or ")
}

// entries is a matcher's list of parsed values, in the order of their ranks.
type entries[T any] struct {
	ranks  []int
	values []T
}

func (e *entries[T]) append(rank int, value T) {
	e.ranks = append(e.ranks, rank)
	e.values = append(e.values, value)
}

// first returns the lowest rank whose value matches, or none.
func (e *entries[T]) first(matches func(T) bool) int {
	if i := slices.IndexFunc(e.values, matches); i >= 0 {
		return e.ranks[i]
	}
	return none
}

// Example returns a guess that the answer accepts, if its fields spell one out.
func (a *Answer) Example() (g Guess, ok bool) {
	switch {
	case a.Kind == Geo && a.Center != nil:
		return Guess{Located: true, Position: *a.Center}, true
	case a.Kind == Coordinates:
		return Guess{Text: a.Center.String()}, true
	}
	return Guess{Text: a.Value}, a.Kind != Regex && a.Value != ""
}
