package editor

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/pairing"
	"cairn/cluster/worker"
)

// TestEditIsComparedWithPreviousVersion checks that storing a document runs packages pairing, translation and lint.
func TestEditIsComparedWithPreviousVersion(t *testing.T) {
	store := func(previous []byte, title, hint string) (*completed, *document.Document) {
		const format = `{"id": "h", "languages": ["de", "en"], "title": {"de": %q, "en": "Yard"},
			"clues": [{"id": "a", "answers": ["1984"], "hints": [{"id": %q, "text": %q}]}]}`
		source := fmt.Appendf(nil, format, title, pairing.ImportedHintID(hint), hint)
		out, err := complete(t.Context(), &completeInput{Source: source, ID: "h", Previous: previous}, worker.Streams{})
		if err != nil {
			t.Fatal(err)
		}
		doc, err := document.ParseStored(out.Stored)
		if err != nil {
			t.Fatal(err)
		}
		return out, doc
	}

	first, before := store(nil, "Hof", "Schau untr die Bank")
	second, after := store(first.Stored, "Garten", "Schau unter die Bank")

	if got, want := after.Clues[0].Hints[0].ID, before.Clues[0].Hints[0].ID; got != want {
		t.Errorf("the corrected hint has the id %s, want %s", got, want)
	}
	if len(after.Outdated) != 1 || after.Outdated[0].Row != "title" {
		t.Errorf("the outdated translations are %v, want that of the title", after.Outdated)
	}
	if got := fmt.Sprint(second.Advice.Warnings); !strings.Contains(got, "has changed since it was translated") {
		t.Errorf("the warnings are %s", got)
	}
}
