package answer

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"hash"
	"strings"
)

const (
	// tagVerb marks the place of the Tag in a template.
	tagVerb = "%s"
	// MaxTemplate is in bytes. It bounds how much a text grows when the answer is inserted.
	MaxTemplate = 100
)

// Tag is the part of a PerTeam answer that differs by team: the start of an HMAC-SHA256 (RFC 2104).
type Tag [8]byte

// String returns 16 lowercase hex digits.
func (t Tag) String() string { return hex.EncodeToString(t[:]) }

// Tagger computes the tags of one secret. It is not safe for concurrent use.
type Tagger struct {
	mac hash.Hash
	buf []byte
}

// NewTagger uses the UTF-8 bytes of secret as the key.
func NewTagger(secret string) *Tagger { return &Tagger{mac: hmac.New(sha256.New, []byte(secret))} }

// Tag returns the tag of a message, such as a team's id.
func (t *Tagger) Tag(message string) Tag {
	t.buf = append(t.buf[:0], message...)
	t.mac.Reset()
	t.mac.Write(t.buf)
	t.buf = t.mac.Sum(t.buf[:0])
	return Tag(t.buf)
}

// ForTeam returns the text that a PerTeam answer accepts from a team.
func (a *Answer) ForTeam(secret, team string) string {
	return strings.Replace(a.Template, tagVerb, NewTagger(secret).Tag(team).String(), 1)
}

// ReadTag returns the tag in a guess at a PerTeam answer. Unlike matching, it ignores case and accepts a tag
// without the rest of the template.
func (a *Answer) ReadTag(guess string) (tag Tag, ok bool) {
	digits := Case.Apply(guess)
	length := hex.EncodedLen(len(tag))
	if len(digits) > length {
		prefix, suffix, _ := strings.Cut(Case.Apply(a.Template), tagVerb)
		digits = strings.TrimSuffix(strings.TrimPrefix(digits, prefix), suffix)
	}
	if len(digits) != length {
		return tag, false
	}
	_, err := hex.Decode(tag[:], []byte(digits))
	return tag, err == nil
}

func checkPerTeam(a *Answer, c *Guessable, report Report) {
	switch {
	case strings.Count(a.Template, tagVerb) != 1:
		report("template", "must contain %s exactly once, where the answers of teams differ", tagVerb)
	case len(a.Template) > MaxTemplate:
		report("template", "has %d bytes; at most %d are allowed", len(a.Template), MaxTemplate)
	case c.count(PerTeam) > 1:
		report("", "a clue can have only one answer that differs by team")
	}
}

// perTeamMatcher holds a clue's only PerTeam answer. A guess costs one HMAC.
type perTeamMatcher struct {
	secret string
	index  int
	answer *Answer
}

func newPerTeamMatcher(c *Guessable) matcher { return &perTeamMatcher{secret: c.Secret} }

func (m *perTeamMatcher) add(index int, a *Answer) {
	m.index = index
	m.answer = a
}

func (m *perTeamMatcher) match(g Guess) (int, uint64, error) {
	got := Trim.append(nil, g.Text)
	if m.secret == "" || g.Team == "" {
		return noMatch, digestOf(got), nil
	}

	want := Trim.append(nil, m.answer.ForTeam(m.secret, g.Team))
	if subtle.ConstantTimeCompare(got, want) == 0 {
		return noMatch, digestOf(got), nil
	}
	return m.index, digestOf(got), nil
}
