// Package answer defines the kinds of answer that a clue can have, and matches guesses against them.
//
// Each kind is a file with its checks and its matcher, a row in the registry, and the fields of Answer
// that name it. A new kind needs nothing else, because the state machine sees only the outcome of a
// match.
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
	Continue
	Video
	Open
	PerTeam
)

// kind is a row of the registry.
type kind struct {
	name  string
	takes guessForm // the guesses that it examines
	// check reports invalid fields. It must not depend on the Unicode tables, which may change
	// after a document is stored.
	check func(a *Answer, c *Guessable, report Report)
	// warn reports likely mistakes in a valid answer. It may be nil.
	warn func(a *Answer, c *Guessable, report Report)
	// matcher returns an empty matcher for a clue.
	matcher func(c *Guessable) matcher
}

// kinds is the registry. It is filled by init, because some rows refer to it.
var kinds [PerTeam + 1]kind

func init() {
	kinds = [...]kind{
		Text:        {"text", typed, checkText, warnText, newTextMatcher},
		Regex:       {"regex", typed, checkRegex, warnRegex, newRegexMatcher},
		Number:      {"number", typed, checkNumber, warnNumber, newNumberMatcher},
		Choice:      {"choice", typed, checkChoice, nil, newChoiceMatcher},
		Geo:         {"geo", checkIn, checkGeo, warnGeo, newGeoMatcher},
		Coordinates: {"coordinates", typed, checkCircle, nil, newCoordinatesMatcher},
		Code:        {"code", typed, checkCode, warnCode, newCodeMatcher},
		Photo:       {"photo", photoUpload, checkJudged, nil, newJudgedMatcher},
		Staff:       {"staff", noGuess, checkStaff, nil, nil},
		Continue:    {"continue", typed, checkContinue, nil, newContinueMatcher},
		Video:       {"video", videoUpload, checkJudged, nil, newJudgedMatcher},
		Open:        {"open", typed, checkOpen, nil, newJudgedMatcher},
		PerTeam:     {"per_team", typed, checkPerTeam, nil, newPerTeamMatcher},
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

// Answer is an answer or a nudge.
//
// Only the fields of its Kind are set. Package document explains the tags.
type Answer struct {
	// `text` is the default. `geo` is a check-in with the phone's position, and `coordinates` are typed.
	//
	// `code` is scanned or typed. Only an organizer can award a `staff` answer.
	// `continue` is a step with one button. `per_team` is a text that differs by team.
	// A judge decides a `photo`, a `video` of up to 30 seconds, and an `open` answer, which is free text.
	// The default is text.
	Kind Kind `field:"kind"`
	// The text, the RE2 pattern, the number, the id or ids of choices, or the code. A code is generated
	// if this is absent.
	Value string `field:"value" as:"value" kinds:"text regex number choice code"`
	// For code, instead of a value: the id of the station whose code it is.
	Station string `field:"station" as:"station" kinds:"code"`
	// For text. The default is the hunt's.
	Normalize Normalization `field:"normalize" kinds:"text"` // the effective setting, even if it is inherited
	// For text: 1 forgives one wrong, missing, extra or swapped letter in a word of five letters or more.
	// The default is 1 with forgiving matching, and otherwise 0.
	Typos int `field:"typos" max:"1" kinds:"text"`
	// For text: whole words that do not count in the answer or in a guess, such as articles.
	Ignore []string `field:"ignore" as:"name" items:"64" kinds:"text"`
	// For per_team: the answer, in which %s stands for 16 hex digits that depend on the team and the clue's secret.
	Template string `field:"template" as:"template" kinds:"per_team"`
	// For regex.
	IgnoreCase bool `field:"ignore_case" kinds:"regex"`
	// For number: how far a correct guess may be from the value.
	Tolerance string `field:"tolerance" as:"decimal" kinds:"number"`
	// For geo and coordinates:
	Center *geo.Point `field:",inline" kinds:"geo coordinates"`
	// For geo and coordinates: meters. The default is 25.
	RadiusM float64 `field:"radius_m" as:"meters" kinds:"geo coordinates"`
	// For geo, instead of a circle: the coordinates of a GeoJSON Polygon, longitude first.
	Polygon geo.Polygon `field:"polygon" as:"position" items:"-" kinds:"geo"`
	// For geo: a less accurate position is not judged. The default is 50.
	MaxAccuracyM float64 `field:"max_accuracy_m" as:"meters" kinds:"geo"`
	// For photo, video and open: whether points wait for a judge, which is the default, or come at once.
	ReviewAfter bool `field:"review" enum:"before after" kinds:"photo video open"`
	// Shown to a team whose guess matches.
	Reply string `field:"reply" as:"reply"`
	// With require, answers with the same part are alternatives.
	Part string `field:"part" as:"name"`
	// Set by the server, so that teams keep their parts through edits.
	PartID uint32 `field:"part_id" as:"partID"` // see Parts

	Translations []string // of a text: Value in other languages, which match alike

	Explicit bool // the document sets Normalize, which is kept even if it equals the default
	NoTypos  bool `json:",omitempty"` // the document sets Typos to 0, against a hunt that forgives one
	Multiple bool // Value was a list and is separated by commas; teams may select several choices
}

// Translated returns a copy of the answer for each of its translations.
func (a *Answer) Translated() (list []Answer) {
	for _, value := range a.Translations {
		translation := *a
		translation.Value = value
		translation.Translations = nil
		list = append(list, translation)
	}
	return list
}

// Guessable is the part of a clue that is needed to check its answers, and to compare a guess with them.
type Guessable struct {
	ID      string
	Hunt    string // the id, which station links contain
	Answers []Answer
	Nudges  []Answer
	Choices []string // ids
	Aliases []Alias  `json:",omitempty"` // of the choices, if they are or once were shuffled
	Limited bool     // attempts are limited, or a limit would be of no use

	// Forgiving has the codes of the hunt's languages if its matching is forgiving, and is otherwise empty.
	Forgiving []string `json:",omitempty"`
	// Units are those that the task names, and that a guess may therefore add to a number; see NamedUnits.
	Units []string `json:",omitempty"`
	// Notation says how signs and numbers are read.
	Notation Notation `json:",omitempty"`
	// FreeMisses makes a guess with a typo a game.FreeTypo, unless spelling is strict. Package match also applies it to
	// positions.
	FreeMisses bool `json:",omitempty"`
	// AskOnTypo makes a guess with a typo a game.Typo instead of correct, and allows game.ExtraWords.
	AskOnTypo bool `json:",omitempty"`
	// StrictSpelling makes a guess with other accents, apostrophes or endings a typo. It requires AskOnTypo.
	StrictSpelling bool `json:",omitempty"`
	// Marks decide single guesses. HasParts is set only beside them, if the clue requires several answers.
	Marks    []Mark `json:",omitempty"`
	HasParts bool   `json:",omitempty"`
	// PhotosAtOnce makes photos and videos count before a judge has seen them, whatever their ReviewAfter.
	PhotosAtOnce bool `json:",omitempty"`
	// AttemptsCount means that the author has given attempts a limit, a price or a cooldown. A near miss is then wrong,
	// because a nudge would be a free attempt: a pupil could try "increase", and then "decrease". FreeMisses excepts a
	// single typo.
	AttemptsCount bool `json:",omitempty"`
	// Languages are those of the hunt, which decide what O means in coordinates. Phones do not get them, and leave
	// such a guess to the server.
	Languages []string `json:"-"`

	Series string // the id of the hunt's first run, or empty
	Secret string `json:"-"` // of a PerTeam answer; never sent to phones
}

// Has reports whether the clue has an accepted answer of the kind.
func (c *Guessable) Has(k Kind) bool { return c.count(k) > 0 }

func (c *Guessable) count(k Kind) (n int) {
	for i := range c.Answers {
		if c.Answers[i].Kind == k {
			n++
		}
	}
	return n
}

// Kinds returns the kinds of guess that teams may send. A pattern or an answer by team counts as text, so that
// the result reveals nothing about the answers.
func (c *Guessable) Kinds() (list []Kind) {
	for i := range c.Answers {
		k := c.Answers[i].Kind
		if k == Regex || k == PerTeam {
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
func (a *Answer) Check(c *Guessable, report Report) { kinds[a.Kind].check(a, c, report) }

// Warn reports likely mistakes in an accepted answer of the valid clue c.
func (a *Answer) Warn(c *Guessable, report Report) {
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

// AwaitsJudge reports whether a guess that matches a counts only once a judge has accepted it. See Guessable for
// photosAtOnce.
func (a *Answer) AwaitsJudge(photosAtOnce bool) bool {
	isUpload := a.Kind == Photo || a.Kind == Video
	countsAtOnce := a.ReviewAfter || (isUpload && photosAtOnce)
	return a.Kind.Judged() && !countsAtOnce
}
