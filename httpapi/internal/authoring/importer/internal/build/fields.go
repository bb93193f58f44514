package build

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// FieldSet is the cells of a table's row, or the properties of a feature, by their meaning.
type FieldSet struct {
	Cells  map[schema.Meaning][]*decode.Node
	Unsure []*decode.Node // not imported, because they may or may not be answers

	Formatted map[string]string // the Markdown of the cells that were HTML, by their texts

	Guessed  bool // the task or the answer may be in another column
	AsTyped  bool // texts are plain, not Markdown or HTML
	FromZero bool // the first option has the number 0
	Lettered bool // most keys in its column are letters
	Numbered bool // the name of its column, or a template, says that keys are the numbers of options
	Settled  bool // the key is known to be the numbers or letters of options

	corrected bool   // the row was sent back, so only a semicolon separates its answers
	listKey   string // as a list has it
}

// One returns the first value with a meaning that is not blank. Others remain unread.
func (r FieldSet) One(meaning schema.Meaning) string {
	for _, f := range r.Cells[meaning] {
		if f.Str() != "" {
			f.Read = true
			return f.Str()
		}
	}
	return ""
}

// each returns all values with a meaning, split at any of the separators.
func (r FieldSet) each(meaning schema.Meaning, separators ...string) (values []string) {
	for _, f := range r.Cells[meaning] {
		f.Read = true
		for _, v := range f.Values() {
			values = append(values, v.Text)
		}
	}
	return splitAll(values, separators...)
}

// markdown returns a cell's text as Markdown.
func (r FieldSet) markdown(text string) string {
	if formatted, wasHTML := r.Formatted[strings.TrimSpace(text)]; wasHTML {
		return formatted
	}
	if r.AsTyped {
		return layoutLines(Escape(text))
	}
	return text
}

// optionalFields has the field of a clue for each kind of column whose cells may be empty.
var optionalFields = map[schema.Meaning]string{
	schema.Title: "title", schema.Solution: "solution", schema.Tags: "tags", schema.Requires: "unlock",
	schema.Files: "files", schema.Hint: "hints",
	schema.Round: "round", schema.Attempts: "attempts.limit", schema.TimeLimit: "time_decay",
}

// ApplyFields sets the fields of a clue and its place, other than the id and the title.
func (b *Builder) ApplyFields(c *Clue, p *Place, r FieldSet) {
	for meaning, field := range optionalFields {
		if len(r.Cells[meaning]) > 0 {
			c.Origin.Columns = append(c.Origin.Columns, field)
		}
	}
	slices.Sort(c.Origin.Columns)

	for _, text := range r.each(schema.Prompt) {
		if !r.AsTyped && htmlTag.MatchString(text) {
			text = b.FromHTML(c.Item, text)
		}
		c.Prompt = Paragraphs(c.Prompt, r.markdown(text))
	}
	c.source.task = decode.Truncate(c.Prompt, maxSearchedTask)
	if c.row != nil {
		c.source.task = decode.Truncate(c.row.Task, maxSearchedTask)
	}
	for _, file := range r.each(schema.Picture, "|", "\n") {
		c.Prompt = Paragraphs(c.Prompt, "!"+MarkdownLink("", file))
	}
	for _, file := range r.each(schema.Files, "|", "\n") {
		b.AddDownload(c, file)
	}

	c.Solution = b.LinkFiles(c.Item, c.ID, r.markdown(r.One(schema.Solution)))
	c.Round = cmp.Or(b.Round(r.One(schema.Round)), c.Round)
	c.readPoints(r)
	c.Attempts.Limit.Value = int(c.Integer("attempts", r.One(schema.Attempts)))
	c.readTimeLimit(r)
	c.Tags = r.each(schema.Tags, ",", "|", "\n")
	c.Requires = r.each(schema.Requires, "|", "\n")

	for i, hint := range r.Cells[schema.Hint] { // the nth cost is that of the nth hint, and the last that of the rest
		hint.Read = true
		for _, text := range hint.Values() {
			var cost string
			if costs := r.Cells[schema.HintCost]; len(costs) > 0 {
				n := costs[min(i, len(costs)-1)]
				n.Read = true
				cost = c.statedCost(n.Str())
			}
			if amount, _ := c.amount("the hint's cost", cost); c.AddHint("", r.markdown(text.Str()), round(amount)) {
				c.statedCosts = append(c.statedCosts, amount)
			}
		}
	}

	for _, f := range r.Unsure {
		if !f.Ignored && !f.Empty() {
			c.Note("%s was not imported, because it is unclear whether it holds right answers", decode.Quote(f.Name))
		}
		f.Read = true // otherwise a feature would keep it in its meta, which teams can read
		f.Ignored = true
	}

	if r.Guessed {
		c.Review = document.ReviewGuessedAnswer
	}
	c.readAnswers(r)
	c.readPlace(p, r)

	// The questions of a music round may be missing, because its host plays them.
	lacksTask := r.AsTyped && len(r.Cells[schema.Prompt]) > 0 && r.One(schema.Prompt) == "" && r.One(schema.Title) == ""
	if lacksTask && len(c.Answers) > 0 && c.Answers[0].Kind == answer.Text {
		c.Review = cmp.Or(c.Review, document.ReviewUnclear)
	}
}

// readPlace reads the radius and, unless the place has a geometry, a position in any notation.
func (c *Clue) readPlace(p *Place, r FieldSet) {
	if radius := r.One(schema.Radius); radius != "" {
		if m, _, ok := parseAmount(strings.TrimSpace(strings.TrimSuffix(radius, "m"))); ok && m > 0 {
			p.RadiusM = m
		} else {
			c.Lost("the radius %s was left out, because it is not a number of meters", decode.Quote(radius))
		}
	}
	if len(p.Points)+len(p.Polygons) > 0 {
		return
	}

	lat := r.One(schema.Lat)
	lon := r.One(schema.Lon)
	text := strings.TrimSpace(lat + " " + lon)
	for _, meaning := range []schema.Meaning{schema.WKT, schema.Position} {
		if text == "" {
			text = r.One(meaning)
		}
	}

	if text == "" && len(r.Cells[schema.X]) > 0 && len(r.Cells[schema.Y]) > 0 {
		p.AddPoint(c, r.One(schema.Y), r.One(schema.X))
	} else if _, decimal := decode.Number(lat); decimal {
		p.AddPoint(c, lat, lon)
	} else if text != "" && !p.addWKT(c, text) {
		if point, err := geo.Parse(decode.Truncate(text, 200), nil); err != nil {
			c.Lost("the position %s was left out: %v", decode.Quote(text), err)
		} else {
			p.Points = append(p.Points, point.Round(CoordinatePlaces))
		}
	}
}
