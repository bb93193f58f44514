package hunt

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"cairn/fsm"
	"cairn/fsm/game"
)

// seeds adds every hunt in testdata that has the given extension.
func seeds(f *testing.F, extension string) {
	paths, err := filepath.Glob(hunts + "*" + extension)
	if err != nil {
		f.Fatal(err)
	}
	bad, err := filepath.Glob(hunts + "bad/*" + extension)
	if err != nil {
		f.Fatal(err)
	}
	for _, path := range append(paths, bad...) {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
}

func FuzzParse(f *testing.F) {
	seeds(f, ".json")
	f.Add([]byte(`{"id":"h","clues":[{"id":"a","answers":[{"value":"\ud800 x","normalize":"trim"}]}]}`))
	f.Fuzz(func(t *testing.T, data []byte) { checkParsed(t, data, Parse) })
}

func FuzzParseYAML(f *testing.F) {
	seeds(f, ".yaml")
	seeds(f, ".json") // JSON is YAML
	f.Fuzz(func(t *testing.T, data []byte) { checkParsed(t, data, ParseYAML) })
}

// checkParsed checks that a document is either rejected with reasons, or has a stable canonical
// form, compiles and accepts its own answers.
func checkParsed(t *testing.T, data []byte, parse func([]byte) (*Document, error)) {
	d, err := parse(data)
	if err != nil {
		if kind := fsm.KindOf(err); kind != fsm.Invalid || !utf8.ValidString(err.Error()) {
			t.Fatalf("%v: %q", kind, err)
		}
		return
	}
	canonical := d.JSON()
	again, err := Parse(canonical)
	if err != nil {
		t.Fatalf("the canonical form %s: %v", canonical, err)
	}
	if !bytes.Equal(again.JSON(), canonical) {
		t.Fatalf("the canonical form changes from\n%s to\n%s", canonical, again.JSON())
	}
	rules, err := d.Rules(game.Open)
	if err != nil {
		t.Fatal(err)
	}
	if err := rules.Validate(); err != nil {
		t.Fatalf("the rules of %s: %v", canonical, err)
	}
	m := NewMatcher(d)
	for _, clue := range d.Clues {
		for _, a := range clue.Answers {
			if match, _, _, ok := m.Match(clue.ID, a.Value); !ok || match != game.Correct {
				t.Fatalf("clue %s does not accept its answer %q", clue.ID, a.Value)
			}
		}
	}
}

func FuzzNormalize(f *testing.F) {
	for _, s := range []string{"", "Straße", "İ", "\u0345", "e\u0301\u0327", "등대", "\xff", "Ꭰꭰ", "ﷺ"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for n := range normalizationEnd {
			n.Apply(s) // must not panic on any input
			s = strings.ToValidUTF8(s, "")
			if !utf8.ValidString(n.Apply(s)) {
				t.Fatalf("%v of %+q is not valid UTF-8", n, s)
			}
			// The other forms drop spaces, which may turn a sign into a hyphen or join two runs of marks.
			if form := n.Apply(s); n.strictness() >= Trim.strictness() && n.Apply(form) != form {
				t.Fatalf("%v of %+q is %+q, and of that %+q", n, s, form, n.Apply(form))
			}
		}
	})
}
