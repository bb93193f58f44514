package importer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file finds the header of a table and the meanings of its columns, whether its rows are clues or teams.
//
// A name is only a first opinion. "Location" may hold coordinates or hiding places, "Start" may hold times or bib
// numbers, and many tables have names that no list knows, or no header. So each vocabulary also judges the content of
// the columns, and marks a column as Unsure where the content allows more than one reading.

// vocabulary is what the columns of one kind of table can mean.
type vocabulary struct {
	// parse returns what a column's name says. The meaning may be preliminary.
	parse func(name string) header
	// detect replaces the preliminary meanings. A column that it leaves unknown is ignored.
	detect func(*detector)
}

// unknown is the meaning of a column whose name says nothing, until its content has been judged.
const unknown Meaning = ""

// The values of the choice whether a table has a header. The default is to detect that.
const (
	WithHeader    = "yes"
	WithoutHeader = "no"
)

// findHeader returns the index of the first row with known names and their number, or -1 and 0.
func (t *table) findHeader(v vocabulary) (index, known int) {
	index = -1
	for i, r := range t.rows[:min(len(t.rows), headerRows)] {
		var below row
		if i+1 < len(t.rows) {
			below = t.rows[i+1]
		}

		n := 0
		namesSubject := false
		hasQuestion := false
		hasData := false
		for column := range r.cells {
			name, next := r.cell(column), below.cell(column)
			h := v.parse(name)

			// "Clue 1" above "Clue 2" is the first of a series, and no name. Neither is "Round 1".
			inSeries := h.ordinal > 0 && (v.parse(next).meaning == h.meaning || h.meaning == Round)
			if h.meaning != unknown && !isBare(name) && !inSeries {
				n++
				namesSubject = namesSubject || slices.Contains(subjects, h.meaning)
				continue
			}

			// A letter may be data, but "A" and "B" after "Question" name its options.
			if namesSubject && h.meaning == someAnswer && name == "A" && r.cell(column+1) == "B" {
				n++
			}
			hasQuestion = hasQuestion || (isAsking(name) && isAsking(next))

			// After "Name", a form has long names such as "Full name of the first member".
			inForm := namesSubject && r.filled() > 2
			bothNumbers := isNumber(name) && isNumber(next)
			bothSentences := isSentence(name) && isSentence(next)
			hasData = hasData || bothNumbers || (bothSentences && !inForm)
		}

		// The answers to a question can be known words, such as "right" and "wrong". One known word further down is
		// likely a coincidence too, unless it is "Question" or "Name" beside other columns.
		switch {
		case n == 0, hasQuestion:
		case n > 1:
			return i, n
		case hasData:
		case i == 0, index < 0 && namesSubject && r.filled() > 2:
			index, known = i, n
		}
	}
	return index, known
}

// subjects are the meanings of the names that say what a row is.
var subjects = []Meaning{Prompt, TeamName, someName, somePerson}

// firstRowIsHeader judges a row without known names: it is a header if it has words where the other rows have numbers,
// single letters, addresses or questions, and none of those itself. A name such as "Quiz question" shows a header too.
func (t *table) firstRowIsHeader(v vocabulary) bool {
	if len(t.rows) < 2 {
		return false
	}

	differs := false
	rest := sampleOf(t.rows[1:])
	for i := range t.rows[0].cells {
		name := t.rows[0].cell(i)
		if isAsking(name) || isSentence(name) || isFigure(name) || isAddress(name) {
			return false
		}

		// In a column of answers, a word above a few numbers proves nothing.
		c := contentOf(rest, i)
		isLabel := name != "" && !strings.ContainsFunc(name, unicode.IsDigit)
		allFigures := len(c.cells) > 2 && c.share(isFigure) == 1
		allKeys := len(c.cells) > 1 && c.share(isBare) == 1 && !isBare(name) // as the letters of right options are
		asks := c.most(isAsking) && len(words(name)) < 3
		mentionsPrompt := slices.ContainsFunc(words(name), func(w string) bool { return v.parse(w).meaning == Prompt })
		differs = differs || (isLabel && (mentionsPrompt || allFigures || allKeys || c.most(isAddress) || asks))
	}
	return differs
}

