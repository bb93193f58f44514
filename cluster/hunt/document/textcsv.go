package document

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/worker"
	"cairn/fsm"
)

// huntText is a text of a document, in all of its languages.
type huntText struct {
	path   string
	format string
	value  string // of the field
	rest   translated
}

// in returns the text in a language, or "" if that is missing.
func (t *huntText) in(code string) string {
	if code == t.rest.language {
		return t.value
	}
	return t.rest.in(code)
}

// texts returns, in canonical order, what can be translated of a document that has languages.
func (d *Document) texts() (texts []huntText) {
	d = d.original()
	walk(d, textFormats, func(path, format string, value, parent reflect.Value) {
		if format == "value" && pointerTo[answer.Answer](parent).Kind != answer.Text {
			return
		}
		texts = append(texts, d.text(path, format, value.String()))
	})
	return texts
}

// text adds its translations to the value of the field at path.
func (d *Document) text(path, format, value string) huntText {
	rest, ok := d.translations[path]
	if !ok {
		rest.language = d.Languages[0]
	}
	return huntText{path: path, format: format, value: value, rest: rest}
}

// textKey returns the name of a text's row, as in clues/oak/answers/#1/reply. It has the ids of elements where
// they have any, so that it survives most edits.
func textKey(n *node, path string) string {
	var steps []string
	for path != "" && n != nil {
		step, rest := cutStep(path)
		n = n.child(step)
		if i, err := strconv.Atoi(strings.Trim(step, "[]")); err == nil {
			step = "#" + strconv.Itoa(i+1)
			// If the element is itself the text, a field "id" is its translation into Indonesian.
			if id := n.child("id"); id != nil && rest != "" {
				step = id.text
			}
		}
		steps = append(steps, step)
		path = rest
	}
	return strings.Join(steps, "/")
}

const (
	byteOrderMark = "\ufeff" // without it, Excel does not read UTF-8
	keyColumn     = "key"
	statusColumn  = "status"
)

// A spreadsheet can start a formula at the start of a cell. If it expects semicolons, it does not notice the
// quotes, and cells also start after those and after line breaks. An apostrophe there prevents the formula
// (https://owasp.org/www-community/attacks/CSV_Injection). Existing ones get another, so that it can be removed.
var (
	formula        = regexp.MustCompile(`(^|[;\n\r])('*[ \t"]*[-=+@＝＋－＠])`)
	escapedFormula = regexp.MustCompile(`(^|[;\n\r])'('*[ \t"]*[-=+@＝＋－＠])`)
)

var errNoLanguages = fsm.Errorf(fsm.Conflict,
	"the hunt lists no languages; first add the one that it is written in, and those to translate it into")

// ExportTexts returns a CSV file (RFC 4180) with a row for each text and text answer, and a column for each
// language. If there are TranslationIssues, a last column marks them, as in "outdated: en fr". The error is Conflict
// if the hunt has no languages.
func (d *Document) ExportTexts() ([]byte, error) {
	if len(d.Languages) == 0 {
		return nil, errNoLanguages
	}

	root := d.tree(writer{})
	out := bytes.NewBufferString(byteOrderMark)
	w := csv.NewWriter(out)
	w.UseCRLF = true

	issues := map[string][]TranslationIssue{}
	for _, issue := range d.TranslationIssues() {
		issues[issue.Path] = append(issues[issue.Path], issue)
	}
	header := append([]string{keyColumn}, d.Languages...)
	if len(issues) > 0 {
		header = append(header, statusColumn)
	}
	_ = w.Write(header) // w.Error reports a failure

	for _, t := range d.texts() {
		row := []string{textKey(root, t.path)}
		for _, code := range d.Languages {
			row = append(row, formula.ReplaceAllString(t.in(code), "$1'$2"))
		}
		if len(issues) > 0 {
			row = append(row, statusOf(issues[t.path]))
		}
		_ = w.Write(row)
	}
	w.Flush()
	return out.Bytes(), w.Error()
}

