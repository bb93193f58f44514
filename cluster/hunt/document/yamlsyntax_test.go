package document

import (
	"strings"
	"testing"

	"cairn/fsm/message"
)

func TestSyntaxErrorLine(t *testing.T) {
	start := "id: h\nclues:\n" + strings.Repeat("  - id: a\n    answers: [x,\n      y]\n", 10) // 32 lines
	for _, tt := range []struct {
		text string
		line int
		msg  string
	}{
		{"   points: 1\n", 33, "check the indentation"},
		{"\tpoints: 1\n", 33, "indented with a tab"},
		{"    title: a: b\n", 33, "put a text that contains a colon in quotes"},
		{"    title: \"a\" b\n", 33, "quotes"},
		{"\n    title: 'open\n", 34, "end of stream"},
		{"    nudges: [a, b\n", 33, "',' or ']'"},
		{"    title: *secret\n", 33, "put a text that starts with * in quotes"},
		{"    title: \"\\q\"\n", 33, "unknown escape"},
		{"    title: \"\\ufdd0\"\n", 33, "noncharacters"},
	} {
		_, err := ParseYAMLNodes([]byte(start + tt.text + "  - id: z\n    points: 2\n"))
		if err == nil || err.Line != tt.line || !strings.Contains(err.WithAdvice(message.Plain(err.Msg)).Text, tt.msg) {
			t.Errorf("%q: got %+v, want line %d and %q", tt.text, err, tt.line, tt.msg)
		}
	}
}

// YAML 1.2 forbids these, or reads them differently, but organizers' files have them.
func TestLooseYAMLKeepsItsMeaning(t *testing.T) {
	for text, want := range map[string]string{
		"a: [+, -]":         `{"a":["+","-"]}`,
		"a: [Name:, Age]":   `{"a":["Name:","Age"]}`,
		"a: {b: Name:}":     `{"a":{"b":"Name:"}}`,
		"a: [x]# note":      `{"a":["x"]}`,
		"a:\n  b: {\nc: d}": `{"a":{"b":{"c":"d"}}}`,
	} {
		draft, err := ParseDraftYAML(t.Context(), []byte(text))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := string(draft.JSON()); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
