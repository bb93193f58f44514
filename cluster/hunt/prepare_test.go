package hunt

import (
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// TestRankingWithoutPoints: who solves more leads, unless the organizer wants something else.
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

// TestStoredIsReadable: what is longer where it is stored than where it is posted is
// refused, or nobody could read the hunt again.
func TestStoredIsReadable(t *testing.T) {
	prompt := strings.Repeat("\u2028", MaxText/3) // 3 bytes, and 6 when escaped
	posted := `{"id":"h","clues":[` + many(140, `{"id":"c%d","answers":["x"],"prompt":"`+prompt+`"}`) + `]}`
	mustParse(t, posted)
	if _, _, err := Prepare([]byte(posted), nil); fsm.KindOf(err) != fsm.TooLarge {
		t.Errorf("got %v, want TooLarge", err)
	}
}

// TestPointsAddedLater: an organizer reads a hunt without points back, gives its clues
// points, and puts it: they count.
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

// TestBonusInAHuntWithoutPoints: an organizer adds a clue with points to the file of a hunt
// that has none, in mid-game. All others stay ranked by what they solved.
func TestBonusInAHuntWithoutPoints(t *testing.T) {
	before, _, err := Prepare([]byte(`{"id":"h","clues":[{"id":"a","answers":["x"]}]}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	const bonus = `"clues":[{"id":"a","answers":["x"]},{"id":"bonus","points":1,"answers":["y"]}]}`
	for ranking, want := range map[string][]string{
		"":                                   rankingWithoutPoints,
		`"ranking":["solves"],`:              {"solves"},
		`"ranking":["points","last_score"],`: defaultRanking,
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

// TestStoredBeforeATableChanged: a hunt that was accepted when its texts were still told apart
// is read and played on.
func TestStoredBeforeATableChanged(t *testing.T) {
	stored := []byte(`{"id":"h","clues":[{"id":"a","answers":["Hawaii","ʻ"],"nudges":[{"value":"Hawaiʻi","reply":"plainer"}]}]}`)
	if _, err := Parse(stored); err == nil {
		t.Fatal("this shows nothing: it would be accepted anew")
	}
	d, err := ParseStored(stored)
	if err != nil {
		t.Fatal(err)
	}
	for _, answer := range []string{"hawaii", "Hawaiʻi"} {
		if match, _, _, _ := NewMatcher(d).Match("a", answer); match != partition.Correct {
			t.Errorf("%s is judged %v", answer, match)
		}
	}
}
