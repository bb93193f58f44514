package term

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jedib0t/go-pretty/v6/text"
)

// go-pretty would count characters such as "é" and "…" as two cells in East Asian locales, whose terminals mostly
// draw them in one.
func init() { text.OverrideRuneWidthEastAsianWidth(false) }

// Table collects rows, and aligns them by the widths that go-pretty measures. It replaces control characters, and
// chooses the columns to truncate on a narrow terminal.
type Table struct {
	columns []column
	rows    [][]string
}

type column struct {
	title string
	right bool // right-aligned
	whole bool // never truncated, because users copy the value
	time  bool // truncated at the start, to keep the time of day

	optional bool // left out if every cell is "-"
}

// NewTable returns a table with the given column titles. The prefix ">" right-aligns a column, "="
// prevents its truncation, and "@" marks it as a timestamp.
func NewTable(head ...string) *Table {
	t := new(Table)
	for _, h := range head {
		t.columns = append(t.columns, column{
			title: strings.TrimLeft(h, ">=@"),
			right: h[0] == '>',
			whole: h[0] == '=',
			time:  h[0] == '@',
		})
	}
	return t
}

func (t *Table) indexOf(title string) int {
	return slices.IndexFunc(t.columns, func(c column) bool { return c.title == title })
}

// Add appends a row with one cell per column. A cell is a kind of string, an integer, a bool
// or a *fsm.Time. Newlines in it are replaced.
func (t *Table) Add(cells ...any) {
	row := make([]string, len(t.columns))
	for i := range row {
		row[i] = cellText(cells[i])
	}
	t.rows = append(t.rows, row)
}

func cellText(cell any) string {
	return strings.ReplaceAll(Printable(formatCell(cell)), "\n", string(utf8.RuneError))
}

// WithoutEmpty leaves out those of the named columns in which every cell is "-".
func (t *Table) WithoutEmpty(titles ...string) *Table {
	for _, title := range titles {
		t.columns[t.indexOf(title)].optional = true
	}
	return t
}

func (t *Table) removeEmpty() {
	for i, c := range slices.Backward(t.columns) {
		if !c.optional || slices.ContainsFunc(t.rows, func(row []string) bool { return row[i] != "-" }) {
			continue
		}
		t.columns = slices.Delete(t.columns, i, i+1)
		for r := range t.rows {
			t.rows[r] = slices.Delete(t.rows[r], i, i+1)
		}
	}
}

// WithDerived inserts a column after the named one, from whose cells derive computes its own. The new column is left
// out if all of those are empty.
func (t *Table) WithDerived(from, title string, derive func(cell string) string) *Table {
	i := t.indexOf(from) + 1
	t.columns = slices.Insert(t.columns, i, column{title: title})

	for r, row := range t.rows {
		t.rows[r] = slices.Insert(row, i, cellText(OrDash(derive(row[i-1]))))
	}
	return t.WithoutEmpty(title)
}

// gap separates columns.
const gap = "  "

// minCut is the minimum width of a truncated column, in cells.
const minCut = 12

// Write prints the table. If limit is not 0, the widest columns are truncated, down to minCut,
// until a line fits in limit cells.
func (t *Table) Write(w io.Writer, limit int, bold func(string) string) error {
	t.removeEmpty()
	widths := t.widths(limit)
	_, err := w.Write(t.appendRows([]byte(bold(t.head(widths))+"\n"), widths))
	return err
}

// head returns the line of the titles, without its line break.
func (t *Table) head(widths []int) string {
	var titles []string
	for _, c := range t.columns {
		titles = append(titles, c.title)
	}
	return string(t.appendRow(nil, titles, widths))
}

func (t *Table) appendRows(out []byte, widths []int) []byte {
	for _, row := range t.rows {
		out = append(t.appendRow(out, row, widths), '\n')
	}
	return out
}

// appendRow appends a line without its line break.
func (t *Table) appendRow(out []byte, cells []string, widths []int) []byte {
	start := len(out)
	for i, cell := range cells {
		width := Width(cell)
		if width > widths[i] {
			if t.columns[i].time {
				cell = cutTime(cell, widths[i])
			} else {
				cell = cut(cell, widths[i])
			}
			width = Width(cell)
		}

		padding := strings.Repeat(" ", max(widths[i]-width, 0))
		if t.columns[i].right {
			cell, padding = padding, cell
		}
		out = append(append(append(out, cell...), padding...), gap...)
	}
	return out[:start+len(bytes.TrimRight(out[start:], " "))]
}

// widths returns the width of each column in cells, as Write describes it.
func (t *Table) widths(limit int) []int {
	widths := make([]int, len(t.columns))
	for i, c := range t.columns {
		widths[i] = Width(c.title)
	}
	for _, row := range t.rows {
		for i, cell := range row {
			widths[i] = max(widths[i], Width(cell))
		}
	}

	total := len(gap) * (len(widths) - 1)
	for _, w := range widths {
		total += w
	}

	for limit > 0 && total > limit {
		widest := -1
		for i, w := range widths {
			if !t.columns[i].whole && w > minCut && (widest < 0 || w > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			break
		}
		widths[widest]--
		total--
	}
	return widths
}

// cut truncates s to at most n terminal cells, ending with an ellipsis. It keeps escape sequences, and 0 is no limit.
func cut(s string, n int) string { return text.Snip(s, n, "…") }

// cutTime truncates a time, which is ASCII, to at most n cells, beginning with an ellipsis.
func cutTime(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return "…" + s[len(s)-n+1:]
}

// Width returns the width of s in terminal cells. Terminals differ on joined emoji, and each part counts here, so a
// line is never wider than measured because of them.
func Width(s string) int { return text.StringWidthWithoutEscSequences(s) }

// Printable replaces the control characters of a text, except line feeds. It is for text that is written to a Screen,
// or that must keep its width.
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && isControl(r) {
			return utf8.RuneError
		}
		return r
	}, s)
}
