package term

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func fixed(s string) func(int) string { return func(int) string { return s } }

// startLine returns a started line, and a function that returns what the line has sent since its last call. An erased
// line is written as "|".
func startLine(t *testing.T, tty bool) (*StatusLine, func() string) {
	var out bytes.Buffer
	l := NewStatusLine(&Screen{Out: &out, TTY: tty})
	l.Start(t.Context())
	time.Sleep(RedrawEvery / 2) // so that no step of a test coincides with a tick
	t.Cleanup(func() {
		l.Stop()
		time.Sleep(RedrawEvery)
	})
	return l, func() string {
		synctest.Wait()
		l.mu.Lock()
		defer l.mu.Unlock()
		defer out.Reset()
		return strings.ReplaceAll(out.String(), eraseLine, "|")
	}
}

func wantSent(t *testing.T, when, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %q, want %q", when, got, want)
	}
}

func TestOnlyATerminalGetsProgress(t *testing.T) {
	for tty, want := range map[bool]string{
		true:  "|a|news\n|a|a ... 1s|a ... 2s|c|d\nlate\n",
		false: "news\nd\nlate\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			l, sent := startLine(t, tty)
			l.Update(fixed("a"))
			l.Update(fixed("b")) // rate limited
			l.Printf("news\n")
			time.Sleep(2 * time.Second)
			l.Update(fixed("c"))
			l.Finish(fixed("d"))
			l.Printf("late")
			wantSent(t, fmt.Sprint("terminal: ", tty), sent(), want)
		})
	}
}

func TestSilentCommandShowsItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, sent := startLine(t, true)
		time.Sleep(time.Second)
		wantSent(t, "a short command", sent(), "")

		time.Sleep(2 * time.Second)
		wantSent(t, "a long command", sent(), "|Working ... 1s|Working ... 2s|Working ... 3s")

		fmt.Fprintln(&terminalOutput{l, l.screen.Out}, "data")
		time.Sleep(time.Second)
		wantSent(t, "after output", sent(), "|data\n")

		time.Sleep(time.Second)
		l.Stop()
		time.Sleep(time.Minute)
		wantSent(t, "until Stop", sent(), "|Working ... 4s|Working ... 5s|")
	})
}

func TestQuestionIsNotOverwritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, sent := startLine(t, true)
		keys, keyboard := io.Pipe()
		fmt.Fprint(&terminalOutput{l, l.screen.Out}, "Apply? ")
		go l.Input(keys).Read(make([]byte, 8))
		time.Sleep(10 * time.Second)
		wantSent(t, "before the answer", sent(), "Apply? ")

		fmt.Fprintln(keyboard, "y")
		time.Sleep(1900 * time.Millisecond)
		wantSent(t, "after the answer", sent(), "|Working ... 11s")
	})
}

func TestPagerIsNotOverwritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, sent := startLine(t, true)
		pager, pipe := io.Pipe()
		defer pager.Close()
		time.Sleep(1900 * time.Millisecond)

		go fmt.Fprintln(&pipeOutput{l, pipe}, "more than the pager has read")
		time.Sleep(time.Minute)
		wantSent(t, "while the pipe is full", sent(), "|Working ... 1s|")
	})
}

func TestNoStatusAfterOutputToAPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, sent := startLine(t, true)
		l.Update(fixed("reading"))
		fmt.Fprintln(&pipeOutput{l, io.Discard}, "a row")
		wantSent(t, "at the first row", sent(), "|reading|")

		time.Sleep(time.Second)
		l.Update(fixed("listing"))
		time.Sleep(time.Minute)
		l.Printf("a warning")
		wantSent(t, "after the first row", sent(), "a warning\n")
	})
}
