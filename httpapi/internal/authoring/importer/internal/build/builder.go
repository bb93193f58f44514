package build

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/pairing"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/merge"
	"cairn/httpapi/rest"
)

// Builder assembles a document, and records what is lost on the way.
type Builder struct {
	*decode.Reader
	Options Options

	Doc        *document.Document
	Clues      []*Clue
	ClueIDs    IDs
	roundIDs   IDs
	stationIDs IDs
	rounds     map[string]string // ids by title

	Courses     []string            // see Result
	Columns     []rest.ImportColumn // likewise
	Preview     *rest.ImportTable   // likewise
	making      string              // likewise
	Intro       string              // likewise
	Lines       []rest.ImportLine   // likewise
	SourceLines []string            // likewise
	RegexSize   int                 // of all regex flags so far

	// HasOtherCourses means that the source has courses, but that its list of points is none of them.
	HasOtherCourses bool

	Attachments Attachments
}

// Clue is a clue under construction.
type Clue struct {
	document.Clue
	Item     decode.ItemName // its name in notes
	Key      string          // its id in the source, if any
	Requires []string        // the keys or titles of the clues that must be solved first
	hintIDs  IDs
	notes    *decode.Notes
	Origin   merge.Origin

	source       source        // see check
	timeLimit    time.Duration // see applyTimeLimits
	statedPoints float64       // as the source has them; see scalePoints
	statedCosts  []float64     // likewise, of each hint

	row         *rest.ImportRow // from which it was made, in a list or a table
	needsAnswer bool            // the row is no plain line, even if it has no answer
	mayAnswer   bool            // its table has a column for answers
	lacksAnswer bool            // staff award it only because the row has no answer

	optionsInPrompt bool // no option is known to be right, so the prompt lists them
}

// Note records a note about the clue.
func (c *Clue) Note(format string, args ...any) { c.notes.Add(c.Item, format, args...) }

// Lost is Note for a value of the source that the clue lacks, or has only in part. It marks the clue.
func (c *Clue) Lost(format string, args ...any) {
	c.Note(format, args...)
	c.Review = cmp.Or(c.Review, document.ReviewUnclear)
}

// Defaulted records that the importer has filled in fields about which the source says nothing; see merge.Origin.
func (c *Clue) Defaulted(paths ...string) { c.Origin.Defaults = append(c.Origin.Defaults, paths...) }

// NewBuilder starts an import. tree has the attachments, and is nil for a single file.
func NewBuilder(ctx context.Context, tree fs.FS, o Options) *Builder {
	o.Making = cmp.Or(o.Making, makingOf[o.Occasion])
	return &Builder{
		Reader:     decode.NewReader(ctx),
		Options:    o,
		Doc:        emptyDocument(answer.Loose),
		ClueIDs:    IDs{},
		roundIDs:   IDs{},
		stationIDs: IDs{},
		rounds:     map[string]string{},
		Attachments: Attachments{
			Source:   tree,
			Parsed:   map[string]bool{},
			Attached: map[string]string{},
			paths:    IDs{},
		},
	}
}

// NewClue starts a clue for a node of the source. Its id derives from key, or else from its title.
// fallback names a clue that has neither.
func (b *Builder) NewClue(n *decode.Node, key, title string, fallback decode.ItemName) *Clue {
	c := &Clue{Key: key, Item: cmp.Or(decode.Named(decode.OneLine(title)), decode.Named(decode.OneLine(key)),
		fallback), notes: &b.Notes, source: source{node: n}}
	c.ID = fsm.ClueID(b.ClueIDs.Unique(Slug(cmp.Or(key, c.Item.Text), "clue"), ""))
	c.Title = b.Title(c.Item, title)
	n.Item = c.Item
	return c
}

// Add appends a clue to the hunt. One clue too many is enough for Finish to fail.
func (b *Builder) Add(c *Clue) {
	// A format with a field for each answer needs no reader for them, so they are still as they are written.
	if c.source.answers == nil {
		for _, a := range c.Answers {
			if a.Kind == answer.Text {
				c.source.answers = append(c.source.answers, a.Value)
			}
		}
	}

	if len(b.Clues) <= rules.MaxClues {
		b.Clues = append(b.Clues, c)
	}
}

// Round returns the id of the round with a title, and adds the round if it is new.
func (b *Builder) Round(title string) string {
	if id, ok := b.rounds[title]; ok || title == "" {
		return id
	}
	b.rounds[title] = b.NewRound(title).ID
	return b.rounds[title]
}

// NewRound adds a round, which may be changed until the next one is added. If there is no room, its id is empty.
func (b *Builder) NewRound(title string) *document.Round {
	if len(b.Doc.Rounds) == document.MaxRounds {
		b.Notes.Add(decode.Named(title), "its clues are in no round, because a hunt has at most %d rounds",
			document.MaxRounds)
		return &document.Round{}
	}
	b.Doc.Rounds = append(b.Doc.Rounds, document.Round{
		ID: b.roundIDs.Unique(Slug(title, "round"), ""), Title: b.Title(decode.Named(title), title),
	})
	return &b.Doc.Rounds[len(b.Doc.Rounds)-1]
}

// Title returns a text as a valid title.
func (b *Builder) Title(item decode.ItemName, s string) string {
	s = decode.OneLine(s)
	if short := decode.Truncate(s, document.MaxNameChars); short != s {
		b.Notes.Add(item, "the title was shortened to %d characters", document.MaxNameChars)
		return short
	}
	return s
}

