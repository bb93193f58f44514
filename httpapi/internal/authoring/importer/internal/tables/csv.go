package tables

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// ReadCSV splits text into cells, as in RFC 4180 but with any usual delimiter. Without one, each line is a cell.
func ReadCSV(b *decode.Reader, text string, v Vocabulary) (*Table, error) {
	in, declared := openCSV(text)
	if in.delimiter == "" {
		in.delimiter, _ = FindDelimiter(in.text, v)
	}
	if in.delimiter == "" {
		in.delimiter = "\t"
	}
	in.singleQuotes = usesSingleQuotes(*in)

	t := &Table{MaxCells: b.MaxCells, declaresHTML: declared.html}
	for in.text != "" {
		line := in.line
		cells, err := in.next()
		if err != nil {
			return nil, err
		}

		for i := range cells {
			if slices.Contains(declared.internal, i) {
				cells[i] = ""
			}
		}
		if err := t.Add(Row{Item: message.New("line %d", line), Line: line, Cells: cells}); err != nil {
			return nil, err
		}
	}
	return t, b.Ctx.Err()
}

// csvReader splits delimited text into rows.
//
// Package encoding/csv does not suit what people type and paste. Its strict mode rejects `5" nail` and `"A" Team`, and
// in its lazy mode a cell that merely begins with a quote swallows the rows after it.
type csvReader struct {
	text      string // what is left
	line      int    // at which text begins
	delimiter string

	singleQuotes bool // they enclose cells, as double quotes do in other files
}

// usesSingleQuotes reports whether a file encloses cells as in 'Red, or blue?'. An apostrophe is usually text, so the
// file must show it: only then are its rows equally long, or all cells of its first row are enclosed.
func usesSingleQuotes(in csvReader) bool {
	plain := in.firstRows()
	in.singleQuotes = true
	quoted := in.firstRows()
	if len(plain) == 0 || len(quoted) != len(plain) || isRagged(quoted) || len(quoted[0].Cells) < 2 {
		return false
	}

	isOpen := func(cell string) bool { return !strings.HasPrefix(cell, "'") || !strings.HasSuffix(cell, "'") }
	return isRagged(plain) || !slices.ContainsFunc(plain[0].Cells, isOpen)
}

// sampledRows is the number of rows by which the delimiter and the quotes of a file are judged.
const sampledRows = 30

// firstRows returns the first rows that are not blank, without consuming them.
func (in *csvReader) firstRows() []Row {
	ahead := *in
	ahead.text = in.text[:min(len(in.text), 64<<10)]

	var start Table
	for ahead.text != "" && len(start.Rows) < sampledRows {
		cells, err := ahead.next()
		if err != nil { // ReadCSV reports it
			break
		}
		_ = start.Add(Row{Cells: cells}) // so few rows are within the limit
	}
	return start.Rows
}

func isRagged(rows []Row) bool {
	return slices.ContainsFunc(rows, func(r Row) bool { return len(r.Cells) != len(rows[0].Cells) })
}

// next consumes one row. Quotes have their meaning only around a whole cell, and are text anywhere else.
func (in *csvReader) next() ([]string, error) {
	before := *in
	cells, quotes, err := in.split(true)

	// A line with a stray quote was written without quoting, so all of its quotes are text. That is unless some of them
	// enclose a delimiter or a line break, as in `"Red, or blue?",5" nail`.
	if quotes.stray && !quotes.needed {
		*in = before
		cells, _, err = in.split(false)
	}
	return cells, err
}

// quoteUse says what the quotes of a row are.
type quoteUse struct {
	stray  bool // one is not around a whole cell
	needed bool // a pair encloses a delimiter or a line break
}

func (in *csvReader) split(unquote bool) (cells []string, quotes quoteUse, _ error) {
	quote := `"`
	if in.singleQuotes {
		quote = "'"
	}

	rowIsQuoted := strings.HasPrefix(in.text, quote)
	mustClose := !in.singleQuotes && in.delimiter != "\t" // tabs are often unquoted
	for {
		// In `"Sky?", "blue"` the blank is no part of the cell, but in `a, "The Owls"` the quotes may be.
		start := strings.TrimPrefix(in.text, " ")
		cell, rest, closed := cutQuoted(start, quote)
		indented := len(start) < len(in.text)
		endsCell := rest == "" || rest[0] == '\n' || strings.HasPrefix(rest, in.delimiter)
		needed := strings.ContainsAny(cell, in.delimiter+"\n")

		switch {
		case unquote && closed && endsCell && (!indented || rowIsQuoted || needed):
			quotes.needed = quotes.needed || needed
			in.line += strings.Count(cell, "\n")
		case unquote && !closed && strings.HasPrefix(in.text, `"`) && mustClose:
			return nil, quotes, decode.Invalid("line %d has a quotation mark that is never closed; "+
				"enclose the cell in quotation marks, and double those inside it", in.line)
		default:
			end := strings.IndexAny(in.text, in.delimiter+"\n")
			if end < 0 {
				end = len(in.text)
			}
			cell, rest = in.text[:end], in.text[end:]
			quotes.stray = quotes.stray || (!in.singleQuotes && strings.Contains(cell, `"`))
		}

		// One filled cell beyond the limit is enough for table.add to notice.
		if len(cells) < schema.MaxColumns || (len(cells) == schema.MaxColumns && decode.IsFilled(cell)) {
			cells = append(cells, cell)
		}

		var more bool
		if in.text, more = strings.CutPrefix(rest, in.delimiter); !more {
			in.text = strings.TrimPrefix(rest, "\n")
			in.line++
			return cells, quotes, nil
		}
	}
}

