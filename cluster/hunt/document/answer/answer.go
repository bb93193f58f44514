// Package answer defines the kinds of answer that a clue can have, and matches guesses against them.
//
// Each kind is a file with a row in the registry: the fields that it takes, how they are checked,
// and a matcher. A new kind needs nothing else, because the state machine sees only the outcome of
// a match.
package answer

import (
	"fmt"
	"slices"

	"cairn/cluster/hunt/document/geo"
)

// Kind is the type of an answer.
type Kind uint8

// The kinds of answer.
const (
	Text Kind = iota
	Regex
	Number
	Choice
	Geo
	Coordinates
	Code
	Photo
	Staff
)

// kind is a row of the registry.
type kind struct {
	name   string
	fields []string // of the document, other than those that all kinds have
	takes  form
	// check reports invalid fields. It must not depend on the Unicode tables, which may change
	// after a document is stored.
	check func(a *Answer, c *Clue, report Report)
	// warn reports likely mistakes in a valid answer. It may be nil.
	warn func(a *Answer, c *Clue, report Report)
	// matcher returns an empty matcher for a clue.
	matcher func(c *Clue) matcher
}

// kinds is the registry. It is filled by init, because some rows refer to it.
var kinds [Staff + 1]kind

func init() {
	kinds = [...]kind{
		Text:   {"text", []string{"value", "normalize"}, typed, checkText, warnText, newTextMatcher},
		Regex:  {"regex", []string{"value", "ignore_case"}, typed, checkRegex, warnRegex, newRegexMatcher},
		Number: {"number", []string{"value", "tolerance"}, typed, checkNumber, warnNumber, newNumberMatcher},
		Choice: {"choice", []string{"value"}, typed, checkChoice, warnChoice, newChoiceMatcher},
		Geo: {
			"geo",
			[]string{"lat", "lon", "radius_m", "polygon", "max_accuracy_m"},
			checkIn, checkGeo, warnGeo,
			newGeoMatcher,
		},
		Coordinates: {
			"coordinates", []string{"lat", "lon", "radius_m"}, typed, checkCircle, nil, newCoordinatesMatcher,
		},
		Code:  {"code", []string{"value"}, typed, checkCode, warnCode, newCodeMatcher},
		Photo: {"photo", []string{"review"}, upload, checkPhoto, nil, newPhotoMatcher},
		Staff: {"staff", nil, nothing, checkStaff, nil, nil},
	}
}

// KindNames returns the names of all kinds, indexed by Kind.
func KindNames() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// String returns the kind's name in the API.
func (k Kind) String() string { return kinds[k].name }

// Fields returns the document's fields that are specific to the kind. The caller must not modify them.
func (k Kind) Fields() []string { return kinds[k].fields }

// Answer is an accepted answer or a nudge. Only the fields of its Kind are set.
type Answer struct {
	Kind  Kind
	Reply string // shown to the submitting team; at most game.MaxReply bytes

	// Value is a text, a pattern, a decimal number, a code, or comma-separated ids of choices.
	// A code's value is empty until it is generated.
	Value string

	Normalize Normalization // effective setting: explicit, or the hunt's default for Value
	Explicit  bool          // the document sets Normalize, which is kept even if it equals the default

	IgnoreCase bool
	Tolerance  string // a decimal number; empty means 0
	Multiple   bool   // Value was given as a list, so teams may select several choices

	Center       *geo.Point // of a circle
	RadiusM      float64    // 0 means DefaultRadiusM
	Polygon      geo.Polygon
	MaxAccuracyM float64 // 0 means DefaultMaxAccuracyM

	ReviewAfter bool // a photo counts at once, and may be revoked

	// In a clue that needs several answers, those with the same nonempty Part are alternatives.
	// PartID, if not 0, is the identity that the part had in an earlier version; see Parts.
	Part   string
	PartID uint32
}

// Clue is what checking and matching need to know about a clue.
type Clue struct {
	ID      string
	Hunt    string // the id, which station links contain
	Answers []Answer
	Nudges  []Answer
	Choices []string // ids
	Limited bool     // attempts are limited
}

// Has reports whether the clue has an accepted answer of the kind.
func (c *Clue) Has(k Kind) bool { return c.count(k) > 0 }

func (c *Clue) count(k Kind) (n int) {
	for i := range c.Answers {
		if c.Answers[i].Kind == k {
			n++
		}
	}
	return n
}

// Kinds returns the kinds of guess that teams may send. A pattern counts as text, so that the
// result reveals nothing about the answers.
func (c *Clue) Kinds() (list []Kind) {
	for i := range c.Answers {
		k := c.Answers[i].Kind
		if k == Regex {
			k = Text
		}
		if !slices.Contains(list, k) {
			list = append(list, k)
		}
	}
	return list
}

// Report receives a problem of one field, or of the whole answer if field is empty.
type Report func(field, format string, args ...any)

// Check reports the invalid fields of an answer or nudge of c.
func (a *Answer) Check(c *Clue, report Report) { kinds[a.Kind].check(a, c, report) }

// Warn reports likely mistakes in an accepted answer of the valid clue c.
func (a *Answer) Warn(c *Clue, report Report) {
	if warn := kinds[a.Kind].warn; warn != nil {
		warn(a, c, report)
	}
}

// quote quotes the start of a text for a message.
func quote(s string) string {
	const shown = 64
	if runes := []rune(s); len(runes) > shown {
		s = string(runes[:shown]) + "…"
	}
	return fmt.Sprintf("%q", s)
}
