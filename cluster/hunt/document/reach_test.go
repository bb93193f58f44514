package document

import (
	"fmt"
	"strings"
	"testing"
)

// trail returns a hunt in YAML. Each clue is "id" or "id, fields".
func trail(top string, clues ...string) []byte {
	doc := "id: h\n" + top + "\nclues:\n"
	for _, c := range clues {
		doc += "  - {answers: [x], id: " + c + "}\n"
	}
	return []byte(doc)
}

const (
	fixed  = "rounds: [{id: r, order: fixed}]"
	spread = "rounds: [{id: r, order: spread}, {id: s, order: spread}]"
	noon   = "2026-05-01T12:00:00Z"
)

func TestUnlockProblems(t *testing.T) {
	anchors := []string{"c0"}
	for i := range 201 {
		anchors = append(anchors, fmt.Sprintf("c%d, unlock: {after: 1m, since_unlock: c%d}", i+1, i))
	}
	for name, c := range map[string]struct {
		doc  []byte
		want string // empty: the hunt is valid
	}{
		"cycle through since": {
			trail("", "a, unlock: {after: 1m, since: b}", "b, unlock: {after: 1m, since_unlock: a}"),
			"a needs b needs a",
		},
		"cycle beside an error": {trail("", "a, unlock: {all: [b, z]}", "b, unlock: a"), "a needs b needs a"},
		"cycle with a way out": {
			trail("", "a, unlock: {any: [{after: 1m, since_unlock: b}, {after: 1h}]}", "b, unlock: a"), "",
		},
		"unknown since":          {trail("", "a, unlock: {after: 1m, since: z}"), `unlock.since: there is no clue "z"`},
		"since without after":    {trail("", "a", "b, unlock: {since: a}"), `{"after":DURATION,"since":CLUE}`},
		"no delay":               {trail("", "a, unlock: {after: 0s}"), "must be at least 1ms"},
		"two timers of one clue": {trail("", "a", "b, unlock: {any: [a, {after: 1m, since_unlock: a}]}"), ""},
		"too many anchors":       {trail("", anchors...), "clues[201].unlock.since_unlock: can name at most 200"},
		"exact score": {
			trail("", "a, points: 5", "b, points: 5, unlock: {score: 5}", "c, unlock: {score: 10}"), "",
		},
		"own points do not help": {
			trail("", "a, points: 5", "b, points: 50, unlock: {score: 6}"),
			"needs a score of 6, but the reachable clues give 5",
		},
		"behind a high score": {
			trail("", "a, unlock: {score: 1}", "b, unlock: a"), "it needs a, which is unreachable",
		},
		"no score":  {trail("", "a, unlock: {score: 0}"), "unlock.score: must be from 1"},
		"all clues": {trail("", "a", "b, unlock: {at_least: 2}"), "is 2, but the other clues are only 1"},
		"too few reachable": {
			trail("", "a", "b, unlock: {at_least: 2}", "c, unlock: b"), "needs 2 solves, but only 1",
		},
		"skip of the finish": {
			trail("finish_clue: a", "a, skip: {}"), "clues[0].skip: is not allowed on the finish clue",
		},
		"negative skip": {trail("", "a, skip: {cost: -1}"), "skip.cost: is -1"},
		"open: 0":       {trail("rounds: [{id: r, open: 0}]", "a"), "open: must be from 1 to 500"},
		"negative open": {trail("rounds: [{id: r, open: -1}]", "a, round: r"), "open: is -1"},

		"fixed, forward": {trail(fixed, "a, round: r", "b, round: r, unlock: a"), ""},
		"fixed, backward": {
			trail(fixed, "a, round: r, unlock: b", "b, round: r"), "a needs b needs a; on the route of round r",
		},
		"fixed, two open":       {trail("rounds: [{id: r, open: 2}]", "a, round: r, unlock: b", "b, round: r"), ""},
		"fixed, blocker closes": {trail(fixed, "a, round: r, unlock: b, closes_at: "+noon, "b, round: r"), ""},
		"station after finish": {
			trail(spread+"\nfinish_clue: a", "a, round: r", "b, round: r, unlock: a"), "a needs b needs a",
		},
		"spread, dependent": {
			trail(spread, "a, round: r", "b, round: r, unlock: a"),
			"rounds[0].order: can leave a team without an open clue: its route may begin with b",
		},
		"spread, by score": {
			trail(spread, "a, round: r, points: 1", "b, round: r, unlock: {score: 1}"), "may begin with b",
		},
		"spread, two open": {
			trail("rounds: [{id: r, order: spread, open: 2}]", "a, round: r", "b, round: r, unlock: a", "c, round: r"),
			"",
		},
		"spread, outside clue": {trail(spread, "z", "a, round: r", "b, round: r, unlock: z"), ""},
		"spread, finish": {
			trail(spread+"\nfinish_clue: c", "a, round: r", "b, round: r", "c, round: r, unlock: a"), "",
		},
		"spread after spread": {
			trail(spread, "a, round: r, unlock: c", "b, round: r", "c, round: s", "d, round: s"), "",
		},
		"spread, mutual": {
			trail(spread, "a, round: r, unlock: d", "b, round: r", "c, round: s, unlock: b", "d, round: s"),
			"may begin with c",
		},
	} {
		d, err := ParseYAML(c.doc)
		if got := fmt.Sprint(err); (err == nil) != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", name, got, c.want)
		}
		if err != nil {
			continue
		}
		again, err := Parse(d.JSON())
		if err != nil || string(again.JSON()) != string(d.JSON()) {
			t.Errorf("%s: %s does not round-trip: %v", name, d.JSON(), err)
		}
		if rules, err := d.Rules(0); err != nil || rules.Validate() != nil {
			t.Errorf("%s: the rules are invalid: %v", name, err)
		}
	}
}

func TestRoundSize(t *testing.T) {
	d, err := ParseYAML(trail("rounds: [{id: r}, {id: s, unlock: {at_least: 3, round: r}}]",
		"a, round: r", "b, round: r", "c, round: r", "d, round: s", "e, unlock: {any: [{at_least: 1, round: r}]}"))
	if err != nil {
		t.Fatal(err)
	}
	for solved, want := range []int{1, 3, 3, 3} {
		if size := d.RoundSize("r"); size.Clues != 3 || size.Needed(solved) != want {
			t.Errorf("after %d solves: %+v needs %d, want %d", solved, size, size.Needed(solved), want)
		}
	}
	if got := d.RoundSize("s").Needed(0); got != 0 {
		t.Errorf("a round that no condition counts needs %d", got)
	}
}

func TestSpreadRouteWithInvalidOpen(t *testing.T) {
	for _, open := range []string{"0", "-1", "null", "all"} {
		_, err := ParseYAML([]byte("{id: h, rounds: [{id: r, order: spread, open: " + open + "}], " +
			"clues: [{id: a, round: r, answers: [x]}]}"))
		if err == nil || !strings.Contains(err.Error(), "has a problem: line 1: rounds[0].open: ") {
			t.Errorf("open: %s: got %v", open, err)
		}
	}
}
