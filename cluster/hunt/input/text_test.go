package input

import (
	"strings"
	"testing"

	"cairn/fsm"
)

func TestStoredName(t *testing.T) {
	for name, want := range map[string]string{
		"\u202ereversed": "reversed",
		"a\u061c\u200e\u200f\u202a\u202b\u202c\u202d\u2066\u2067\u2068\u2069b": "ab",
		"\u202e" + strings.Repeat("a", MaxName):                                strings.Repeat("a", MaxName),
	} {
		if got, err := StoredName(name); got != want || err != nil {
			t.Errorf("StoredName(%+q) = %+q, %v; want %+q", name, got, err, want)
		}
	}
	for _, name := range []string{"  spaced  ", "שלום", "می\u200cخواهم", "👩\u200d🚀", "🗺️", "⠞⠗", "."} {
		if got, err := StoredName(name); got != name || err != nil {
			t.Errorf("StoredName(%+q) = %+q, %v; want it unchanged", name, got, err)
		}
	}
	for _, name := range []string{
		"", "\u202e", " \u202e ", "\u00a0\u3000", "\u200b\u200d\ufeff\u00ad", "\u3164", "\u2800", "\ufe0f",
		"a\n", "\u202e\xff",
	} {
		if _, err := StoredName(name); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("StoredName(%+q): %v; want Invalid", name, err)
		}
	}
}
