package tables

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// This file finds the header of a table and the meanings of its columns, whether its rows are clues or teams.
//
// A column gets a meaning from its name or from the organizer. The content can put a name in doubt: "Location" may hold
// coordinates or hiding places. The organizer is then asked.

// Vocabulary is what the columns of one kind of table can mean.
type Vocabulary struct {
	// Parse returns what a column's name says. The meaning may be preliminary.
	Parse func(name string) schema.Header
	// Detect replaces the preliminary meanings. The organizer is asked about a column that it leaves unknown.
	Detect func(*Layout)
	// SparseHeader is optional. It returns the index of a header that has only one known name, or -1.
	SparseHeader func([]Row) int
}

// Unknown is the meaning of a column whose name says nothing.
const Unknown schema.Meaning = ""

// findHeader returns the index of the first row with several known names and their number, or -1 and 0. One known name
// is enough only in the first row, because further down it is likely a coincidence.
func (t *Table) findHeader(v Vocabulary) (index, known int) {
	index = -1
	for i, r := range t.Rows[:min(len(t.Rows), headerRows)] {
		var below Row
		if i+1 < len(t.Rows) {
			below = t.Rows[i+1]
		}

		n := 0
		isData := false
		for column := range r.Cells {
			name, next := r.Cell(column), below.Cell(column)
			h := v.Parse(name)

			// "Clue 1" above "Clue 2" is the first of a series, and no name. Neither is "Round 1". A letter may be
			// data, but "A" and "B" after "Question" name its options.
			inSeries := h.Ordinal > 0 && (v.Parse(next).Meaning == h.Meaning || h.Meaning == schema.Round)
			namesOptions := n > 0 && name == "A" && (r.Cell(column+1) == "B" || len(r.Cells) == 2)
			if namesOptions || (h.Meaning != Unknown && !schema.IsBare(name) && !inSeries) {
				n++
			}

			// The answers to a question can be known words, such as "right" and "wrong".
			isData = isData || (isAsking(name) && isAsking(next))
		}

		switch {
		case isData:
		case n > 1:
			return i, n
		case n == 1 && i == 0:
			index, known = i, n
		}
	}

	if v.SparseHeader != nil {
		if i := v.SparseHeader(t.Rows); i >= 0 {
			return i, min(t.Rows[i].Filled(), 2) // with further columns, it is as certain as several known names
		}
	}
	return index, known
}

// HeaderNames returns the cells of the row that FindLayout would take for the header, or nil.
func (t *Table) HeaderNames(v Vocabulary, choices schema.Choices) []string {
	if index, _ := t.chosenHeader(v, choices); index >= 0 {
		return t.Rows[index].Cells
	}
	return nil
}

// chosenHeader is findHeader, unless the organizer has chosen a row.
func (t *Table) chosenHeader(v Vocabulary, choices schema.Choices) (index, known int) {
	if choices.HeaderRow != 0 {
		return slices.IndexFunc(t.Rows, func(r Row) bool { return r.Line == choices.HeaderRow }), 0
	}
	return t.findHeader(v)
}

// FindLayout finds the header of a table and the meanings of its columns, and what the organizer must be asked.
func FindLayout(b *decode.Reader, t *Table, v Vocabulary, choices schema.Choices) (*Layout, error) {
	if t.cropped {
		return nil, fsm.Errorf(fsm.TooLarge, "the table has more than %d columns; delete some", schema.MaxColumns)
	}
	for letter := range choices.Columns {
		if schema.ColumnIndex(letter) >= t.width {
			return nil, decode.Invalid("the table has no column %s", letter)
		}
	}

	index, known := t.chosenHeader(v, choices)
	if index < 0 && choices.HeaderRow > 0 {
		return nil, decode.Invalid("row %d is empty, so it cannot be the header", choices.HeaderRow)
	}
	names, rows := cutHeader(b, t, v, index)
	rows = slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return slices.Contains(choices.Skip, r.Line) })
	if last := len(rows) - 1; last > 0 && isTotal(rows[last]) {
		b.Notes.Add(rows[last].Item, "not imported, because it looks like a total")
		rows = rows[:last]
	}

	d := newLayout(v, names, rows)
	d.HasHeader = index >= 0
	d.settle(v, choices.Columns)
	applyFormatting(b, t, d)
	d.describe(t, index)

	// Under unknown names, only the organizer can tell whether the first row is a header.
	// One known word among many may be an option, such as "No" or "Time".
	width := len(d.FilledColumns)
	isUnknown := (known == 0 && width > 1) || (known == 1 && width > 2)
	if choices.HeaderRow == 0 && isUnknown && !d.isPlain {
		d.AddQuestion(schema.AskHeaderRow)
	}
	return d, nil
}

