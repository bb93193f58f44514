package document

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"unicode/utf8"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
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
	checkYAML(t, d)
	rules, err := d.Rules(rules.Open)
	if err != nil {
		t.Fatal(err)
	}
	if err := rules.Validate(); err != nil {
		t.Fatalf("the rules of %s: %v", canonical, err)
	}
	NewMatcher(d) // must not panic
	for _, clue := range d.Clues {
		for _, a := range clue.Answers {
			g, ok := a.Example()
			if ok && answer.NewMatcher(d.Guessable(&clue)).Match(g).Match != game.Correct {
				t.Fatalf("clue %s does not accept its answer %q", clue.ID, a.Value)
			}
		}
	}
	d.Generate(t.Context(), again, []byte("secret"))
	if _, err := Parse(d.JSON()); err != nil {
		t.Fatalf("with generated values, %s: %v", d.JSON(), err)
	}
}
