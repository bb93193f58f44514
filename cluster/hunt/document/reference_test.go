package document

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// TestReference checks that each YAML block of the reference is a valid hunt, and that together
// they use every field.
func TestReference(t *testing.T) {
	reference, err := os.ReadFile("../../../docs/hunt-file.md")
	if err != nil {
		t.Fatal(err)
	}
	var examples string
	for _, block := range strings.Split(string(reference), "```yaml\n")[1:] {
		block, _, _ = strings.Cut(block, "```\n")
		if _, err := ParseYAML([]byte(block)); err != nil {
			t.Errorf("%v in:\n%s", err, block)
		}
		examples += block
	}
	_, err = Parse([]byte(`{"x":0,"rounds":[{"x":0}],"clues":[{"x":0,"location":{"x":0},` +
		`"answers":[{"x":0},{"kind":"regex","x":0},{"kind":"number","x":0},{"kind":"geo","x":0},{"kind":"photo","x":0}],"hints":[{"x":0}],"attempts":{"x":0}}]}`))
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
			generated := name == "part_id" || name == "center"
			if !generated && !strings.Contains(examples, name+":") {
				t.Errorf("%s %s is not in any example", p.Path, name)
			}
		}
	}
	if lists != 11 {
		t.Errorf("%d lists of fields, want 11: %v", lists, err)
	}
}
