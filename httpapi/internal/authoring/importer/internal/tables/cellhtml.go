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

// Cells are plain text, unless their file declares HTML as Anki does. Other programs for quizzes export HTML without
// saying so, but people ask "What does <b>x</b> show?" in the same formats. Such cells therefore stay as they are
// typed, and their rows are marked.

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

	elementName = lazyregexp.New(`\w+`)
)

// mayBeHTML reports whether a program may have written some cells as HTML. In a question on HTML, the tags are what is
// asked.
func mayBeHTML(cells []string) bool {
	hasMarkup := func(cell string) bool { return strings.ContainsAny(cell, "<&") && WrittenByProgram.MatchString(cell) }
	return slices.ContainsFunc(cells, hasMarkup) && !slices.ContainsFunc(cells, aboutHTML.MatchString)
}

// removeHTML replaces each cell with its text, in a table that declares HTML.
func (t *Table) removeHTML() {
	for n, r := range t.Rows {
		t.Rows[n].markup = slices.Clone(r.Cells)
		for i, cell := range r.Cells {
			r.Cells[i] = textOfHTML(cell)
		}
	}
}

// readHTML converts the HTML of a row's task, hints and solution, if its table declares HTML. Otherwise it reports
// whether the row needs a review for what looks like HTML in the given columns.
func (d *Layout) readHTML(b *build.Builder, r Row, columns []int, fields *build.FieldSet) (needsReview bool) {
	if r.markup == nil {
		if needsReview = mayBeHTML(r.Pick(columns)); needsReview {
			b.Notes.Add(decode.WholeSource, "what looks like HTML was kept as it is typed; if it is formatting, "+
				"import a CSV file whose first line is #html:true")
		}
		return needsReview
	}

	fields.Formatted = map[string]string{}
	formatted := d.With(schema.Prompt, schema.Hint, schema.Solution)
	for _, i := range columns {
		switch {
		case i >= min(len(r.Cells), len(r.markup)) || !strings.Contains(r.markup[i], "<"):
		case slices.Contains(formatted, i):
			fields.Formatted[strings.TrimSpace(r.Cells[i])] = b.FromHTML(r.Item, r.markup[i])
		default:
			b.Notes.Add(decode.WholeSource, "the HTML in answers, options and titles became plain text")
		}
	}
	return false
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
