package importer

import (
	"cmp"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/workbook"
	"cairn/fsm/message"
)

// A workbook is a table whose formatting can change its meaning. A cell may hold 47.376912 and show 47.38: a position
// needs the first, and a team would type the second. So the columns are detected from the values, and those that
// people will read or type then get the shown texts.

const (
	workbookPart = "xl/workbook.xml"
	// maxSheets is the number of sheets in which a header is looked for.
	maxSheets = 10
)

// readAsShown are the meanings of the columns that get the shown texts.
var readAsShown = []Meaning{
	Prompt, Title, Answer, Option, WrongOption, Solution, Hint, Round, Tags, Code,
	TeamName, GivenName, FamilyName, Division, Categories,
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
	file, err := workbook.Open(b.ctx, parts, workbook.Limits{
		Bytes:   MaxText,
		Values:  MaxNodes,
		Depth:   MaxDepth,
		Cells:   MaxNodes,
		Columns: maxColumns,
	})
	if err != nil {
		return nil, err
	}

	names := file.SheetNames()
	chosen, chosenName := &table{}, ""
	for i, name := range names[:min(len(names), maxSheets)] {
		t, err := b.readSheet(file, i)
		if err != nil {
			return nil, err
		}

		_, known := t.findHeader(v)
		if known > 1 || len(t.rows) > len(chosen.rows) {
			chosen, chosenName = t, name
		}
		if known > 1 {
			break
		}
	}

	for _, name := range names {
		if len(chosen.rows) > 0 && name != chosenName {
			b.notes.add(named(name), "the sheet was not imported; only %s was", quote(chosenName))
		}
	}
	return chosen, nil
}

