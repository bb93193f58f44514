package document

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// drawDocument generates a document of up to ten clues in rounds of three, with all forms of
// condition. If reachable is set, conditions refer only to earlier clues and rounds, so the
// document is valid.
func drawDocument(t *rapid.T, reachable bool) *Document {
	d := New()
	d.ID = "h"
	n := rapid.IntRange(1, 10).Draw(t, "clues")
	for r := range (n + 2) / 3 {
		to := n
		if reachable {
			to = 3 * r
		}
		d.Rounds = append(d.Rounds, Round{ID: fmt.Sprintf("r%d", r), Unlock: drawCondition(t, to, n, 0)})
	}
	for i := range n {
		to := n
		if reachable {
			to = i
		}
		clue := Clue{ID: clueID(i), Answers: []answer.Answer{{Value: "x"}}, Unlock: drawCondition(t, to, n, 0)}
		if rapid.Bool().Draw(t, "in round") || !reachable {
			clue.Round = d.Rounds[i/3].ID
		}
		d.Clues = append(d.Clues, clue)
	}
	return d
}

func clueID(i int) fsm.ClueID { return fsm.ClueID(fmt.Sprintf("c%d", i)) }

// drawCondition refers to clues below to.
func drawCondition(t *rapid.T, to, n, depth int) Condition {
	if to == 0 || (depth == 0 && rapid.IntRange(0, 3).Draw(t, "free") == 0) {
		return Condition{}
	}
	form := rapid.IntRange(0, 4).Draw(t, "form")
	if depth > 2 || form == 0 {
		return Condition{Op: rules.Solved, Clue: clueID(rapid.IntRange(0, to-1).Draw(t, "clue"))}
	}
	if form == 4 && to == n { // the rounds are full only where any clue may be named
		r := rapid.IntRange(0, (n-1)/3).Draw(t, "round")
		return Condition{
			Op: rules.AtLeast, Round: fmt.Sprintf("r%d", r), K: rapid.IntRange(1, min(3, n-3*r)).Draw(t, "k"),
		}
	}
	c := Condition{Op: []rules.CondOp{rules.All, rules.Any, rules.AtLeast}[form%3]}
	named := map[fsm.ClueID]bool{}
	for range rapid.IntRange(1, 4).Draw(t, "elements") {
		of := drawCondition(t, to, n, depth+1)
		if of.Op != rules.Solved || !named[of.Clue] {
			c.Of = append(c.Of, of)
			named[of.Clue] = true
		}
	}
	if c.Op == rules.AtLeast {
		c.K = rapid.IntRange(1, len(c.Of)).Draw(t, "k")
	}
	return c
}

// holds is the reference evaluation of a condition.
func holds(d *Document, c Condition, solved map[fsm.ClueID]bool) bool {
	n := 0
	for _, of := range c.Of {
		if holds(d, of, solved) {
			n++
		}
	}
	if c.Round != "" {
		for _, clue := range d.Clues {
			if clue.Round == c.Round && solved[clue.ID] {
				n++
			}
		}
	}
	switch c.Op {
	case rules.Solved:
		return solved[c.Clue]
	case rules.All:
		return n == len(c.Of)
	case rules.Any:
		return n > 0
	case rules.AtLeast:
		return n >= c.K
	}
	return true
}

func unlocked(d *Document, clue Clue, solved map[fsm.ClueID]bool) bool {
	for _, round := range d.Rounds {
		if round.ID == clue.Round && !holds(d, round.Unlock, solved) {
			return false
		}
	}
	return holds(d, clue.Unlock, solved)
}

// TestReachAgainstModel compares unlockGraph with repeatedly solving every unlocked clue. Each
// clue that stays locked must be reported.
func TestReachAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := drawDocument(t, false)
		solved := map[fsm.ClueID]bool{}
		for range d.Clues {
			for _, clue := range d.Clues {
				if unlocked(d, clue, solved) {
					solved[clue.ID] = true
				}
			}
		}
		var problems Problems
		d.validateReach(&problems)
		reported := ""
		for _, p := range problems {
			reported += fmt.Sprintf(" %s %s ", d.Clues[pathIndex(t, p.Path)].ID, p.Detail)
		}
		r := newUnlockGraph(d).traverse(scenario{})
		for i, clue := range d.Clues {
			if r.isOpen(i) != solved[clue.ID] {
				t.Fatalf("clue %s: reached %v, want %v", clue.ID, r.isOpen(i), solved[clue.ID])
			}
			if mentioned := strings.Contains(reported, " "+string(clue.ID)+" "); !solved[clue.ID] && !mentioned {
				t.Fatalf("clue %s stays locked, and the problems do not say so:%s", clue.ID, reported)
			}
		}
		if (len(problems) == 0) != (len(solved) == len(d.Clues)) {
			t.Fatalf("%d of %d clues can be unlocked; problems:%s", len(solved), len(d.Clues), reported)
		}
	})
}

func pathIndex(t *rapid.T, path string) (i int) {
	if _, err := fmt.Sscanf(path, "clues[%d].unlock", &i); err != nil {
		t.Fatalf("path %s: %v", path, err)
	}
	return i
}

// TestLongChain checks that a chain of 2,000 clues in reverse order, and the same chain closed
// into a cycle, are validated without recursion and in linear time.
func TestLongChain(t *testing.T) {
	d := New()
	d.ID = "chain"
	for i := range rules.MaxClues {
		d.Clues = append(d.Clues, Clue{
			ID: clueID(i), Answers: []answer.Answer{{Value: "x"}},
			Unlock: Condition{Op: rules.Solved, Clue: clueID((i + 1) % rules.MaxClues)},
		})
	}
	want := "clues[0].unlock: has a dependency cycle: c0 needs c1 needs c2 needs c3 needs c4 needs c5 needs c6 " +
		"needs c7 needs c8 needs c9 needs c10 needs c11 needs … (1988 more) needs c0"
	if problems := d.validate(t.Context(), false); len(problems) != 1 || problems[0].String() != want {
		t.Errorf("a ring: got %.500v", problems)
	}
	d.Clues[rules.MaxClues-1].Unlock = Condition{}
	if problems := d.validate(t.Context(), false); len(problems) > 0 {
		t.Errorf("a chain: got %v", problems)
	}
}