// settle gives each column its final meaning, and asks about the columns if one is unsure.
func (d *Layout) settle(v Vocabulary, chosen map[string]schema.Meaning) {
	for i := range d.Columns {
		c := &d.Columns[i]
		c.Letter = schema.ColumnLetter(i)
		c.Header = decode.OneLine(decode.Truncate(strings.TrimSpace(d.Names[i]), schema.MaxHeader))
		c.Example = exampleOf(d.Rows, i)

		// The organizer's choices come first, because they also settle other columns: beside the right option, "Answer
		// A" and "Answer B" are options. Templates number their rows under no name, or under "#".
		numbersRows := i == 0 && d.HasHeader && len(decode.Words(c.Header)) == 0 && d.Content(i).CountsRows()
		if meaning, isChosen := chosen[c.Letter]; isChosen {
			c.Meaning = meaning
			d.Chosen[i] = true
		} else if c.Meaning == Unknown && (c.Example == "" || numbersRows) {
			c.Meaning = schema.Ignore
		}
	}

	v.Detect(d)
	d.Doubt(d.With(Unknown))

	for i := range d.Columns {
		c := &d.Columns[i]
		if c.Unsure = c.Unsure && c.Example != "" && len(chosen) == 0; c.Unsure {
			d.AddQuestion(schema.AskColumns)
		}
	}
}

// describe records the columns that have values, and the first rows of the table. header is an index, or -1.
func (d *Layout) describe(t *Table, header int) {
	for i, c := range d.Columns {
		if c.Example = exampleOf(d.Rows, i); c.Example != "" { // it may now be a shown text
			d.FilledColumns = append(d.FilledColumns, c)
		}
	}

	p := &d.Preview
	p.Sheets, p.Sheet = t.sheets, t.sheet
	if header >= 0 {
		p.HeaderRow = t.Rows[header].Line
	}
	for _, r := range t.Rows[:min(len(t.Rows), previewRows)] {
		p.Lines = append(p.Lines, r.Line)
		p.Cells = append(p.Cells, d.Excerpt(r))
	}
}

// Excerpt returns the start of a row's text in each column that has values.
func (d *Layout) Excerpt(r Row) []string {
	cells := make([]string, len(d.FilledColumns))
	for i, c := range d.FilledColumns {
		cells[i] = decode.OneLine(decode.Truncate(r.Cell(schema.ColumnIndex(c.Letter)), maxExample))
	}
	return cells
}

// exampleOf returns the start of the first value in a column.
func exampleOf(rows []Row, column int) string {
	for _, r := range rows {
		if text := r.Cell(column); text != "" {
			return decode.OneLine(decode.Truncate(text, maxExample))
		}
	}
	return ""
}

// cutHeader returns a name for each column, which is empty without a header, and the rows below the header.
// index is that of the header, or -1.
func cutHeader(b *decode.Reader, t *Table, v Vocabulary, index int) (names []string, rows []Row) {
	names = make([]string, t.width)
	if index < 0 {
		return names, t.Rows
	}

	for _, r := range t.Rows[:index] {
		b.Notes.Add(r.Item, "not imported, because it is above the header")
	}
	copy(names, t.Rows[index].Cells)

	rows = t.Rows[index+1:]
	if len(rows) > 0 && rows[0].continuesHeader(v) {
		for i, name := range rows[0].Cells {
			if !decode.IsFilled(names[i]) || v.Parse(name).Meaning != Unknown {
				names[i] = name
			}
		}
		rows = rows[1:]
	}
	if len(rows) > 0 && isInstructions(rows[0]) {
		b.Notes.Add(rows[0].Item, "not imported, because it has the template's instructions")
		rows = rows[1:]
	}
	return names, rows
}

