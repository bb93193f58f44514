// Package term renders text for terminals and pipes: tables, status lines, progress bars and values.
// It replaces control characters, because names and answers come from players.
package term

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"
)

// Screen is an output stream and the capabilities of its terminal.
type Screen struct {
	Out   io.Writer // bypasses a Guard, so text must be Printable
	TTY   bool
	Color bool
	fd    int
}

// NewScreen detects whether w is a terminal. NO_COLOR (no-color.org) disables color, and TERM=dumb
// also disables redrawing.
func NewScreen(w io.Writer, getenv func(string) string) *Screen {
	s := &Screen{Out: unguarded(w)}
	if f := fileOf(w); f != nil && getenv("TERM") != "dumb" {
		s.fd = int(f.Fd())
		s.TTY = term.IsTerminal(s.fd) && enableEscapes(f)
		s.Color = s.TTY && getenv("NO_COLOR") == ""
	}
	return s
}

// size returns the terminal's width and height in cells, or 0, 0 if there is no limit.
func (s *Screen) size() (columns, rows int) {
	if !s.TTY {
		return 0, 0
	}
	columns, rows, err := term.GetSize(s.fd)
	if err != nil {
		return 0, 0
	}
	return columns, rows
}

// Wrap breaks text at spaces into lines of at most width cells, or fewer on a narrower terminal. The lines after the
// first begin with indent.
func (s *Screen) Wrap(text, indent string, width int) string {
	if columns, _ := s.size(); columns > 0 {
		width = min(width, columns-1)
	}

	var out strings.Builder
	used := 0
	for i, word := range strings.Split(text, " ") {
		switch {
		case i == 0:
		case used+1+Width(word) > width && used > len(indent):
			out.WriteString("\n" + indent)
			used = len(indent)
		default:
			out.WriteByte(' ')
			used++
		}
		out.WriteString(word)
		used += Width(word)
	}
	return out.String()
}

// ANSI escape sequences for bold text.
const (
	boldOn  = "\x1b[1m"
	boldOff = "\x1b[0m"
)

// Bold emphasizes text if color is enabled.
func (s *Screen) Bold(text string) string {
	if !s.Color {
		return text
	}
	return boldOn + text + boldOff
}

// Bars are between minBar and maxBar cells wide.
const (
	minBar = 10
	maxBar = 40
)

// Bar renders a progress bar with the percentage, counts, rate and remaining time. If total is 0,
// it renders only the count and the rate.
func Bar(columns, done, total int, elapsed time.Duration) string {
	rate := 0.0
	if elapsed > 0 {
		rate = float64(done) / elapsed.Seconds()
	}
	if total <= 0 {
		return fmt.Sprintf("%s done  %s/s", Thousands(done), Thousands(int(rate)))
	}

	done = min(done, total)
	text := fmt.Sprintf(" %3d %%  %s/%s  %s/s", done*100/total, Thousands(done), Thousands(total), Thousands(int(rate)))
	if left := total - done; left > 0 && rate > 0 {
		remaining := time.Duration(float64(left) / rate * float64(time.Second))
		text += "  " + (remaining + time.Second/2).Truncate(time.Second).String() + " left"
	}

	if columns == 0 {
		return strings.TrimLeft(text, " ")
	}
	width := min(columns-1-Width(text)-2, maxBar) // the last column stays empty, and the brackets take two
	if width < minBar {
		return strings.TrimLeft(text, " ")
	}
	full := done * width / total
	return "[" + strings.Repeat("#", full) + strings.Repeat(".", width-full) + "]" + text
}

// IsTerminal reports whether a reader or writer is a terminal that is still open.
func IsTerminal(stream any) bool {
	f := fileOf(stream)
	return f != nil && term.IsTerminal(int(f.Fd()))
}

// fileOf returns the file that a stream is or that it wraps as a terminal, or nil.
func fileOf(stream any) *os.File {
	switch stream := stream.(type) {
	case *guard:
		return fileOf(stream.terminal)
	case *terminalOutput:
		return fileOf(stream.terminal)
	case *os.File:
		return stream
	}
	return nil
}
