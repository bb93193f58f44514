package lint

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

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
		doc, err := document.ParseYAML([]byte(expand("id: h; " + hunt)))
		if err != nil {
			t.Fatalf("%s: %v", hunt, err)
		}
		var got report
		warnPrizes(&got, doc)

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