// isInstructions recognizes the row that follows the header in the template of Quizizz.
func isInstructions(r Row) bool {
	return strings.HasPrefix(r.Cell(0), "Text of the question") && strings.Contains(r.Cell(0), "(required)")
}

// isTotal reports whether a row has only a word such as "Total", and numbers.
func isTotal(r Row) bool {
	hasNoWords := func(cell string) bool { return !decode.IsFilled(cell) || decode.IsFigure(cell) }
	texts := slices.DeleteFunc(slices.Clone(r.Cells), hasNoWords)
	return len(texts) == 1 && r.Filled() > 1 && schema.TotalWords.MatchString(strings.TrimSpace(texts[0]))
}

// Layout holds the meanings of a table's columns while a vocabulary decides them.
type Layout struct {
	Columns []rest.ImportColumn
	Names   []string
	headers []schema.Header
	Chosen  []bool // by the organizer, so that the meaning is final

	HasHeader bool
	isPlain   bool  // it needs no header; see readWithoutHeader
	Rows      []Row // below the header
	Sample    []Row // of rows

	FilledColumns []rest.ImportColumn // those that have values
	Preview       rest.ImportTable
}

// newLayout gives each column the meaning of its name.
func newLayout(v Vocabulary, names []string, rows []Row) *Layout {
	d := &Layout{Names: names, Chosen: make([]bool, len(names)), Rows: rows, Sample: sampleOf(rows)}
	for _, name := range names {
		h := v.Parse(name)
		d.headers = append(d.headers, h)
		d.Columns = append(d.Columns, rest.ImportColumn{Meaning: h.Meaning})
	}
	return d
}

