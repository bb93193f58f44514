package document

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

func TestRules(t *testing.T) {
	d := mustParse(t, `{"id":"h","registration":"open","state":"draft","after_end":"unranked","ranking":["finish","solves"],"finish_clue":"b",
		"attempts":{"cooldown":"none"},"starts_at":"1970-01-01T00:00:01Z","ends_at":"1970-01-01T00:00:02Z",
		"rounds":[{"id":"one"},{"id":"two","unlock":{"at_least":1,"round":"one"}}],
		"clues":[{"id":"a","round":"one","answers":["x"],"points":5},
			{"id":"b","round":"two","answers":["x"],"attempts":{"limit":3}},
			{"id":"c","round":"two","answers":["x"],"unlock":{"any":["b","a"]}},
			{"id":"d","answers":["x"],"unlock":"c"}]}`)
	got, err := d.Rules(rules.Paused)
	if err != nil {
		t.Fatal(err)
	}
	solved := func(i uint16) rules.Cond { return rules.Cond{Op: rules.Solved, Clue: i} }
	two := rules.Cond{Op: rules.AtLeast, K: 1, Of: []rules.Cond{solved(0)}}
	want := &rules.Hunt{
		State: rules.Paused,
		HuntSettings: rules.HuntSettings{
			StartsAt: 1e6, EndsAt: 2e6, UnrankedAfterEnd: true, FinishClue: "b", PenaltiesInAllTimes: true,
		},
		Registration: true,
		Ranking:      []rules.Criterion{rules.ByFinish, rules.BySolves},
		Clues: []rules.Clue{
			{ID: "a", Round: "one", ClueSettings: rules.ClueSettings{Points: 5}},
			{ID: "b", Round: "two", Limit: 3, Unlock: two},
			{ID: "c", Round: "two", Unlock: rules.Cond{Op: rules.All, Of: []rules.Cond{
				two, {Op: rules.Any, Of: []rules.Cond{solved(1), solved(0)}},
			}}},
			{ID: "d", Unlock: solved(2)},
		},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

// TestCompiledAgainstModel checks that a valid document round-trips through its canonical form,
// and that compiled and source conditions agree for any set of solved clues.
func TestCompiledAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := drawDocument(t, true)
		if again, err := Parse(d.JSON()); err != nil || !bytes.Equal(again.JSON(), d.JSON()) {
			t.Fatalf("%s\ndoes not survive: %v", d.JSON(), err)
		}
		rules, err := d.Rules(rules.Open)
		if err != nil {
			t.Fatal(err)
		}
		solved := map[fsm.ClueID]bool{}
		for i := range d.Clues {
			solved[clueID(i)] = rapid.Bool().Draw(t, "solved")
		}
		for i, rule := range rules.Clues {
			if got, want := compiledHolds(rules, rule.Unlock, solved), unlocked(d, d.Clues[i], solved); got != want {
				t.Fatalf("clue %s with %v solved: unlocked %v, want %v\n%s", rule.ID, solved, got, want, d.JSON())
			}
		}
	})
}

func compiledHolds(r *rules.Hunt, c rules.Cond, solved map[fsm.ClueID]bool) bool {
	n := 0
	for _, of := range c.Of {
		if compiledHolds(r, of, solved) {
			n++
		}
	}
	switch c.Op {
	case rules.Solved:
		return solved[r.Clues[c.Clue].ID]
	case rules.All:
		return n == len(c.Of)
	case rules.Any:
		return n > 0
	case rules.AtLeast:
		return n >= c.K
	}
	return true
}

// TestAcceptedRulesDecode checks that rules that compress well are either rejected or can be installed.
func TestAcceptedRulesDecode(t *testing.T) {
	for hints, accepted := range map[int]bool{50: true, rules.MaxHints: false} {
		d := New()
		d.ID = "large"
		clue := Clue{Answers: []answer.Answer{{Value: "x"}}}
		for i := range hints {
			clue.Hints = append(clue.Hints, Hint{
				Hint: rules.Hint{ID: fmt.Sprintf("%064d", i), Cost: 1, Penalty: time.Hour, After: time.Hour}, Text: "x",
			})
		}
		for i := range rules.MaxClues {
			clue.ID = clueID(i)
			d.Clues = append(d.Clues, clue)
		}
		compiled, err := d.Rules(rules.Open)
		if err == nil {
			_, err = rules.Decode(compiled.Encode())
		}
		if (accepted && err != nil) || (!accepted && fsm.KindOf(err) != fsm.TooLarge) {
			t.Errorf("%d hints for each clue: %v", hints, err)
		}
	}
}

// TestLargestUsualHunt checks that 2,000 clues fit, in forty rounds that each require most of the
// previous one.
func TestLargestUsualHunt(t *testing.T) {
	d := New()
	d.ID = "large"
	for r := range 40 {
		round := Round{ID: fmt.Sprintf("r%d", r)}
		if r > 0 {
			round.Unlock = Condition{Op: rules.AtLeast, K: 40, Round: d.Rounds[r-1].ID}
		}
		d.Rounds = append(d.Rounds, round)
		for i := range 50 {
			d.Clues = append(d.Clues, Clue{
				ID: clueID(50*r + i), Round: round.ID, Answers: []answer.Answer{{Value: "x"}},
			})
		}
	}
	if problems := d.validate(t.Context(), false); len(problems) > 0 {
		t.Fatal(problems[0])
	}
	rules, err := d.Rules(rules.Open)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the rules take %d bytes", len(rules.Encode()))
}
