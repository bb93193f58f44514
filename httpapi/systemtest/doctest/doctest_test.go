package doctest

import (
	"fmt"
	"reflect"
	"testing"
)

func TestParse(t *testing.T) {
	d := Parse("a.md",
		[]byte("# The `--data` flag, again\n\n## Fix\n\n## Fix\n\nSee\n[b](b.md#c) and `two\nlines`.\n\n"+
			"```sh\necho a\n```\n\n```text\na\n```\n\n```sh\n"+NotRun+"it needs root.\nreboot\n```\n\n"+
			"```sh\necho b\n```\n\nIt may print:\n\n```text\nc\n```\n\n```js\n// app.mjs\n1\n```\n"))
	for _, tt := range []struct{ got, want any }{
		{d.Anchors, map[string]bool{"the---data-flag-again": true, "fix": true, "fix-1": true}},
		{d.Links, []Link{{8, "b.md#c"}}},
		{d.Spans, []Code{{1, "", "--data"}, {8, "", "two lines"}}},
		{d.Steps(), []Step{{Code{12, "sh", "echo a\n"}, []string{"a"}}, {Code{25, "sh", "echo b\n"}, nil}}},
		{d.Files(), map[string]string{"app.mjs": "// app.mjs\n1\n"}},
	} {
		if !reflect.DeepEqual(tt.got, tt.want) {
			t.Errorf("got %+v, want %+v", tt.got, tt.want)
		}
	}
}

func TestCommands(t *testing.T) {
	for code, want := range map[string]string{
		`./cairn team add a b --name "The Owls" > out 2>&1 # comment`: `[["team" "add" "a" "b" "--name" "The Owls"]]`,
		"A=\"$(cat f)\" cairn join x \\\n  --data d 2> log &":         `[["join" "x" "--data" "d"]]`,
		`until cairn a | grep 'x|y' && cairn b; do sleep 1; done`:     `[["a"] ["b"]]`,
		`export T=$(cairn token -o json | jq .token)`:                 `[["token" "-o" "json"]]`,
		`sudo -u cairn /usr/bin/cairn status`:                         `[["status"]]`,
		`ExecStart=/usr/bin/cairn status`:                             `[["status"]]`,
		"# cairn status --x\nlocation / {}":                           `[["status" "--x"]]`,
		`go build -o cairn . && DIR=/var/lib/cairn ls`:                `[]`,
	} {
		if got := fmt.Sprintf("%q", Commands(code, "cairn", []string{"status"})); got != want {
			t.Errorf("%s: got %s, want %s", code, got, want)
		}
	}
}

func TestPrints(t *testing.T) {
	const output = "RANK  TEAM   SCORE\n1     owls   20\n"
	for expect, want := range map[string]bool{
		"1 owls 20": true, "1 ... 20": true, "1 owls 30": false, "RANK ... 20": false, "1 o.ls": false,
	} {
		if got := Prints(output, expect); got != want {
			t.Errorf("Prints(%q) = %t", expect, got)
		}
	}
}
