package importer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/merge"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// builder assembles a document, and records what is lost on the way.
type builder struct {
	ctx     context.Context
	options Options
	budget  budget
	notes   notes
	// maxCells limits a table; see table.
	maxCells int

	doc        *document.Document
	clues      []*clue
	clueIDs    ids
	roundIDs   ids
	stationIDs ids
	rounds     map[string]string // ids by title

	courses   []string // see Result
	columns   []Column // likewise
	making    string   // likewise
	intro     string   // likewise
	regexSize int      // of all regex flags so far

	attachments attachments
}

// clue is a clue under construction.
type clue struct {
	document.Clue
	item     itemName // its name in notes
	key      string   // its id in the source, if any
	requires []string // the keys or titles of the clues that must be solved first
	hintIDs  ids
	notes    *notes
	origin   merge.Origin

	timeLimit time.Duration // see applyTimeLimits

	row         *Row // from which it was made, in a list or a table
	needsAnswer bool // the row is no plain line, even if it has no answer
	lacksAnswer bool // staff award it only because the row has no answer

	optionsInPrompt bool // no option is known to be right, so the prompt lists them
}

func (c *clue) note(format string, args ...any) { c.notes.add(c.item, format, args...) }

// defaulted records that the importer has filled in fields about which the source says nothing; see merge.Origin.
func (c *clue) defaulted(paths ...string) { c.origin.Defaults = append(c.origin.Defaults, paths...) }

// stated returns the text of a numeric field, and records if it is an explicit 0; see merge.Origin.
func (c *clue) stated(path, s string) string {
	if f, ok := number(s); ok && f == 0 {
		c.origin.Zeros = append(c.origin.Zeros, path)
	}
	return s
}

// hintCost parses the cost of the hint that is added next.
func (c *clue) hintCost(s string) int64 {
	return c.integer("the hint's cost", c.stated(fmt.Sprintf("hints.%d.cost", len(c.Hints)), s))
}

func newBuilder(ctx context.Context, tree fs.FS, o Options) *builder {
	return &builder{
		ctx:        ctx,
		options:    o,
		notes:      notes{index: map[subject]*group{}},
		doc:        emptyDocument(answer.Loose),
		clueIDs:    ids{},
		roundIDs:   ids{},
		stationIDs: ids{},
		rounds:     map[string]string{},
		attachments: attachments{
			source:   tree,
			parsed:   map[string]bool{},
			attached: map[string]string{},
			paths:    ids{},
		},
	}
}

// newClue starts a clue for a node of the source. Its id derives from key, or else from its title.
// fallback names a clue that has neither.
func (b *builder) newClue(n *node, key, title string, fallback itemName) *clue {
	c := &clue{key: key, item: cmp.Or(named(oneLine(title)), named(oneLine(key)), fallback), notes: &b.notes}
	c.ID = fsm.ClueID(b.clueIDs.unique(slug(cmp.Or(key, c.item.Text), "clue"), ""))
	c.Title = b.title(c.item, title)
	n.item = c.item
	return c
}

// add appends a clue to the hunt, if there is room.
func (b *builder) add(c *clue) {
	if len(b.clues) == rules.MaxClues {
		c.note("not imported, because a hunt has at most %d clues", rules.MaxClues)
	} else {
		b.clues = append(b.clues, c)
	}
}

// round returns the id of the round with a title, and adds the round if it is new.
func (b *builder) round(title string) string {
	if id, ok := b.rounds[title]; ok || title == "" {
		return id
	}
	b.rounds[title] = b.newRound(title).ID
	return b.rounds[title]
}

// newRound adds a round, which may be changed until the next one is added. If there is no room, its id is empty.
func (b *builder) newRound(title string) *document.Round {
	if len(b.doc.Rounds) == document.MaxRounds {
		b.notes.add(named(title), "its clues are in no round, because a hunt has at most %d rounds", document.MaxRounds)
		return &document.Round{}
	}
	b.doc.Rounds = append(b.doc.Rounds, document.Round{
		ID: b.roundIDs.unique(slug(title, "round"), ""), Title: b.title(named(title), title),
	})
	return &b.doc.Rounds[len(b.doc.Rounds)-1]
}

// title returns a text as a valid title.
func (b *builder) title(item itemName, s string) string {
	s = oneLine(s)
	if short := truncate(s, document.MaxNameChars); short != s {
		b.notes.add(item, "the title was shortened to %d characters", document.MaxNameChars)
		return short
	}
	return s
}

// number parses a finite number with a decimal point or comma.
func number(s string) (float64, bool) {
	f, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(s), ",", ".", 1), 64)
	return f, err == nil && math.Abs(f) < 1e15
}

// integer parses the whole number in a field, or returns 0 if it is blank or, with a note, malformed.
func (c *clue) integer(field, s string) int64 {
	f, ok := number(s)
	ambiguousComma := strings.Contains(s, ",") && len(s)-strings.Index(s, ",") > 3 // as in 1,000
	switch {
	case s == "":
	case !ok || ambiguousComma:
		c.note("%s was left out, because %s is not a plain number", field, quote(s))
		return 0
	case f != math.Round(f):
		c.note("%s was rounded to a whole number", field)
	}
	return int64(math.Round(f))
}

// addHint adds a hint unless its text is blank, and reports whether it did. key is its id in the source, if any.
//
// Teams keep the hints that they took by id, so an id must never pass to another hint when the source is edited
// and imported again. A corrected text gets a new id here, and its old one back when the hunt is updated.
func (c *clue) addHint(key, text string, cost int64) bool {
	if strings.TrimSpace(text) == "" {
		return false
	}
	if c.hintIDs == nil {
		c.hintIDs = ids{}
	}
	id := c.hintIDs.unique(pairing.ImportedHintID(cmp.Or(key, oneLine(text))), "")
	c.Hints = append(c.Hints, document.Hint{Hint: rules.Hint{ID: id, Cost: cost}, Text: text})
	return true
}

