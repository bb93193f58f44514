package organizer

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// maxTeamFile bounds a file of teams, in bytes: some 200,000 teams.
const maxTeamFile = 16 << 20

// teamFile is a parsed file of teams. Every problem and warning begins with its line
// number. The teams may be used only if there are no problems.
type teamFile struct {
	teams              []rest.NewTeam
	problems, warnings []string

	line    int                // of the current row
	header  []string           // in lower case
	defined map[fsm.TeamID]int // the line of each team
}

// parseTeams reads teams as spreadsheets export them; "cairn team import --help" describes
// the formats.
func parseTeams(data []byte) *teamFile {
	f := &teamFile{defined: map[fsm.TeamID]int{}}
	for rows := newRows(decodeText(data)); rows.text != ""; {
		f.line = rows.line
		cells, err := rows.next()
		switch {
		case err != nil:
			f.reject("%v; enclose the cell in quotes and double the quotes inside it", err)
		case len(withoutTrailingBlanks(cells)) == 0:
		case f.header == nil:
			f.readHeader(cells)
		default:
			f.readTeam(cells)
		}
		if f.header == nil && len(f.problems) > 0 { // without a header, every further row would be a problem
			return f
		}
	}

	if f.header == nil {
		f.problems = []string{`line 1: the header line is missing; it names the columns "team" and "name"`}
	}
	return f
}

func (f *teamFile) reject(format string, args ...any) {
	f.problems = append(f.problems, fmt.Sprintf("line %d: %s", f.line, fmt.Sprintf(format, args...)))
}

func (f *teamFile) warn(format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf("line %d: warning: %s", f.line, fmt.Sprintf(format, args...)))
}

func (f *teamFile) readHeader(cells []string) {
	header := columnNames(cells)
	if !isHeader(header) {
		f.reject(`the header line must name the columns "team" (the id) and "name", separated by a tab, comma or semicolon; it has %.40q`, cells[:min(len(cells), 8)])
		return
	}

	for i, name := range header {
		switch name {
		case "team", "name", "division", "categories", "starts_at", "time_limit":
			if slices.Index(header, name) < i {
				f.reject("column %q is repeated", name)
				return
			}
		case "token", "status", "join_code", "join_link": // of an import's output
		default:
			f.warn("column %d (%.40q) is ignored", i+1, cells[i])
		}
	}
	f.header = header
}

func columnNames(cells []string) (names []string) {
	for _, cell := range withoutTrailingBlanks(cells) {
		names = append(names, strings.ToLower(strings.TrimSpace(cell)))
	}
	return names
}

func isHeader(names []string) bool {
	return slices.Contains(names, "team") && slices.Contains(names, "name")
}

// withoutTrailingBlanks drops the cells with which spreadsheets pad a row.
func withoutTrailingBlanks(cells []string) []string {
	for len(cells) > 0 && strings.TrimSpace(cells[len(cells)-1]) == "" {
		cells = cells[:len(cells)-1]
	}
	return cells
}

func (f *teamFile) readTeam(cells []string) {
	needed := 1 + max(slices.Index(f.header, "team"), slices.Index(f.header, "name"))
	if len(cells) < needed || len(withoutTrailingBlanks(cells)) > len(f.header) {
		f.reject("%s where the header has %d", term.Count(len(cells), "column"), len(f.header))
		return
	}

	t := rest.NewTeam{
		ID:       fsm.TeamID(strings.TrimSpace(f.cell(cells, "team"))),
		Name:     f.cell(cells, "name"),
		Division: strings.TrimSpace(f.cell(cells, "division")),
	}
	t.Categories = splitCategories(f.cell(cells, "categories"))
	_, validCategories := rules.NewCategorySet(t.Categories)
	badClock := setOwnClock(&t, strings.TrimSpace(f.cell(cells, "starts_at")),
		strings.TrimSpace(f.cell(cells, "time_limit")))

	switch earlier := f.defined[t.ID]; {
	case !utf8.ValidString(string(t.ID) + t.Name + t.Division):
		f.reject(`not UTF-8; save the file as "CSV UTF-8" or "Unicode Text"`)
	case !fsm.ValidID(string(t.ID)):
		f.reject("%q cannot be a team's id: want a-z, 0-9, \".\", \"_\" and \"-\", at most %d", t.ID, fsm.MaxID)
	case earlier != 0:
		f.reject("team %s is on line %d already", t.ID, earlier)
	case !f.clean(t.ID, "name", &t.Name), t.Division != "" && !f.clean(t.ID, "division", &t.Division):
		// clean has recorded the problem.
	case len(t.Division) > fsm.MaxID:
		f.reject("team %s: the division has more than %d bytes", t.ID, fsm.MaxID)
	case !validCategories:
		f.reject("team %s: the categories must be at most %d ids, separated by spaces or commas",
			t.ID, rules.MaxTeamCategories)
	case badClock != nil:
		f.reject("team %s: %v", t.ID, badClock)
	default:
		f.defined[t.ID] = f.line
		f.teams = append(f.teams, t)
	}
}

