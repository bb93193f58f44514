package lint

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestInnerEmphasis(t *testing.T) {
	for markdown, want := range map[string]bool{
		"What is 2*3*4?":    true,
		"12.(A*B)(C*D)":     true,
		"What is 2**3**4?":  true,
		"What is 2*3?":      false,
		`What is 2\*3\*4?`:  false,
		"What is `2*3*4`?":  false,
		"2*3\n\n4*5":        false,
		"Look *under* it.":  false,
		"**B**ig **E**nd":   false,
		"これは**重要**です":       false,
		"snake_case_name 1": false,
	} {
		var w report
		warnInnerEmphasis(&w, "prompt", markdown)
		if got := len(w) > 0; got != want {
			t.Errorf("%q: got a warning: %v, want %v", markdown, got, want)
		}
	}
}

func TestWarnsOfSpaceInImageName(t *testing.T) {
	for markdown, want := range map[string]bool{
		"![tree](old oak tree.jpg)":     true,
		"![tree](<old oak tree.jpg>)":   false,
		"![old tree](oak.jpg)":          false,
		`![tree](oak.jpg "an oak.jpg")`: false,
	} {
		var warnings report
		warnLinks(t.Context(), &warnings, &document.Document{Description: markdown})
		if got := len(warnings) > 0 && strings.Contains(warnings[0].Detail.Text, "has a space"); got != want {
			t.Errorf("%s: warnings %v, want one about a space: %t", markdown, warnings, want)
		}
	}
}

func TestActiveElementsAreReported(t *testing.T) {
	for prompt, want := range map[string]string{
		`<iframe src="https://example.org"></iframe>`: "<iframe>",
		"Look: <IFRAME\nsrc=x> here":                  "<iframe>",
		"<div>\n<script>go()</script>\n</div>":        "<script>",
		"Try `<script>alert(1)</script>`":             "",
		"```html\n<iframe src=x>\n```":                "",
		"<objective>":                                 "",
	} {
		d := mustParse(t, fmt.Sprintf("id: h\ntitle: H\nclues: [{id: a, answers: [kelp], prompt: %q}]", prompt))
		got := fmt.Sprint(Warnings(t.Context(), d))
		if strings.Contains(got, "leaves out "+want) != (want != "") {
			t.Errorf("%q has the warnings %s", prompt, got)
		}
	}
}
