package document

import (
	"encoding/json"
	"testing"

	"cairn/fsm/game"
)

// FuzzDraft checks that a draft with any problems can be converted, previewed and tried.
func FuzzDraft(f *testing.F) {
	for _, seed := range []string{
		"[1]", "{}", "clues: {id: a}", "clues: [a, {id: a}]\nx: [.5, .inf, 1e400, null, {}, []]",
		"id: h\nclues: [{id: a, require: all, answers: [x, y], location: {show: area}}]",
		"id: h\nclues: [{id: a, location: {}, answers: [{kind: geo, polygon: [[]]}, {kind: geo, lat: 1}, {kind: choice, value: []}]}]",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		draft, err := ParseDraftYAML(t.Context(), data)
		if err != nil {
			return
		}
		if !json.Valid(draft.JSON()) {
			t.Fatalf("not JSON: %s", draft.JSON())
		}
		if doc, errs := draft.Check(t.Context()); (doc == nil) == (len(errs) == 0) {
			t.Fatalf("document %v with errors %v", doc, errs)
		}
		if again, err := ParseDraftYAML(t.Context(), draft.YAML()); err != nil ||
			string(again.JSON()) != string(draft.JSON()) {
			t.Fatalf("%s does not read back from its YAML (%v):\n%s", draft.JSON(), err, draft.YAML())
		}
		if doc, clue, err := draft.Preview("a"); err == nil {
			clue.Form()
			doc.Allowance(clue)
		}
		if doc, err := draft.Clue(t.Context(), "a"); err == nil {
			NewMatcher(doc)
		}
	})
}

func TestDraftClueIsMatchedAsInPlay(t *testing.T) {
	for _, tt := range []struct {
		limit, guess string
		want         game.Match
	}{
		{"1", "60 min", game.Correct},
		{"1", "about 60", game.Wrong},
		{"none", "about 60", game.ExtraWords},
		{"invalid", "60", game.Correct},
	} {
		source := "{id: h, matching: forgiving, on_typo: ask, attempts: {limit: " +
			tt.limit + "}, clues: [{id: a, prompt: 'How many minutes?', answers: ['60']}]}"
		draft, err := ParseDraftYAML(t.Context(), []byte(source))
		if err != nil {
			t.Fatal(err)
		}
		d, err := draft.Clue(t.Context(), "a")
		if err != nil {
			t.Fatal(err)
		}

		if got := matchText(NewMatcher(d), "a", tt.guess).Match; got != tt.want {
			t.Errorf("%+v: got %d", tt, got)
		}
	}
}
