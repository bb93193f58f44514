package state

import (
	"slices"

	"cairn/fsm/game/rules"
)

// A report or a preview looks at every clue for every team. In a hunt with many clues, a team has touched few of them,
// and the clues of a round mostly open together. One untouched clue can then stand for all others of its kind.

// ClueKind returns the kind of clue i of the rules, which is the position of the kind's first clue. To a team that has
// touched neither, two clues of a kind are alike: its division has both or neither, and they unlock and close at the
// same times, and both or neither need an arrival.
func (h *Ruleset) ClueKind(i int) int { return int(h.Gates.kinds[i]) }

// findKinds returns the kind of each clue of the installed rules. It compares only neighbors, so clues that are alike
// may be of different kinds.
func (x *gateIndex) findKinds(clues []rules.Clue) []uint16 {
	opensAlike := func(a, b *gateRef) bool {
		return a.node == b.node && a.revision == b.revision && a.since == b.since && a.Round == b.Round &&
			a.Priced == b.Priced && a.route == nil && b.route == nil
	}

	kinds := make([]uint16, len(clues))
	for i := 1; i < len(clues); i++ {
		a, b := &clues[i-1], &clues[i]
		sameRule := a.Round == b.Round && a.Arrive == b.Arrive && a.ClosesAt == b.ClosesAt &&
			slices.Equal(a.NotInDivisions, b.NotInDivisions)
		gatesOfA, gatesOfB := x.history[x.Current.Gates[i-1].Clue], x.history[x.Current.Gates[i].Clue]

		kinds[i] = uint16(i)
		if sameRule && slices.EqualFunc(gatesOfA, gatesOfB, opensAlike) {
			kinds[i] = kinds[i-1]
		}
	}
	return kinds
}

// ClueSet is a set of clue numbers.
type ClueSet []uint64

// NewClueSet returns an empty set with room for all clues that the hunt has ever had.
func (h *Ruleset) NewClueSet() ClueSet { return make(ClueSet, len(h.Durable.Dict)/64+1) }

// Has reports whether the set has a clue, for which it must have room.
func (s ClueSet) Has(clue uint32) bool { return s[clue/64]&(1<<(clue%64)) != 0 }

// Add adds a clue. It ignores NoClue.
func (s ClueSet) Add(clue uint32) {
	if clue != NoClue {
		s[clue/64] |= 1 << (clue % 64)
	}
}

// AddTouched adds the clues at which t has any progress, has taken a hint, or that it has bought.
func (s ClueSet) AddTouched(t *Team) {
	for i := range t.Clues.Rows {
		s.Add(uint32(t.Clues.Rows[i].Clue))
	}
	for key := range t.Hints {
		s.Add(key.Clue)
	}
	for clue := range t.Purchases() {
		s.Add(clue)
	}
}
