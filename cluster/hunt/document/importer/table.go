package importer

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document/workbook"
	"cairn/fsm"
	"cairn/fsm/message"
)

const (
	// headerRows is the number of rows in which the header is looked for. Spreadsheets often have a title above it.
	headerRows = 10
	// maxColumns limits the columns of a table. What is to their right is left out, with a note.
	maxColumns = 256
	// maxExample is the number of characters of Column.Example.
	maxExample = 60
)

// table is the content of a CSV file or a sheet, without its blank rows.
type table struct {
	rows     []row
	width    int  // of the longest row
	cropped  bool // it has values beyond maxColumns
	maxCells int  // 0 stands for MaxNodes

	declaresHTML bool // the file says that its cells are HTML

	hiddenColumns []int         // of a sheet
	withoutResult []cellAddress // the formulas of a sheet that have none
}

type cellAddress struct {
	row    itemName
	column int
}

type row struct {
	item  itemName // its name in notes
	line  int      // its number in the source, from 1
	cells []string

	sheet workbook.Row    // the same row with its formatting, if it is from a workbook
	doubt message.Message // what the organizer should check because of that formatting
}

func isFilled(cell string) bool { return strings.TrimSpace(cell) != "" }

func isIndented(cell string) bool { return strings.HasPrefix(cell, " ") }

// cell returns the text in a column, without the white space at its ends.
func (r row) cell(column int) string {
	if column >= len(r.cells) {
		return ""
	}
	return strings.TrimSpace(r.cells[column])
}

// filled returns the number of cells that are not blank.
func (r row) filled() (n int) {
	for _, cell := range r.cells {
		if isFilled(cell) {
			n++
		}
	}
	return n
}

func (r row) pick(columns []int) (cells []string) {
	for _, i := range columns {
		cells = append(cells, r.cell(i))
	}
	return cells
}

// add appends a row unless it is blank. Every row counts with the table's width, because it is read with that.
func (t *table) add(r row) error {
	if len(r.cells) > maxColumns {
		t.cropped = t.cropped || slices.ContainsFunc(r.cells[maxColumns:], isFilled)
		r.cells = slices.Clone(r.cells[:maxColumns])
	}
	if !slices.ContainsFunc(r.cells, isFilled) {
		return nil
	}

	t.rows = append(t.rows, r)
	t.width = max(t.width, len(r.cells))
	if limit := cmp.Or(t.maxCells, MaxNodes); len(t.rows)*t.width > limit {
		return fsm.Errorf(fsm.TooLarge, "the table has more than %d cells; split it", limit)
	}
	return nil
}

// convertTable adds a clue for each row.
func (b *builder) convertTable(t *table) error {
	if t.declaresHTML || t.hasHTML() {
		b.removeHTML(t)
	}

	d, err := b.layOut(t, clueVocabulary, "")
	if err != nil {
		return err
	}
	if !d.hasHeader && len(d.rows) > 0 {
		b.notes.add(wholeSource, "no header was recognized, so every row became a clue")
	}
	return b.addRows(d)
}

func (b *builder) addRows(d *detector) error {
	keys := d.with(RightOption)
	fromZero := len(keys) == 1 && countsFromZero(d.rows, d.with(Option), keys[0])
	if fromZero {
		b.notes.add(wholeSource, "the options were counted from 0, because a right one has that number")
	}

	// Templates number their rows in advance, and may fill in a time limit.
	var relevant []int
	for i, c := range d.columns {
		if (c.Meaning != Ignore && c.Meaning != TimeLimit) || c.Unsure {
			relevant = append(relevant, i)
		}
	}

	// A round may be named only in its first row, as in merged cells, or in a row of its own above that.
	rounds := firstOf(d.with(Round))
	namedOnce := len(d.where(rounds, func(c content) bool { return !c.isDense() && c.distinct() == len(c.cells) })) > 0
	round := ""

	for i, r := range d.rows {
		hasOwnText := func(column int) bool { return r.cell(column) != "" && !r.isRepeated(column) }
		switch text := strings.TrimSpace(strings.Join(r.cells, "")); {
		case d.repeatsHeader(r):
			b.notes.add(r.item, "not imported, because it repeats the header")
			continue
		case r.filled() == 1 && (namesRound(text) || slices.Contains(r.pick(rounds), text)):
			round = text
			continue
		case !slices.ContainsFunc(relevant, hasOwnText):
			if strings.ContainsFunc(text, unicode.IsLetter) {
				b.notes.add(r.item, "not imported, because it has no task")
			}
			continue
		}

		n := b.rowNode(r, d.columns)
		fields := groupFields(n.children, d.columns)
		if own := fields.one(Round); own == "" && round != "" {
			fields.replace(Round, round)
		} else if namedOnce {
			round = own
		}

		fields.guessed = fields.guessed || d.isShifted(r, slices.Max(relevant))
		fields.asTyped = true
		fields.fromZero = fromZero
		review := b.readFormatting(d, i, &fields)
		b.addRow(n, fields, r.item, Row{Line: r.line, Review: review})
		if err := b.ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// isShifted reports whether a delimiter in a text, as in "In Rome, who ruled?" without quotes, has split a cell at or
// before the last column that matters.
func (d *detector) isShifted(r row, last int) bool {
	affected := r.cells[:min(len(r.cells), last+2)]
	return d.exceedsHeader(r) && slices.ContainsFunc(affected, isIndented) && !slices.ContainsFunc(d.names, isIndented)
}

// namesRound reports whether a text is a heading such as "Round 2" or "Runde 2: Musik".
func namesRound(text string) bool {
	w := words(truncate(text, maxHeader))
	return len(w) > 1 && headerMeanings[w[0]] == Round && hasDigit(w[1]) && !isAsking(text)
}

// rowNode returns a node with a child for each column. Their number was limited by table.add.
func (b *builder) rowNode(r row, columns []Column) *node {
	n := &node{}
	for i, c := range columns {
		cell := &node{name: c.Header}
		if c.Header == "" {
			cell.label = message.New("column %d", i+1)
			cell.name = cell.label.Text
		}
		if i < len(r.cells) {
			cell.text = r.cells[i]
		}
		cell.ignored = b.options.Columns[c.Letter] == Ignore // the organizer knows
		n.children = append(n.children, cell)
	}
	return n
}
