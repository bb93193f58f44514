package importer

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"
)

// headerRows is the number of rows in which the header is looked for. Spreadsheets often have a title above it.
const headerRows = 10

// csv converts a table with a header and one clue per row (RFC 4180, with any usual delimiter).
func (b *builder) csv(text string) error {
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	delimiter, skipped := findHeader(text)
	if delimiter == 0 {
		return invalid("the file has no header with a column such as title, prompt, answer, lat or lon; %s", supported)
	}
	in := newCSVReader(text, delimiter)
	var header []string
	for i := 0; ; i++ {
		cells, err := in.Read()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return asInvalid(err)
		}
		line, _ := in.FieldPos(0)
		item := fmt.Sprintf("line %d", line)
		switch blank := !slices.ContainsFunc(cells, func(s string) bool { return strings.TrimSpace(s) != "" }); {
		case i == skipped:
			header = cells
		case blank, i == 0 && strings.HasPrefix(cells[0], "sep="): // Excel's declaration of the delimiter
		case i < skipped:
			b.notes.add(item, "not imported, because it is above the header")
		default:
			if err := b.csvRow(header, cells, item); err != nil {
				return err
			}
		}
	}
}

// newCSVReader accepts a quote inside a cell, as in 5" nail, only if the text is otherwise unreadable.
// A quote that is never closed then remains an error, and does not swallow the rows after it.
func newCSVReader(text string, delimiter rune) *csv.Reader {
	open := func() *csv.Reader {
		in := csv.NewReader(strings.NewReader(text))
		in.Comma = delimiter
		in.FieldsPerRecord = -1
		return in
	}
	in := open()
	bare := false
	for {
		_, err := in.Read()
		if parse, ok := err.(*csv.ParseError); ok && parse.Err == csv.ErrBareQuote {
			bare = true
		} else if err != nil {
			in = open()
			in.LazyQuotes = bare && err == io.EOF
			return in
		}
	}
}

// findHeader returns the delimiter and the row that yield the most known columns, or a zero delimiter.
func findHeader(text string) (delimiter rune, row int) {
	best := 0
	for _, d := range ",;\t|" {
		in := csv.NewReader(strings.NewReader(text[:min(len(text), 64<<10)]))
		in.Comma = d
		in.FieldsPerRecord = -1
		in.LazyQuotes = true
		for i := range headerRows {
			cells, _ := in.Read() // the caller reports errors
			known := len(slices.DeleteFunc(cells, func(s string) bool { return columnOf(s) == "" }))
			if known > best && (known > 1 || i == 0) { // one known word further down is likely a coincidence
				best = known
				delimiter = d
				row = i
			}
			if known > 1 {
				break
			}
		}
	}
	return delimiter, row
}

func (b *builder) csvRow(header, cells []string, item string) error {
	row := &node{}
	for i := range max(len(cells), len(header)) {
		cell, err := b.budget.add(row, fmt.Sprintf("column %d", i+1), 1)
		if err != nil {
			return err
		}
		if i < len(header) {
			cell.name = cmp.Or(clip(strings.TrimSpace(header[i]), 60), cell.name)
		}
		if i < len(cells) {
			cell.text = cells[i]
		}
	}
	r := newRecord(row.children)
	p := place{}
	c := b.newClue(row, r.one("id"), r.title(), item)
	b.applyRecord(c, &p, r)
	b.addPlace(c, p)
	b.notes.unread(row, "")
	return b.ctx.Err()
}
