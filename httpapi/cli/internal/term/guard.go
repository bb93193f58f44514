package term

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Guard returns w unchanged unless it is a terminal, so a file or a pipe gets exact data. For a terminal, it returns a
// writer that passes only text, tabs and line ends, and is safe for concurrent use.
//
// Any other control character is written as an escape such as \u009b. JSON and the quoted strings of YAML give that
// escape the same meaning, so what is copied from the terminal is still the same data. Cairn's own escape sequences go
// through a Screen.
func Guard(w io.Writer) io.Writer {
	if IsTerminal(w) {
		return &guard{terminal: unguarded(w)}
	}
	return w
}

type guard struct {
	terminal io.Writer

	mu   sync.Mutex
	held []byte // the end of the last write: an incomplete character, or a carriage return that may end a line
}

func (g *guard) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	var out []byte
	rest := slices.Concat(g.held, p)
	for utf8.FullRune(rest) && string(rest) != "\r" {
		r, size := utf8.DecodeRune(rest)
		isLayout := r == '\t' || r == '\n' || bytes.HasPrefix(rest, []byte("\r\n"))
		switch {
		case r == utf8.RuneError && size == 1: // some terminals take a single byte such as 0x9b for a control
			out = fmt.Appendf(out, `\x%02x`, rest[0])
		case isControl(r) && !isLayout:
			out = fmt.Appendf(out, `\u%04x`, r)
		default:
			out = append(out, rest[:size]...)
		}
		rest = rest[size:]
	}
	g.held = bytes.Clone(rest)

	if _, err := g.terminal.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// unguarded returns the terminal of a result of Guard, and any other stream as it is.
func unguarded(w io.Writer) io.Writer {
	if g, ok := w.(*guard); ok {
		return g.terminal
	}
	return w
}

// isControl reports whether r could move the cursor, begin an escape sequence, or reverse the rest of the line.
func isControl(r rune) bool {
	if r <= unicode.MaxLatin1 { // nearly all output, which needs no search of tables
		return unicode.IsControl(r)
	}
	return unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}
