package document

import (
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
)

// TestRankingWithoutPoints checks that teams rank by solves unless the document sets a ranking.
func TestRankingWithoutPoints(t *testing.T) {
	for _, tt := range []struct{ fields, want string }{
		{`"clues":[{"id":"a","answers":["x"]}]`, "points last_score solves last_solve"},
		{`"clues":[{"id":"a","answers":["x"]},{"id":"b","answers":["x"],"points":1}]`, "points last_score"},
		{`"ranking":["last_solve"],"clues":[{"id":"a","answers":["x"]}]`, "last_solve"},
		{`"ranking":["points","last_solve"],"clues":[{"id":"a","answers":["x"]}]`, "points last_solve"},
	} {
		d, stored, err := Prepare([]byte(`{"id":"h",`+tt.fields+`}`), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range []*Document{d, mustParse(t, string(stored))} {
			if !slices.Equal(d.Ranking, strings.Fields(tt.want)) {
				t.Errorf("%s: ranked by %q, want %s", tt.fields, d.Ranking, tt.want)
			}
		}
	}
}

// TestStoredIsReadable checks that a document is rejected if only its stored form exceeds the size
// limit, because it could not be parsed again.
func TestStoredIsReadable(t *testing.T) {
	prompt := strings.Repeat("\u2028", MaxText/3) // 3 bytes, and 6 when escaped
	posted := `{"id":"h","clues":[` + many(140, `{"id":"c%d","answers":["x"],"prompt":"`+prompt+`"}`) + `]}`
	mustParse(t, posted)
	if _, _, err := Prepare([]byte(posted), nil); fsm.KindOf(err) != fsm.TooLarge {
		t.Errorf("got %v, want TooLarge", err)
	}
}

// TestPointsAddedLater checks that points count when they are added to the stored form of a hunt
// that had none.
func TestPointsAddedLater(t *testing.T) {
	_, stored, err := Prepare([]byte(`{"id":"h","clues":[{"id":"a","answers":["x"]}]}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	d, _, err := Prepare([]byte(strings.Replace(string(stored), `"id":"a"`, `"id":"a","points":100`, 1)), nil)
	if err != nil {
		t.Fatal(err)
	}
	if d.Ranking[0] != "points" {
		t.Errorf("a clue has 100 points, and the hunt is ranked by %q", d.Ranking)
	}
}

// TestBonusInAHuntWithoutPoints checks that teams stay ranked by solves when a clue with points is
// added to a running hunt that had none.
func TestBonusInAHuntWithoutPoints(t *testing.T) {
	before, _, err := Prepare([]byte(`{"id":"h","clues":[{"id":"a","answers":["x"]}]}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	const bonus = `"clues":[{"id":"a","answers":["x"]},{"id":"bonus","points":1,"answers":["y"]}]}`
	for ranking, want := range map[string][]string{
		"":                                   rankingWithoutPoints,
		`"ranking":["solves"],`:              {"solves"},
		`"ranking":["points","last_score"],`: New().Ranking,
	} {
		d, _, err := Prepare([]byte(`{"id":"h",`+ranking+bonus), before)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(d.Ranking, want) {
			t.Errorf("%s: it is ranked by %q, want %q", ranking, d.Ranking, want)
		}
	}
}

// TestStoredBeforeATableChanged checks that a stored hunt stays playable after a normalization
// change makes two of its texts equal.
func TestStoredBeforeATableChanged(t *testing.T) {
	stored := []byte(`{"id":"h","clues":[{"id":"a","answers":["Hawaii","ʻ"],"nudges":[{"value":"Hawaiʻi","reply":"plainer"}]}]}`)
	if _, err := Parse(stored); err == nil {
		t.Fatal("the test is vacuous: Parse still accepts the document")
	}
	d, err := ParseStored(stored)
	if err != nil {
		t.Fatal(err)
	}
	for _, answer := range []string{"hawaii", "Hawaiʻi"} {
		if match := matchText(NewMatcher(d), "a", answer).Match; match != game.Correct {
			t.Errorf("%s is judged %v", answer, match)
		}
	}
}
