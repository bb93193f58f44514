package game

import (
	"fmt"
	"slices"

	"cairn/fsm"
)

// Limits of unlock conditions.
const (
	MaxConds = 1 << 18 // conditions in a hunt, including nested ones
	MaxDepth = 32      // levels of nesting
)

// CondOp is the operator of a Cond. Values are stored: append only.
type CondOp uint8

const (
	Always  CondOp = iota
	Solved         // the team has solved Clue
	All            // all of Of hold
	Any            // at least one of Of holds
	AtLeast        // at least K of Of hold
)

// Cond is an unlock condition. The zero value always holds.
type Cond struct {
	Op   CondOp
	Clue uint16 // for Solved: an index into Rules.Clues
	K    int    // for AtLeast
	Of   []Cond
}

// required returns how many of Of must hold.
func (cond *Cond) required() int {
	switch cond.Op {
	case All:
		return len(cond.Of)
	case Any:
		return 1
	case AtLeast:
		return cond.K
	}
	return 0
}

// code enforces the limits while decoding; total counts the hunt's conditions.
func (cond *Cond) code(c *codec, depth int, total *int) {
	*total++
	c.require(depth > 0 && *total <= MaxConds, "too many or too deeply nested conditions")
	unsigned(c, &cond.Op)
	switch cond.Op {
	case Solved:
		unsigned(c, &cond.Clue)
	case All, Any, AtLeast:
		if cond.Op == AtLeast {
			signed(c, &cond.K)
		}
		list(c, &cond.Of, MaxConds-*total, func(c *codec, of *Cond) { of.code(c, depth-1, total) })
	}
}

func (cond *Cond) validate(clues, depth int, total *int) error {
	*total++
	switch {
	case depth == 0:
		return fmt.Errorf("unlock conditions nested deeper than %d", MaxDepth)
	case *total > MaxConds:
		return fmt.Errorf("the hunt has more than %d unlock conditions", MaxConds)
	case cond.Op > AtLeast:
		return fmt.Errorf("unknown condition %d", cond.Op)
	case cond.Op == Solved && int(cond.Clue) >= clues:
		return fmt.Errorf("an unlock condition names clue number %d of %d", cond.Clue, clues)
	case cond.Op == AtLeast && (cond.K < 0 || cond.K > len(cond.Of)):
		return fmt.Errorf("at_least %d of %d", cond.K, len(cond.Of))
	}
	for i := range cond.Of {
		if err := cond.Of[i].validate(clues, depth-1, total); err != nil {
			return err
		}
	}
	return nil
}

// indexCondition adds clue i to the feeds of every clue that cond names. Clues are
// indexed in order, so a duplicate can only be the last element.
func (h *hunt) indexCondition(cond *Cond, i uint16) {
	if cond.Op == Solved {
		if fed := h.feeds[cond.Clue]; len(fed) == 0 || fed[len(fed)-1] != i {
			h.feeds[cond.Clue] = append(fed, i)
		}
	}
	for j := range cond.Of {
		h.indexCondition(&cond.Of[j], i)
	}
}

// unlocked reports whether t may answer clue i of the rules. A clue that is solved,
// or that an organizer unlocked, is unlocked whatever its condition.
func (h *hunt) unlocked(t *team, i int) bool {
	return t.solved.has(h.numbers[i]) || h.holds(&h.rules.Clues[i].Unlock, t.solved) || t.progress(h.numbers[i]).forced
}

// never is later than any event.
const never = fsm.Never

// unlockedAt returns when t unlocked clue i, which must be unlocked. The time is
// derived from the installed rules and is never before the team could play.
func (h *hunt) unlockedAt(t *team, i int) fsm.Time {
	at, p := h.holdsSince(&h.rules.Clues[i].Unlock, t), t.progress(h.numbers[i])
	if p.forced {
		at = min(at, p.forcedAt)
	}
	if p.solved {
		at = min(at, p.solvedAt)
	}
	return max(at, h.firstPlay(t))
}

// holdsSince returns the time at which cond became true, or never.
func (h *hunt) holdsSince(cond *Cond, t *team) fsm.Time {
	if cond.Op == Solved {
		if p := t.progress(h.numbers[cond.Clue]); p.solved {
			return p.solvedAt
		}
		return never
	}
	k := cond.required()
	if k == 0 {
		return 0
	}
	if k > len(cond.Of) {
		return never
	}
	times := make([]fsm.Time, len(cond.Of))
	for j := range times {
		times[j] = h.holdsSince(&cond.Of[j], t)
	}
	slices.Sort(times)
	return times[k-1]
}

func (h *hunt) holds(cond *Cond, solved bitset) bool {
	if cond.Op == Solved {
		return solved.has(h.numbers[cond.Clue])
	}
	missing := cond.required()
	for j := 0; missing > 0 && missing <= len(cond.Of)-j; j++ {
		if h.holds(&cond.Of[j], solved) {
			missing--
		}
	}
	return missing == 0
}

// unlockedBy returns the numbers of the clues that solving clue i would unlock, in
// the hunt's order.
func (h *hunt) unlockedBy(t *team, i int) (numbers []uint32) {
	after := t.solved.with(h.numbers[i], true)
	for _, j := range h.feeds[i] {
		if int(j) != i && !h.unlocked(t, int(j)) && h.holds(&h.rules.Clues[j].Unlock, after) {
			numbers = append(numbers, h.numbers[j])
		}
	}
	return numbers
}

// playable returns the index of a clue that t has unlocked. Only an organizer
// (generation 0) can distinguish a missing clue from a locked one, because clue
// ids can reveal answers.
func (h *hunt) playable(t *team, id fsm.ClueID, generation uint32) (int, *fsm.Error) {
	i, ok := h.index[id]
	switch {
	case !ok && generation == 0:
		return 0, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", id)
	case !ok || !h.unlocked(t, i):
		return 0, fsm.Errorf(fsm.ClueLocked, "the team has no unlocked clue %.64q", id)
	}
	return i, nil
}

// bitset is an immutable set of clue numbers.
type bitset []uint64

func (b bitset) has(n uint32) bool {
	return int(n/64) < len(b) && b[n/64]&(1<<(n%64)) != 0
}

// with returns a copy of b in which n is present or absent.
func (b bitset) with(n uint32, present bool) bitset {
	out := make(bitset, max(len(b), int(n/64)+1))
	copy(out, b)
	out[n/64] &^= 1 << (n % 64)
	if present {
		out[n/64] |= 1 << (n % 64)
	}
	return out
}
