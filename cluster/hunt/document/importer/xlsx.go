package importer

import (
	"cmp"
	"io/fs"
	"math"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"cairn/fsm/message"
)

// An .xlsx file is a zip archive of XML parts (ECMA-376, part 1, section 18). They are read with the importer's own
// decoder and not with a library, so that the limits on text and values bound what a hostile file can cost.

const (
	workbookPart = "xl/workbook.xml"
	// maxSheets is the number of sheets in which a header is looked for.
	maxSheets = 10
)

// workbook is what the sheets of a file share.
type workbook struct {
	*builder
	parts fs.FS

	sheetParts map[string]string // by the id of their relationship
	strings    []string          // to which cells refer by index
	formats    []numberFormat    // by the index of a cell's style
	dayZero    time.Time         // of dates
}

// convertWorkbook converts a workbook with one clue per row.
func (b *builder) convertWorkbook(parts fs.FS) error {
	t, err := b.readWorkbook(parts, clueVocabulary)
	if err != nil {
		return err
	}
	if pictures, _ := fs.Glob(parts, "xl/media/*"); len(pictures) > 0 {
		b.notes.add(wholeSource, "the pictures in the spreadsheet were not imported; add them in the editor")
	}
	return b.convertTable(t)
}

// readWorkbook returns the first visible sheet that has a header, or else the one with the most rows.
func (b *builder) readWorkbook(parts fs.FS, v vocabulary) (*table, error) {
	w := &workbook{builder: b, parts: parts, sheetParts: map[string]string{}}
	root, err := w.decodePart(workbookPart)
	if err != nil {
		return nil, err
	}
	if err := w.readShared(root); err != nil {
		return nil, err
	}

	sheets := root.get("sheets").all("sheet")
	chosen := &table{}
	var chosenSheet *node
	for _, sheet := range sheets[:min(len(sheets), maxSheets)] {
		if state := sheet.str("state"); state != "" && state != "visible" {
			continue
		}
		t, err := w.readSheet(sheet)
		if err != nil {
			return nil, err
		}

		_, known := t.findHeader(v)
		if known > 1 || len(t.rows) > len(chosen.rows) {
			chosen = t
			chosenSheet = sheet
		}
		if known > 1 {
			break
		}
	}

	for _, sheet := range sheets {
		if sheet != chosenSheet {
			b.notes.add(named(sheet.str("name")),
				"the sheet was not imported; only %s was", quote(chosenSheet.str("name")))
		}
	}
	return chosen, nil
}

func (w *workbook) decodePart(name string) (*node, error) {
	f, err := w.parts.Open(name)
	if err != nil {
		return nil, invalid("the spreadsheet is incomplete, because it lacks %s; save it again", quote(name))
	}
	defer f.Close()

	data, err := w.budget.read(f)
	if err := cmp.Or(err, w.ctx.Err()); err != nil {
		return nil, err
	}
	return w.decodeXML(w.decodeText(data))
}

// readShared reads the parts that the workbook refers to, other than sheets.
func (w *workbook) readShared(root *node) error {
	// Day 1 is January 1, 1900, but the format takes that year for a leap year. Old Macs count from 1904.
	w.dayZero = time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	if mac := root.str("workbookPr", "date1904"); mac == "1" || mac == "true" {
		w.dayZero = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	}

	relationships, err := w.decodePart("xl/_rels/workbook.xml.rels")
	if err != nil {
		return err
	}
	for _, r := range relationships.all("Relationship") {
		name, absolute := strings.CutPrefix(r.str("Target"), "/")
		if !absolute {
			name = path.Join("xl", name)
		}

		kind := path.Base(r.str("Type"))
		if kind == "worksheet" {
			w.sheetParts[r.str("Id")] = name
		}
		// Some writers list a part that they leave out because it would be empty.
		if _, err := fs.Stat(w.parts, name); err != nil || (kind != "sharedStrings" && kind != "styles") {
			continue
		}

		part, err := w.decodePart(name)
		if err != nil {
			return err
		}
		for _, item := range part.all("si") {
			w.strings = append(w.strings, richText(item))
		}
		w.formats = append(w.formats, numberFormats(part)...)
	}
	return nil
}

