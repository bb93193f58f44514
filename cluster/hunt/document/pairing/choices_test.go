package pairing

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

// questionWith returns a hunt whose choices have the ids a, b, c and so on. A star marks the right choices.
func questionWith(t *testing.T, texts string) *document.Document {
	t.Helper()
	var choices, right []string
	for i, text := range strings.Split(texts, "|") {
		id := string(rune('a' + i))
		text, isRight := strings.CutPrefix(text, "*")
		choices = append(choices, fmt.Sprintf("{id: %s, text: %s}", id, text))
		if isRight {
			right = append(right, id)
		}
	}

	d, err := document.ParseYAML(fmt.Appendf(nil, "{id: h, languages: [en, de], clues: [{id: q, choices: [%s], "+
		"answers: [{kind: choice, value: [%s]}]}]}", strings.Join(choices, ", "), strings.Join(right, ", ")))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestKeepChoiceIDs(t *testing.T) {
	for name, c := range map[string]struct{ before, after, want string }{
		"several right choices": {"*Tin|Wax|*Iron", "Wax|*Iron|*Tin", "b c a = c,a"},
		"a new first choice":    {"*Oslo|Bergen", "Alta|*Oslo|Bergen", "a2 a b = a"},
		"typos":                 {"*Olso|Missisipi", "Mississippi|*Oslo", "b a = a"},
		"a typo and the key":    {"Olso|*Bergen", "*Oslo|Bergen", "a b = a"},
		"more words":            {"*Oslo|Bergen", "*Oslo (Christiania)|Bergen", "a b = a"},
		"a similar right one":   {"Iran|*Oman", "*Iraq|Oman", "a2 b = a2"},
		"another word":          {"North America|*Asia", "South America|*Asia", "a2 b = b"},
		"other words":           {"*USA|UK", "*America, reworded: true|Britain", "a b2 = a"},
		"other numbers":         {"In 1912|5 m|*Never", "In 1913|-5 m|*Never", "a2 b2 c = c"},
		"other signs":           {"'+'|C|*Go", "'/'|D|*Go", "a2 b2 c = c"},
		"equal texts":           {"Up|Up|*Down", "*Down|Up|Up", "c b a = c"},
		"a translation":         {"*Hund|Katze", "Katze|*{en: Dog, de: Hund}", "b a = a"},
		"pictures":              {"*A, image: x.png|B, image: y.png", "A, image: y.png|*B, image: x.png", "b a = a"},
	} {
		d := questionWith(t, c.after)
		if _, err := KeepChoiceIDs(t.Context(), d, questionWith(t, c.before)); err != nil {
			t.Fatal(err)
		}

		var ids []string
		for _, choice := range d.Clues[0].Choices {
			ids = append(ids, choice.ID)
		}
		if got := strings.Join(ids, " ") + " = " + d.Clues[0].Answers[0].Value; got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
