//go:build full

package game

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// scan gives c a current Mark, and random outcomes for the team's guesses.
func (t *modelTeam) scan(g *generator, c *Rejudge) {
	n := len(t.timeline) - g.pick(2)*g.pick(min(len(t.timeline), 6))
	c.Mark = view.Mark{Seq: uint32(n), At: t.timeline[n-1].At}
	for _, e := range t.timeline[:n] {
		switch {
		case e.Type != "submission" || e.Media != "" || (e.Clue != c.Clue && t.sent[t.submissionAt(e.Seq)].Clue != ""):
		case g.one(3):
			c.Right = append(c.Right, RightGuess{e.Seq, uint32(g.pick(5))})
		case c.Revoke && !g.one(4):
			c.Wrong = append(c.Wrong, e.Seq)
		}
	}
}

// TestModelRejudges mixes rejudges with random outcomes into long histories. Each must have the
// effect that it has in the model, and none when it is repeated.
func TestModelRejudges(t *testing.T) {
	outcomes := map[string]int{}
	for seed := range uint64(20) {
		gen, m, naive := newGenerator(seeded(seed), 1, 2, 2_000, 30), newMachine(), &model{}
		run := func(now fsm.Time, op operation) outcome {
			got, want := applyAt(t, m, now, op), naive.apply(now, op)
			if !same(got, want) {
				t.Fatalf("seed %d, %T %+v:\n got %s want %s", seed, op, op, describe(&got), describe(&want))
			}
			return got
		}
		for n := 1; n <= 800; n++ {
			run(gen.next())
			if n%50 == 0 {
				compareQueries(t, m, naive)
			}
			ref, id := fsm.HuntRef{ID: gen.hunts[0]}, gen.team()
			h := naive.hunts[ref.ID]
			if h == nil || h.teams[id] == nil || !gen.one(3) {
				continue
			}
			ref.Incarnation = h.inc
			c := gen.rejudge(partition.Envelope{
				Hunt: ref.ID, Incarnation: h.inc, Team: id, Key: fmt.Sprint("rejudge-", n),
			}, h.version)
			h.teams[id].scan(gen, c)
			got := run(naive.now, c)
			if got.Err != nil {
				outcomes[got.Err.Kind.String()]++
				continue
			}
			c.Key += " again"
			if got.Change.Changed {
				outcomes[got.Change.Before.String()+" to "+got.Change.After.String()]++
				if again := run(naive.now, c); again.Err != nil || again.Change.Changed {
					t.Fatalf("seed %d: repeating %+v: %s", seed, c, describe(&again))
				}
			}
		}
		if err := m.Check(); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	for _, before := range []string{"unsolved", "partial", "solved"} {
		for _, after := range []string{"unsolved", "partial", "solved"} {
			if name := before + " to " + after; outcomes[name] < 5 && name != "unsolved to unsolved" {
				t.Errorf("the histories have only %d changes from %s", outcomes[name], name)
			}
		}
	}
}
