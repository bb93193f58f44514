package importer

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

// fieldSet is the cells of a table's row, or the properties of a feature, by their meaning.
type fieldSet struct {
	cells  map[Meaning][]*node
	unsure []*node // not imported, because they may or may not be answers

	guessed  bool // the task or the answer may be in another column
	asTyped  bool // texts are plain, not Markdown or HTML
	fromZero bool // the first option has the number 0
}

// newFieldSet returns the properties of a feature, which are read as a table with one row.
func newFieldSet(fields []*node) fieldSet {
	var names, values []string
	for _, f := range fields {
		names = append(names, f.name)
		values = append(values, f.text)
	}
	return groupFields(fields, detectColumns(names, []row{{cells: values}}))
}

// decisive are the meanings of the columns that decide what solves a clue.
var decisive = []Meaning{Prompt, Answer, RightOption, WrongOption}

// groupFields returns the fields by the meanings of their columns.
func groupFields(fields []*node, columns []Column) fieldSet {
	r := fieldSet{cells: map[Meaning][]*node{}}
	for i, f := range fields {
		if c := columns[i]; c.Meaning != Ignore {
			r.cells[c.Meaning] = append(r.cells[c.Meaning], f)
			r.guessed = r.guessed || (c.Unsure && slices.Contains(decisive, c.Meaning))
		} else if c.Unsure {
			r.unsure = append(r.unsure, f)
		}
	}
	return r
}

// one returns the first value with a meaning that is not blank. Others remain unread.
func (r fieldSet) one(meaning Meaning) string {
	for _, f := range r.cells[meaning] {
		if f.str() != "" {
			f.read = true
			return f.str()
		}
	}
	return ""
}

// each returns all values with a meaning, split at any of the separators.
func (r fieldSet) each(meaning Meaning, separators string) (values []string) {
	for _, f := range r.cells[meaning] {
		f.read = true
		for _, v := range f.values() {
			separates := func(c rune) bool { return strings.ContainsRune(separators, c) }
			for part := range strings.FieldsFuncSeq(v.text, separates) {
				part = strings.TrimSpace(part)
				if part != "" {
					values = append(values, part)
				}
			}
		}
	}
	return values
}

// markdown returns a cell's text as Markdown.
func (r fieldSet) markdown(text string) string {
	if r.asTyped {
		return layoutLines(escape(text))
	}
	return text
}

// optionalFields has the field of a clue for each kind of column whose cells may be empty.
var optionalFields = map[Meaning]string{
	Title: "title", Solution: "solution", Tags: "tags", Requires: "unlock", Files: "files", Hint: "hints",
	Round: "round", Attempts: "attempts.limit", TimeLimit: "time_decay",
}

// applyFields sets the fields of a clue and its place, other than the id and the title.
func (b *builder) applyFields(c *clue, p *place, r fieldSet) {
	for meaning, field := range optionalFields {
		if len(r.cells[meaning]) > 0 {
			c.origin.Columns = append(c.origin.Columns, field)
		}
	}
	slices.Sort(c.origin.Columns)

	for _, text := range r.each(Prompt, "") {
		if !r.asTyped && htmlTag.MatchString(text) {
			text = b.fromHTML(c.item, text)
		}
		c.Prompt = paragraphs(c.Prompt, r.markdown(text))
	}
	for _, file := range r.each(Picture, "|\n") {
		c.Prompt = paragraphs(c.Prompt, "!"+markdownLink("", file))
	}
	for _, file := range r.each(Files, "|\n") {
		b.addDownload(c, file)
	}

	c.Solution = b.linkFiles(c.item, c.ID, r.markdown(r.one(Solution)))
	c.Round = cmp.Or(b.round(r.one(Round)), c.Round)
	c.Points = c.integer("points", c.stated("points", r.one(Points)))
	c.Attempts.Limit.Value = int(c.integer("attempts", r.one(Attempts)))
	c.readTimeLimit(r)
	c.Tags = r.each(Tags, ",|\n")
	c.requires = r.each(Requires, "|\n")

	for i, hint := range r.cells[Hint] { // the nth cost is that of the nth hint, and the last that of the rest
		hint.read = true
		for _, text := range hint.values() {
			var cost int64
			if costs := r.cells[HintCost]; len(costs) > 0 {
				n := costs[min(i, len(costs)-1)]
				n.read = true
				cost = c.hintCost(n.str())
			}
			c.addHint("", r.markdown(text.str()), cost)
		}
	}

	for _, f := range r.unsure {
		if !f.ignored && !f.empty() {
			c.note("%s was not imported, because it is unclear whether it holds right answers", quote(f.name))
		}
		f.read = true // otherwise a feature would keep it in its meta, which teams can read
		f.ignored = true
	}

	if r.guessed {
		c.Review = document.ReviewGuessedAnswer
	}
	c.readAnswers(r)
	c.readPlace(p, r)

	// The questions of a music round may be missing, because its host plays them.
	lacksTask := r.asTyped && len(r.cells[Prompt]) > 0 && r.one(Prompt) == "" && r.one(Title) == ""
	if lacksTask && len(c.Answers) > 0 && c.Answers[0].Kind == answer.Text {
		c.Review = cmp.Or(c.Review, document.ReviewUnclear)
	}
}

// readPlace reads the radius and, unless the place has a geometry, a position in any notation.
func (c *clue) readPlace(p *place, r fieldSet) {
	if radius := r.one(Radius); radius != "" {
		if m, ok := number(strings.TrimSuffix(radius, "m")); ok && m > 0 {
			p.radiusM = m
		} else {
			c.note("the radius %s was left out, because it is not a number of meters", quote(radius))
		}
	}
	if len(p.points)+len(p.polygons) > 0 {
		return
	}

	lat := r.one(Lat)
	lon := r.one(Lon)
	text := strings.TrimSpace(lat + " " + lon)
	for _, meaning := range []Meaning{WKT, Position} {
		if text == "" {
			text = r.one(meaning)
		}
	}

	if text == "" && len(r.cells[X]) > 0 && len(r.cells[Y]) > 0 {
		p.addPoint(c, r.one(Y), r.one(X))
	} else if _, decimal := number(lat); decimal {
		p.addPoint(c, lat, lon)
	} else if text != "" && !p.addWKT(c, text) {
		if point, err := geo.Parse(truncate(text, 200), nil); err != nil {
			c.note("the position %s was left out: %v", quote(text), err)
		} else {
			p.points = append(p.points, point.Round(coordinatePlaces))
		}
	}
}
