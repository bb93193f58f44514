package build

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/language"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// What can be made from a list or a table; see Options.Making.
const (
	Riddles = "riddles" // with hiding places
	Quiz    = "quiz"
	Photos  = "photos"
	Walk    = "walk"
)

// The values of Options.Order.
const (
	FixedOrder = "fixed"
	FreeOrder  = "free"
)

// makingOf says what the rows are for an occasion.
var makingOf = map[string]string{
	document.Party:     Riddles,
	document.Lesson:    Quiz,
	document.PhotoHunt: Photos,
	document.Walk:      Walk,
}

// plainRows says how teams solve a row that has no answer, and why the organizer should then look at it.
var plainRows = map[string]struct {
	kind   answer.Kind
	review string
}{
	Riddles: {kind: answer.Code},
	Quiz:    {kind: answer.Staff, review: document.ReviewNoAnswer},
	Photos:  {kind: answer.Photo},
	Walk:    {kind: answer.Code, review: document.ReviewNoPlace},
}

const (
	// DefaultPoints are the points of a row that has none. A hunt with points is ranked by them, and then by time.
	DefaultPoints = 10
	// timedPoints replace DefaultPoints in a quiz with time limits. Between 10 and 5 points, the fastest teams tie.
	timedPoints = 1000
)

// check returns Invalid if an option has an unknown value.
func (o Options) check() error {
	for _, option := range []struct {
		name, value string
		allowed     []string
	}{
		{"occasion", o.Occasion, []string{document.Party, document.Lesson, document.PhotoHunt, document.Walk}},
		{"making", o.Making, []string{Riddles, Quiz, Photos, Walk}},
		{"order", o.Order, []string{FixedOrder, FreeOrder}},
		{"kind", o.Kind, Kinds},
	} {
		if option.value != "" && !slices.Contains(option.allowed, option.value) {
			return decode.Invalid("%s must be one of %s", option.name, strings.Join(option.allowed, ", "))
		}
	}

	if min(o.Points, o.DefaultPoints) < 0 || int64(max(o.Points, o.DefaultPoints)) > rules.MaxPoints {
		return decode.Invalid("the points must be from 0 to %d", int64(rules.MaxPoints))
	}
	if tag, err := language.Parse(o.Language); o.Language != "" && (err != nil || tag.IsRoot()) {
		return decode.Invalid("%s is not the code of a language, such as de or pt-BR", decode.Quote(o.Language))
	}
	return nil
}

// applyOptions writes the settings that the options or the rows state. The hunt's defaults supply the others.
func (b *Builder) applyOptions() {
	d := b.Doc
	if b.Options.Young {
		d.WriteField("on_typo")
	}
	if code := cmp.Or(b.Options.Language, b.guessLanguage()); code != "" {
		d.Languages = []string{language.Make(code).String()}
	}

	d.Shuffle = d.Occasion == "" && b.positionRevealsAnswers() // every occasion shuffles by default

	switch order := b.order(); {
	case b.Options.ForMerge:
	case order == FixedOrder:
		b.fixOrder()
	case order == FreeOrder && d.Occasion != "":
		d.WriteField("order")
	}
	b.applyTimeLimits()
}

// order returns the order that the options or the rows state, or "" if they state none.
func (b *Builder) order() string {
	// Time limits count from when a clue opens. In a lesson, as on paper, speed earns nothing.
	isTimed := func(c *Clue) bool { return c.timeLimit > 0 }
	hasTimeLimits := b.Doc.Occasion != document.Lesson && slices.ContainsFunc(b.Clues, isTimed)

	// Each riddle or stop leads to the next. The rows of a table are such a trail only if the caller says so.
	isTrail := (b.making == Riddles || b.making == Walk) && (b.Options.Making != "" || b.Columns == nil)

	if hasTimeLimits || (isTrail && b.Doc.Occasion == "") {
		return cmp.Or(b.Options.Order, FixedOrder)
	}
	return b.Options.Order
}