// readSheet returns the values of a sheet. One that has only a chart is empty.
func (w *workbook) readSheet(sheet *node) (*table, error) {
	t := &table{maxCells: w.maxCells}
	name := w.sheetParts[sheet.str("id")]
	if name == "" {
		return t, nil
	}
	root, err := w.decodePart(name)
	if err != nil {
		return nil, err
	}

	// Empty rows and cells are left out of the file. One that does not state its position follows the previous one.
	rowNumber := 0
	for _, n := range root.get("sheetData").all("row") {
		stated, _ := strconv.Atoi(n.str("r"))
		rowNumber = cmp.Or(stated, rowNumber+1)
		r := row{item: message.New("row %d", rowNumber), line: rowNumber}

		column := -1
		for _, cell := range n.all("c") {
			column++
			if stated := columnIndex(strings.TrimRight(cell.str("r"), "0123456789")); stated >= 0 {
				column = stated
			}

			// Any number of cells can refer to one long text, so it is charged each time that it is used.
			text, problem := w.value(cell)
			if err := w.budget.spend(len(text)); err != nil {
				return nil, err
			}
			if problem != "" {
				t.notes = append(t.notes, cellNote{row: r.item, column: column, text: problem})
			}

			if isFilled(text) {
				at := min(column, maxColumns) // enough for add to notice a cell beyond the limit
				r.cells = append(r.cells, make([]string, max(at+1-len(r.cells), 0))...)
				r.cells[at] = text
			}
		}
		if err := t.add(r); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// value returns the text of a cell, and a note on it if it may not be what the spreadsheet shows.
func (w *workbook) value(cell *node) (text, problem string) {
	stored := cell.raw("v")
	switch kind := cell.str("t"); {
	case kind == "inlineStr":
		return richText(cell.get("is")), ""
	case kind == "e", stored == "" && kind != "str" && cell.peek("f") != nil:
		return "", "a formula without a result was left out; open the file in a spreadsheet program, and save it again"
	case kind == "s":
		return element(w.strings, stored), ""
	case kind == "b" && stored == "1":
		return "TRUE", ""
	case kind == "b":
		return "FALSE", ""
	case kind != "" && kind != "n":
		return unescapeText(stored), ""
	}

	value, ok := number(stored)
	if !ok {
		return stored, ""
	}
	return element(w.formats, cell.str("s")).format(value, w.dayZero)
}

// element returns the element of a list at an index in decimal, or else the zero value.
func element[T any](list []T, index string) (value T) {
	if i, err := strconv.Atoi(strings.TrimSpace(index)); err == nil && i >= 0 && i < len(list) {
		return list[i]
	}
	return value
}

// richText joins the differently formatted runs of a text. It leaves out the element rPh, in which Excel keeps the
// keys that were typed for Japanese words.
func richText(item *node) string {
	var text strings.Builder
	text.WriteString(item.raw("t"))
	for _, run := range item.all("r") {
		text.WriteString(run.raw("t"))
	}
	return unescapeText(text.String())
}

// escapedCharacter matches how a character that XML cannot hold is stored, such as the carriage return _x000D_.
var escapedCharacter = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

func unescapeText(s string) string {
	return escapedCharacter.ReplaceAllStringFunc(s, func(match string) string {
		c, _ := strconv.ParseUint(match[2:6], 16, 16)
		return string(rune(c))
	})
}

// numberFormat is the part of a cell's format that changes what its number means to a reader. Rounding is ignored,
// because a position that is shown as 47.38 must keep its digits.
type numberFormat struct {
	date, time bool
	percent    bool
	fraction   bool
	digits     int // of a format that has only zeros, such as that of the lock code 0042
}

// builtInFormats has examples of the formats that files refer to only by id (section 18.8.30). Those from 27 to 36
// and from 50 to 58 are the dates of East Asian versions.
var builtInFormats = []struct {
	first, last int
	code        string
}{
	{9, 10, "0%"},
	{12, 13, "?/?"},
	{14, 17, "d"},
	{18, 21, "h"},
	{22, 22, "d h"},
	{27, 31, "d"},
	{32, 33, "h"},
	{34, 36, "d"},
	{45, 47, "h"},
	{50, 58, "d"},
}

// numberFormats returns the format of each style in a part.
func numberFormats(styles *node) (formats []numberFormat) {
	byID := map[string]numberFormat{}
	for _, f := range builtInFormats {
		for id := f.first; id <= f.last; id++ {
			byID[strconv.Itoa(id)] = parseNumberFormat(f.code)
		}
	}
	for _, f := range styles.get("numFmts").all("numFmt") {
		byID[f.str("numFmtId")] = parseNumberFormat(f.str("formatCode"))
	}

	for _, style := range styles.get("cellXfs").all("xf") {
		formats = append(formats, byID[style.str("numFmtId")])
	}
	return formats
}

// formatLiteral matches what is not a placeholder in a format: text, padding, a color or a currency.
var formatLiteral = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]`)

// maxDigits limits the zeros that a format adds to a number.
const maxDigits = 20

func parseNumberFormat(code string) numberFormat {
	code = strings.ToLower(formatLiteral.ReplaceAllString(code, ""))
	f := numberFormat{
		date:     strings.ContainsAny(code, "dy"),
		time:     strings.ContainsAny(code, "hs"),
		percent:  strings.Contains(code, "%"),
		fraction: strings.Contains(code, "?/"),
	}
	if strings.Trim(code, "0") == "" {
		f.digits = min(len(code), maxDigits)
	}
	return f
}

const dateNote = "a cell holds a date or a time, which may be written differently now; check it"

// format returns a number as a person would type it, and a note if that is uncertain.
func (f numberFormat) format(value float64, dayZero time.Time) (text, problem string) {
	const maxDay = 100_000 // a time.Duration holds no more
	switch {
	case (f.date || f.time) && value >= 0 && value < maxDay:
		var layout []string
		if f.date {
			layout = append(layout, time.DateOnly)
		}
		if f.time {
			layout = append(layout, time.TimeOnly)
		}
		seconds := time.Duration(math.Round(value*24*60*60)) * time.Second
		text = strings.TrimSuffix(dayZero.Add(seconds).Format(strings.Join(layout, " ")), ":00")
		return text, dateNote
	case f.percent:
		return decimal(value*100) + "%", ""
	case f.fraction && value != math.Trunc(value):
		return decimal(value), "a fraction became a decimal number; check it"
	}

	text = decimal(value)
	if value >= 0 && value == math.Trunc(value) {
		text = strings.Repeat("0", max(f.digits-len(text), 0)) + text
	}
	return text, ""
}

// decimal formats a number with the 15 significant digits that spreadsheets show. They store 1.1 as 1.1000000000000001.
func decimal(value float64) string {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(value, 'g', 15, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
