package game

import (
	"cmp"
	"errors"

	"cairn/fsm"
)

// solved is the event that marks a clue as solved. It follows the submission,
// adjustment or undo that caused it.
type solved struct {
	clue       uint32
	ranked     bool
	award      int64    // 0 unless ranked
	unlocked   []uint32 // clues that the solve unlocked under the rules of that time
	adjustment uint32   // the AdjustSolve that granted it; 0 for the team's own
	age        fsm.Time // for a restored solve: microseconds from the solve to this event
	claimedAt  fsm.Time // of the submission, if it met a deadline by its claim
}

// solve returns the event of t solving clue i of the rules at the given time, which is
// now except for an import.
func (h *ruleset) solve(t *team, i int, ranked bool, at, now fsm.Time) *solved {
	e := &solved{clue: h.numbers[i], ranked: ranked}
	if ranked {
		e.award = h.rules.Clues[i].Points
	}
	p := t.progress(e.clue)
	p.solved, p.solvedAt, p.award = true, at, e.award
	e.unlocked = h.unlockedBy(t, p, now)
	return e
}

func (e *solved) code(c *codec) {
	unsigned(c, &e.clue)
	boolean(c, &e.ranked)
	signed(c, &e.award)
	list(c, &e.unlocked, MaxClues, unsigned)
	unsigned(c, &e.adjustment)
	signed(c, &e.age)
	signed(c, &e.claimedAt)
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
	p.solved, p.ranked, p.solvedAt, p.award, p.solvedBy = true, e.ranked, at-e.age, e.award, e.adjustment
	p.claimedAt = e.claimedAt
	h.setProgress(t, p)
	t.countSolve(p)
	if e.ranked {
		h.tally.newest = max(h.tally.newest, p.solvedAt)
	}
	return nil
}

func (*solved) describe(*hunt, *team, *Entry) {}

// countSolve adds a clue to the team's totals if it is a ranked solve.
func (t *team) countSolve(p progress) {
	if !p.ranked {
		return
	}
	t.solves++
	t.lastSolve = max(t.lastSolve, p.solvedAt)
	if p.award > 0 && p.solvedBy == 0 {
		t.lastScore = max(t.lastScore, p.solvedAt)
	}
}

// unsolved compensates for a solved event. Clues that depended on the solve are
// locked again, unless the team has solved or skipped them.
type unsolved struct {
	clue  uint32
	award int64 // of the solve
}

func (e *unsolved) code(c *codec) {
	unsigned(c, &e.clue)
	signed(c, &e.award)
}

func (e *unsolved) points() int64 { return -e.award }

func (e *unsolved) fold(h *hunt, t *team, _ fsm.Time) error {
	p := t.progress(e.clue)
	if !p.solved || p.award != e.award {
		return errors.New("the revocation matches no solve")
	}
	p.solved, p.ranked, p.solvedAt, p.award, p.solvedBy = false, false, 0, 0, 0
	h.setProgress(t, p)
	t.solves, t.lastSolve, t.lastScore = 0, 0, 0
	for _, p := range t.clues {
		t.countSolve(p)
	}
	return nil
}

func (*unsolved) describe(*hunt, *team, *Entry) {}
