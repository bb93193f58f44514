package document

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/worker"
	"cairn/fsm"
)

func indentedItem(columns int) string { return strings.Repeat(" ", columns-2) + "- item" }

// emphasized returns a paragraph of ordinary sentences. 756 of them are just within the limit.
func emphasized(sentences int) string {
	return strings.Repeat("Walk to the *old* oak again. ", sentences)
}

// withClues returns a hunt of n clues that have the given fields.
func withClues(n int, fields string) []byte {
	clues := make([]string, n)
	for i := range clues {
		clues[i] = fmt.Sprintf(`{"id":"c%d",%s}`, i, fields)
	}
	return []byte(`{"id":"h","clues":[` + strings.Join(clues, ",") + `]}`)
}

func TestMarkdownLimits(t *testing.T) {
	for name, tt := range map[string]struct {
		text string
		want error
	}{
		"indented to the limit":   {indentedItem(maxMarkerColumn), nil},
		"indented further":        {indentedItem(maxMarkerColumn + 1), errNested},
		"after a carriage return": {"a\r" + indentedItem(maxMarkerColumn+1), errNested},
		"formatted to the limit":  {emphasized(756), nil},
		"one more sentence":       {emphasized(757), errComplex},
		"divided into paragraphs": {strings.Repeat(emphasized(20)+"\n\n", 100), nil},
		"a list of words":         {strings.Repeat("- word\n", 9000), nil},
		"a grid":                  {strings.Repeat(strings.Repeat("| _ ", 30)+"|\n", 30), nil},
		"a program": {
			"```\n" + strings.Repeat("    total += item_price[i] * count;\n", 400) + "```", nil,
		},
	} {
		if err := CheckMarkdown(tt.text); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}
}

func TestEveryMarkdownFieldIsLimited(t *testing.T) {
	const document = `{id: h, description: TEXT, privacy: {notice: TEXT}, rounds: [{id: r, description: TEXT}],
  clues: [{id: a, round: r, prompt: TEXT, solution: TEXT, hints: [{id: h, text: TEXT}],
    answers: [{value: x, reply: TEXT}], nudges: [{value: z, reply: TEXT}]}]}`
	_, err := ParseYAML([]byte(strings.ReplaceAll(document, "TEXT", `"`+indentedItem(maxMarkerColumn+1)+`"`)))
	if bad, ok := errors.AsType[*Error](err); !ok || len(bad.Problems) != strings.Count(document, "TEXT") {
		t.Errorf("got %v, want a problem for each text", err)
	}
}

func TestBudgetsOfADocument(t *testing.T) {
	for fields, most := range map[string]int{
		`"answers":["x"],"prompt":"` + emphasized(756) + `"`: maxHuntComplexity / maxTextComplexity,
		`"answers":[{"kind":"regex","value":"\\p{Greek}+"}]`: maxHuntClasses,
	} {
		if _, err := Parse(withClues(most, fields)); err != nil {
			t.Errorf("%d clues: %v", most, err)
		}
		if _, err := Parse(withClues(most+1, fields)); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%d clues: got %v, want Invalid", most+1, err)
		}
	}
}

func TestChecksEndWithTheContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	source := withClues(1, `"answers":["x"],"prompt":"[map](map.pdf)"`)
	if _, err := ParseContext(ctx, source); !errors.Is(err, worker.ErrTimeout) {
		t.Errorf("ParseContext: %v", err)
	}
	d := mustParse(t, string(source))
	if err := d.Generate(ctx, nil, nil); !errors.Is(err, worker.ErrTimeout) {
		t.Errorf("Generate: %v", err)
	}
	d.Clues[0].Points = -1
	if len(d.validate(t.Context(), false)) != 1 || len(d.validate(ctx, false)) != 0 {
		t.Error("only a live context should find the negative points")
	}
}
