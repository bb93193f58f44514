package keygraph

import (
	"fmt"
	"math/bits"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm/game/rules"
)

func newGraph(t *testing.T, fields string) *Graph {
	t.Helper()
	fields = strings.ReplaceAll(fields, "CODE", "answers: [{kind: code}]")
	doc, err := document.ParseYAML([]byte("{id: h, " + strings.Join(strings.Fields(fields), " ") + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return New(doc)
}

// obstacles lists the clues that need the server.
func obstacles(g *Graph) string {
	var list []string
	for i, s := range g.Analyze() {
		if s != (Status{}) {
			words := fmt.Sprintln(g.doc.Clues[i].ID+":", s.Reach, s.Blocker, s.Arrive, s.Judge)
			list = append(list, strings.Join(strings.Fields(words), " "))
		}
	}
	return strings.Join(list, "; ")
}

func TestAnalyze(t *testing.T) {
	for _, c := range []struct{ name, fields, sealed, all string }{
		{"codes", `clues: [{id: a, CODE}, {id: b, unlock: a, CODE}]`, "", ""},
		{
			"the earliest blocker", `clues: [{id: c, unlock: b, CODE}, {id: b, unlock: a, CODE}, {id: a, answers: [x]}]`,
			"c: clue a; b: clue a; a: guessable", "",
		},
		{
			"chosen codes", `stations: [{id: s, code: CAMPS-2026A}], clues: [
			{id: a, answers: [{kind: code, value: PARK-2026}]}, {id: b, arrive: {station: s}, CODE},
			{id: c, answers: [{kind: code, value: 7KQ4M-9XDWT}]}]`,
			"a: chosen_code; b: chosen_code", "",
		},
		{
			"time and score", `clues: [{id: a, points: 5, CODE}, {id: b, unlock: {after: 1m, since: a}, CODE},
			{id: c, unlock: {score: 5}, CODE}, {id: d, unlock: {any: [{after: 1h}, {solved: a}]}, CODE}]`,
			"b: time; c: score", "",
		},
		{
			"thresholds", `clues: [{id: a, CODE}, {id: b, CODE}, {id: c, answers: [x]},
			{id: d, unlock: {at_least: 2, of: [a, b, c]}, CODE}, {id: e, unlock: {at_least: 4}, CODE}]`,
			"c: guessable; e: clue c", "",
		},
		{
			"parts", `clues: [{id: a, require: 2, answers: [x, {kind: code}, {kind: code}]},
			{id: b, require: all, answers: [x, {kind: code}]}]`,
			"b: guessable", "",
		},
		{
			"places", `clues: [{id: a, location: {lat: 1, lon: 1, show: none, required_within_m: 50}, CODE},
			{id: b, location: {lat: 1, lon: 1, show: exact, required_within_m: 50}, CODE},
			{id: c, location: {lat: 1, lon: 1}, arrive: {within_m: 50}, CODE}]`,
			"a: hidden_place; c: check_in", "",
		},
		{
			"photos", `clues: [{id: a, answers: [{kind: photo}]}, {id: b, unlock: a, CODE}]`,
			"a: staff; b: clue a", "a: staff; b: clue a",
		},
		{
			"fixed route", `rounds: [{id: r, order: fixed}], clues: [{id: a, round: r, CODE},
			{id: b, round: r, answers: [{kind: photo}]}, {id: c, round: r, CODE}]`,
			"b: staff; c: clue b", "b: staff",
		},
		{
			"spread route", `rounds: [{id: r, order: spread}], clues: [{id: a, round: r, CODE},
			{id: b, round: r, answers: [x]}]`,
			"a: clue b; b: guessable", "",
		},
		{
			"two open", `finish_clue: d, rounds: [{id: r, open: 2}], clues: [{id: a, round: r, answers: [x]},
			{id: b, round: r, CODE}, {id: c, round: r, CODE}, {id: d, round: r, CODE}]`,
			"a: guessable; d: clue a", "",
		},
	} {
		for mode, want := range map[string]string{"sealed": c.sealed, "all": c.all} {
			if got := obstacles(newGraph(t, "offline: "+mode+", "+c.fields)); got != want {
				t.Errorf("%s, %s: got %q, want %q", c.name, mode, got, want)
			}
		}
	}
}

func TestThresholds(t *testing.T) {
	const n = 7
	a := analysis{builder: &builder{Graph: &Graph{rules: &rules.Hunt{}}, circuit: newCircuit()}}
	var inputs, outputs []seal.Node
	for i := range n {
		inputs = append(inputs, seal.Done(i))
	}
	for k := range n + 2 {
		output, _ := a.atLeast(k, inputs...)
		outputs = append(outputs, output)
	}
	for set := range uint(1 << n) {
		a.initial = nil
		for i, input := range inputs {
			if set>>i&1 == 1 {
				a.initial = append(a.initial, input)
			}
		}
		a.evaluate()
		for k, output := range outputs {
			if a.holds[output] != (bits.OnesCount(set) >= k) {
				t.Errorf("%d of %07b: %t", k, set, a.holds[output])
			}
		}
	}
}

func TestGatesAreLimited(t *testing.T) {
	clues := func(n int, fields func(i int) string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, "{id: c%d, %s CODE},", i, fields(i))
		}
		return b.String()
	}
	route := clues(rules.MaxStops, func(int) string { return "round: r," })
	g := newGraph(t, "rounds: [{id: r, open: 3}], clues: [{id: half, unlock: {at_least: 250}, CODE},"+route+"]")
	if got := obstacles(g); got != "half: too_complex" {
		t.Errorf("the longest route: %.200s", got)
	}
	const n = 140
	ladder := clues(n, func(i int) string { return fmt.Sprintf("unlock: {at_least: %d},", i+1) })
	g = newGraph(t, "clues: [{id: first, CODE},"+ladder+"]")
	gates := len(g.buildUndivided(nil).gates)
	if gates > MaxGates+4*n || !strings.Contains(obstacles(g), "too_complex") {
		t.Errorf("%d gates, obstacles %.200q", gates, obstacles(g))
	}
}
