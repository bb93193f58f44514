package document

import (
	"strings"
	"testing"
)

func TestWarnsOfSpaceInImageName(t *testing.T) {
	for markdown, want := range map[string]bool{
		"![tree](old oak tree.jpg)":     true,
		"![tree](<old oak tree.jpg>)":   false,
		"![old tree](oak.jpg)":          false,
		`![tree](oak.jpg "an oak.jpg")`: false,
	} {
		var warnings Problems
		(&Document{Description: markdown}).warnLinks(t.Context(), &warnings)
		if got := len(warnings) > 0 && strings.Contains(warnings[0].Detail.Text, "has a space"); got != want {
			t.Errorf("%s: warnings %v, want one about a space: %t", markdown, warnings, want)
		}
	}
}
