package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
)

// screen is an output stream and the capabilities of its terminal.
type screen struct {
	w     io.Writer
	tty   bool
	color bool
	fd    int
}

// newScreen detects whether w is a terminal. NO_COLOR (no-color.org) disables color, and TERM=dumb
// also disables redrawing.
func newScreen(w io.Writer, getenv func(string) string) *screen {
	s := &screen{w: w}
	if f, ok := w.(*os.File); ok && getenv("TERM") != "dumb" {
		s.fd = int(f.Fd())
		s.tty = term.IsTerminal(s.fd) && enableEscapes(f)
		s.color = s.tty && getenv("NO_COLOR") == ""
	}
	return s
}

// size returns the terminal's width and height in cells, or 0, 0 if there is no limit.
func (s *screen) size() (columns, rows int) {
	if !s.tty {
		return 0, 0
	}
	columns, rows, err := term.GetSize(s.fd)
	if err != nil {
		return 0, 0
	}
	return columns, rows
}

// ANSI escape sequences for bold text.
const (
	boldOn  = "\x1b[1m"
	boldOff = "\x1b[0m"
)

// bold emphasizes text if color is enabled.
func (s *screen) bold(text string) string {
	if !s.color {
		return text
	}
	return boldOn + text + boldOff
}

// Minimum intervals between status updates on a terminal and on other streams.
const (
	redrawEvery = 100 * time.Millisecond
	plainEvery  = 5 * time.Second
)

// live is a status line that is redrawn in place below the regular output. If the stream is not a
// terminal, the status is printed periodically as a regular line. It is safe for concurrent use.
type live struct {
	screen *screen
	now    func() time.Time

	mu    sync.Mutex
	shown string // the terminal's last line
	drawn time.Time
}

// newLive returns a status line. If the stream is not a terminal, the first update is delayed, so
// that short commands print no progress.
func newLive(s *screen) *live {
	l := &live{screen: s, now: time.Now}
	if !s.tty {
		l.drawn = l.now()
	}
	return l
}

// status updates the status line, at a limited rate. render receives the available width, or 0 for
// no limit.
func (l *live) status(render func(columns int) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	every := plainEvery
	if l.screen.tty {
		every = redrawEvery
	}
	now := l.now()
	if now.Sub(l.drawn) < every {
		return
	}
	l.drawn = now
	l.draw(render)
}

// finish draws the final status and ends its line.
func (l *live) finish(render func(columns int) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.draw(render)
	if l.screen.tty {
		fmt.Fprintln(l.screen.w)
	}
	l.shown = ""
}

// clear removes the status line from a terminal.
func (l *live) clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shown != "" {
		fmt.Fprint(l.screen.w, "\r\x1b[K")
		l.shown = ""
	}
}

func (l *live) draw(render func(columns int) string) {
	columns, _ := l.screen.size()
	line := render(columns)
	if !l.screen.tty {
		fmt.Fprintln(l.screen.w, line)
		return
	}
	if columns > 0 {
		line = cut(line, columns-1)
	}
	fmt.Fprintf(l.screen.w, "\r\x1b[K%s", line)
	l.shown = line
}

// printf prints a regular line above the status.
func (l *live) printf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := printable(strings.TrimRight(fmt.Sprintf(format, args...), "\n"))
	if l.shown == "" {
		fmt.Fprintln(l.screen.w, text)
		return
	}
	fmt.Fprintf(l.screen.w, "\r\x1b[K%s\n%s", text, l.shown)
}

// Bars are between minBar and maxBar cells wide.
const (
	minBar = 10
	maxBar = 40
)

// bar renders a progress bar with the percentage, counts, rate and remaining time. If total is 0,
// it renders only the count and the rate.
func bar(columns, done, total int, elapsed time.Duration) string {
	rate := 0.0
	if elapsed > 0 {
		rate = float64(done) / elapsed.Seconds()
	}
	if total <= 0 {
		return fmt.Sprintf("%s done  %s/s", thousands(done), thousands(int(rate)))
	}
	done = min(done, total)
	text := fmt.Sprintf(" %3d %%  %s/%s  %s/s", done*100/total, thousands(done), thousands(total), thousands(int(rate)))
	if left := total - done; left > 0 && rate > 0 {
		text += "  " + (time.Duration(float64(left)/rate*float64(time.Second)) + time.Second/2).Truncate(
			time.Second,
		).String() + " left"
	}
	if columns == 0 {
		return strings.TrimLeft(text, " ")
	}
	width := min(columns-1-cells(text)-2, maxBar)
	if width < minBar {
		return strings.TrimLeft(text, " ")
	}
	full := done * width / total
	return "[" + strings.Repeat("#", full) + strings.Repeat(".", width-full) + "]" + text
}

// count formats n with a noun, in the plural if needed.
func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return thousands(n) + " " + what + "s"
}

// thousands formats n with thousands separators.
func thousands(n int) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
