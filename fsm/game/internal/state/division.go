package state

import (
	"slices"

	"cairn/fsm/game/rules"
)

// A division can have some of a hunt's rounds and a time limit of its own, which together are its course. A team can
// unlock only the clues of its course. It may still have played other clues, because an organizer has moved the team or
// has edited the division. That play remains in the team's state, and counts for nothing while the team is in this
// division: it earns and costs no points or keys, and unlocks no clue. See Team.Counts.

// courseClues says which clues a division has, under one version of the rules. It is immutable. A nil pointer has every
// clue.
type courseClues struct {
	division *rules.Division // nil for the teams that an edit has left in no declared division
	common   map[string]bool // whether every division has the round; used if division is nil
	clues    []*rules.Clue   // by clue number
}

func (c *courseClues) has(clue uint32) bool {
	if c == nil {
		return true
	}
	rule := c.clues[clue]
	if c.division == nil {
		return (rule.Round == "" || c.common[rule.Round]) && len(rule.NotInDivisions) == 0
	}
	return c.division.HasRound(rule.Round) && !slices.Contains(rule.NotInDivisions, c.division.ID)
}

// indexDivisions derives the tables of the divisions from Rules.
func (h *Ruleset) indexDivisions() {
	h.divisions = nil
	h.courses = nil
	divisions := h.Rules.Divisions
	if len(divisions) == 0 {
		return
	}

	common := map[string]bool{}
	for i := range h.Rules.Clues {
		round := h.Rules.Clues[i].Round
		if _, known := common[round]; !known {
			common[round] = !slices.ContainsFunc(divisions, func(d rules.Division) bool { return !d.HasRound(round) })
		}
	}

	h.divisions = map[string]*rules.Division{}
	h.courses = map[*rules.Division]*courseClues{nil: {common: common, clues: h.scored}}
	for i := range divisions {
		d := &divisions[i]
		h.divisions[d.ID] = d
		if len(d.Rounds) > 0 {
			h.courses[d] = &courseClues{division: d, clues: h.scored}
		}
	}
}

// DivisionHas reports whether t's division has a clue. A team that an edit has left in no declared division has only
// the clues that every division has.
func (h *Ruleset) DivisionHas(t *Team, clue uint16) bool {
	return h.courses == nil || h.courses[h.divisions[t.Division]].has(uint32(clue))
}

// LacksDivision reports whether the hunt declares divisions, and t is in none of them.
func (h *Ruleset) LacksDivision(t *Team) bool {
	return h.divisions != nil && h.divisions[t.Division] == nil
}

// SetCourse determines the clues that count for t; see Team.Counts. It must be called after each change of t's
// division, and for each new version of the rules.
//
// If an edit has removed or renamed the team's division, all of its play counts until it is moved to another division.
func (h *Ruleset) SetCourse(t *Team) {
	t.course = nil
	if d := h.divisions[t.Division]; d != nil && t.DivisionOnly {
		t.course = h.courses[d]
	}
}

// Counts reports whether t's play on a clue has any effect in its current division.
func (t *Team) Counts(clue uint32) bool { return t.course.has(clue) }

// countedProgress is Progress, but returns an empty progress for a clue that does not count in t's division.
func (t *Team) countedProgress(clue uint32) Progress {
	if !t.Counts(clue) {
		return Progress{Clue: clue}
	}
	return t.Progress(clue)
}

// SameCourse reports whether two divisions have the same rounds and the same time limit. An id that the hunt does not
// declare stands for all rounds and no limit of its own.
func (h *Ruleset) SameCourse(a, b string) bool {
	course := func(id string) (d rules.Division) {
		if declared := h.divisions[id]; declared != nil {
			d = *declared
		}
		return d
	}
	x, y := course(a), course(b)
	return x.Limit == y.Limit && slices.Equal(x.Rounds, y.Rounds)
}

// Suspended returns the solves that a move to another division has ever taken from t, oldest move first. A later move
// may give a solve back, and the solve still remains in the list. The list must not be modified.
func (t *Team) Suspended() []Progress {
	if t.rare == nil {
		return nil
	}
	return t.rare.suspended
}

// Suspend adds a solve to the result of Suspended, unless the list already has that solve. It is called when a move to
// another division takes the solve away, and does not itself remove the solve.
func (t *Team) Suspend(p Progress) {
	t.AddWork(len(t.Suspended()) / 4)
	if !slices.ContainsFunc(t.Suspended(), p.IsSameSolve) {
		rare := t.editRare()
		rare.suspended = append(rare.suspended, p.Recorded())
		t.Retained += int32(2*ProgressSize + AcceptanceMemory*p.Accepted.Len())
	}
}

// IsSameSolve reports whether p and other are the same solve by the team's own play.
func (p Progress) IsSameSolve(other Progress) bool {
	own := p.Solved && other.Solved && p.SolvedBy == 0 && other.SolvedBy == 0
	return own && p.Clue == other.Clue && p.SolvedAt == other.SolvedAt
}

// SuspendedGuesses returns the journal positions of the guesses that earned a solve of p's clue which a move to another
// division has taken away. A rejudge does not treat these guesses as already accepted. If p is such a solve that the
// team has got back, its guesses are left out. The map may be nil.
func (t *Team) SuspendedGuesses(p Progress) (seqs map[uint32]bool) {
	var resumed []Acceptance
	for _, was := range t.Suspended() {
		switch {
		case was.Clue != p.Clue:
		case was.IsSameSolve(p):
			resumed = was.Accepted.List()
		default:
			if seqs == nil {
				seqs = map[uint32]bool{}
			}
			for _, a := range was.Accepted.List() {
				seqs[a.Seq] = true
			}
		}
	}

	for _, a := range resumed {
		delete(seqs, a.Seq)
	}
	return seqs
}