// titleRows returns the number of rows at the top of a table without a header that are its title or comments.
func (t *table) titleRows() (n int) {
	if len(t.rows) == 0 {
		return 0
	}

	usual := t.rows[len(t.rows)/2].filled()
	for ; n < min(len(t.rows)/2, headerRows); n++ {
		text := strings.Join(t.rows[n].cells, "")
		isComment := strings.HasPrefix(text, "# ")
		beginsSection := classCode.MatchString(text) || namesRound(text)
		if t.rows[n].filled() > 1 || beginsSection || (usual < 3 && !isComment) {
			break
		}
	}
	return n
}

// layOut finds the header of a table and the meanings of its columns, and records the columns that are in use.
// hasHeader is WithHeader, WithoutHeader or empty.
func (b *builder) layOut(t *table, v vocabulary, hasHeader string) (*detector, error) {
	if t.cropped {
		b.notes.add(wholeSource, "only the first %d columns were imported", maxColumns)
	}
	for letter := range b.options.Columns {
		if columnIndex(letter) >= t.width {
			return nil, invalid("the table has no column %s", letter)
		}
	}

	names, rows := b.cutHeader(t, v, hasHeader)
	if last := len(rows) - 1; last > 0 && isTotal(rows[last]) {
		b.notes.add(rows[last].item, "not imported, because it looks like a total")
		rows = rows[:last]
	}

	d := newDetector(v, names, rows)
	d.hasHeader = slices.ContainsFunc(names, isFilled)
	d.forMerge = b.options.ForMerge
	for i := range d.columns {
		c := &d.columns[i]
		c.Letter = columnLetter(i)
		c.Header = oneLine(truncate(strings.TrimSpace(names[i]), maxHeader))
		c.Example = exampleOf(rows, i)

		// The organizer's choices come first, because they also settle other columns: beside the right option, "Answer
		// A" and "Answer B" are options.
		if meaning, chosen := b.options.Columns[c.Letter]; chosen {
			c.Meaning = meaning
			d.chosen[i] = true
		} else if c.Example == "" && c.Meaning == unknown {
			c.Meaning = Ignore
		}
	}

	v.detect(d)
	d.set(d.with(unknown), Ignore)
	b.applyFormatting(t, d)

	for i, c := range d.columns {
		if c.Example = exampleOf(rows, i); c.Example != "" { // it may now be a shown text
			b.columns = append(b.columns, c)
		}
	}
	return d, nil
}

// exampleOf returns the start of the first value in a column.
func exampleOf(rows []row, column int) string {
	for _, r := range rows {
		if text := r.cell(column); text != "" {
			return oneLine(truncate(text, maxExample))
		}
	}
	return ""
}

// cutHeader returns a name for each column, which is empty without a header, and the rows below the header.
func (b *builder) cutHeader(t *table, v vocabulary, hasHeader string) (names []string, rows []row) {
	names = make([]string, t.width)
	if hasHeader == WithoutHeader || len(t.rows) == 0 {
		return names, t.rows
	}

	index, _ := t.findHeader(v)
	if index < 0 && hasHeader == WithHeader {
		index = 0
	}
	if index < 0 {
		titles := t.titleRows()
		if body := (table{rows: t.rows[titles:]}); !body.firstRowIsHeader(v) {
			for _, r := range t.rows[:titles] {
				b.notes.add(r.item, "not imported, because it looks like a heading")
			}
			return names, body.rows
		}
		index = titles
		b.notes.add(t.rows[index].item, "was read as the header, although none of its names is known")
	}

	for _, r := range t.rows[:index] {
		b.notes.add(r.item, "not imported, because it is above the header")
	}
	copy(names, t.rows[index].cells)

	rows = t.rows[index+1:]
	if len(rows) > 0 && rows[0].continuesHeader(v) {
		for i, name := range rows[0].cells {
			if !isFilled(names[i]) || v.parse(name).meaning != unknown {
				names[i] = name
			}
		}
		rows = rows[1:]
	}
	if len(rows) > 0 && isInstructions(rows[0]) {
		b.notes.add(rows[0].item, "not imported, because it has the template's instructions")
		rows = rows[1:]
	}
	return names, rows
}

