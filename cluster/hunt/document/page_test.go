package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestActiveElementsAreReported(t *testing.T) {
	for prompt, want := range map[string]string{
		`<iframe src="https://example.org"></iframe>`: "<iframe>",
		"Look: <IFRAME\nsrc=x> here":                  "<iframe>",
		"<div>\n<script>go()</script>\n</div>":        "<script>",
		"Try `<script>alert(1)</script>`":             "",
		"```html\n<iframe src=x>\n```":                "",
		"<objective>":                                 "",
	} {
		d, err := ParseYAML(fmt.Appendf(nil, "id: h\ntitle: H\nclues: [{id: a, answers: [kelp], prompt: %q}]", prompt))
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(d.Warnings())
		if strings.Contains(got, "leaves out "+want) != (want != "") {
			t.Errorf("%q has the warnings %s", prompt, got)
		}
	}
}