// splitCategories returns the ids in a cell, or nil if it has none.
func splitCategories(cell string) []string {
	spaced := strings.NewReplacer(",", " ", ";", " ").Replace(cell)
	return slices.Collect(strings.FieldsSeq(spaced))
}

// cell returns a row's value in a column, or "". It undoes the formula escape of writeRow only
// in an import's own output: in any other file a leading apostrophe belongs to the name.
func (f *teamFile) cell(cells []string, column string) string {
	i := slices.Index(f.header, column)
	if i < 0 || i >= len(cells) {
		return ""
	}
	if formula.MatchString(cells[i]) && (slices.Contains(f.header, "token") || slices.Contains(f.header, "status")) {
		return strings.TrimPrefix(cells[i], "'")
	}
	return cells[i]
}

// clean replaces a name with what the server would store, and reports whether that is valid.
func (f *teamFile) clean(team fsm.TeamID, column string, name *string) bool {
	clean, err := input.StoredName(*name)
	if err != nil {
		f.reject("team %s: invalid %s: %v", team, column, err)
		return false
	}
	if clean != *name {
		f.warn("team %s: direction controls were removed from its %s", team, column)
	}
	*name = clean
	return true
}

// decodeText converts UTF-16 to UTF-8, drops a byte order mark, and turns CR line ends into LF.
// Legacy code pages are left as invalid UTF-8: a wrong guess would silently change names.
func decodeText(data []byte) string {
	// A header begins with an ASCII character, so a zero byte reveals UTF-16 without a mark.
	if len(data) >= 2 &&
		(data[0] == 0 || data[1] == 0 || string(data[:2]) == "\xff\xfe" || string(data[:2]) == "\xfe\xff") {
		order := unicode.LittleEndian
		if data[0] == 0 {
			order = unicode.BigEndian
		}
		if text, err := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(data); err == nil {
			data = text
		}
	}
	if !bytes.Contains(data, []byte("\n")) {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return strings.TrimPrefix(string(data), "\ufeff")
}

// rows splits delimited text into rows of cells.
type rows struct {
	text      string // what is left
	line      int    // at which text begins
	delimiter rune
	buf       *bufio.Reader // shared by the csv.Readers of all rows
}

// sepLine is the first line with which a file declares its delimiter to Excel.
var sepLine = regexp.MustCompile(`^"?(?i:sep)=([^\r\n"])"?[\t,;]*\r?\n`)

// newRows uses the delimiter that text declares, or else the one that makes its first row a header.
func newRows(text string) *rows {
	r := rows{text: text, line: 1, delimiter: '\t', buf: bufio.NewReader(nil)}
	if m := sepLine.FindStringSubmatch(text); m != nil {
		r.delimiter, _ = utf8.DecodeRuneInString(m[1])
		r.text = text[len(m[0]):]
		r.line = 2
		return &r
	}
	for _, delimiter := range ",;" {
		probe := r
		probe.text = strings.TrimLeft(text, "\r\n,;")
		probe.delimiter = delimiter
		if cells, _ := probe.next(); isHeader(columnNames(cells)) {
			r.delimiter = delimiter
		}
	}
	return &r
}

// next consumes one row, which has no cells if its line is empty.
//
// Some programs write tab-separated values without quoting, and people leave quotes inside an
// unquoted cell, so such a line is taken literally if it is not valid CSV. With LazyQuotes
// instead, a cell that merely begins with a quote would swallow the following lines.
func (r *rows) next() ([]string, error) {
	first, after, _ := strings.Cut(r.text, "\n")
	first = strings.TrimSuffix(first, "\r")
	if first == "" {
		r.text = after
		r.line++
		return nil, nil
	}

	r.buf.Reset(strings.NewReader(r.text))
	in := csv.NewReader(r.buf)
	in.Comma = r.delimiter
	cells, err := in.Read()
	if err == nil {
		row := r.text[:in.InputOffset()]
		r.text = r.text[len(row):]
		r.line += strings.Count(row, "\n")
		return cells, nil
	}

	r.text = after
	r.line++
	if r.delimiter == '\t' || errors.Is(err, csv.ErrBareQuote) {
		return strings.Split(first, string(r.delimiter)), nil
	}
	if parse, ok := errors.AsType[*csv.ParseError](err); ok {
		err = parse.Err // its line number counts from this row
	}
	return nil, err
}

// formula matches a cell that a spreadsheet may evaluate, also behind apostrophes, so that
// escaping it with one more is reversible.
var formula = regexp.MustCompile(`^'*[\s\pZ\p{Cf}]*[-=+@－＝＋＠]`)

// writeRow writes a line of tab-separated values that a spreadsheet reads as text. Unlike
// csv.Writer it also quotes commas and semicolons: import dialogs may split at those too,
// and what follows one could be a formula.
func writeRow(w io.Writer, cells ...string) error {
	out := make([]string, len(cells))
	for i, cell := range cells {
		if formula.MatchString(cell) {
			cell = "'" + cell
		}
		if strings.ContainsAny(cell, "\",;\t\r\n") || cell != strings.TrimSpace(cell) {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		out[i] = cell
	}
	_, err := fmt.Fprintln(w, strings.Join(out, "\t"))
	return err
}
