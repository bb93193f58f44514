package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestPrizeWarningWithRegistrationCode(t *testing.T) {
	d := &Document{Registration: RegistrationOpen, RegistrationCode: "code", Prizes: []Prize{{Clue: "a", Count: 1}}}
	var w Problems
	d.warnPrizes(&w)
	if !strings.Contains(fmt.Sprint(w), "one person") {
		t.Errorf("the warnings are %v", w)
	}
}

func TestWarningsOfPrizesForTheWrongTeam(t *testing.T) {
	const (
		onFinish = "finish_clue: z; prizes: [{id: p, clue: z, count: 1}]; "
		twoClues = "clues: [{id: a, X}, {id: z, X}]; "
		unearned = "prizes[0].clue: can be won without playing"
	)
	expand := strings.NewReplacer("; ", "\n", "X", "answers: [x]", "PRESS", "answers: [{kind: continue}]").Replace
	for hunt, want := range map[string]string{
		onFinish + twoClues:                                                         unearned,
		onFinish + "clues: [{id: z, X}]":                                            "",
		onFinish + "clues: [{id: a, X}, {id: z, unlock: a, X}]":                     "",
		onFinish + "clues: [{id: a, skip: {}, X}, {id: z, unlock: a, X}]":           unearned,
		onFinish + "clues: [{id: a, PRESS}, {id: z, unlock: a, X}]":                 unearned,
		onFinish + "clues: [{id: a, X}, {id: z, unlock: {after: 1h}, X}]":           unearned,
		onFinish + "clues: [{id: a, gives_keys: 1, X}, {id: z, key_cost: 1, X}]":    "",
		onFinish + "keys: {start: 1}; clues: [{id: a, X}, {id: z, key_cost: 1, X}]": unearned,

		onFinish + "clues: [{id: a, points: 5, skip: {}, X}, {id: z, unlock: {score: 5}, X}]":              "",
		onFinish + "rounds: [{id: r, order: spread}]; clues: [{id: a, round: r, X}, {id: z, round: r, X}]": "",

		"prizes: [{id: p, clue: a, count: 1}]; " + twoClues:                                    "",
		"prizes: [{id: p, clue: a, count: 1}]; clues: [{id: a, PRESS}]":                        unearned,
		"prizes: [{id: p, clue: z, count: 1}]; clues: [{id: a, X}, {id: z, unlock: a, PRESS}]": "",

		twoClues + "prizes: [{id: p, clue: a, count: 1}, {id: q, clue: z, count: 1}]": "",
		twoClues + "prizes: [{id: p, clue: a, count: 1}, {id: q, clue: a, count: 1}]": `prizes[1].clue: also wins "p"`,

		twoClues + "prizes: [{id: p, count: 1}, {id: q, codes: [V1]}]; registration: open; offline: all": "",
		twoClues + "prizes: [{id: p, clue: a, count: 9, per_address: 5}]; registration: open":            "",

		twoClues + "offline: all; prizes: [{id: p, clue: a, codes: [V1]}]":    "prizes[0].codes: can go to a player",
		twoClues + "offline: all; prizes: [{id: p, clue: a, count: 1}]":       "",
		twoClues + "offline: sealed; prizes: [{id: p, clue: a, codes: [V1]}]": "",
	} {
		doc, err := ParseYAML([]byte(expand("id: h; " + hunt)))
		if err != nil {
			t.Fatalf("%s: %v", hunt, err)
		}
		var got Problems
		doc.warnPrizes(&got)

		// Every giveaway on the finish gets a first warning about ranks.
		if strings.HasPrefix(hunt, onFinish) {
			if len(got) == 0 || !strings.Contains(got[0].String(), "a giveaway ignores ranks") {
				t.Fatalf("%s: got %v, want a warning about ranks", hunt, got)
			}
			got = got[1:]
		}
		if want == "" && len(got) == 0 {
			continue
		}
		if want == "" || len(got) != 1 || !strings.HasPrefix(got[0].String(), want) {
			t.Errorf("%s: got %v, want %q", hunt, got, want)
		}
	}
}

func TestPrizeSettings(t *testing.T) {
	const hunt = "id: h\nclues: [{id: a, answers: [x]}]\ndivisions: [{id: d}]\ncategories: [{id: c}]\n"
	for prize, want := range map[string]string{
		"clue: a, count: 9, per_address: 5": `"per_address":5`,
		"count: 3":                          `{"id":"p","count":3}`,
		"codes: [A]":                        `{"id":"p","codes":["A"]}`,
		"count: 1, per_address: 1":          "per_address: is only for",
		"rank: [1, 3]":                      "prizes[0].rank: was removed in Cairn 2.0, where the results say who won",
		"count: 1, division: d":             "division: was removed",
		"count: 1, category: c":             "category: was removed",
		"count: 1, each: division":          "each: was removed",
	} {
		doc, err := ParseYAML([]byte(hunt + "prizes: [{id: p, " + prize + "}]"))
		got := fmt.Sprint(err)
		if err == nil {
			stored, _ := doc.Stored(t.Context(), nil)
			got = string(stored)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", prize, got, want)
		}
	}
}
