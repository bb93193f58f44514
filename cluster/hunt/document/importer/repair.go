package importer

import (
	"errors"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
)

// maxRepairs bounds the passes over a document. One pass repairs up to 100 problems.
const maxRepairs = 50

// validDocument repairs each clue on its own, which takes linear time, and then what depends on
// several: cycles, repeated codes and the limits of a hunt.
func (b *builder) validDocument() (*document.Document, error) {
	b.doc.Description = b.finalMarkdown(wholeSource, b.doc.Description)

	// A clue is checked in a document of its own, so its references to the round and other clues are set aside.
	sizes := map[string]int{}
	for _, c := range b.clues {
		b.fitLimits(c)
		sizes[c.Round]++
		round := c.Round
		unlock := c.Unlock
		c.Round = ""
		c.Unlock = document.Condition{}
		if _, err := b.repair(b.documentFor(c), []*clue{c}); err != nil {
			return nil, err
		}
		c.Round = round
		c.Unlock = unlock
	}

	b.doc.Rounds = slices.DeleteFunc(b.doc.Rounds, func(r document.Round) bool {
		if sizes[r.ID] == 0 {
			b.notes.add(named(r.Title), "not imported as a round, because it has no clues")
		}
		return sizes[r.ID] == 0
	})

	routes := 0
	for i := range b.doc.Rounds {
		r := &b.doc.Rounds[i]
		r.Description = b.finalMarkdown(named(r.Title), r.Description)
		routes += r.Open
		if r.Open > 0 && (routes > rules.MaxRoutes || sizes[r.ID] > rules.MaxStops) {
			r.Open = 0
			b.notes.add(named(r.Title),
				"its clues can be solved in any order, because a hunt has at most %d routes of %d clues",
				rules.MaxRoutes, rules.MaxStops)
		}
	}

	return b.repair(b.doc, b.clues)
}

// documentFor returns a document without clues that has the stations of c.
func (b *builder) documentFor(c *clue) *document.Document {
	doc := emptyDocument(b.doc.Normalize)
	for _, a := range c.Answers {
		if s := b.doc.Station(a.Station); s != nil && !slices.Contains(doc.Stations, *s) {
			doc.Stations = append(doc.Stations, *s)
		}
	}
	return doc
}

func emptyDocument(normalize answer.Normalization) *document.Document {
	doc := document.New()
	doc.ID = "hunt"
	doc.Normalize = normalize
	doc.Privacy.Retain.Period = document.SuggestedRetain
	return doc
}

// fitLimits shortens a clue's texts and lists to their limits.
func (b *builder) fitLimits(c *clue) {
	c.Truncate(func(field string, limit int) { c.note("only the first %d %s were imported", limit, field) })
	c.ReplaceMarkdown(func(text string) string { return b.finalMarkdown(c.item, text) })
}

// finalMarkdown returns Markdown in its final form: without carriage returns and outer empty lines, within
// the size limit, and without links to files other than attachments. Creating the hunt would take
// those from the organizer's own directory.
func (b *builder) finalMarkdown(item itemName, s string) string {
	if b.ctx.Err() != nil {
		return ""
	}
	s = strings.ReplaceAll(s, "\r\n", "\n")
	s = strings.TrimLeft(strings.TrimRight(s, " \t\n"), "\n")
	s = b.cutMarkdown(item, s)

	stray := false
	document.ReplaceLinks(s, func(file string, _ document.Use) string {
		stray = stray || !slices.ContainsFunc(b.attachments.files, func(f File) bool { return f.Path == file })
		return ""
	})
	if stray {
		b.notes.add(item, "the links of a text became plain text, because one of them is malformed")
		s = b.cutMarkdown(item, strings.NewReplacer("](", `]\(`, "]:", `]\:`).Replace(s))
	}
	return s
}

// cutMarkdown shortens Markdown to the limits of its size and its complexity.
func (b *builder) cutMarkdown(item itemName, s string) string {
	if len(s) > document.MaxText {
		b.notes.add(item, "a text was cut off at %d KiB", document.MaxText>>10)
		s = strings.ToValidUTF8(s[:document.MaxText], "")
	}
	if err := document.CheckMarkdown(s); err != nil {
		b.notes.add(item, "a text was cut off, because it %v", err)
		tooLong := sort.Search(len(s), func(n int) bool { return document.CheckMarkdown(s[:n]) != nil })
		s = strings.ToValidUTF8(s[:tooLong-1], "")
	}
	return s
}

// cluePath captures the clue, the field and the element that a problem is about.
var cluePath = regexp.MustCompile(`^clues\[(\d+)\]\.(\w+)(?:\[(\d+)\])?`)

// repair makes clues the clues of doc, and removes what the parser rejects until it is valid.
func (b *builder) repair(doc *document.Document, clues []*clue) (*document.Document, error) {
	for pass := 0; b.ctx.Err() == nil; pass++ {
		doc.Clues = doc.Clues[:0]
		for _, c := range clues {
			if len(c.Answers) == 0 {
				c.Answers = []answer.Answer{{Kind: answer.Staff}}
				c.Require = 0
				c.defaulted("answers")
				c.note("has no usable answer or position, so only staff can award it; give it an answer")
			}
			doc.Clues = append(doc.Clues, c.Clue)
		}

		valid, err := document.ParseContext(b.ctx, doc.JSON())
		if b.ctx.Err() != nil {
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
				clues[i].note("left out as invalid: %s %s", pathInClue, p.Detail)
			}
		}
		if len(repaired) == 0 || pass == maxRepairs {
			return nil, invalid("the source cannot be converted: %v", err)
		}
	}
	return nil, b.ctx.Err()
}

// remove removes a field, or one element of it, and reports whether it could. If all is set, it
// removes the whole list.
func (c *clue) remove(field, element string, all bool) bool {
	index, err := strconv.Atoi(element)
	if err != nil {
		return c.Remove(field, -1)
	}
	if all {
		c.note("all %s were left out, because too many of them are invalid", field)
		return c.Remove(field, -1)
	}
	return c.Remove(field, index)
}
