package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestPlaceholdersAreLimited(t *testing.T) {
	const clues = 20
	text := strings.Repeat(answerPlaceholder, maxPlaceholders/clues/2)
	source := []byte("id: h\nlanguages: [en, de]\nclues:\n")
	for i := range clues {
		source = fmt.Appendf(source, "- id: c%d\n  prompt: {en: %q, de: %q}\n", i, text, text)
		source = append(source, "  answers: [{kind: per_team, template: 'f{%s}'}]\n"...)
	}
	if _, err := ParseYAML(source); err != nil {
		t.Fatalf("at the limit: %v", err)
	}
	_, err := ParseYAML(fmt.Appendf(source, "  hints: [{id: h, text: %q}]\n", teamPlaceholder))
	if err == nil || !strings.Contains(err.Error(), "10001 placeholders") {
		t.Errorf("above the limit: %v", err)
	}
}
