package tables

import (
	"cmp"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/workbook"
)

const (
	// headerRows is the number of rows in which the header is looked for. Spreadsheets often have a title above it.
	headerRows = 10
	// previewRows is the number of rows in a preview, from which the organizer can choose the header.
	previewRows = 25
	// maxExample is the number of characters of Column.Example.
	maxExample = 60
)

// Table is the content of a CSV file or a sheet, without its blank rows.
type Table struct {
	Rows     []Row
	width    int  // of the longest row
	cropped  bool // it has values beyond MaxColumns
	MaxCells int  // 0 stands for MaxNodes

	declaresHTML bool // the file says that its cells are HTML

	sheets        []string // the names of all sheets of its workbook
	sheet         string
	hiddenColumns []int         // of a sheet
	withoutResult []cellAddress // the formulas of a sheet that have none
}

type cellAddress struct {
	row    decode.ItemName
	column int
}

// Row is a row of a table that is not blank.
type Row struct {
	Item  decode.ItemName // its name in notes
	Line  int             // its number in the source, from 1
	Cells []string

	markup []string // the cells before their HTML was removed, if the table declares HTML

	sheet workbook.Row    // the same row with its formatting, if it is from a workbook
	Doubt message.Message // what the organizer should check because of that formatting
}

func isIndented(cell string) bool { return strings.HasPrefix(cell, " ") }

// Cell returns the text in a column, without the white space at its ends.
func (r Row) Cell(column int) string {
	if column >= len(r.Cells) {
		return ""
	}
	return strings.TrimSpace(r.Cells[column])
}

// Filled returns the number of cells that are not blank.
func (r Row) Filled() (n int) {
	for _, cell := range r.Cells {
		if decode.IsFilled(cell) {
			n++
		}
	}
	return n
}

// Pick returns the texts in some columns.
func (r Row) Pick(columns []int) (cells []string) {
	for _, i := range columns {
		cells = append(cells, r.Cell(i))
	}
	return cells
}

// Add appends a row unless it is blank. Every row counts with the table's width, because it is read with that.
func (t *Table) Add(r Row) error {
	if len(r.Cells) > schema.MaxColumns {
		t.cropped = t.cropped || slices.ContainsFunc(r.Cells[schema.MaxColumns:], decode.IsFilled)
		r.Cells = slices.Clone(r.Cells[:schema.MaxColumns])
	}
	if !slices.ContainsFunc(r.Cells, decode.IsFilled) {
		return nil
	}

	t.Rows = append(t.Rows, r)
	t.width = max(t.width, len(r.Cells))
	if limit := cmp.Or(t.MaxCells, decode.MaxNodes); len(t.Rows)*t.width > limit {
		return fsm.Errorf(fsm.TooLarge, "the table has more than %d cells; split it", limit)
	}
	return nil
}