// positionRevealsAnswers reports whether a team could score by always pressing the same option, as in the many sheets
// that list the right option first.
func (b *Builder) positionRevealsAnswers() bool {
	questions, rightAt := 0, map[int]int{}
	for _, c := range b.Clues {
		if len(c.Choices) == 0 || c.KeepsOrder() {
			continue
		}
		questions++
		for position, option := range c.Choices {
			if isRightChoice(&c.Clue, option) {
				rightAt[position]++
			}
		}
	}

	for position, n := range rightAt {
		if 2*n > questions && (n > 1 || position == 0) {
			return true
		}
	}
	return false
}

// fixOrder makes the clues open one after another.
func (b *Builder) fixOrder() {
	switch {
	case slices.ContainsFunc(b.Clues, func(c *Clue) bool { return len(c.Requires) > 0 }):
		b.Notes.Add(decode.WholeSource, "the rows were not put in a fixed order, because some say what unlocks them")
		return
	case len(b.Clues) > rules.MaxStops:
		b.Notes.Add(decode.WholeSource, "the rows were not put in a fixed order, because one has at most %d clues",
			rules.MaxStops)
		return
	}

	// The hunt's order applies only to clues that are in no round. Teams see a tag as they would the round's title.
	if len(b.Doc.Rounds) > 0 {
		b.Notes.Add(decode.WholeSource, "the rounds became tags, so that all rows are in one order")
	}
	for _, c := range b.Clues {
		if i := slices.IndexFunc(b.Doc.Rounds, func(r document.Round) bool { return r.ID == c.Round }); i >= 0 {
			c.Tags = append(c.Tags, b.Doc.Rounds[i].Title)
			c.Round = ""
		}
	}
	b.Doc.Rounds = nil

	b.Doc.Ordered = true
}

// PhotoWords matches a text that asks for a picture.
var PhotoWords = lazyregexp.New(`(?i)photo|foto|selfie|\bpic(ture)?s?\b|\bsnap\b|写真|撮|صور`)

// guessMaking decides from the rows what is being made.
func (b *Builder) guessMaking() string {
	if len(b.Clues) == 0 {
		return Riddles
	}

	var places, answered, photos int
	for _, c := range b.Clues {
		switch {
		case c.Location != nil || c.Review == document.ReviewNoPlace:
			places++
		case c.HasKind(answer.Photo) || (len(c.Answers) == 0 && PhotoWords.MatchString(c.row.Task)):
			photos++
		case len(c.row.Options) > 0 || (len(c.Answers) > 0 && !c.HasKind(answer.Code)):
			answered++
		}
	}

	switch most := (len(b.Clues) + 1) / 2; {
	case places >= most:
		return Walk
	case photos >= most, answered == 0 && PhotoWords.MatchString(b.Doc.Title+" "+b.Intro):
		return Photos
	case answered >= most:
		return Quiz
	}
	return Riddles
}

// guessLanguage returns the code of the language in which most tasks are written, or "" if that is unclear.
func (b *Builder) guessLanguage() string {
	languageOf := map[string]string{}
	for code, list := range commonWords {
		for word := range strings.FieldsSeq(list) {
			languageOf[word] = code
		}
	}

	votes := map[string]int{}
	for _, c := range b.Clues {
		task := strings.ToLower(decode.Truncate(c.row.Task, maxPosition))
		for word := range strings.FieldsFuncSeq(task, func(r rune) bool { return !unicode.IsLetter(r) }) {
			switch {
			case strings.ContainsFunc(word, func(r rune) bool { return unicode.Is(unicode.Hiragana, r) }):
				votes["ja"]++
			case strings.HasPrefix(word, "ال"):
				votes["ar"]++
			case languageOf[word] != "":
				votes[languageOf[word]]++
			}
		}
	}

	total := 0
	for _, n := range votes {
		total += n
	}
	for code, n := range votes {
		if n >= max(len(b.Clues)/2, 2) && 3*n > 2*total {
			return code
		}
	}
	return ""
}
