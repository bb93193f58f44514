package game

import (
	"errors"

	"cairn/fsm"
)

// solved is the event that marks a clue as solved.
type solved struct {
	clue     uint32
	ranked   bool
	award    int64    // 0 unless ranked
	unlocked []uint32 // clues that the solve unlocked under the rules of that time
}

// solve returns the event of t solving clue i of the rules.
func (h *hunt) solve(t *team, i int, ranked bool) *solved {
	e := &solved{clue: h.numbers[i], ranked: ranked, unlocked: h.unlockedBy(t, i)}
	if ranked {
		e.award = h.rules.Clues[i].Points
	}
	return e
}

func (e *solved) code(c *codec) {
	unsigned(c, &e.clue)
	boolean(c, &e.ranked)
	signed(c, &e.award)
	list(c, &e.unlocked, MaxClues, unsigned)
}

func (e *solved) points() int64 { return e.award }

func (e *solved) fold(h *hunt, t *team, at fsm.Time) error {
	if err := errors.Join(h.checkClues(e.clue), h.checkClues(e.unlocked...)); err != nil {
		return err
	}
	p := t.progress(e.clue)
	switch {
	case p.solved:
		return errors.New("the clue is already solved")
	case e.award != 0 && !e.ranked:
		return errors.New("an unranked solve has points")
	}
	p.solved, p.ranked, p.solvedAt = true, e.ranked, at
	h.setProgress(t, p)
	t.solved = t.solved.with(e.clue, true)
	if e.ranked {
		t.solves++
		t.lastSolve = at
		h.tally.newest = max(h.tally.newest, at)
	}
	if e.award > 0 {
		t.lastScore = at
	}
	return nil
}
