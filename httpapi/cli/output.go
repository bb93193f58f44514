package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"cairn/fsm"
)

// watchEvery is the refresh interval of --watch. Leaderboards are cached for one second.
const watchEvery = time.Second

// view is a command's output: the REST body for -o json, and a function that renders it as text.
type view struct {
	body any
	text func(p *page)
}

// page buffers text output.
type page struct {
	bytes.Buffer
	screen *screen
}

func (p *page) printf(format string, args ...any) {
	p.WriteString(printable(fmt.Sprintf(format, args...)))
}

func (p *page) table(t *table) {
	columns, _ := p.screen.size()
	t.write(&p.Buffer, columns, p.screen.bold) // a Buffer's Write cannot fail
}

// json prints v as indented JSON, without HTML escaping.
func (a *app) json(v any) error {
	enc := json.NewEncoder(a.Stdout)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// writeLine prints v as one line of JSON.
func writeLine(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// emit prints the output in the format selected by -o.
func (a *app) emit(v view) error {
	if a.output == "json" {
		return a.json(v.body)
	}
	p := &page{screen: newScreen(a.Stdout, a.Getenv)}
	v.text(p)
	_, err := p.WriteTo(a.Stdout)
	return err
}

// show prints the result of get once or, with watch, repeatedly until ctx is done. A terminal is
// redrawn in place, and -o json prints one line per refresh. While watching, transient errors are
// reported and do not end the command.
func (a *app) show(ctx context.Context, watch bool, get func(context.Context) (view, error)) error {
	v, err := get(ctx)
	if err != nil {
		return err
	}
	if !watch {
		return a.emit(v)
	}
	return a.watch(ctx, newScreen(a.Stdout, a.Getenv), v, get)
}

func (a *app) watch(ctx context.Context, out *screen, v view, get func(context.Context) (view, error)) error {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	a.redraws = out.tty && a.output != "json"
	lines := 0
	var err error
	for {
		switch {
		case err != nil && !a.redraws:
			fmt.Fprintf(a.Stderr, "cairn: %v\n", printable(err.Error()))
		case a.output == "json":
			if err := writeLine(a.Stdout, v.body); err != nil {
				return err
			}
		default:
			var failed error
			if lines, failed = a.redraw(out, v.after(err), lines); failed != nil {
				return failed
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		var next view
		next, err = get(ctx)
		if ctx.Err() != nil {
			return nil
		}
		code := exitCode(err)
		if err != nil && code != exitUnavailable && code != exitUnknown && fsm.KindOf(err) != fsm.RateLimited {
			return err
		}
		if err == nil {
			v = next
		}
	}
}

// after prefixes the output with the error that prevented a refresh, if there is one.
func (v view) after(err error) view {
	if err == nil {
		return v
	}
	return view{v.body, func(p *page) {
		p.printf("Refresh failed: %s\n", strings.ReplaceAll(err.Error(), "\n", " "))
		v.text(p)
	}}
}

// redraw overwrites the given number of lines with the new output, and returns its line count.
func (a *app) redraw(out *screen, v view, lines int) (int, error) {
	p := &page{screen: out}
	v.text(p)
	text := p.String()
	if !out.tty {
		_, err := fmt.Fprintln(out.w, text)
		return 0, err
	}
	columns, rows := out.size()
	text = fit(text, columns, rows)
	up := "\r"
	if lines > 0 {
		up = fmt.Sprintf("\x1b[%dA\r", lines)
	}
	_, err := fmt.Fprint(out.w, up+"\x1b[J"+text)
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
		plain, bold := strings.CutPrefix(line, boldOn)
		if columns == 0 || cells(strings.TrimSuffix(plain, boldOff)) <= columns {
			continue
		}
		lines[i] = cut(strings.TrimSuffix(plain, boldOff), columns)
		if bold {
			lines[i] = boldOn + lines[i] + boldOff
		}
		if end {
			lines[i] += "\n"
		}
	}
	return strings.Join(lines, "")
}
