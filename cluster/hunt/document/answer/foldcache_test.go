package answer

import (
	"slices"
	"testing"
)

// TestCachedFoldIgnoresContext puts each character after each kind of character at which folding looks back.
func TestCachedFoldIgnoresContext(t *testing.T) {
	for c := range rune(len(foldCache)) {
		s := string(c)
		text := s + s + "1" + s + "I" + s + " " + s + "и" + s + "か" + s + "é" + s

		if got, want := appendFolded(nil, text), appendFoldedInContext(nil, text); !slices.Equal(got, want) {
			t.Errorf("%U: got %q, want %q", c, string(got), string(want))
		}
	}
}
