package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
)

// watchEvery is the refresh interval of --watch. Leaderboards are cached for one second.
const watchEvery = time.Second

// View is a command's output: the REST body for -o json, and a function that renders it as text.
type View struct {
	Body any
	Text func(p *term.Page)
}

// PrintJSON prints v as indented JSON, without HTML escaping.
func (a *App) PrintJSON(v any) error { return writeJSON(a.Stdout, v) }

func writeJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// WriteJSONLine prints v as one line of JSON.
func WriteJSONLine(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// WantsJSON reports whether -o json is set.
func (a *App) WantsJSON() bool { return a.output == "json" }

// Print prints body with -o json, and otherwise what text renders.
func (a *App) Print(body any, text func(*term.Page)) error {
	if a.WantsJSON() {
		return a.PrintJSON(body)
	}
	p := term.NewPage(term.NewScreen(a.Stdout, a.Getenv))
	text(p)
	return p.Flush()
}

// StatusLine returns the status line on stderr.
func (a *App) StatusLine() *term.StatusLine {
	if a.Status != nil {
		return a.Status
	}
	return term.NewStatusLine(term.NewScreen(a.Stderr, a.Getenv))
}

// Show prints the result of get once or, with watch, repeatedly until ctx is done. A terminal is
// redrawn in place, and -o json prints one line per refresh. While watching, transient errors are
// reported and do not end the command.
func (a *App) Show(ctx context.Context, watch bool, get func(context.Context) (View, error)) error {
	v, err := get(ctx)
	if err != nil {
		return err
	}
	if !watch {
		return a.Print(v.Body, v.Text)
	}
	return a.watch(ctx, term.NewScreen(a.Stdout, a.Getenv), v, get)
}

// watch shows v, and then refreshes it with get until ctx is done.
func (a *App) watch(ctx context.Context, out *term.Screen, v View, get func(context.Context) (View, error)) error {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	a.StatusLine().Stop()
	a.redraws = out.TTY && a.output != "json"

	lines := 0    // that the next redraw overwrites
	var err error // of the last refresh
	for {
		switch {
		case err != nil && !a.redraws:
			fmt.Fprintf(a.Stderr, "cairn: %v\n", term.Printable(err.Error()))
		case a.WantsJSON():
			if err := WriteJSONLine(a.Stdout, v.Body); err != nil {
				return err
			}
		default:
			var failed error
			if lines, failed = out.Redraw(v.withError(err).Text, lines); failed != nil {
				return failed
			}
		}

		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}

		var next View
		next, err = get(ctx)
		if ctx.Err() != nil {
			return nil
		}
		code := ExitCode(err)
		transient := code == ExitUnavailable || code == ExitUnknown || fsm.KindOf(err) == fsm.RateLimited
		if err != nil && !transient {
			return err
		}
		if err == nil {
			v = next
		}
	}
}

// withError prefixes the output with the error that prevented a refresh, if there is one.
func (v View) withError(err error) View {
	if err == nil {
		return v
	}
	return View{Body: v.Body, Text: func(p *term.Page) {
		p.Printf("Refresh failed: %s\n", strings.ReplaceAll(err.Error(), "\n", " "))
		v.Text(p)
	}}
}
