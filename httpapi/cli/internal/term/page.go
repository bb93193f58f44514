package term

import (
	"bytes"
	"fmt"
	"strings"
)

// Page buffers text output.
type Page struct {
	text   bytes.Buffer
	screen *Screen
}

// NewPage returns an empty page whose tables fit s.
func NewPage(s *Screen) *Page { return &Page{screen: s} }

// Printf appends text, made printable.
func (p *Page) Printf(format string, args ...any) {
	p.text.WriteString(Printable(fmt.Sprintf(format, args...)))
}

// Table appends a table that fits the screen.
func (p *Page) Table(t *Table) {
	columns, _ := p.screen.size()
	t.Write(&p.text, columns, p.screen.Bold) // a Buffer's Write cannot fail
}

// String returns what has been appended.
func (p *Page) String() string { return p.text.String() }

// Flush writes the page to its screen, and empties it.
func (p *Page) Flush() error {
	_, err := p.text.WriteTo(p.screen.Out)
	return err
}

// Redraw overwrites the given number of lines with the new output, and returns its line count.
func (s *Screen) Redraw(render func(*Page), lines int) (int, error) {
	p := NewPage(s)
	render(p)
	text := p.String()
	if !s.TTY {
		_, err := fmt.Fprintln(s.Out, text)
		return 0, err
	}

	columns, rows := s.size()
	text = fit(text, columns, rows)
	up := "\r"
	if lines > 0 {
		up = fmt.Sprintf("\x1b[%dA\r", lines)
	}
	_, err := fmt.Fprint(s.Out, up+"\x1b[J"+text) // move up, and erase to the end of the screen
	return strings.Count(text, "\n"), err
}

// fit truncates text to the terminal's size; 0 means no limit. Redrawing requires that the text
// neither scrolls nor wraps.
func fit(text string, columns, rows int) string {
	lines := strings.SplitAfter(text, "\n")
	if rows > 1 && len(lines) > rows {
		lines = lines[:rows-1]
	}

	for i, line := range lines {
		line, end := strings.CutSuffix(line, "\n")
		lines[i] = cut(line, columns)
		if end {
			lines[i] += "\n"
		}
	}
	return strings.Join(lines, "")
}
