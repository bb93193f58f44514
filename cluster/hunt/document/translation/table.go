package translation

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/plaintext"
	"cairn/cluster/hunt/spreadsheet"
	"cairn/cluster/worker"
	"cairn/fsm"
)

const (
	byteOrderMark = "\ufeff" // without it, Excel does not read UTF-8
	keyColumn     = "key"
	statusColumn  = "status"
)

var errNoLanguages = fsm.Errorf(fsm.Conflict,
	"the hunt lists no languages; first add the one that it is written in, and those to translate it into")

// Export returns a CSV file (RFC 4180) with a row for each text and text answer, and a column for each
// language. If there are Issues, a last column marks them, as in "outdated: en fr". The error is Conflict
// if the hunt has no languages.
func Export(d *document.Document, delimiter rune) ([]byte, error) {
	if len(d.Languages) == 0 {
		return nil, errNoLanguages
	}

	keys := d.TextKeys()
	out := bytes.NewBufferString(byteOrderMark)
	w := csv.NewWriter(out)
	w.Comma = delimiter
	w.UseCRLF = true

	issues := map[string][]Issue{}
	for _, issue := range Issues(d) {
		issues[issue.Path] = append(issues[issue.Path], issue)
	}
	header := append([]string{keyColumn}, d.Languages...)
	if len(issues) > 0 {
		header = append(header, statusColumn)
	}
	_ = w.Write(header) // w.Error reports a failure

	for _, t := range d.Texts() {
		row := []string{keys[t.Path]}
		for _, code := range d.Languages {
			row = append(row, spreadsheet.Escape(t.In(code), delimiter))
		}
		if len(issues) > 0 {
			row = append(row, statusOf(issues[t.Path]))
		}
		_ = w.Write(row)
	}
	w.Flush()
	return out.Bytes(), w.Error()
}

// statusOf returns the cell that marks the issues of one text. It has no character that separates cells.
func statusOf(issues []Issue) string {
	var outdated, missing, marks []string
	for _, issue := range issues {
		if issue.OutdatedID != "" {
			outdated = append(outdated, issue.Language)
		} else {
			missing = append(missing, issue.Language)
		}
	}

	if len(outdated) > 0 {
		marks = append(marks, "outdated: "+strings.Join(outdated, " "))
	}
	if len(missing) > 0 {
		marks = append(marks, "missing: "+strings.Join(missing, " "))
	}
	return strings.Join(marks, " / ")
}

// maxRowWarnings limits the warnings of an import. Further warnings are dropped.
const maxRowWarnings = 100

// Imported is the result of Import.
type Imported struct {
	JSON     []byte       // the document with the translations; not yet validated
	Changed  int          // translations that were added, replaced or confirmed
	Warnings []RowWarning // at most 100
}

// RowWarning is about a row whose original text the hunt does not have.
type RowWarning struct {
	Row     int // from 1
	Skipped bool
	Detail  string
}

// Import adds the translations in a file of Export to a copy of the document. Columns may be separated by
// commas, semicolons or tabs. A new column adds its language, and an empty cell changes nothing. A row that
// has the current original confirms the outdated translations that its status no longer lists.
//
// It replaces no text in the default language, because the hunt may have been edited since the export, and because
// spreadsheets rewrite answers such as 007 and 1/2. The error is Invalid, Unavailable if ctx ends, or that of
// Export.
func Import(ctx context.Context, d *document.Document, file []byte) (*Imported, error) {
	if len(d.Languages) == 0 {
		return nil, errNoLanguages
	}
	rows, columns, err := openTexts(file)
	if err != nil {
		return nil, err
	}

	im := textImporter{
		doc:      d,
		source:   d.Languages[0],
		columns:  columns,
		texts:    map[string]document.Text{},
		outdated: outdatedIDs(d.Outdated),
	}
	keys := d.TextKeys()
	for _, t := range d.Texts() {
		im.texts[keys[t.Path]] = t
	}

	for _, code := range columns {
		if code != statusColumn && !slices.Contains(d.Languages, code) {
			im.edit.Languages = append(im.edit.Languages, code)
		}
	}

	for number := 2; ctx.Err() == nil; number++ {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			im.result.JSON = d.JSONWith(im.edit)
			return &im.result, nil
		}
		if err != nil {
			return nil, fsm.Errorf(fsm.Invalid, "row %d cannot be read (%v); save the file as CSV again", number, err)
		}
		im.addRow(number, row[0], row[1:])
	}
	return nil, worker.ErrTimeout
}

