package tables

import (
	"cmp"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/workbook"
)

// A workbook is a table whose formatting can change its meaning. A cell may hold 47.376912 and show 47.38: a position
// needs the first, and a team would type the second. So the columns are detected from the values, and those that
// people will read or type then get the shown texts.

const (
	WorkbookPart = "xl/workbook.xml"
	// maxSheets is the number of sheets in which a header is looked for.
	maxSheets = 10
)

// readAsShown are the meanings of the columns that get the shown texts.
var readAsShown = []schema.Meaning{
	schema.Prompt, schema.Title, schema.Answer, schema.Option, schema.WrongOption, schema.Solution, schema.Hint,
	schema.Round, schema.Tags, schema.Code,
	schema.TeamName, schema.MemberOf, schema.GivenName, schema.FamilyName, schema.Division, schema.Categories,
}

// ReadWorkbook returns the sheet with a name. Without a name, that is the first visible sheet that has a header, or
// else the sheet with the most rows.
func ReadWorkbook(b *decode.Reader, parts fs.FS, v Vocabulary, sheet string) (*Table, error) {
	file, err := workbook.Open(b.Ctx, parts, workbook.Limits{
		Bytes:   decode.MaxText,
		Values:  decode.MaxNodes,
		Depth:   decode.MaxDepth,
		Cells:   decode.MaxNodes,
		Columns: schema.MaxColumns,
	})
	if err != nil {
		return nil, err
	}

	names := file.SheetNames()
	if i := slices.Index(names, sheet); i >= 0 {
		return readSheet(b, file, i)
	} else if sheet != "" {
		return nil, decode.Invalid("%s must be one of %s", "sheet", decode.Named(strings.Join(names, ", ")))
	}

	chosen, chosenName := &Table{}, ""
	for i, name := range names[:min(len(names), maxSheets)] {
		t, err := readSheet(b, file, i)
		if err != nil {
			return nil, err
		}

		_, known := t.findHeader(v)
		if known > 1 || len(t.Rows) > len(chosen.Rows) {
			chosen, chosenName = t, name
		}
		if known > 1 {
			break
		}
	}

	for _, name := range names {
		if len(chosen.Rows) > 0 && name != chosenName {
			b.Notes.Add(decode.Named(name), "the sheet was not imported; only %s was", decode.Quote(chosenName))
		}
	}
	return chosen, nil
}

