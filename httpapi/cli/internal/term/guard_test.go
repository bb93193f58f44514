package term

import (
	"bytes"
	"testing"
)

func TestGuard(t *testing.T) {
	for text, want := range map[string]string{
		"Zoë\t👍\r\nnext\n":   "Zoë\t👍\r\nnext\n",
		"\x1b]0;title\a\x7f": `\u001b]0;title\u0007\u007f`,
		"\u009b2J":           `\u009b2J`,
		"raw \x9b2J":         `raw \x9b2J`,
		"paid\rfree":         `paid\u000dfree`,
		"\u202egnp.exe":      `\u202egnp.exe`,
	} {
		// A download may be cut anywhere, also within a character.
		for cut := range len(text) {
			var shown bytes.Buffer
			g := &guard{terminal: &shown}
			g.Write([]byte(text[:cut]))
			g.Write([]byte(text[cut:]))
			if shown.String() != want {
				t.Errorf("%q, cut at %d: got %q, want %q", text, cut, &shown, want)
			}
		}
	}
}