// With returns the indexes of the columns that have one of the meanings so far.
func (d *Layout) With(meanings ...schema.Meaning) (indexes []int) {
	for i, c := range d.Columns {
		if slices.Contains(meanings, c.Meaning) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// RepeatsHeader reports whether a row is the header again, as at the top of each printed page.
func (d *Layout) RepeatsHeader(r Row) bool {
	for i, name := range d.Names {
		if r.Cell(i) != strings.TrimSpace(name) {
			return false
		}
	}
	return true
}

// ExceedsHeader reports whether a row has a value to the right of the header's last name.
func (d *Layout) ExceedsHeader(r Row) bool {
	end := len(d.Names)
	for end > 0 && !decode.IsFilled(d.Names[end-1]) {
		end--
	}
	return d.HasHeader && end < len(r.Cells) && slices.ContainsFunc(r.Cells[end:], decode.IsFilled)
}

// Has reports whether a column has one of the meanings so far.
func (d *Layout) Has(meanings ...schema.Meaning) bool { return len(d.With(meanings...)) > 0 }

// Where returns those of some columns whose content passes a test.
func (d *Layout) Where(indexes []int, test func(Content) bool) []int {
	return slices.DeleteFunc(slices.Clone(indexes), func(i int) bool { return !test(d.Content(i)) })
}

// Set gives columns a meaning, unless the organizer has chosen one.
func (d *Layout) Set(indexes []int, m schema.Meaning) {
	for _, i := range indexes {
		if !d.Chosen[i] {
			d.Columns[i].Meaning = m
		}
	}
}

// Guess is set for a meaning that the organizer should check.
func (d *Layout) Guess(indexes []int, m schema.Meaning) {
	d.Set(indexes, m)
	for _, i := range indexes {
		d.Columns[i].Unsure = !d.Chosen[i]
	}
}

// Doubt leaves columns out until the organizer says what they are.
func (d *Layout) Doubt(indexes []int) { d.Guess(indexes, schema.Ignore) }

// KeepOne leaves a meaning to the columns that the organizer has chosen for it, or else to the leftmost column.
func (d *Layout) KeepOne(m schema.Meaning) {
	columns := d.With(m)
	if slices.ContainsFunc(columns, func(i int) bool { return d.Chosen[i] }) {
		d.Set(columns, schema.Ignore)
	} else if len(columns) > 1 {
		d.Doubt(columns[1:])
	}
}

// Content returns a sample of a column.
func (d *Layout) Content(column int) Content { return contentOf(d.Sample, column) }

// FirstOf returns at most the first of some columns.
func FirstOf(indexes []int) []int { return indexes[:min(len(indexes), 1)] }

// Names are checked against a sample of their columns, which bounds the work.
const (
	sampleRows  = 100
	sampleChars = 300 // of a cell
)

func sampleOf(rows []Row) (sample []Row) {
	for _, r := range rows[:min(len(rows), sampleRows)] {
		cells := make([]string, len(r.Cells))
		for i := range cells {
			cells[i] = decode.Truncate(r.Cell(i), sampleChars)
		}
		sample = append(sample, Row{Cells: cells})
	}
	return sample
}

// Content is a sample of a column.
type Content struct {
	Cells []string // those that are not blank
	Rows  int
}

func contentOf(sample []Row, column int) Content {
	c := Content{Rows: len(sample)}
	for _, r := range sample {
		if cell := r.Cell(column); cell != "" {
			c.Cells = append(c.Cells, cell)
		}
	}
	return c
}

// Share returns the fraction of the cells that pass a test, or 0 if there are no cells.
func (c Content) Share(test func(cell string) bool) float64 {
	n := 0
	for _, cell := range c.Cells {
		if test(cell) {
			n++
		}
	}
	return float64(n) / float64(max(len(c.Cells), 1))
}

// most reports whether four in five cells pass a test. Real columns have exceptions.
func (c Content) most(test func(cell string) bool) bool { return c.Share(test) >= 0.8 }

// Mostly returns the test of a column whose cells mostly pass a test.
func Mostly(test func(cell string) bool) func(Content) bool {
	return func(c Content) bool { return c.most(test) }
}

func (c Content) isEmpty() bool { return len(c.Cells) == 0 }

// IsDense reports whether more than half of the rows have a value.
func (c Content) IsDense() bool { return 2*len(c.Cells) > c.Rows }

// Distinct returns the number of different values.
func (c Content) Distinct() int { return len(slices.Compact(slices.Sorted(slices.Values(c.Cells)))) }

// Repeats reports whether a value occurs twice or more on average, as classes and topics do.
func (c Content) Repeats() bool { return !c.isEmpty() && 2*c.Distinct() <= len(c.Cells) }

// CountsRows reports whether the cells are 1, 2, 3 and so on, from any start and with a few gaps.
func (c Content) CountsRows() bool {
	steps := 0
	previous := -1.0
	for _, cell := range c.Cells {
		n, ok := decode.Number(strings.TrimFunc(cell, func(c rune) bool { return strings.ContainsRune("#Q.)", c) }))
		if !ok {
			return false
		}
		if n == previous+1 || (previous < 0 && n == 1) {
			steps++
		}
		previous = n
	}
	return 2*steps > len(c.Cells)
}

// isAsking reports whether a cell asks something, or has a gap to fill.
func isAsking(cell string) bool {
	inJapanese := strings.HasSuffix(strings.TrimSuffix(cell, "。"), "か") && len(cell) > 20 // it needs no question mark
	return len(cell) > len("Why?") && (decode.IsQuestion(cell) || inJapanese || strings.Contains(cell, "___"))
}

// AddQuestion adds a question for the organizer to the preview, unless the question is there already.
func (d *Layout) AddQuestion(name string) {
	if !slices.Contains(d.Preview.Ask, name) {
		d.Preview.Ask = append(d.Preview.Ask, name)
	}
}