// statusOf returns the cell that marks the issues of one text. It has no character that separates cells.
func statusOf(issues []TranslationIssue) string {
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

// TextImport is the result of ImportTexts.
type TextImport struct {
	JSON     []byte        // the document with the translations; not yet validated
	Changed  int           // translations that were added, replaced or confirmed
	Warnings []TextWarning // at most 100
}

// TextWarning is about a row whose original text the hunt does not have.
type TextWarning struct {
	Row     int // from 1
	Skipped bool
	Detail  string
}

// ImportTexts adds the translations in a file of ExportTexts to a copy of the document. Columns may be separated by
// commas, semicolons or tabs. A new column adds its language, and an empty cell changes nothing. A row that
// has the current original confirms the outdated translations that its status no longer lists.
//
// It replaces no text in the default language, because the hunt may have been edited since the export, and because
// spreadsheets rewrite answers such as 007 and 1/2. The error is Invalid, Unavailable if ctx ends, or that of
// ExportTexts.
func (d *Document) ImportTexts(ctx context.Context, file []byte) (*TextImport, error) {
	if len(d.Languages) == 0 {
		return nil, errNoLanguages
	}
	rows, columns, err := openTexts(file)
	if err != nil {
		return nil, err
	}

	im := textImporter{
		doc:      d,
		root:     d.tree(writer{}),
		source:   d.Languages[0],
		columns:  columns,
		texts:    map[string]huntText{},
		outdated: outdatedIDs(d.Outdated),
	}
	for _, t := range d.texts() {
		im.texts[textKey(im.root, t.path)] = t
	}

	languages := im.root.child("languages")
	for _, code := range columns {
		if code != statusColumn && !slices.Contains(d.Languages, code) {
			languages.elems = append(languages.elems, textOf(code))
		}
	}

	for number := 2; ctx.Err() == nil; number++ {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			im.writeOutdated()
			im.result.JSON = writeJSON(im.root, nil)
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
	if !utf8.Valid(file) {
		return nil, nil, fsm.Errorf(fsm.Invalid, `the file is in another format; save it as "CSV UTF-8"`)
	}

	// Spreadsheets separate cells by commas, semicolons or tabs. The first of these in the file follows the heading
	// of the first column.
	file = bytes.TrimPrefix(file, []byte(byteOrderMark))
	rows = csv.NewReader(bytes.NewReader(file))
	if i := bytes.IndexAny(file, ",;\t"); i >= 0 {
		rows.Comma = rune(file[i])
	}
	if bytes.Count(file, []byte{byte(rows.Comma)}) > MaxValues { // bounds the reader's memory
		return nil, nil, fsm.Errorf(fsm.Invalid, "the file has too many cells; import it in parts")
	}

	header, err := rows.Read()
	languages := len(header) - 1
	if slices.Contains(header, statusColumn) {
		languages--
	}
	if err != nil || header[0] != keyColumn || languages < 1 || languages > MaxLanguages {
		return nil, nil, fsm.Errorf(fsm.Invalid,
			"the first row must have %q and up to %d languages; start from an export of the hunt's texts",
			keyColumn, MaxLanguages)
	}
	for _, heading := range header[1:] {
		code := canonicalLanguage(strings.TrimSpace(heading))
		if heading == statusColumn {
			code = statusColumn
		}
		if code == "" || slices.Contains(columns, code) {
			return nil, nil, fsm.Errorf(fsm.Invalid,
				"the column %s needs the code of another language as its heading, such as de or pt-BR", quote(heading))
		}
		columns = append(columns, code)
	}
	return rows, columns, nil
}

type textImporter struct {
	doc      *Document
	root     *node
	source   string // the default language
	columns  []string
	texts    map[string]huntText   // by key
	outdated map[string]bool       // see outdatedIDs
	marks    []OutdatedTranslation // that the import adds or checks
	result   TextImport
}

// addRow writes the changed translations of one row into the tree.
func (im *textImporter) addRow(number int, key string, cells []string) {
	warn := func(skipped bool, detail string) {
		if len(im.result.Warnings) < maxProblems {
			im.result.Warnings = append(im.result.Warnings, TextWarning{Row: number, Skipped: skipped, Detail: detail})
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
		cell := escapedFormula.ReplaceAllString(cells[i], "$1$2")
		row[code] = cell
		if code != statusColumn && strings.TrimSpace(cell) != "" && !sameCell(cell, t.in(code)) {
			changes[code] = cell
		}
	}

	// The original may have been edited since the export. If the row's key has an id, it is still the same text. If
	// it has a position (#), the list may have been rearranged, and the row may be that of another answer.
	if changes[im.source] != "" && t.in(im.source) != "" {
		if strings.Contains(key, "#") {
			warn(true, "the original differs from the hunt's, so the row was skipped")
			return
		}
		warn(false, "the original differs from the hunt's, which was kept; check the translations")
		delete(changes, im.source)
		for _, code := range slices.Sorted(maps.Keys(changes)) {
			if id := im.variantID(&t, code, changes[code]); !im.outdated[id] {
				im.outdated[id] = true
				im.marks = append(im.marks, OutdatedTranslation{ID: id})
			}
		}
	}
	im.confirm(&t, row)

	for _, code := range im.columns {
		if changes[code] == "" {
			continue
		}
		n := im.root.textAt(t.path)
		if n.kind == textNode {
			*n = node{kind: objectNode, keys: []string{im.source}, elems: []node{*n}}
		}
		n.set(code, textOf(changes[code]))
		im.result.Changed++
	}
}

// confirm accepts the outdated translations of a text that a translator has left unchanged, and has removed from the
// row's status. row has the cells by column.
func (im *textImporter) confirm(t *huntText, row map[string]string) {
	status, hasStatus := row[statusColumn]
	if !hasStatus || !sameCell(row[im.source], t.in(im.source)) { // the translator has not seen the mark
		return
	}

	for _, other := range t.rest.others {
		id := im.variantID(t, other.language, other.text)
		stillListed := slices.Contains(strings.Fields(status), other.language)
		if im.outdated[id] && !stillListed && sameCell(row[other.language], other.text) {
			im.outdated[id] = false
			im.marks = append(im.marks, OutdatedTranslation{ID: id, Checked: true})
			im.result.Changed++
		}
	}
}

func (im *textImporter) variantID(t *huntText, language, text string) string {
	key := variantKey{field: im.doc.fieldOf(t.path), language: language, text: cellForm(text)}
	return variantID(key, t.in(im.source))
}

// writeOutdated replaces the tree's list of outdated translations by the import's changes to it. Generate restores
// the other entries.
func (im *textImporter) writeOutdated() {
	if len(im.marks) == 0 {
		return
	}

	list := node{kind: listNode}
	for i := range min(len(im.marks), MaxOutdated) {
		list.elems = append(list.elems, new(writer).object(&im.marks[i]))
	}
	im.root.set("outdated_translations", list)
}

// sameCell ignores what CSV and spreadsheets do not preserve.
func sameCell(a, b string) bool { return cellForm(a) == cellForm(b) }

func cellForm(text string) string { return strings.TrimSpace(strings.ReplaceAll(text, "\r", "")) }
