package command

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
)

// TestWatchOutlives checks that --watch keeps showing the last output, with a notice, during an
// outage.
func TestWatchOutlives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, stderr bytes.Buffer
		a := &App{Stderr: &stderr, output: "table"}
		board := func(s string) View { return View{Body: nil, Text: func(p *term.Page) { p.Printf("%s\n", s) }} }
		ctx, cancel := context.WithCancel(t.Context())
		looks := 0
		err := a.watch(ctx, &term.Screen{Out: &out, TTY: true}, board("red 1"), func(context.Context) (View, error) {
			looks++
			switch looks {
			case 1, 2:
				return View{}, fsm.Errorf(fsm.Unavailable, "no network\nAdvice")
			case 3:
				return board("red 2"), nil
			}
			cancel()
			return View{}, ctx.Err()
		})
		const away = "Refresh failed: no network Advice\nred 1\n"
		want := "\r\x1b[Jred 1\n" + "\x1b[1A\r\x1b[J" + away + "\x1b[2A\r\x1b[J" + away + "\x1b[2A\r\x1b[Jred 2\n"
		if err != nil || out.String() != want || stderr.Len() > 0 {
			t.Errorf("%v, stderr %q, and on the screen\n%q, want\n%q", err, stderr.String(), out.String(), want)
		}
	})
}
