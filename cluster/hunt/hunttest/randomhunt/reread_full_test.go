//go:build full

package randomhunt

import (
	"reflect"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/fsm/game/rules"
)

// TestRereadEqualsParse checks that no validation modifies a document, on which reading without it relies.
func TestRereadEqualsParse(t *testing.T) {
	must := func(d *document.Document, err error) *document.Document {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}

		// These build the indexes that a validation builds on demand.
		d.Compile(rules.Open)
		lint.Warnings(t.Context(), d)
		d.Clue("")
		d.Station("")
		d.RoundSize("")
		return d
	}

	for seed := range uint64(5) {
		source := []byte(Encode(newGenerator(seed).Hunt(nil)))
		parsed := must(document.Parse(source))
		if !reflect.DeepEqual(parsed, must(document.LatestDefaults.Reread(t.Context(), source))) {
			t.Errorf("seed %d: Reread differs from Parse for %s", seed, source)
		}

		parsed.PinDefaults()
		stored := parsed.JSON()
		if !reflect.DeepEqual(must(document.ParseStored(stored)), must(document.RereadStored(stored))) {
			t.Errorf("seed %d: RereadStored differs from ParseStored for %s", seed, stored)
		}
	}
}
