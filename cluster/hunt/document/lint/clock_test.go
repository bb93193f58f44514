package lint

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestClockWarnings(t *testing.T) {
	const hour = `"starts_at":"2026-01-01T10:00:00Z","ends_at":"2026-01-01T11:00:00Z",`
	for fields, want := range map[string]string{
		hour + `"clock":{"limit":"2h"}`:                                        "is longer than the 1h from the hunt's start to its end",
		hour + `"clock":{"limit":"1h","late_penalty":{"points":1,"per":"1m"}}`: "never applies",
	} {
		d := mustParse(t, `{"id":"h",`+fields+`,"clues":[{"id":"a","answers":["x"]}]}`)
		if got := fmt.Sprint(Warnings(t.Context(), d)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", fields, got, want)
		}
	}
}

// trail returns a hunt in YAML. Each clue is "id" or "id, fields".
func trail(top string, clues ...string) []byte {
	doc := "id: h\n" + top + "\nclues:\n"
	for _, c := range clues {
		doc += "  - {answers: [x], id: " + c + "}\n"
	}
	return []byte(doc)
}

const (
	fixed   = "rounds: [{id: r, order: fixed}]"
	morning = "starts_at: 2026-05-01T10:00:00Z\n"
	noon    = "2026-05-01T12:00:00Z"
)

func TestLateWarnings(t *testing.T) {
	const team = "clock: {start: team, limit: 1h}"
	for name, c := range map[string]struct {
		doc  []byte
		want string // the only warning, if any
	}{
		"chain within the limit": {trail(team, "a, unlock: {after: 30m}", "b, unlock: {after: 29m, since: a}"), ""},
		"chain past the limit": {
			trail(team, "a, unlock: {after: 30m}", "b, unlock: {after: 30m, since_unlock: a}"),
			"clues[1]: no team can unlock it in time: the earliest time is 1h after the start, and the time limit is 1h after the start",
		},
		"faster alternative": {trail(team, "a", "b, unlock: {any: [a, {after: 2h}]}"), ""},
		"late starter":       {trail(morning+team, "a, unlock: {at: "+noon+"}"), ""},
		"common start": {
			trail(morning+"clock: {limit: 1h}", "a, unlock: {at: "+noon+"}"), "the time limit is 2026-05-01T11:00:00Z",
		},
		"at after the end": {
			trail("ends_at: 2026-05-01T11:00:00Z", "a, unlock: {at: "+noon+"}"),
			"the earliest time is " + noon + ", and the hunt's end is",
		},
		"after past the end": {trail(morning+"ends_at: "+noon, "a, unlock: {after: 2h}"), "end is " + noon},
		"closes before it": {
			trail(morning, "a, unlock: {after: 3h}", "b, unlock: a, closes_at: "+noon),
			"clues[1]: no team can unlock it in time",
		},
		"behind on the route": {
			trail(morning+fixed, "a, round: r, unlock: {after: 3h}", "b, round: r, closes_at: "+noon),
			"closing time is " + noon,
		},
		"late score": {
			trail(team, "a, points: 1, unlock: {after: 50m}", "b, unlock: {score: 1}, skip: {after: 10m}"),
			"clues[1].skip.after: no team can skip",
		},
		"dated hint": {
			trail("ends_at: "+noon, "a, hints: [{id: h, text: t, at: "+noon+"}]"),
			"clues[0].hints[0].at: no team can take",
		},
		"longer division": {trail(team+"\ndivisions: [{id: d, limit: 3h}]", "a, unlock: {after: 2h}"), ""},
		"hint": {
			trail(morning, "a, closes_at: "+noon+", hints: [{id: h, text: t, after: 2h}]"),
			"clues[0].hints[0].after: no team can take",
		},
	} {
		d, err := document.ParseYAML(c.doc)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got report
		warnLate(&got, d)
		if len(got) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
		if c.want != "" && !strings.Contains(fmt.Sprint(Warnings(t.Context(), d)), c.want) {
			t.Errorf("%s: Warnings lacks it", name)
		}
	}
}
