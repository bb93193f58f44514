package build

import (
	"cmp"
	"errors"
	"slices"
	"sort"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// maxRepairs bounds the passes over a document. One pass repairs up to 100 problems.
const maxRepairs = 50

// validDocument returns the hunt. If that is invalid, it repairs each clue on its own, which takes linear time, and
// then what depends on several clues: cycles, repeated codes and the limits of a hunt.
func (b *Builder) validDocument() (*document.Document, error) {
	b.Doc.Description = b.finalMarkdown(decode.WholeSource, b.Doc.Description)

	sizes := map[string]int{}
	for _, c := range b.Clues {
		b.fitLimits(c)
		c.ensureAnswer()
		sizes[c.Round]++
	}

	b.Doc.Rounds = slices.DeleteFunc(b.Doc.Rounds, func(r document.Round) bool {
		if sizes[r.ID] == 0 {
			b.Notes.Add(decode.Named(r.Title), "not imported as a round, because it has no clues")
		}
		return sizes[r.ID] == 0
	})

	routes := 0
	for i := range b.Doc.Rounds {
		r := &b.Doc.Rounds[i]
		r.Description = b.finalMarkdown(decode.Named(r.Title), r.Description)
		routes += r.Open
		if r.Open > 0 && (routes > rules.MaxRoutes || sizes[r.ID] > rules.MaxStops) {
			r.Open = 0
			b.Notes.Add(decode.Named(r.Title),
				"its clues can be solved in any order, because a hunt has at most %d routes of %d clues",
				rules.MaxRoutes, rules.MaxStops)
		}
	}

	// Most sources need no repair, and so are parsed only once.
	if valid, err := b.parse(b.Doc, b.Clues); err == nil {
		return valid, nil
	}

	// A clue is repaired in a document of its own, so its references to the round and other clues are set aside.
	for _, c := range b.Clues {
		round := c.Round
		unlock := c.Unlock
		c.Round = ""
		c.Unlock = document.Condition{}
		if _, err := b.repair(b.documentFor(c), []*Clue{c}); err != nil {
			return nil, err
		}
		c.Round = round
		c.Unlock = unlock
	}
	return b.repair(b.Doc, b.Clues)
}

// parse puts clues into doc, and validates the result.
func (b *Builder) parse(doc *document.Document, clues []*Clue) (*document.Document, error) {
	doc.Clues = doc.Clues[:0]
	for _, c := range clues {
		c.ensureAnswer() // a repair may have removed the last answer
		doc.Clues = append(doc.Clues, c.Clue)
	}
	return document.ParseContext(b.Ctx, doc.JSON())
}

// ensureAnswer leaves a clue without answers to the staff, and marks it for a review.
func (c *Clue) ensureAnswer() {
	if len(c.Answers) > 0 {
		return
	}
	c.Answers = []answer.Answer{{Kind: answer.Staff}}
	c.Require = 0
	c.Review = cmp.Or(c.Review, document.ReviewNoAnswer)
	c.Defaulted("answers")
	c.Note("has no usable answer or position, so only staff can award it; give it an answer")
}

// documentFor returns a document without clues that has the stations of c.
func (b *Builder) documentFor(c *Clue) *document.Document {
	doc := emptyDocument(b.Doc.Normalize)
	for _, a := range c.Answers {
		if s := b.Doc.Station(a.Station); s != nil && !slices.Contains(doc.Stations, *s) {
			doc.Stations = append(doc.Stations, *s)
		}
	}
	return doc
}

func emptyDocument(normalize answer.Normalization) *document.Document {
	doc := document.New()
	doc.ID = "hunt"
	doc.Normalize = normalize

	// Without the version, a cluster whose upgrade is not finalized would give the hunt its earlier defaults.
	doc.PinDefaults()
	return doc
}

// fitLimits shortens a clue's texts and lists to their limits.
func (b *Builder) fitLimits(c *Clue) {
	c.Truncate(func(field string, limit int) { c.Lost("only the first %d %s were imported", limit, field) })
	c.ReplaceMarkdown(func(text string) string { return b.finalMarkdown(c.Item, text) })
}

// finalMarkdown returns Markdown in its final form: without carriage returns and outer empty lines, within
// the size limit, and without links to files other than attachments. Creating the hunt would take
// those from the organizer's own directory.
func (b *Builder) finalMarkdown(item decode.ItemName, s string) string {
	if b.Ctx.Err() != nil {
		return ""
	}
	s = strings.ReplaceAll(s, "\r\n", "\n")
	s = strings.TrimLeft(strings.TrimRight(s, " \t\n"), "\n")
	s = b.cutMarkdown(item, s)

	stray := false
	document.ReplaceLinks(s, func(file string, _ document.Use) string {
		stray = stray || !slices.ContainsFunc(b.Attachments.files, func(f File) bool { return f.Path == file })
		return ""
	})
	if stray {
		b.Notes.Add(item, "the links of a text became plain text, because one of them is malformed")
		s = b.cutMarkdown(item, strings.NewReplacer("](", `]\(`, "]:", `]\:`).Replace(s))
	}
	return s
}

// cutMarkdown shortens Markdown to the limits of its size and its complexity.
func (b *Builder) cutMarkdown(item decode.ItemName, s string) string {
	if len(s) > document.MaxText {
		b.Notes.Add(item, "a text was cut off at %d KiB", document.MaxText>>10)
		s = strings.ToValidUTF8(s[:document.MaxText], "")
	}
	if err := document.CheckMarkdown(s); err != nil {
		b.Notes.Add(item, "a text was cut off, because it %v", err)
		tooLong := sort.Search(len(s), func(n int) bool { return document.CheckMarkdown(s[:n]) != nil })
		s = strings.ToValidUTF8(s[:tooLong-1], "")
	}
	return s
}

// cluePath captures the clue, the field and the element that a problem is about.
var cluePath = lazyregexp.New(`^clues\[(\d+)\]\.(\w+)(?:\[(\d+)\])?`)

// repair makes clues the clues of doc, and removes what the parser rejects until it is valid.
func (b *Builder) repair(doc *document.Document, clues []*Clue) (*document.Document, error) {
	for pass := 0; b.Ctx.Err() == nil; pass++ {
		valid, err := b.parse(doc, clues)
		if b.Ctx.Err() != nil {
			break
		}
		bad, ok := errors.AsType[*document.Error](err)
		if !ok {
			return valid, err
		}

		// Each pass removes one thing from a clue, because a removal shifts indexes and may solve its other problems.
		repaired := map[int]bool{}
		for _, p := range bad.Problems {
			m := cluePath.FindStringSubmatch(p.Path)
			if m == nil || p.Kind == document.Unreachable { // the consequence of a cycle
				continue
			}
			i, _ := strconv.Atoi(m[1])
			wholeList := pass > maxRepairs/2 // single elements would not be done in time
			if !repaired[i] && clues[i].remove(m[2], m[3], wholeList) {
				repaired[i] = true
				pathInClue := p.Path[len(m[1])+len("clues[]."):]
				clues[i].Lost("left out as invalid: %s %s", pathInClue, p.Detail)
			}
		}
		if len(repaired) == 0 || pass == maxRepairs {
			return nil, decode.Invalid("the source cannot be converted: %v", err)
		}
	}
	return nil, b.Ctx.Err()
}

// remove removes a field, or one element of it, and reports whether it could. If all is set, it
// removes the whole list.
func (c *Clue) remove(field, element string, all bool) bool {
	index, err := strconv.Atoi(element)
	if err != nil {
		return c.Remove(field, -1)
	}
	if all {
		c.Note("all %s were left out, because too many of them are invalid", field)
		return c.Remove(field, -1)
	}
	return c.Remove(field, index)
}
