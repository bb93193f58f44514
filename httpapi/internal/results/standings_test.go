package results

import (
	"slices"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestClueHeaders(t *testing.T) {
	got := Sheet{}.clueHeaders(&document.Document{Clues: []document.Clue{
		{ID: "a", Title: "The gate"},
		{ID: "b"},
		{ID: "c", Title: "Post"},
		{ID: "d", Title: "Post"},
		{ID: "e", Title: "=1+1"},
		{ID: "f", Prompt: "Who *hoots*?"},
	}})
	want := []string{"The gate", "b", "Post (c)", "Post (d)", "=1+1", "Who hoots?"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