// AddHint adds a hint unless its text is blank, and reports whether it did. key is its id in the source, if any.
//
// Teams keep the hints that they took by id, so an id must never pass to another hint when the source is edited
// and imported again. A corrected text gets a new id here, and its old one back when the hunt is updated.
func (c *Clue) AddHint(key, text string, cost int64) bool {
	if strings.TrimSpace(text) == "" {
		return false
	}
	if c.hintIDs == nil {
		c.hintIDs = IDs{}
	}
	id := c.hintIDs.Unique(pairing.ImportedHintID(cmp.Or(key, decode.OneLine(text))), "")
	c.Hints = append(c.Hints, document.Hint{Hint: rules.Hint{ID: id, Cost: cost}, Text: text})
	return true
}

// Finish completes the document after a format has been converted with the given outcome.
func (b *Builder) Finish(format string, err error) (*Result, error) {
	if err != nil {
		return nil, err
	}
	if err := b.Ctx.Err(); err != nil {
		return nil, err
	}
	if len(b.Clues) > rules.MaxClues {
		return nil, fsm.Errorf(fsm.TooLarge, "the source has more than %d clues; split it", rules.MaxClues)
	}
	if err := b.Options.check(); err != nil {
		return nil, err
	}
	if b.Options.Course != "" && format != "iof" {
		return nil, decode.Invalid("a course can be selected only in IOF course data, but the format is %s", format)
	}

	if len(b.Options.Choices.Columns) > 0 && b.Preview == nil {
		return nil, decode.Invalid("columns can be chosen only in a table, but the format is %s", format)
	}

	// The first notes usually say why nothing could be imported.
	if len(b.Clues) == 0 && format != "rows" && !schema.Asks(b.Preview) {
		detail := ""
		list := b.Notes.List()
		for _, n := range list[:min(len(list), 3)] {
			detail += " (" + decode.Truncate(decode.NoteText(n), 200) + ")"
		}
		return nil, decode.Invalid("the source was read as %s, but has nothing that can become a clue%s", format,
			detail)
	}

	heading := b.Doc.Title
	name := path.Base(strings.ReplaceAll(cmp.Or(b.Options.Name, "hunt"), `\`, "/"))
	b.Doc.Title = b.Title(decode.WholeSource, cmp.Or(b.Doc.Title, strings.TrimSuffix(name, path.Ext(name))))
	b.Doc.ID = fsm.HuntID(Slug(cmp.Or(b.Doc.Title, "hunt"), "hunt"))
	if !b.Options.ForMerge {
		b.Doc.Occasion = b.Options.Occasion
	}
	if format != "iof" {
		b.detectRace()
	}

	// A table of controls is a race, which has rules of its own.
	hasRows := slices.Contains([]string{"text", "rows", "csv", "xlsx"}, format) && b.Doc.FinishClue == ""
	if hasRows {
		b.completeRows()
	} else {
		b.scalePoints()
	}
	b.resolveRequirements()

	doc, err := b.validDocument()
	if err != nil {
		return nil, err
	}
	if err := b.check(doc); err != nil {
		return nil, err
	}
	if _, err := doc.Rules(rules.Open); err != nil {
		return nil, err
	}

	if slices.ContainsFunc(doc.Clues, func(c document.Clue) bool { return c.Review != "" }) {
		doc.State = "draft" // the server would not create it as an open hunt
	}

	result := &Result{
		Format:   format,
		Document: doc,
		Files:    b.Attachments.usedFiles(doc),
		Notes:    b.Notes.List(),
		Courses:  b.Courses,
		Columns:  b.Columns,
		Table:    b.Preview,
	}
	if hasRows {
		result.Making = b.making
		result.Title = heading
		result.Intro = b.Intro
		result.Lines, result.SourceLines = b.Lines, b.SourceLines
		result.Rows = b.describeRows(doc)
	}
	for _, c := range b.Clues {
		result.origins = append(result.origins, c.Origin)
	}
	return result, nil
}

// resolveRequirements turns the requirements of each clue into its unlock condition.
func (b *Builder) resolveRequirements() {
	// If several clues have the same key or title, the first counts.
	byKey := map[string]fsm.ClueID{}
	byTitle := map[string]fsm.ClueID{}
	for _, c := range b.Clues {
		byKey[c.Key] = cmp.Or(byKey[c.Key], c.ID)
		byTitle[c.Item.Text] = cmp.Or(byTitle[c.Item.Text], c.ID)
	}

	for _, c := range b.Clues {
		var all []document.Condition
		if c.Unlock.Op != rules.Always {
			all = append(all, c.Unlock)
		}
		listed := map[fsm.ClueID]bool{}
		for _, name := range c.Requires {
			switch id := cmp.Or(byKey[name], byTitle[decode.OneLine(name)]); {
			case id == "":
				c.Lost("the requirement %s was left out, because no clue has that name", decode.Quote(name))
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

// Slug derives an id from a text. If letters are lost, a hash of the text keeps it distinct from
// others. kind is the prefix of an id that is only a hash.
func Slug(text, kind string) string {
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

// IDs counts the uses of each name, ignoring case.
type IDs map[string]int

// Unique returns base+suffix, with a counter between them if that is taken.
func (used IDs) Unique(base, suffix string) string {
	first := strings.ToLower(base + suffix)
	id := base + suffix
	for used[strings.ToLower(id)] > 0 {
		used[first]++
		id = base + "-" + strconv.Itoa(used[first]) + suffix
	}
	used[strings.ToLower(id)] = 1
	return id
}
