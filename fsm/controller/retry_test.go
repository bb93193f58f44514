//go:build full

package controller

import (
	"slices"
	"testing"

	"cairn/fsm/controller/catalog"
)

// TestRetryUndoesNothing applies a command A, random other commands, and A again. If A is declared to be safe to retry,
// the second A must change nothing.
func TestRetryUndoesNothing(t *testing.T) {
	const window = 40 // the number of later changes after each of which a command is repeated

	var applied, changed [len(commandTypes)]int
	for seed := range randomHistories {
		r := &random{now: 1}
		r.src.Seed(seed, 0)
		m := New()
		var earlier []Command
		for range 2_000 {
			later := r.anyCommand(m.State())
			if res := apply(t, m, later); res.Err != nil || !res.Changed {
				continue
			}

			earlier = slices.DeleteFunc(earlier, func(c Command) bool { return excusesRetry(c, later) })
			for _, c := range earlier {
				number := numberOf(c)
				if !apply(t, newMachine(m.State()), c).Changed {
					continue
				}
				if changed[number]++; changed[number] == 1 && RetrySafe(c) {
					t.Errorf("seed %d: a retry of %T %+[2]v has an effect after %T %+[3]v", seed, c, later)
				}
			}
			applied[numberOf(later)]++
			earlier = append(earlier[max(len(earlier)-window, 0):], later)
		}
	}

	for _, c := range commands {
		if RetrySafe(c) && applied[numberOf(c)] == 0 {
			t.Errorf("no %T had an effect", c)
		}
	}
	for _, unsafe := range []Command{&catalog.EditPauses{}, &catalog.SetBudget{}, &catalog.CreateToken{}} {
		if changed[numberOf(unsafe)] == 0 {
			t.Errorf("the histories do not show that a retry of %T can undo a change", unsafe)
		}
	}
}

// excusesRetry reports whether a retry of c may have an effect after a later command.
func excusesRetry(c, later Command) bool {
	switch c := c.(type) {
	case *catalog.DeleteHunt:
		return c.Incarnation == 0 // nodes always name the incarnation
	case *catalog.PutHunt:
		return c.Incarnation == 0 // likewise
	case *catalog.RevokeSession:
		// The secret of a real session is random, and is never used again.
		switch later := later.(type) {
		case *catalog.CreateSession:
			return later.Session.Hash == c.Hash
		case *catalog.SignIn:
			return later.Session.Hash == c.Hash
		}
	}
	return false
}
