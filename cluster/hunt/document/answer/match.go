package answer

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/game"
	"cairn/fsm/message"
)

// Guess is what a team sent. It is a photo if it has Media, else typed if it has Text, and else a
// check-in. A position beside a text or photo therefore never matches a Geo answer.
type Guess struct {
	Text  string
	Media string
	Video bool   // Media is a video
	Team  string // the id; without it, no PerTeam answer matches

	// NeedsAliases means that a choice with an alias cannot be selected by its id. Otherwise a team could send "a" to
	// every question of a sheet that lists the right option first.
	NeedsAliases bool

	Located   bool // Position and AccuracyM are set
	Position  geo.Point
	AccuracyM float64
}

// guessForm is the part of a guess that a kind examines.
type guessForm uint8

const (
	typed guessForm = iota
	checkIn
	photoUpload
	videoUpload
	noGuess
)

func (g Guess) form() guessForm {
	switch {
	case g.Video:
		return videoUpload
	case g.Media != "":
		return photoUpload
	case g.Text == "" && g.Located:
		return checkIn
	}
	return typed
}

// IsCheckIn reports whether the guess is a position alone.
func (g Guess) IsCheckIn() bool { return g.form() == checkIn }

// matcher holds the answers and nudges of one kind in one clue.
//
// An entry is an answer or a nudge. Its index counts through the clue's answers and then its nudges, so of several
// entries that match a guess, the one with the lowest index wins.
type matcher interface {
	// add adds a valid entry. It is called in the order of the indexes, and never after match.
	add(index int, a *Answer)
	// match returns the lowest index that matches, or noMatch, and a digest of the parsed guess. The
	// error says how to correct a guess that cannot be parsed, and must not depend on the entries'
	// values. It is safe for concurrent use.
	match(g Guess) (index int, digest uint64, err error)
}

// noMatch means that no entry matches. It is greater than any index, so min finds the best of several results.
const noMatch = 1 << 30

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
	Reply  message.Message // of the entry that matched, or the reason why the guess was not judged
	Index  int             // of the answer, if Match is Correct or Pending

	Lenient  bool // it matched only because of Answer.Typos, Answer.Ignore, a respelling or the entry's shape
	NearMiss bool // it is not correct only because of a typo or extra words; Match may be Wrong
	Marked   bool // a Mark has decided it
}

// Matcher matches guesses against one clue. It is immutable and safe for concurrent use.
type Matcher struct {
	clue  *Guessable
	kinds []kindMatcher // in the order of bySyntax

	respelled *respelledMatcher // nil unless matching is strict, and the Notation natural
	lenient   []lenientText
	shapes    *shapeMatcher // nil if the clue has no such entry
	marks     func() *marks // built on demand, because most clues are never marked
}

// kindMatcher is the matcher of one kind, with what Match needs to know about it.
type kindMatcher struct {
	matcher
	takes   guessForm
	accepts bool // it has an accepted answer, not only nudges
}

// bySyntax orders the kinds for a clue that has several. The first that can parse a guess defines
// its duplicates, so those that parse any text come last.
var bySyntax = []Kind{Number, Coordinates, Choice, Text, Regex, PerTeam, Code, Geo, Photo, Continue, Video, Open}

// NewMatcher prepares a clue whose answers are valid. It retains c.
func NewMatcher(c *Guessable) *Matcher {
	var byKind [len(kinds)]matcher
	for index := range len(c.Answers) + len(c.Nudges) {
		a := c.entry(index)
		if !slices.Contains(bySyntax, a.Kind) { // a Staff answer has no matcher
			continue
		}
		if byKind[a.Kind] == nil {
			byKind[a.Kind] = kinds[a.Kind].matcher(c)
		}
		byKind[a.Kind].add(index, a)
		for _, translation := range a.Translated() {
			byKind[a.Kind].add(index, &translation)
		}
	}

	m := &Matcher{clue: c, lenient: lenientTexts(c), shapes: newShapeMatcher(c)}
	m.respelled = newRespelledMatcher(c, byKind[Text])
	m.marks = sync.OnceValue(func() *marks { return newMarks(c) })
	for _, k := range bySyntax {
		if byKind[k] != nil {
			m.kinds = append(m.kinds, kindMatcher{matcher: byKind[k], takes: kinds[k].takes, accepts: c.Has(k)})
		}
	}
	return m
}

// entry returns the answer or nudge at an index. Answers come first.
func (c *Guessable) entry(index int) *Answer {
	if index < len(c.Answers) {
		return &c.Answers[index]
	}
	return &c.Nudges[index-len(c.Answers)]
}