// isInstructions recognizes the row that follows the header in the template of Quizizz.
func isInstructions(r row) bool {
	return strings.HasPrefix(r.cell(0), "Text of the question") && strings.Contains(r.cell(0), "(required)")
}

// isTotal reports whether a row has only a word such as "Total", and numbers.
func isTotal(r row) bool {
	hasNoWords := func(cell string) bool { return !isFilled(cell) || isFigure(cell) }
	texts := slices.DeleteFunc(slices.Clone(r.cells), hasNoWords)
	return len(texts) == 1 && r.filled() > 1 && totalWords.MatchString(strings.TrimSpace(texts[0]))
}

// detector holds the meanings of a table's columns while a vocabulary decides them.
type detector struct {
	columns []Column
	names   []string
	headers []header
	chosen  []bool // by the organizer, so that the meaning is final

	hasHeader bool
	rows      []row // below the header
	sample    []row // of rows
	forMerge  bool  // see Options.ForMerge
}

// newDetector gives each column the meaning of its name.
func newDetector(v vocabulary, names []string, rows []row) *detector {
	d := &detector{names: names, chosen: make([]bool, len(names)), rows: rows, sample: sampleOf(rows)}
	for _, name := range names {
		h := v.parse(name)
		d.headers = append(d.headers, h)
		d.columns = append(d.columns, Column{Meaning: h.meaning})
	}
	return d
}

