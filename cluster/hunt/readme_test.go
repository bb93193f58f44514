package hunt

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// TestReadme checks that the README's example hunt is valid and uses every field, because it is
// the only reference for field names.
func TestReadme(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(readme), "```yaml\n")
	block, _, _ = strings.Cut(block, "```\n")
	if _, err := ParseYAML([]byte(block)); err != nil {
		t.Errorf("%v in:\n%s", err, block)
	}
	_, err = Parse([]byte(`{"x":0,"rounds":[{"x":0}],"clues":[{"x":0,"answers":[{"x":0}],"hints":[{"x":0}],"attempts":{"x":0}}]}`))
	bad, ok := errors.AsType[*Error](err)
	if !ok {
		t.Fatal(err)
	}
	lists := 0
	for _, p := range bad.Problems {
		_, known, ok := strings.Cut(p.Detail, "known fields: ")
		if !ok {
			continue
		}
		lists++
		for name := range strings.SplitSeq(known, ", ") {
			if name != "kind" && !strings.Contains(block, name+":") { // the only kind is text
				t.Errorf("%s %s is not in the README's hunt", p.Path, name)
			}
		}
	}
	if lists != 6 {
		t.Errorf("%d lists of fields, want 6: %v", lists, err)
	}
}
