// Package term renders text for terminals and pipes: tables, status lines, progress bars and values.
// It replaces control characters, because names and answers come from players.
package term

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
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
	if f, ok := s.Out.(*os.File); ok && getenv("TERM") != "dumb" {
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

// Minimum intervals between status updates on a terminal and on other streams.
const (
	RedrawEvery = 100 * time.Millisecond
	plainEvery  = 5 * time.Second
)

// StatusLine is a status line that is redrawn in place below the regular output. If the stream is not a
// terminal, the status is printed periodically as a regular line. It is safe for concurrent use.
type StatusLine struct {
	screen *Screen
	now    func() time.Time

	mu    sync.Mutex
	shown string // the terminal's last line
	drawn time.Time
}

// NewStatusLine returns a status line. If the stream is not a terminal, the first update is delayed, so
// that short commands print no progress.
func NewStatusLine(s *Screen) *StatusLine {
	l := &StatusLine{screen: s, now: time.Now}
	if !s.TTY {
		l.drawn = l.now()
	}
	return l
}

// Update updates the status line, at a limited rate. render receives the available width, or 0 for
// no limit.
func (l *StatusLine) Update(render func(columns int) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	every := plainEvery
	if l.screen.TTY {
		every = RedrawEvery
	}
	now := l.now()
	if now.Sub(l.drawn) < every {
		return
	}
	l.drawn = now
	l.draw(render)
}

// Finish draws the final status and ends its line.
func (l *StatusLine) Finish(render func(columns int) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draw(render)
	if l.screen.TTY {
		fmt.Fprintln(l.screen.Out)
	}
	l.shown = ""
}

// Clear removes the status line from a terminal.
func (l *StatusLine) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown != "" {
		fmt.Fprint(l.screen.Out, "\r\x1b[K")
		l.shown = ""
	}
}

func (l *StatusLine) draw(render func(columns int) string) {
	columns, _ := l.screen.size()
	line := Printable(render(columns))
	if !l.screen.TTY {
		fmt.Fprintln(l.screen.Out, line)
		return
	}
	if columns > 0 {
		line = cut(line, columns-1)
	}
	fmt.Fprintf(l.screen.Out, "\r\x1b[K%s", line)
	l.shown = line
}

// Printf prints a regular line above the status.
func (l *StatusLine) Printf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := Printable(strings.TrimRight(fmt.Sprintf(format, args...), "\n"))
	if l.shown == "" {
		fmt.Fprintln(l.screen.Out, text)
		return
	}
	fmt.Fprintf(l.screen.Out, "\r\x1b[K%s\n%s", text, l.shown)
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
	if g, ok := stream.(*guard); ok {
		stream = g.terminal
	}
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