// openTexts reads the first row, and returns the columns after the key: languages, and perhaps statusColumn.
func openTexts(file []byte) (rows *csv.Reader, columns []string, err error) {
	if file = plaintext.Unicode(file); !utf8.Valid(file) {
		return nil, nil, fsm.Errorf(fsm.Invalid, `the file is in another format; save it as "CSV UTF-8"`)
	}

	// Spreadsheets separate cells by commas, semicolons or tabs. The first of these in the file follows the heading
	// of the first column.
	rows = csv.NewReader(bytes.NewReader(file))
	if i := bytes.IndexAny(file, ",;\t"); i >= 0 {
		rows.Comma = rune(file[i])
	}
	if bytes.Count(file, []byte{byte(rows.Comma)}) > document.MaxValues { // bounds the reader's memory
		return nil, nil, fsm.Errorf(fsm.Invalid, "the file has too many cells; import it in parts")
	}

	header, err := rows.Read()
	languages := len(header) - 1
	if slices.Contains(header, statusColumn) {
		languages--
	}
	if err != nil || header[0] != keyColumn || languages < 1 || languages > document.MaxLanguages {
		return nil, nil, fsm.Errorf(fsm.Invalid,
			"the first row must have %q and up to %d languages; start from an export of the hunt's texts",
			keyColumn, document.MaxLanguages)
	}
	for _, heading := range header[1:] {
		code := document.CanonicalLanguage(strings.TrimSpace(heading))
		if heading == statusColumn {
			code = statusColumn
		}
		if code == "" || slices.Contains(columns, code) {
			return nil, nil, fsm.Errorf(fsm.Invalid,
				"the column %s needs the code of another language as its heading, such as de or pt-BR",
				display.Quote(heading))
		}
		columns = append(columns, code)
	}
	return rows, columns, nil
}

type textImporter struct {
	doc      *document.Document
	source   string // the default language
	columns  []string
	texts    map[string]document.Text // by key
	outdated map[string]bool          // see outdatedIDs
	edit     document.TextEdit
	result   Imported
}

// addRow adds the changed translations of one row to the edit.
func (im *textImporter) addRow(number int, key string, cells []string) {
	warn := func(skipped bool, detail string) {
		if len(im.result.Warnings) < maxRowWarnings {
			im.result.Warnings = append(im.result.Warnings, RowWarning{Row: number, Skipped: skipped, Detail: detail})
		}
	}

	t, ok := im.texts[key]
	if !ok {
		if strings.Join(cells, "") != "" {
			warn(true, "the hunt has no such text, so the row was skipped")
		}
		return
	}

	row := map[string]string{}
	changes := map[string]string{}
	for i, code := range im.columns {
		cell := spreadsheet.Unescape(cells[i])
		row[code] = cell
		if code != statusColumn && strings.TrimSpace(cell) != "" && !sameCell(cell, t.In(code)) {
			changes[code] = cell
		}
	}

	// The original may have been edited since the export. If the row's key has an id, it is still the same text. If
	// it has a position (#), the list may have been rearranged, and the row may be that of another answer.
	if changes[im.source] != "" && t.In(im.source) != "" {
		if strings.Contains(key, "#") {
			warn(true, "the original differs from the hunt's, so the row was skipped")
			return
		}
		warn(false, "the original differs from the hunt's, which was kept; check the translations")
		delete(changes, im.source)
		for _, code := range slices.Sorted(maps.Keys(changes)) {
			if id := im.variantID(&t, code, changes[code]); !im.outdated[id] {
				im.outdated[id] = true
				im.mark(document.OutdatedTranslation{ID: id})
			}
		}
	}
	im.confirm(&t, row)

	for _, code := range im.columns {
		if changes[code] == "" {
			continue
		}
		im.edit.Texts = append(im.edit.Texts, document.EditedText{Path: t.Path, Language: code, Value: changes[code]})
		im.result.Changed++
	}
}

// confirm accepts the outdated translations of a text that a translator has left unchanged, and has removed from the
// row's status. row has the cells by column.
func (im *textImporter) confirm(t *document.Text, row map[string]string) {
	status, hasStatus := row[statusColumn]
	if !hasStatus || !sameCell(row[im.source], t.In(im.source)) { // the translator has not seen the mark
		return
	}

	for _, code := range im.doc.Languages {
		text := t.In(code)
		if code == t.Language || text == "" {
			continue
		}

		id := im.variantID(t, code, text)
		stillListed := slices.Contains(strings.Fields(status), code)
		if im.outdated[id] && !stillListed && sameCell(row[code], text) {
			im.outdated[id] = false
			im.mark(document.OutdatedTranslation{ID: id, Checked: true})
			im.result.Changed++
		}
	}
}

// mark records that a translation has become outdated, or was confirmed. The edited document lists only these
// changes; MarkOutdated restores the other entries when the document is stored.
func (im *textImporter) mark(entry document.OutdatedTranslation) {
	if len(im.edit.Outdated) < document.MaxOutdated {
		im.edit.Outdated = append(im.edit.Outdated, entry)
	}
}

func (im *textImporter) variantID(t *document.Text, language, text string) string {
	key := variantKey{field: fieldOf(im.doc, t.Path), language: language, text: cellForm(text)}
	return variantID(key, t.In(im.source))
}

// sameCell ignores what CSV and spreadsheets do not preserve.
func sameCell(a, b string) bool { return cellForm(a) == cellForm(b) }

func cellForm(text string) string { return strings.TrimSpace(strings.ReplaceAll(text, "\r", "")) }
