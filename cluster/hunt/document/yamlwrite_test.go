package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// checkYAML checks that the document survives being written as YAML.
func checkYAML(t interface{ Fatalf(string, ...any) }, d *Document) {
	again, err := ParseYAML(d.YAML())
	if err != nil {
		t.Fatalf("%v in\n%s", err, d.YAML())
	}
	if !bytes.Equal(again.JSON(), d.JSON()) {
		t.Fatalf("the document changes from\n%s to\n%s through\n%s", d.JSON(), again.JSON(), d.YAML())
	}
}

// checkYAMLText checks a string as a field, as an element in block and flow style, and as a key.
func checkYAMLText(t interface{ Fatalf(string, ...any) }, s string) {
	text, _ := json.Marshal(s)
	long := strings.Repeat("x", yamlWidth)
	for _, meta := range []string{`[%[1]s,[%[1]s],"` + long + `"]`, `{%[1]s:%[1]s}`, `{%[1]s:[{%[1]s:%[1]s}],"` + long + `":1}`, `%[1]s`} {
		d, err := Parse(fmt.Appendf(nil, `{"id":"h","description":%[1]s,"clues":[{"id":"a","prompt":%[1]s,"answers":["x"],"meta":`+meta+`}]}`, text))
		if err == nil {
			checkYAML(t, d)
		} else if len(s) <= maxMetaKey && s != long && !strings.Contains(err.Error(), "noncharacters") {
			t.Fatalf("%q: %v", s, err)
		}
	}
}

// awkward are strings that YAML libraries respell or lose.
var awkward = []string{
	"", " ", "0042", "1.10", "0x1F", "0o7", "1_000", "1e3", "1e999", "1:30", ".inf", "-.5", ".nan", "~", "null", "No",
	"y", "TRUE", "2026-05-01", "<<", "=",
	"\t", "a\tb", "? ", "? a", "a?", "\n", "\r\n", "a\r\nb", "a\n", "a\n\n", "\na", "a \nb  ", "a\n ", " a\nb", "a\n\tb", "'", "''", `"`, `\`, `\u00e9\x41`, `\uFDD0`,
	"a: b", "a:", "a #b", "a#b", "#", "- a", "-", "---", "...", "[", "a]", "{a}", "a,b", "!", "&a", "*a", "|", ">", "%",
	"@", "`",
	"\u0085", "\u2028", "\u2029", "\ufeff", "\uffff", "\u00a0", "\x00", "\x7f", "é", "👩‍👩‍👧",
	strings.Repeat("word ", 25),
}

func TestYAMLRoundTrip(t *testing.T) {
	for _, s := range awkward {
		checkYAMLText(t, s)
	}
	rapid.Check(t, func(t *rapid.T) {
		checkYAMLText(t,
			strings.Join(rapid.SliceOfN(rapid.OneOf(rapid.SampledFrom(awkward), rapid.StringN(0, 3, -1)), 1, 6).Draw(t,
				"parts"), ""))
	})
	checkYAML(t, mustParse(t, `{"id":"h","clues":[{"id":"a","answers":["x"],"meta":[1e999,-0,1.0,12345678901234567890123,{},[],null,true,{"at":"1.000000Z"}]}]}`))
}

func FuzzYAMLText(f *testing.F) {
	for _, s := range awkward {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) { checkYAMLText(t, strings.ToValidUTF8(s, "")) })
}

// TestYAMLStyle checks that a file in the writer's style is reproduced byte for byte.
func TestYAMLStyle(t *testing.T) {
	const file = `id: harbor
title: "Harbor: the 2nd hunt"
starts_at: 2026-05-01T10:00:00Z
clock: {start: team, limit: 45m}

rounds:
  - id: walk
    open: 1

clues:
  - id: "31"
    round: walk
    prompt: |
      What is it made of?

      ![The gate](gate.jpg)
    location: {show: exact}
    answers: [{kind: geo, lat: 47.20575, lon: 8.5}, {kind: code}]
    files: [maps/chart.pdf, {name: notes.txt, media: v3.txt}]

  - id: tower
    prompt: >-
      Climb the tower by the old harbor, and count the steps from the door at the bottom to the
      platform at the top.
    location: {lat: 1, lon: 2}
    answers: ["0042", {kind: regex, value: 'inv-\d{4}'}]
    hints:
      - {id: a, text: There are more than forty of them, cost: 5}
      - id: b
        text: |-
          One
          Two
`
	d, err := ParseYAML([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	if got := string(d.YAML()); got != file {
		t.Errorf("got\n%s", got)
	}
}

func TestIndentationIsLimited(t *testing.T) {
	const depth, count = 60, 40_000
	for name, value := range map[string]string{
		"lines":  `"` + strings.Repeat(`a\n`, count) + `"`,
		"words":  `"` + strings.Repeat(`a `, count) + `a"`,
		"values": `[` + strings.Repeat(`0,`, count) + `0]`,
		"texts":  `[` + strings.Repeat(`"a\nb\nc\nd",`, count/4) + `0]`,
	} {
		source := strings.Repeat(`{"a":`, depth) + value + strings.Repeat("}", depth)
		draft, err := ParseDraft(t.Context(), []byte(source))
		if err != nil {
			t.Fatal(err)
		}

		written := draft.YAML()
		if len(written) > 2*len(source)+maxIndentation {
			t.Errorf("%s: %d bytes became %d", name, len(source), len(written))
		}
		if again, err := ParseDraftYAML(t.Context(), written); err != nil || string(again.JSON()) != source {
			t.Errorf("%s: the draft has changed: %v", name, err)
		}
	}
}
