package pairing

import (
	"cmp"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/fsm/game/rules"
)

func mustParse(t testing.TB, source string) *document.Document {
	t.Helper()
	d, err := document.ParseYAML([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// update pairs the hints of d with those of before, which may be nil, and checks that d is still valid.
func update(t *testing.T, before, d *document.Document) *document.Document {
	t.Helper()
	if err := KeepHintIDs(t.Context(), d, cmp.Or(before, document.New())); err != nil {
		t.Fatal(err)
	}
	return mustParse(t, string(d.JSON()))
}

func TestCorrectedHintKeepsItsID(t *testing.T) {
	const (
		bench = "Look under the bench"
		left  = "Count the windows on the left"
		right = "Count the windows on the right"
	)
	// Each hint requires the one before it, so a reference that is not renamed makes the document invalid.
	imported := func(before *document.Document, texts ...string) *document.Document {
		d := mustParse(t, `{"id":"h","clues":[{"id":"a","answers":["x"]}]}`)
		var previous string
		for _, text := range texts {
			hint := document.Hint{Hint: rules.Hint{ID: ImportedHintID(text), Requires: previous}, Text: text}
			d.Clues[0].Hints = append(d.Clues[0].Hints, hint)
			previous = ImportedHintID(text)
		}
		return update(t, before, d)
	}

	for name, tt := range map[string]struct{ before, after, idsOf []string }{
		"a full stop":      {[]string{bench, left}, []string{bench + ".", left}, []string{bench, left}},
		"a typo":           {[]string{"Look undr the bench"}, []string{bench}, []string{"Look undr the bench"}},
		"another hint":     {[]string{bench}, []string{left}, []string{left}},
		"a similar is new": {[]string{left}, []string{right, left}, []string{right, left}},
		"similar, swapped": {[]string{left, right}, []string{right + ".", left + "."}, []string{right, left}},
	} {
		d := imported(nil, tt.before...)
		for range 2 { // the same file may be used for the next update
			d = imported(d, tt.after...)
			for i, h := range d.Clues[0].Hints {
				if h.ID != ImportedHintID(tt.idsOf[i]) {
					t.Errorf("%s: %q does not have the id of %q", name, h.Text, tt.idsOf[i])
				}
			}
		}
	}

	chosen := mustParse(t, `{"id":"h","clues":[{"id":"a","answers":["x"],"hints":[{"id":"new","text":"`+bench+`"}]}]}`)
	if id := update(t, imported(nil, bench), chosen).Clues[0].Hints[0].ID; id != "new" {
		t.Errorf("the author's id has become %s", id)
	}
}
