package importer

import (
	"encoding/csv"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"

	"cairn/fsm/message"
)

// convertCSV converts a table with one clue per row (RFC 4180, with any usual delimiter).
func (b *builder) convertCSV(text string) error {
	// encoding/csv does not accept a lone carriage return as the end of a line.
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	delimiter, _ := findDelimiter(text)
	if delimiter == 0 {
		return invalid("the file has no header with a column such as title, prompt, answer, lat or lon; %s", supported)
	}

	var t table
	for in := newCSVReader(text, delimiter); ; {
		cells, err := in.Read()
		if err == io.EOF {
			return b.convertTable(&t)
		} else if err != nil {
			return asInvalid(err)
		}

		line, _ := in.FieldPos(0)
		if line == 1 && strings.HasPrefix(cells[0], "sep=") { // Excel's declaration of the delimiter
			continue
		}
		if err := t.add(row{message.New("line %d", line), cells}); err != nil {
			return err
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

// findDelimiter returns the delimiter that yields the most known columns, and their number. Without any, it is one
// that gives the first rows the same number of cells, or else zero.
func findDelimiter(text string) (delimiter rune, known int) {
	for _, d := range ",;\t|" {
		in := csv.NewReader(strings.NewReader(text[:min(len(text), 64<<10)]))
		in.Comma = d
		in.FieldsPerRecord = -1
		in.LazyQuotes = true

		var start table
		for range headerRows {
			cells, _ := in.Read()            // the caller reports errors
			_ = start.add(row{cells: cells}) // so few rows are within the limit
		}

		ragged := slices.ContainsFunc(start.rows, func(r row) bool { return len(r.cells) != start.width })
		regular := len(start.rows) > 1 && start.width > 1 && !ragged
		if _, n := start.findHeader(); n > known || delimiter == 0 && regular {
			delimiter = d
			known = n
		}
	}
	return delimiter, known
}

// legacyTableEncoding returns the encoding in which Excel saves CSV on a Japanese or an Arabic computer, if the
// file's header makes more sense in it than in Windows-1252. Otherwise it returns nil.
func legacyTableEncoding(data []byte) (best encoding.Encoding) {
	knownColumns := func(e encoding.Encoding) int {
		start, _ := e.NewDecoder().Bytes(data[:min(len(data), 4<<10)]) // it replaces what it cannot read
		_, known := findDelimiter(string(start))
		return known
	}

	most := knownColumns(charmap.Windows1252)
	for _, e := range []encoding.Encoding{japanese.ShiftJIS, charmap.Windows1256} {
		if known := knownColumns(e); known > most {
			best = e
			most = known
		}
	}
	return best
}