// finish completes the document after a format has been converted with the given outcome.
func (b *builder) finish(format string, err error) (*Result, error) {
	if err != nil {
		return nil, err
	}
	if err := b.ctx.Err(); err != nil {
		return nil, err
	}
	if err := b.options.check(); err != nil {
		return nil, err
	}
	if b.options.Course != "" && format != "iof" {
		return nil, invalid("a course can be selected only in IOF course data, but the format is %s", format)
	}

	if len(b.options.Columns) > 0 && format != "csv" && format != "xlsx" {
		return nil, invalid("columns can be chosen only in a table, but the format is %s", format)
	}

	// The first notes usually say why nothing could be imported.
	if len(b.clues) == 0 && format != "rows" {
		detail := ""
		list := b.notes.list()
		for _, n := range list[:min(len(list), 3)] {
			detail += " (" + truncate(n.String(), 200) + ")"
		}
		return nil, invalid("the source was read as %s, but has nothing that can become a clue%s", format, detail)
	}

	heading := b.doc.Title
	name := path.Base(strings.ReplaceAll(cmp.Or(b.options.Name, "hunt"), `\`, "/"))
	b.doc.Title = b.title(wholeSource, cmp.Or(b.doc.Title, strings.TrimSuffix(name, path.Ext(name))))
	b.doc.ID = fsm.HuntID(slug(cmp.Or(b.doc.Title, "hunt"), "hunt"))
	if format != "iof" {
		b.detectRace()
	}

	// A table of controls is a race, which has rules of its own.
	hasRows := slices.Contains([]string{"text", "rows", "csv", "xlsx"}, format) && b.doc.FinishClue == ""
	if hasRows {
		b.completeRows()
	}
	b.resolveRequirements()

	doc, err := b.validDocument()
	if err != nil {
		return nil, err
	}
	if _, err := doc.Rules(rules.Open); err != nil {
		return nil, err
	}

	result := &Result{
		Format:   format,
		Document: doc,
		Files:    b.attachments.usedFiles(doc),
		Notes:    b.notes.list(),
		Courses:  b.courses,
		Columns:  b.columns,
	}
	if hasRows {
		result.Making = b.making
		result.Title = heading
		result.Intro = b.intro
		result.Rows = b.describeRows(doc)
	}
	for _, c := range b.clues {
		result.origins = append(result.origins, c.origin)
	}
	return result, nil
}

// resolveRequirements turns the requirements of each clue into its unlock condition.
func (b *builder) resolveRequirements() {
	// If several clues have the same key or title, the first counts.
	byKey := map[string]fsm.ClueID{}
	byTitle := map[string]fsm.ClueID{}
	for _, c := range b.clues {
		byKey[c.key] = cmp.Or(byKey[c.key], c.ID)
		byTitle[c.item.Text] = cmp.Or(byTitle[c.item.Text], c.ID)
	}

	for _, c := range b.clues {
		var all []document.Condition
		if c.Unlock.Op != rules.Always {
			all = append(all, c.Unlock)
		}
		listed := map[fsm.ClueID]bool{}
		for _, name := range c.requires {
			switch id := cmp.Or(byKey[name], byTitle[oneLine(name)]); {
			case id == "":
				c.note("the requirement %s was left out, because no clue has that name", quote(name))
			case !listed[id]:
				listed[id] = true
				all = append(all, document.Condition{Op: rules.Solved, Clue: id})
			}
		}
		c.Unlock = allOf(all)
	}
}

func allOf(conditions []document.Condition) document.Condition {
	switch len(conditions) {
	case 0:
		return document.Condition{}
	case 1:
		return conditions[0]
	}
	return document.Condition{Op: rules.All, Of: conditions}
}

// maxSlug leaves room in an id for a hash and a counter.
const maxSlug = fsm.MaxID - 16

var latin = strings.NewReplacer(
	"ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i",
	"'", "", "’", "",
)

// slug derives an id from a text. If letters are lost, a hash of the text keeps it distinct from
// others. kind is the prefix of an id that is only a hash.
func slug(text, kind string) string {
	if fsm.ValidID(text) && len(text) <= maxSlug {
		return text
	}

	// Decomposition separates accents from their letters, so that only the accents are dropped.
	decomposed := latin.Replace(strings.ToLower(norm.NFKD.String(text)))
	lost := false
	words := strings.Fields(strings.Map(func(c rune) rune {
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9':
			return c
		case unicode.Is(unicode.Mn, c):
			return -1
		}
		lost = lost || unicode.IsLetter(c)
		return ' '
	}, decomposed))
	id := strings.Join(words, "-")
	if id == "" || lost || len(id) > maxSlug {
		sum := sha256.Sum256([]byte(text))
		id = fmt.Sprintf("%s-%x", cmp.Or(strings.TrimRight(id[:min(len(id), maxSlug)], "-"), kind), sum[:3])
	}
	return id
}

// ids counts the uses of each name, ignoring case.
type ids map[string]int

// unique returns base+suffix, with a counter between them if that is taken.
func (used ids) unique(base, suffix string) string {
	first := strings.ToLower(base + suffix)
	id := base + suffix
	for used[strings.ToLower(id)] > 0 {
		used[first]++
		id = base + "-" + strconv.Itoa(used[first]) + suffix
	}
	used[strings.ToLower(id)] = 1
	return id
}

// asInvalid classifies an error of a decoder, unless it has a kind.
func asInvalid(err error) error {
	if errors.As(err, new(*fsm.Error)) {
		return err
	}
	return invalid("the source is malformed: %v", err)
}