// with returns the indexes of the columns that have one of the meanings so far.
func (d *detector) with(meanings ...Meaning) (indexes []int) {
	for i, c := range d.columns {
		if slices.Contains(meanings, c.Meaning) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// repeatsHeader reports whether a row is the header again, as at the top of each printed page.
func (d *detector) repeatsHeader(r row) bool {
	for i, name := range d.names {
		if r.cell(i) != strings.TrimSpace(name) {
			return false
		}
	}
	return true
}

// exceedsHeader reports whether a row has a value to the right of the header's last name.
func (d *detector) exceedsHeader(r row) bool {
	end := len(d.names)
	for end > 0 && !isFilled(d.names[end-1]) {
		end--
	}
	return d.hasHeader && end < len(r.cells) && slices.ContainsFunc(r.cells[end:], isFilled)
}

// has reports whether a column has one of the meanings so far.
func (d *detector) has(meanings ...Meaning) bool { return len(d.with(meanings...)) > 0 }

// mentioning returns the unknown columns whose names have a word with one of the meanings.
func (d *detector) mentioning(names map[string]Meaning, meanings ...Meaning) []int {
	return slices.DeleteFunc(d.with(unknown), func(i int) bool {
		return !slices.ContainsFunc(words(truncate(d.names[i], maxHeader)), func(word string) bool {
			return slices.Contains(meanings, names[word])
		})
	})
}

// where returns those of some columns whose content passes a test.
func (d *detector) where(indexes []int, test func(content) bool) []int {
	return slices.DeleteFunc(slices.Clone(indexes), func(i int) bool { return !test(d.content(i)) })
}

// set gives columns a meaning, unless the organizer has chosen one.
func (d *detector) set(indexes []int, m Meaning) {
	for _, i := range indexes {
		if !d.chosen[i] {
			d.columns[i].Meaning = m
		}
	}
}

// guess is set for a meaning that the organizer should check.
func (d *detector) guess(indexes []int, m Meaning) {
	d.set(indexes, m)
	for _, i := range indexes {
		d.columns[i].Unsure = !d.chosen[i]
	}
}

// doubt leaves columns out until the organizer says what they are.
func (d *detector) doubt(indexes []int) { d.guess(indexes, Ignore) }

func (d *detector) content(column int) content { return contentOf(d.sample, column) }

// firstOf returns at most the first of some columns.
func firstOf(indexes []int) []int { return indexes[:min(len(indexes), 1)] }

// Columns are judged by a sample, which bounds the work of comparing each with the others.
const (
	sampleRows  = 100
	sampleChars = 300 // of a cell
)

func sampleOf(rows []row) (sample []row) {
	for _, r := range rows[:min(len(rows), sampleRows)] {
		cells := make([]string, len(r.cells))
		for i := range cells {
			cells[i] = truncate(r.cell(i), sampleChars)
		}
		sample = append(sample, row{cells: cells})
	}
	return sample
}

// content is a sample of a column.
type content struct {
	cells []string // those that are not blank
	rows  int
}

func contentOf(sample []row, column int) content {
	c := content{rows: len(sample)}
	for _, r := range sample {
		if cell := r.cell(column); cell != "" {
			c.cells = append(c.cells, cell)
		}
	}
	return c
}

// share returns the fraction of the cells that pass a test, or 0 if there are no cells.
func (c content) share(test func(cell string) bool) float64 {
	n := 0
	for _, cell := range c.cells {
		if test(cell) {
			n++
		}
	}
	return float64(n) / float64(max(len(c.cells), 1))
}

// most reports whether four in five cells pass a test. Real columns have exceptions.
func (c content) most(test func(cell string) bool) bool { return c.share(test) >= 0.8 }

// mostly returns the test of a column whose cells mostly pass a test.
func mostly(test func(cell string) bool) func(content) bool {
	return func(c content) bool { return c.most(test) }
}

func (c content) isEmpty() bool { return len(c.cells) == 0 }

func (c content) hasWords() bool { return !c.most(isFigure) }

// isDense reports whether more than half of the rows have a value.
func (c content) isDense() bool { return 2*len(c.cells) > c.rows }

func (c content) distinct() int { return len(slices.Compact(slices.Sorted(slices.Values(c.cells)))) }

// repeats reports whether a value occurs twice or more on average, as classes and topics do.
func (c content) repeats() bool { return !c.isEmpty() && 2*c.distinct() <= len(c.cells) }

// length returns the mean number of characters in a cell.
func (c content) length() int {
	return utf8.RuneCountInString(strings.Join(c.cells, "")) / max(len(c.cells), 1)
}

// countsRows reports whether the cells are 1, 2, 3 and so on, from any start and with a few gaps.
func (c content) countsRows() bool {
	steps := 0
	previous := -1.0
	for _, cell := range c.cells {
		n, ok := number(strings.TrimFunc(cell, func(c rune) bool { return strings.ContainsRune("#Q.)", c) }))
		if !ok {
			return false
		}
		if n == previous+1 || (previous < 0 && n == 1) {
			steps++
		}
		previous = n
	}
	return 2*steps > len(c.cells)
}

func isNumber(cell string) bool {
	_, ok := number(cell)
	return ok
}

// isFigure reports whether a cell is a number, a date or a time.
func isFigure(cell string) bool {
	return strings.ContainsFunc(cell, unicode.IsDigit) && !strings.ContainsFunc(cell, unicode.IsLetter)
}

// isAddress reports whether a cell is an email address or a link.
func isAddress(cell string) bool {
	return !strings.Contains(cell, " ") && (strings.Index(cell, "@") > 0 || strings.Contains(cell, "://"))
}

// isAsking reports whether a cell asks something, or has a gap to fill.
func isAsking(cell string) bool {
	inJapanese := strings.HasSuffix(strings.TrimSuffix(cell, "。"), "か") && len(cell) > 20 // it needs no question mark
	return len(cell) > len("Why?") && (isQuestion(cell) || inJapanese || strings.Contains(cell, "___"))
}

// isSentence reports whether a cell is longer than a name. Japanese has no blanks, so its bytes are counted.
func isSentence(cell string) bool { return strings.Count(cell, " ") >= 4 || len(cell) > 45 }
