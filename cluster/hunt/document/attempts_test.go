package document

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm/game/rules"
)

// compileClue compiles a hunt with one clue, after a round trip through its canonical form.
func compileClue(t *testing.T, huntFields, clueFields string) (rules.Clue, error) {
	t.Helper()
	doc, err := ParseYAML(fmt.Appendf(nil, "id: h\nclues: [{id: c, answers: [x], %s}]\n%s\n", clueFields, huntFields))
	if err != nil {
		return rules.Clue{}, err
	}
	again, err := Parse(doc.JSON())
	if err != nil || !bytes.Equal(again.JSON(), doc.JSON()) {
		t.Fatalf("%s is not canonical: %v", doc.JSON(), err)
	}
	rules, err := again.Rules(rules.Open)
	if err == nil {
		err = rules.Validate()
	}
	if err != nil {
		t.Fatal(err)
	}
	return rules.Clues[0], nil
}

func TestAttemptsInheritance(t *testing.T) {
	cooldown := func(after uint32, base time.Duration, percent uint32, most time.Duration) rules.Cooldown {
		return rules.Cooldown{After: after, Base: base, FactorPercent: percent, Max: most}
	}
	standard := cooldown(10, 5*time.Second, 200, 5*time.Minute)
	for _, tc := range []struct {
		hunt, clue string
		limit      uint32
		cooldown   rules.Cooldown
	}{
		{"{}", "{}", 0, standard},
		{"{limit: 3}", "{}", 3, standard},
		{"{limit: 3}", "{limit: 5, cooldown: none}", 5, rules.Cooldown{}},
		{"{limit: 3}", "{limit: none}", 0, standard},
		{"{cooldown: none}", "{limit: 5}", 5, rules.Cooldown{}},
		{"{cooldown: none}", "{cooldown: {after: 2}}", 0, cooldown(2, 5*time.Second, 200, 5*time.Minute)},
		{
			"{cooldown: {after: 2, max: 1h}}", "{cooldown: {base: 1m30s, factor: 1.5}}", 0,
			cooldown(2, 90*time.Second, 150, time.Hour),
		},
		{"{}", "{cooldown: {base: 10m}}", 0, cooldown(10, 10*time.Minute, 200, 10*time.Minute)},
	} {
		rule, err := compileClue(t, "attempts: "+tc.hunt, "attempts: "+tc.clue)
		if err != nil || rule.Limit != tc.limit || rule.Cooldown != tc.cooldown {
			t.Errorf("hunt %s, clue %s: %d, %+v, %v", tc.hunt, tc.clue, rule.Limit, rule.Cooldown, err)
		}
	}
}

func TestHintRules(t *testing.T) {
	rule, err := compileClue(t,
		"", "hints: [{id: a, text: t, cost: 2, penalty: 10m, after: 2h}, {id: b, text: t, after: 0}]")
	want := []rules.Hint{{ID: "a", Cost: 2, Penalty: 10 * time.Minute, After: 2 * time.Hour}, {ID: "b"}}
	if err != nil || !slices.Equal(rule.Hints, want) {
		t.Errorf("%+v, %v", rule.Hints, err)
	}
}

func TestInvalidAttemptsAndHints(t *testing.T) {
	for fields, path := range map[string]string{
		"attempts: {cooldown: 5s}":                  "attempts.cooldown",
		"attempts: {cooldown: {}}":                  "attempts.cooldown",
		"attempts: {cooldown: {after: 0}}":          "attempts.cooldown.after",
		"attempts: {cooldown: {after: -1}}":         "attempts.cooldown.after",
		"attempts: {cooldown: {base: 5}}":           "attempts.cooldown.base",
		"attempts: {cooldown: {base: 0s}}":          "attempts.cooldown.base",
		"attempts: {cooldown: {base: 1m, max: 1s}}": "attempts.cooldown.max",
		"attempts: {cooldown: {factor: 0.5}}":       "attempts.cooldown.factor",
		"attempts: {cooldown: {factor: 101}}":       "attempts.cooldown.factor",
		"hints: [{id: a, text: t, penalty: -1m}]":   "hints[0].penalty",
		"hints: [{id: a, text: t, after: 1000h}]":   "hints[0].after",
	} {
		if _, err := compileClue(t, "", fields); err == nil || !strings.Contains(err.Error(), "clues[0]."+path+":") {
			t.Errorf("%s: %v", fields, err)
		}
	}
}