// cutQuoted returns the content of the quotation with which a text begins, and what follows it.
func cutQuoted(text, quote string) (content, rest string, found bool) {
	if !strings.HasPrefix(text, quote) {
		return "", text, false
	}
	for i := 1; ; i++ { // the step skips the second quote of a pair
		n := strings.Index(text[i:], quote)
		if n < 0 {
			return "", text, false
		}
		i += n + 1
		if !strings.HasPrefix(text[i:], quote) {
			return strings.ReplaceAll(text[1:i-1], quote+quote, quote), text[i:], true
		}
	}
}

var (
	// ExcelDelimiter matches the first line with which a file declares its delimiter to Excel.
	ExcelDelimiter = lazyregexp.New(`^"?(?i:sep)=([^\n"])"?[\t,;]*\n`)
	// AnkiSetting matches one of the lines with which Anki begins an export, such as "#separator:tab".
	AnkiSetting = lazyregexp.New(`^#(separator|html|tags|deck|notetype|\w+ column|if matches):(.*)\n`)

	ankiDelimiters = map[string]string{"tab": "\t", "comma": ",", "semicolon": ";", "pipe": "|", "colon": ":"}
)

// preamble is what the first lines of a file declare about its cells.
type preamble struct {
	html     bool
	internal []int // the columns in which Anki keeps the ids, types, decks and tags of its cards
}

// openCSV returns a reader of the rows after the preamble. Its delimiter is empty unless the preamble declares one.
func openCSV(text string) (in *csvReader, p preamble) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if !strings.Contains(text, "\n") { // old Macs end a line with a carriage return
		text = strings.ReplaceAll(text, "\r", "\n")
	}

	in = &csvReader{text: strings.TrimSuffix(text, "\r"), line: 1}
	if m := ExcelDelimiter.FindStringSubmatch(in.text); m != nil {
		return &csvReader{text: in.text[len(m[0]):], line: 2, delimiter: m[1]}, p
	}

	for m := AnkiSetting.FindStringSubmatch(in.text); m != nil; m = AnkiSetting.FindStringSubmatch(in.text) {
		in.text = in.text[len(m[0]):]
		in.line++

		value := strings.ToLower(strings.TrimSpace(m[2]))
		column, _ := strconv.Atoi(value)
		switch {
		case m[1] == "separator" && utf8.RuneCountInString(value) == 1:
			in.delimiter = value
		case m[1] == "separator":
			in.delimiter = ankiDelimiters[value]
		case m[1] == "html":
			p.html = value == "true"
		case column > 0 && len(p.internal) < schema.MaxColumns:
			p.internal = append(p.internal, column-1)
		}
	}
	in.text = strings.TrimPrefix(in.text, "#columns:")
	return in, p
}

// UnwrapRows repairs a file that Excel has opened with the wrong delimiter and saved again, so that each row is one
// quoted cell: `"Question,Answer"`. It returns any other text unchanged.
func UnwrapRows(text string, v Vocabulary) string {
	header, rest, isQuoted := cutQuoted(text, `"`)
	if !isQuoted || strings.IndexAny(rest, "\r\n") != 0 {
		return text
	}
	if _, known := FindDelimiter(header, v); known < 2 {
		return text
	}

	var rows strings.Builder
	in, _ := openCSV(text)
	for in.delimiter = "\t"; in.text != ""; {
		cells, err := in.next()
		if err != nil || len(cells) > 1 {
			return text
		}
		rows.WriteString(cells[0] + "\n")
	}
	return rows.String()
}

// FindDelimiter returns the delimiter that yields the header with the most known names, and their number. Without such
// a header it is the first that divides most rows, or else empty.
func FindDelimiter(text string, v Vocabulary) (delimiter string, known int) {
	divided := false // the best header so far has several cells
	for _, d := range []string{"\t", ";", ",", "|"} {
		in, _ := openCSV(text[:min(len(text), 64<<10)])
		in.delimiter = d
		start := Table{Rows: in.firstRows()}

		// A header with one name is not divided by anything, so "Stone, Ada" below "Name" is one cell.
		header, n := start.findHeader(v)
		isBetter := n > known || (n == known && !divided)
		switch {
		case n > 1 && header == 0: // no later row can be a better one
			return d, n
		case n > 0 && len(start.Rows[header].Cells) > 1 && isBetter:
			delimiter, known, divided = d, n, true
		case n > known:
			delimiter, known = "\t", n
		case delimiter == "" && divides(d, start.Rows):
			delimiter = d
		}
	}
	return delimiter, known
}

// divides reports whether a delimiter separates cells in most rows, and is not just their punctuation. People type a
// blank after a comma or a semicolon, as in "Salt, Pepper", and programs do not.
func divides(delimiter string, rows []Row) bool {
	// A class, a number or an email address is no part of a name, as in "Ada Stone, 5a".
	isOwnCell := func(cell string) bool {
		return !isIndented(cell) || schema.ClassCode.MatchString(cell[1:]) || decode.IsFigure(cell[1:]) ||
			strings.Contains(cell, "@")
	}

	divided := 0
	withoutBlank := 0
	for _, r := range rows {
		if len(r.Cells) < 2 {
			continue
		}
		divided++
		if slices.ContainsFunc(r.Cells[1:], isOwnCell) || strings.HasSuffix(r.Cells[0], "?") {
			withoutBlank++
		}
	}

	switch {
	case divided == 0:
		return false
	case delimiter == "\t":
		return 2*divided >= len(rows)
	case delimiter == "|":
		return 3*divided >= 2*len(rows)
	}
	isGrid := len(rows) > 1 && !isRagged(rows) && (len(rows[0].Cells) > 2 || delimiter == ";")
	return isGrid || 3*withoutBlank >= 2*len(rows)
}