// readSheet returns the values of a sheet.
func readSheet(b *decode.Reader, file *workbook.File, index int) (*Table, error) {
	sheet, err := file.ReadSheet(b.Ctx, index)
	if err != nil {
		return nil, err
	}

	t := &Table{MaxCells: b.MaxCells, hiddenColumns: sheet.HiddenColumns, sheets: file.SheetNames()}
	t.sheet = t.sheets[index]
	for _, source := range sheet.Rows {
		r := Row{Item: message.New("row %d", source.Number), Line: source.Number, sheet: source}
		t.cropped = t.cropped || source.Cropped

		hasOwnText := false
		for column, cell := range source.Cells {
			if cell.NoResult {
				t.withoutResult = append(t.withoutResult, cellAddress{row: r.Item, column: column})
			}
			if decode.IsFilled(cell.Value) {
				r.Cells = append(r.Cells, make([]string, column-len(r.Cells))...)
				r.Cells = append(r.Cells, cell.Value)
				hasOwnText = hasOwnText || !cell.Repeated
			}
		}

		if !hasOwnText {
			continue
		}
		if err := t.Add(r); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// Formatted returns the cell of the sheet in a column. It is empty unless the row is from a workbook.
func (r Row) Formatted(column int) workbook.Cell {
	if column >= len(r.sheet.Cells) {
		return workbook.Cell{}
	}
	return r.sheet.Cells[column]
}

// IsRepeated reports whether the cell in a column is merged with the cell above it.
func (r Row) IsRepeated(column int) bool { return r.Formatted(column).Repeated }

// continuesHeader reports whether a row is the lower half of the header. "Question" may be merged over two rows, beside
// "Options" above "A" to "D".
func (r Row) continuesHeader(v Vocabulary) bool {
	for i := range r.Cells {
		if h := v.Parse(r.Cell(i)); r.IsRepeated(i) && h.Meaning != Unknown && h.Ordinal == 0 {
			return true
		}
	}
	return false
}

// applyFormatting gives the rows of a workbook their shown texts, once the meanings of the columns are known. It also
// notes what the organizer should check. Only the columns that are imported matter.
func applyFormatting(b *decode.Reader, t *Table, d *Layout) {
	isImported := func(column int) bool { return column < t.width && d.Columns[column].Meaning != schema.Ignore }
	for _, at := range t.withoutResult {
		if at.column >= t.width || isImported(at.column) {
			b.Notes.Add(at.row,
				"a formula without a result was left out; open the file in a spreadsheet program, and save it again")
		}
	}
	for _, i := range t.hiddenColumns {
		if isImported(i) && d.Columns[i].Example != "" && !d.Chosen[i] {
			d.Columns[i].Unsure = true
			b.Notes.Add(message.New("column %d", i+1), "was imported, although it is hidden in the spreadsheet")
		}
	}

	for i := range d.Rows {
		r := &d.Rows[i]
		if r.sheet.Hidden {
			r.Doubt = message.New("This row is hidden in the spreadsheet. Check that it should be imported.")
		}
		for column := range r.Cells {
			cell := r.Formatted(column)
			asShown := slices.Contains(readAsShown, d.Columns[column].Meaning)
			if asShown && cell.Shown != cell.Value {
				r.Cells[column] = cell.Shown
			}

			switch {
			case r.Doubt.Text != "":
			case cell.Struck && isImported(column):
				r.Doubt = message.New("This row has text that is struck out. Check what became of it.")
			case cell.Uncertain && asShown:
				r.Doubt = message.New("A date or a number may look different in the spreadsheet. Check it.")
			}
		}
	}
}

// boldOptions returns the numbers of the options that are bold, as a key such as "2" or "1,3". It is empty if all are.
func (r Row) boldOptions(columns []int) string {
	var numbers []string
	hasPlain := false
	for i, column := range columns {
		if r.Formatted(column).Bold {
			numbers = append(numbers, strconv.Itoa(i+1))
		} else if r.Cell(column) != "" {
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
func readFormatting(b *build.Builder, d *Layout, index int, fields *build.FieldSet) (review string) {
	r := d.Rows[index]
	if r.sheet.Cells == nil {
		return ""
	}

	// A question that is merged over several rows may have an option or a further answer in each.
	below := d.Rows[min(index+1, len(d.Rows)-1)]
	if slices.ContainsFunc(d.With(schema.Prompt), func(i int) bool { return r.IsRepeated(i) || below.IsRepeated(i) }) {
		b.Notes.Add(r.Item, "shares a merged task with another row; each row became a clue")
		review = document.ReviewUnclear
	}
	if r.Doubt.Text != "" {
		b.Notes.Add(r.Item, "%s", r.Doubt)
		review = document.ReviewUnclear
	}

	kind, _ := build.ParseQuestionType(cmp.Or(b.Options.Kind, fields.One(schema.Kind)))
	if slices.ContainsFunc(r.Pick(d.With(schema.Option, schema.WrongOption)), decode.IsFilled) {
		readFormattedChoice(b, d, r, fields)
	} else {
		acceptValues(d, r, fields, kind)
	}
	return review
}

// readFormattedChoice finds the right option of a row, if the texts alone do not show it.
func readFormattedChoice(b *build.Builder, d *Layout, r Row, fields *build.FieldSet) {
	// The answer 0.5 means the option that shows the same value as 1/2.
	options := d.byLabel(d.With(schema.Option))
	for i, column := range d.With(schema.Answer) {
		hasValue := func(option int) bool { return r.Formatted(option).Value == r.Formatted(column).Value }
		same := slices.IndexFunc(options, hasValue)
		if same >= 0 && !slices.Contains(r.Pick(options), r.Cell(column)) {
			fields.Cells[schema.Answer][i].Text = r.Cell(options[same])
		}
	}

	_, starred := build.CutMarks(r.Pick(options))
	hasKey := starred != nil || slices.ContainsFunc(r.Pick(d.With(schema.Answer, schema.RightOption)), decode.IsFilled)
	if key := r.boldOptions(options); key != "" && !hasKey {
		fields.Replace(schema.RightOption, key)
		fields.FromZero, fields.Guessed, fields.Settled = false, true, true
		b.Notes.Add(r.Item, "the bold option was taken for the right one")
	}
}

// acceptValues lets teams type the value of an answer as well as its shown text: 2.5 as well as $2.50.
func acceptValues(d *Layout, r Row, fields *build.FieldSet, kind build.QuestionType) {
	if kind != build.Unspecified && kind != build.TypedText && kind != build.TypedNumber {
		return
	}

	for i, column := range d.With(schema.Answer) {
		cell := r.Formatted(column)
		_, err := strconv.ParseFloat(cell.Shown, 64)
		switch {
		case cell.Shown == cell.Value:
		case kind == build.TypedNumber && err != nil: // such a clue cannot accept $2.50
			fields.Cells[schema.Answer][i].Text = cell.Value
			fields.Guessed = true
		default:
			fields.Cells[schema.Answer] = append(fields.Cells[schema.Answer],
				&decode.Node{Name: schema.Answer, Text: cell.Value})
		}
	}
}
