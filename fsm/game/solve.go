package game

import (
	"cmp"
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// solved is the event that marks a clue as solved. It follows the event that caused it.
type solved struct {
	clue       uint32
	practice   bool     // by a test team, so it is never ranked
	adjustment uint32   // the AdjustSolve that granted it; 0 for the team's own
	age        fsm.Time // microseconds from the solve to this event
	claimedAt  fsm.Time // of the submission, if it met a deadline by its claim

	// The outcome under the rules of that time. It is for the response, and Fold ignores it.
	ranked   bool
	award    int64
	unlocked []uint32
}

// solve completes e, a solve of t in a record of time at, with its outcome. now is the log
// time, which differs from at for an import.
func (h *ruleset) solve(t *team, e solved, at, now fsm.Time) *solved {
	p := e.apply(&h.scoring, t, t.progress(e.clue), at)
	e.ranked = p.ranked
	e.award = p.award
	e.unlocked = h.unlockedBy(t, p, now)
	return &e
}

// solveAtGuess returns the events that make t solve a clue at the time of an earlier guess, for
// a record of time now. seq is the guess's position in the journal, from 1. The solve is the
// team's own: it is ranked, timed and penalized as if the guess had been judged correct. If the
// clue is solved already, the events move that solve.
func solveAtGuess(h *hunt, t *team, clue, seq uint32, now fsm.Time) (events []event) {
	rec := mustDecode(t.journal.At(int(seq - 1)))
	guess := find[*submitted](rec)
	if p := t.progress(clue); p.solved {
		events = append(events, &unsolved{clue: clue, award: p.award})
	}
	e := solved{clue: clue, practice: guess.practice, age: now - rec.at, claimedAt: guess.claimedAt}
	return append(events, h.solve(t, e, now, now))
}

// apply returns p after the solve, which is part of a record of time at.
func (e *solved) apply(s *scoring, t *team, p progress, at fsm.Time) progress {
	p.solved = true
	p.practice = e.practice
	p.solvedAt = at - e.age
	p.solvedBy = e.adjustment
	p.claimedAt = e.claimedAt
	p.ranked, p.award = s.value(t, &p)
	return p
}

func (e *solved) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.award)
	b := c.Bitmap()
	b.Flag(&e.ranked)
	b.Flag(&e.practice)
	wire.Sparse(&b, &e.adjustment, wire.Unsigned)
	wire.Sparse(&b, &e.age, wire.Signed)
	wire.Sparse(&b, &e.claimedAt, wire.Signed)
	b.End()
	wire.List(c, &e.unlocked, rules.MaxClues, wire.Unsigned)
}

func (e *solved) points() int64 { return e.award }

func (e *solved) fold(h *hunt, t *team, at fsm.Time) error {
	if err := cmp.Or(h.checkClues(e.clue), h.checkClues(e.unlocked...)); err != nil {
		return err
	}
	p := t.progress(e.clue)
	switch {
	case p.solved:
		return errors.New("the clue is already solved")
	case e.award != 0 && !e.ranked:
		return errors.New("an unranked solve has points")
	}
	h.setProgress(t, e.apply(&h.scoring, t, p, at))
	return nil
}

func (*solved) describe(*hunt, *team, *view.Entry) {}

// unsolved compensates for a solved event. Clues that depended on the solve are
// locked again, unless the team has solved or skipped them.
type unsolved struct {
	clue  uint32
	award int64 // of the solve at that time; for the response
}

func (e *unsolved) code(c *wire.Codec) {
	wire.Unsigned(c, &e.clue)
	wire.Signed(c, &e.award)
}

func (e *unsolved) points() int64 { return -e.award }

func (e *unsolved) fold(h *hunt, t *team, at fsm.Time) error {
	p := t.progress(e.clue)
	if !p.solved {
		return errors.New("the revocation matches no solve")
	}
	c := correction{at: at}
	if p.solvedBy == 0 {
		c.playAt = p.solvedAt
	}
	p.solved = false
	p.practice = false
	p.ranked = false
	p.solvedAt = 0
	p.award = 0
	p.solvedBy = 0
	h.setProgress(t, p)
	t.corrections = append(t.corrections, c)
	return nil
}

func (*unsolved) describe(*hunt, *team, *view.Entry) {}
