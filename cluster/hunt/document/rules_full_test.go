//go:build full

package document

import (
	"math/rand/v2"
	"strings"
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// TestRulesTooLarge checks that incompressible conditions are rejected, with advice, before they
// reach a log.
func TestRulesTooLarge(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	d := New()
	d.ID = "large"
	for i := range rules.MaxClues {
		clue := Clue{ID: clueID(i), Answers: []answer.Answer{{Value: "x"}}}
		if i >= 200 {
			clue.Unlock.Op = rules.Any
			for _, j := range random.Perm(i)[:110] {
				clue.Unlock.Of = append(clue.Unlock.Of, Condition{Op: rules.Solved, Clue: clueID(j)})
			}
		}
		d.Clues = append(d.Clues, clue)
	}
	if problems := d.validate(t.Context(), false); len(problems) > 0 {
		t.Fatal(problems[0])
	}
	if _, err := d.Rules(rules.Open); fsm.KindOf(err) != fsm.TooLarge || !strings.Contains(err.Error(), "simpler") {
		t.Errorf("got %v, want TooLarge with advice", err)
	}
}
