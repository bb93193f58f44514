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

// convertCSV converts a table with a header and one clue per row (RFC 4180, with any usual delimiter).
func (b *builder) convertCSV(text string) error {
	// encoding/csv does not accept a lone carriage return as the end of a line.
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	delimiter, headerRow := findHeader(text)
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
		blank := !slices.ContainsFunc(cells, func(s string) bool { return strings.TrimSpace(s) != "" })
		switch {
		case i == headerRow:
			header = cells
		case blank, i == 0 && strings.HasPrefix(cells[0], "sep="): // Excel's declaration of the delimiter
		case i < headerRow:
			b.notes.add(item, "not imported, because it is above the header")
		default:
			if err := b.addCSVRow(header, cells, item); err != nil {
				return err
			}
		}
	}
}

// newCSVReader returns a reader of text. A cell may contain a bare quote, as in 5" nail, which only a lazy reader
// accepts. But a lazy reader also lets a quote that is never closed swallow the rows after it. The reader is therefore
// lazy only if a trial finds bare quotes and no other error.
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

func (b *builder) addCSVRow(header, cells []string, item string) error {
	row := &node{}
	for i := range max(len(cells), len(header)) {
		cell, err := b.budget.add(row, fmt.Sprintf("column %d", i+1), 1)
		if err != nil {
			return err
		}
		if i < len(header) {
			cell.name = cmp.Or(truncate(strings.TrimSpace(header[i]), 60), cell.name)
		}
		if i < len(cells) {
			cell.text = cells[i]
		}
	}

	r := newFieldSet(row.children)
	p := place{}
	c := b.newClue(row, r.one("id"), r.title(), item)
	b.applyFields(c, &p, r)
	b.addPlace(c, p)
	b.notes.unread(row, "")
	return b.ctx.Err()
}
