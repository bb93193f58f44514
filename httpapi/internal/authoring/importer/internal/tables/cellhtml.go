package tables

import (
	"html"
	"slices"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// Programs for quizzes and flash cards export their texts as HTML, and only Anki says so. People type "a<b" and ask
// "What does <b> do?" in the same formats. So cells are not given to a parser of HTML, which would take any "<" before
// a letter for a tag. Only well-formed tags of the elements that format a text are removed.

const (
	textElements = `(?:a|b|i|u|s|em|strong|span|font|sub|sup|code|pre|p|div|br|hr|img|center|blockquote|` +
		`ul|ol|li|table|tbody|tr|td|th|h[1-6])`
	attributes = `(?:\s+[\w-]+=(?:"[^"<>]*"|'[^'<>]*'|[^\s"'<>]+))*\s*/?`
	entity     = `&(?:[a-z]{2,8}|#\d{2,6}|#x[\da-f]{2,5});`
)

var (
	// tagOrEntity matches what is replaced in a cell of HTML.
	tagOrEntity = lazyregexp.New(`(?i)</?` + textElements + attributes + `>|` + entity)
	// StartsWithTag tells a table whose first cell is HTML from XML.
	StartsWithTag = lazyregexp.New(`(?i)^<` + textElements + attributes + `>.*\t`)
	// WrittenByProgram matches the HTML that is no coincidence: an end tag, a line break, a picture or an entity.
	WrittenByProgram = lazyregexp.New(`(?i)</` + textElements + `>|<(?:br|img)` + attributes + `>|` +
		`&(?:amp|quot|apos|lt|gt|nbsp|[lr][sd]quo|[a-z](?:acute|grave|uml|tilde)|#\d{2,6}|#x[\da-f]{2,5});`)
	// aboutHTML matches a text whose tags may be its subject, but not a link to index.html.
	aboutHTML = lazyregexp.New(`(?i)(?:^|[^./\w])(?:html|xml|css)\d?\b|\b(?:tags?|elements?|balises?) +<|> *-?tag`)

	// tagAsWord matches a tag that stands in a sentence as a word does, as in "What does <br> do?"
	tagAsWord = lazyregexp.New(`(?i)(?:^|[\pL\pN,] |["'“„‘«(\x60])</?` + textElements + ` ?/?>` +
		`(?:$|[ ?,.:"'“”’»)\x60])`)

	elementName = lazyregexp.New(`\w+`)
)

// hasHTML reports whether a program has written the cells as HTML. In a quiz on HTML, the tags are what is asked.
func (t *Table) hasHTML() (found bool) {
	for _, r := range t.Rows {
		for _, cell := range r.Cells {
			found = found || (strings.ContainsAny(cell, "<&") && WrittenByProgram.MatchString(cell))
		}
	}
	return found && !slices.ContainsFunc(t.Rows, func(r Row) bool {
		return slices.ContainsFunc(r.Cells, aboutHTML.MatchString)
	})
}

// removeHTML replaces each cell with its text.
func (t *Table) removeHTML() {
	for n, r := range t.Rows {
		markup := slices.Clone(r.Cells)
		for i, cell := range markup {
			// Undeclared, a cell such as "<br>" is more likely an option than an empty text.
			switch text := textOfHTML(cell); {
			case text == cell, !t.declaresHTML && !decode.IsFilled(text):
			case !t.declaresHTML && namesTags(cell):
				t.Rows[n].mayBeHTML = true
			default:
				r.Cells[i], t.Rows[n].markup = text, markup
			}
		}
	}
}

// namesTags reports whether the only HTML of a cell is tags that may be its subject.
func namesTags(cell string) bool {
	return !tagOrEntity.MatchString(tagAsWord.ReplaceAllString(cell, " "))
}

// restoreMarkup gives answers and options their HTML back where that is what a question is about. That is certain if
// they differ in nothing else, and likely if no task has any HTML, because a program writes all cells alike.
func (d *Layout) restoreMarkup(b *build.Builder, t *Table) {
	hadHTML := func(r Row, columns []int) bool {
		return r.markup != nil && !slices.Equal(r.Pick(columns), Row{Cells: r.markup}.Pick(columns))
	}
	tasks, answers := d.With(schema.Prompt), d.With(schema.Option, schema.WrongOption, schema.Answer)
	byProgram := t.declaresHTML || slices.ContainsFunc(d.Rows, func(r Row) bool { return hadHTML(r, tasks) })

	options := answers
	if d.Has(schema.Option) {
		options = d.With(schema.Option, schema.WrongOption)
	}
	mergesOptions := func(r Row) bool {
		written := build.SplitOptions(Row{Cells: r.markup}.Pick(options))
		var texts []string
		for _, option := range written {
			texts = append(texts, strings.TrimSpace(textOfHTML(option)))
		}
		return Content{Cells: texts}.Distinct() < Content{Cells: written}.Distinct()
	}

	for n, r := range d.Rows {
		if hadHTML(r, answers) {
			areMerged := mergesOptions(r)
			d.Rows[n].mayBeHTML = r.mayBeHTML || (!areMerged && !byProgram)
			for _, i := range answers {
				if i < len(r.Cells) && (areMerged || !byProgram) {
					r.Cells[i] = r.markup[i]
				}
			}
		}
		if r.markup != nil && !slices.Equal(r.Cells, r.markup) {
			b.Notes.Add(decode.WholeSource, "the HTML in cells became plain text, without its pictures and links")
		}
	}
}

// textOfHTML returns the text and the line breaks of HTML. A picture leaves its file's name, so that it is missed.
func textOfHTML(s string) string {
	if !strings.ContainsAny(s, "<&") {
		return s
	}

	return tagOrEntity.ReplaceAllStringFunc(s, func(match string) string {
		if match[0] == '&' {
			return strings.ReplaceAll(html.UnescapeString(match), "\u00a0", " ")
		}

		name := strings.ToLower(elementName.FindString(match))
		switch {
		case match[1] == '/':
			return build.HTMLBreaks[name]
		case name == "img":
			return "[" + build.PictureName.FindString(match) + "]"
		case name == "sup": // or 10² would become 102
			return "^"
		}
		return build.HTMLBreaks[name] + build.HTMLStarts[name]
	})
}
