package document

import (
	"strings"
	"testing"
)

func TestSmallDrafts(t *testing.T) {
	clue := `{"id":"a","prompt":"` + strings.Repeat("word ", 200) + `","answers":[{"kind":"regex","value":"\\d{4}"}]},`
	for _, tt := range []struct {
		name, draft string
		small       bool
	}{
		{"ordinary clues", `{"clues":[` + strings.Repeat(clue, 100) + `{}]}`, true},
		{"values", `[` + strings.Repeat("0,", smallValues) + `0]`, false},
		{"depth", strings.Repeat("[", smallDepth+1) + strings.Repeat("]", smallDepth+1), false},
		{"repetitions", `["((` + strings.Repeat("a", 200) + `){1,30})\u007b30}"]`, false},
	} {
		draft, err := ParseDraft(t.Context(), []byte(tt.draft))
		if err != nil {
			t.Fatal(err)
		}
		if got := draft.root.isSmall(draft.root.count()); got != tt.small {
			t.Errorf("%s: small is %t", tt.name, got)
		}
	}
}
