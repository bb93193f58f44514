package guesses

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func TestCounterIsBounded(t *testing.T) {
	const teams, limit = 10_000, 200 * groupOverhead
	c := counter{groups: map[groupKey]*group{}, limit: limit}
	for c.team = 1; c.team <= teams; c.team++ {
		c.add(groupKey{"a", uint64(c.team)}, fmt.Sprint("unique ", c.team))
		if c.team > teams/2 && c.team%10 == 0 { // it becomes common only after the counter is full
			c.add(groupKey{"a", 0}, "common")
		}
		if len(c.groups) > limit/groupOverhead {
			t.Fatalf("%d groups after %d teams", len(c.groups), c.team)
		}
	}
	top := c.top(1)
	got := top.List[0]
	if !top.Approximate || got.Answer != "common" || got.Teams < teams/20-1 || got.Teams > teams/20 {
		t.Errorf("got %+v, want about %d teams", top, teams/20)
	}
}

// FuzzEvaluate checks that no query makes a partition panic.
func FuzzEvaluate(f *testing.F) {
	hunt := fsm.HuntRef{ID: "h", Incarnation: 1}
	red := partition.Envelope{Hunt: "h", Incarnation: 1, Version: 1, Team: "red", Key: "k"}
	rules := rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints}, Clues: []rules.Clue{{ID: "a"}}}
	var b partition.Batch
	b.Add(1, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 1))
	b.Add(1, partition.InstallHunt("h", 1, 1, rules.Encode()))
	b.Add(1, game.Encode(&game.CreateTeam{Envelope: red}))
	b.Add(1, game.Encode(&game.Submit{Envelope: red, Clue: "a", Answer: "x"}))
	m := partition.New(game.NewHunt)
	if results, err := m.Apply(b.Bytes()); err != nil || results[3].Err != nil {
		f.Fatal(results, err)
	}
	s := Source{Version: 1, NewQuery: func() *wire.Writer { return new(wire.Writer) }}
	f.Add(s.spanQuery("", 1, 1))
	f.Add(s.scanQuery(&view.ScanGuesses{Team: "red", After: 1}))
	f.Add(s.feedQuery(&Filter{
		FeedFilter: view.FeedFilter{Verdict: new(view.VerdictIncorrect), Before: &view.FeedPosition{At: 2}},
	}, 1))
	f.Add(s.previewQuery([]game.TeamRejudges{{Team: "red", Clues: []game.Rejudge{
		{Clue: "a", Mark: view.Mark{Seq: 2, At: 1}, Right: []game.RightGuess{{Seq: 2}}},
	}}}))
	f.Fuzz(func(_ *testing.T, query []byte) {
		_ = Evaluate(game.Query(m), hunt, wire.NewReader(query), new(wire.Writer))
	})
}