// readSheet returns the values of a sheet.
func (b *builder) readSheet(file *workbook.File, index int) (*table, error) {
	sheet, err := file.ReadSheet(b.ctx, index)
	if err != nil {
		return nil, err
	}

	t := &table{maxCells: b.maxCells, hiddenColumns: sheet.HiddenColumns}
	for _, source := range sheet.Rows {
		r := row{item: message.New("row %d", source.Number), line: source.Number, sheet: source}
		t.cropped = t.cropped || source.Cropped

		hasOwnText := false
		for column, cell := range source.Cells {
			if cell.NoResult {
				t.withoutResult = append(t.withoutResult, cellAddress{row: r.item, column: column})
			}
			if isFilled(cell.Value) {
				r.cells = append(r.cells, make([]string, column-len(r.cells))...)
				r.cells = append(r.cells, cell.Value)
				hasOwnText = hasOwnText || !cell.Repeated
			}
		}

		if !hasOwnText {
			continue
		}
		if err := t.add(r); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// formatted returns the cell of the sheet in a column. It is empty unless the row is from a workbook.
func (r row) formatted(column int) workbook.Cell {
	if column >= len(r.sheet.Cells) {
		return workbook.Cell{}
	}
	return r.sheet.Cells[column]
}

// isRepeated reports whether the cell in a column is merged with the cell above it.
func (r row) isRepeated(column int) bool { return r.formatted(column).Repeated }

// continuesHeader reports whether a row is the lower half of the header. "Question" may be merged over two rows, beside
// "Options" above "A" to "D".
func (r row) continuesHeader(v vocabulary) bool {
	for i := range r.cells {
		if h := v.parse(r.cell(i)); r.isRepeated(i) && h.meaning != unknown && h.ordinal == 0 {
			return true
		}
	}
	return false
}

// applyFormatting gives the rows of a workbook their shown texts, once the meanings of the columns are known. It also
// notes what the organizer should check. Only the columns that are imported matter.
func (b *builder) applyFormatting(t *table, d *detector) {
	isImported := func(column int) bool { return column < t.width && d.columns[column].Meaning != Ignore }
	for _, at := range t.withoutResult {
		if at.column >= t.width || isImported(at.column) {
			b.notes.add(at.row,
				"a formula without a result was left out; open the file in a spreadsheet program, and save it again")
		}
	}
	for _, i := range t.hiddenColumns {
		if isImported(i) && d.columns[i].Example != "" && !d.chosen[i] {
			d.columns[i].Unsure = true
			b.notes.add(message.New("column %d", i+1), "was imported, although it is hidden in the spreadsheet")
		}
	}

	for i := range d.rows {
		r := &d.rows[i]
		if r.sheet.Hidden {
			r.doubt = message.New("This row is hidden in the spreadsheet. Check that it should be imported.")
		}
		for column := range r.cells {
			cell := r.formatted(column)
			asShown := slices.Contains(readAsShown, d.columns[column].Meaning)
			if asShown && cell.Shown != cell.Value {
				r.cells[column] = cell.Shown
			}

			switch {
			case r.doubt.Text != "":
			case cell.Struck && isImported(column):
				r.doubt = message.New("This row has text that is struck out. Check what became of it.")
			case cell.Uncertain && asShown:
				r.doubt = message.New("A date or a number may look different in the spreadsheet. Check it.")
			}
		}
	}
}

// boldOptions returns the numbers of the options that are bold, as a key such as "2" or "1,3". It is empty if all are.
func (r row) boldOptions(columns []int) string {
	var numbers []string
	hasPlain := false
	for i, column := range columns {
		if r.formatted(column).Bold {
			numbers = append(numbers, strconv.Itoa(i+1))
		} else if r.cell(column) != "" {
			hasPlain = true
		}
	}
	if !hasPlain {
		return ""
	}
	return strings.Join(numbers, ",")
}

// readFormatting adds to the fields of a row what only its formatting says. It returns a reason to review its clue, or
// "". index is that of the row in d.rows.
func (b *builder) readFormatting(d *detector, index int, fields *fieldSet) (review string) {
	r := d.rows[index]
	if r.sheet.Cells == nil {
		return ""
	}

	// A question that is merged over several rows may have an option or a further answer in each.
	below := d.rows[min(index+1, len(d.rows)-1)]
	if slices.ContainsFunc(d.with(Prompt), func(i int) bool { return r.isRepeated(i) || below.isRepeated(i) }) {
		b.notes.add(r.item, "shares a merged task with another row; each row became a clue")
		review = document.ReviewUnclear
	}
	if r.doubt.Text != "" {
		b.notes.add(r.item, "%s", r.doubt)
		review = document.ReviewUnclear
	}

	kind, _ := parseQuestionType(cmp.Or(b.options.Kind, fields.one(Kind)))
	if slices.ContainsFunc(r.pick(d.with(Option, WrongOption)), isFilled) {
		b.readFormattedChoice(d, r, fields)
	} else {
		acceptValues(d, r, fields, kind)
	}
	return review
}

// readFormattedChoice finds the right option of a row, if the texts alone do not show it.
func (b *builder) readFormattedChoice(d *detector, r row, fields *fieldSet) {
	// The answer 0.5 means the option that shows the same value as 1/2.
	options := d.with(Option)
	for i, column := range d.with(Answer) {
		hasValue := func(option int) bool { return r.formatted(option).Value == r.formatted(column).Value }
		same := slices.IndexFunc(options, hasValue)
		if same >= 0 && !slices.Contains(r.pick(options), r.cell(column)) {
			fields.cells[Answer][i].text = r.cell(options[same])
		}
	}

	_, starred := cutMarks(r.pick(options))
	hasKey := starred != nil || slices.ContainsFunc(r.pick(d.with(Answer, RightOption)), isFilled)
	if key := r.boldOptions(options); key != "" && !hasKey {
		fields.replace(RightOption, key)
		fields.fromZero, fields.guessed = false, true
		b.notes.add(r.item, "the bold option was taken for the right one")
	}
}

// acceptValues lets teams type the value of an answer as well as its shown text: 2.5 as well as $2.50.
func acceptValues(d *detector, r row, fields *fieldSet, kind questionType) {
	if kind != unspecified && kind != typedText && kind != typedNumber {
		return
	}

	for i, column := range d.with(Answer) {
		cell := r.formatted(column)
		_, err := strconv.ParseFloat(cell.Shown, 64)
		switch {
		case cell.Shown == cell.Value:
		case kind == typedNumber && err != nil: // such a clue cannot accept $2.50
			fields.cells[Answer][i].text = cell.Value
			fields.guessed = true
		default:
			fields.cells[Answer] = append(fields.cells[Answer], &node{name: Answer, text: cell.Value})
		}
	}
}