// Match judges a guess. Marks take precedence over answers, answers over nudges, and earlier entries over later ones.
// A guess that matches nothing is Wrong only if the kind of some answer can parse it. Otherwise it
// is Malformed or a PoorFix. Those spend no attempt, and neither does a MaybeThere.
func (m *Matcher) Match(g Guess) Result {
	var r Result
	var problem, hiddenID error
	best := noMatch
	parsed := false

	// Ask each kind that examines this form of guess. A kind that has only nudges may match, but has no say in
	// whether the guess is well formed: that depends on the answers alone.
	for _, k := range m.kinds {
		if k.takes != g.form() {
			continue
		}
		index, digest, err := k.match(g)
		switch {
		case err == nil && k.accepts && !parsed:
			r.Digest = digest
			parsed = true
		case err != nil && k.accepts && problem == nil:
			problem = err
		}
		if choices, ok := k.matcher.(*choiceMatcher); ok && err != nil && choices.parsesWithIDs(g) {
			hiddenID = err
		}
		best = min(best, index)
	}

	resemblance := same
	if best == noMatch && g.form() == typed {
		best = m.respelled.match(g.Text)
		r.Lenient = best != noMatch
	}
	if best == noMatch && (m.lenient != nil || m.shapes != nil) && g.form() == typed {
		best, resemblance = m.matchLenient(g.Text)
		r.Lenient = best != noMatch
	}
	if resemblance != contained && m.clue.misspells(best, g.Text, resemblance) {
		if other := m.clue.spelledAnswer(g.Text); other != noMatch {
			best, resemblance = other, same
		} else {
			// Each spelling is an attempt, or a team could try all accents for the price of one.
			resemblance = misspelled
			r.Digest = digestf("spelling %s", spelling(g.Text))
		}
	}
	r.NearMiss = resemblance == contained || (resemblance == misspelled && m.clue.AskOnTypo)

	switch {
	case r.NearMiss && resemblance == misspelled && m.isFreeTypo(g.Text):
		r.Match = game.FreeTypo
	case r.NearMiss && (!m.clue.AskOnTypo || m.clue.AttemptsCount):
		r.Match = game.Wrong
	case r.NearMiss && resemblance == contained:
		r.Match = game.ExtraWords
	case r.NearMiss:
		r.Match = game.Typo
	case best < len(m.clue.Answers):
		a := &m.clue.Answers[best]
		r.Match = game.Correct
		r.Reply = message.Plain(a.Reply)
		r.Index = best
		if a.AwaitsJudge(m.clue.PhotosAtOnce) {
			r.Match = game.Pending
		}
	case hiddenID != nil:
		// The guess must not be recorded, not even as nudged or wrong, because a rejudge would take it for that choice.
		r.Match = game.Malformed
		r.Reply = message.Of(hiddenID)
	case best != noMatch:
		r.Match = game.Nudged
		r.Reply = message.Plain(m.clue.entry(best).Reply)
	case parsed && g.IsCheckIn() && m.clue.WithinAccuracy(g):
		// The position is outside, but so inaccurate that the team may be at the place.
		r.Match = game.MaybeThere
		r.Reply = MaybeThereReply(g.AccuracyM)
	case parsed:
		r.Match = game.Wrong
	case errors.Is(problem, errPoorFix):
		r.Match = game.PoorFix
		r.Reply = message.Of(problem)
	case problem != nil:
		r.Match = game.Malformed
		r.Reply = message.Of(problem)
	default:
		r.Match = game.Malformed
		r.Reply = m.usage()
	}

	if len(m.clue.Marks) > 0 && g.form() == typed {
		return m.applyMark(r, best, g.Text)
	}
	return r
}

// usage describes the guesses that the clue takes.
func (m *Matcher) usage() message.Message {
	var forms []message.Message
	descriptions := [...]string{
		typed:       "an answer",
		checkIn:     "a check-in (a position without an answer)",
		photoUpload: "a photo (the media id of an upload)",
		videoUpload: "a video (the media id of an upload)",
	}
	for f, text := range descriptions {
		if slices.ContainsFunc(m.kinds, func(k kindMatcher) bool { return k.accepts && k.takes == guessForm(f) }) {
			forms = append(forms, message.Plain(text))
		}
	}

	if forms == nil {
		return message.Plain("this clue takes no guesses; ask the staff to mark it as solved")
	}
	return message.New("this clue takes only %s", message.Join("%s or %s", forms))
}

// entries is a matcher's list of parsed values, in the order of their indexes.
type entries[T any] struct {
	indexes []int
	values  []T
}

func (e *entries[T]) append(index int, value T) {
	e.indexes = append(e.indexes, index)
	e.values = append(e.values, value)
}

// first returns the lowest index whose value matches, or noMatch.
func (e *entries[T]) first(matches func(T) bool) int {
	if i := slices.IndexFunc(e.values, matches); i >= 0 {
		return e.indexes[i]
	}
	return noMatch
}

// Example returns a guess that the answer accepts, if its fields spell one out.
func (a *Answer) Example() (g Guess, ok bool) {
	switch {
	case a.Kind == Geo && a.Center != nil:
		return Guess{Located: true, Position: *a.Center}, true
	case a.Kind == Coordinates:
		return Guess{Text: a.Center.String()}, true
	case a.Kind == Number:
		return Guess{Text: exampleOfNumber(a.Value)}, a.Value != ""
	}
	return Guess{Text: a.Value}, a.Kind != Regex && a.Value != ""
}
