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
