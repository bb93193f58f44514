package term

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
)

const (
	// RedrawEvery is the minimum interval between two updates of a status line.
	RedrawEvery = 100 * time.Millisecond
	// maxSilence is how long a command may show nothing new before its status line counts the seconds.
	maxSilence = 1500 * time.Millisecond
)

// eraseLine moves the cursor to the start of its line, and empties the line.
const eraseLine = "\r\x1b[K"

// StatusLine shows a command's progress in the last line of a terminal, below the regular output. A file or a pipe
// gets only the lines of Printf and Finish. It is safe for concurrent use.
//
// A command that knows how far it has come calls Update. Between Start and Stop, the line also shows by itself that a
// silent command is still working. It must then know of all other use of the terminal; see Output and Input.
type StatusLine struct {
	screen *Screen

	mu      sync.Mutex
	status  string    // of the last Update, until Clear or Finish
	shown   string    // the terminal's last line
	updated time.Time // when status was set
	active  time.Time // when the command last showed or read something
	midLine bool      // the regular output has not ended its line, as with a question
	blocked int       // the reads of the terminal that are in progress
	stopped bool
}

// NewStatusLine returns an empty status line.
func NewStatusLine(s *Screen) *StatusLine { return &StatusLine{screen: s} }

type statusKey struct{}

// Start shows the time since this call whenever the command has been silent for maxSilence, until Stop. It returns a
// context for StatusOf.
func (l *StatusLine) Start(ctx context.Context) context.Context {
	if !l.screen.TTY {
		return ctx
	}

	began := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.active = began
	go func() {
		for range time.Tick(RedrawEvery) {
			if !l.showElapsed(began) {
				return
			}
		}
	}()
	return context.WithValue(ctx, statusKey{}, l)
}

// StatusOf returns the status line that was started with ctx, or else one that shows nothing.
func StatusOf(ctx context.Context) *StatusLine {
	if l, ok := ctx.Value(statusKey{}).(*StatusLine); ok {
		return l
	}
	return NewStatusLine(&Screen{Out: io.Discard})
}

// Stop removes the line for good. A command calls it when it only waits from then on, as for further events.
func (l *StatusLine) Stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.clear()
}

// showElapsed adds the elapsed time to the status of a silent command. It returns false after Stop.
func (l *StatusLine) showElapsed(began time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.blocked == 0 && time.Since(l.active) >= maxSilence {
		l.draw(cmp.Or(l.status, "Working"), " ... "+time.Since(began).Truncate(time.Second).String())
	}
	return !l.stopped
}

// Update sets the status, at a limited rate. render receives the available width, or 0 for no limit.
func (l *StatusLine) Update(render func(columns int) string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.screen.TTY || time.Since(l.updated) < RedrawEvery {
		return
	}
	l.updated = time.Now()

	// A command that polls repeats its status, which is no news to the user.
	columns, _ := l.screen.size()
	if status := Printable(render(columns)); status != l.status {
		l.status = status
		l.active = l.updated
		l.draw(status, "")
	}
}

// Finish replaces the status by a regular line.
func (l *StatusLine) Finish(render func(columns int) string) {
	l.Clear()
	columns, _ := l.screen.size()
	l.Printf("%s", render(columns))
}

// Clear removes the status.
func (l *StatusLine) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clear()
}

// Printf prints a regular line above the status.
func (l *StatusLine) Printf(format string, args ...any) {
	text := Printable(strings.TrimRight(fmt.Sprintf(format, args...), "\n"))
	_, _ = l.writeAbove(l.screen.Out, []byte(text+"\n")) // there is nowhere to report a failure
}

func (l *StatusLine) clear() {
	l.status = ""
	l.updated = time.Time{}
	l.erase()
}

func (l *StatusLine) erase() {
	if l.shown != "" {
		fmt.Fprint(l.screen.Out, eraseLine)
		l.shown = ""
	}
}

// draw shows text and suffix, unless they would overwrite regular output. A narrow terminal loses the end of text.
func (l *StatusLine) draw(text, suffix string) {
	if columns, _ := l.screen.size(); columns > 0 {
		text = cut(text, max(1, columns-1-Width(suffix)))
	}
	if line := text + suffix; line != l.shown && !l.midLine && !l.stopped {
		fmt.Fprint(l.screen.Out, eraseLine+line)
		l.shown = line
	}
}

// writeAbove writes regular output to the terminal, and draws the status again below it.
func (l *StatusLine) writeAbove(terminal io.Writer, p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()

	l.erase()
	n, err := terminal.Write(p)
	l.midLine = p[len(p)-1] != '\n'
	l.active = time.Now()
	l.draw(l.status, "")
	return n, err
}

// yield keeps the elapsed time off the terminal while the user may type, until resume is called.
func (l *StatusLine) yield() (resume func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.blocked++
	if l.status == "" {
		l.erase()
	}

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.blocked--
		l.active = time.Now()
	}
}

// Output returns the writer that a command must use in place of its standard output or error, so that the status line
// makes room for what it writes. The first write to a pipe stops the line, because the pipe's reader, such as grep or a
// pager, may write to the same terminal at any later time.
func (l *StatusLine) Output(w io.Writer) io.Writer {
	f, ok := w.(*os.File)
	if !ok || !l.screen.TTY {
		return w
	}
	if IsTerminal(f) {
		return &terminalOutput{line: l, terminal: f}
	}
	if info, err := f.Stat(); err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) != 0 {
		return &pipeOutput{line: l, pipe: f}
	}
	return w
}

type terminalOutput struct {
	line     *StatusLine
	terminal io.Writer
}

func (o *terminalOutput) Write(p []byte) (int, error) { return o.line.writeAbove(o.terminal, p) }

type pipeOutput struct {
	line *StatusLine
	pipe io.Writer
}

func (o *pipeOutput) Write(p []byte) (int, error) {
	o.line.Stop()
	return o.pipe.Write(p)
}

// Input returns the reader that a command must use in place of a terminal on which the user types.
func (l *StatusLine) Input(terminal io.Reader) io.Reader {
	return &terminalInput{line: l, terminal: terminal}
}

type terminalInput struct {
	line     *StatusLine
	terminal io.Reader
}

func (in *terminalInput) Read(p []byte) (int, error) {
	defer in.line.yield()()
	n, err := in.terminal.Read(p)

	// The terminal has echoed the Enter that ends an answer, and with it the line of the question.
	if n > 0 {
		in.line.mu.Lock()
		defer in.line.mu.Unlock()
		in.line.midLine = p[n-1] != '\n'
	}
	return n, err
}
