package game

import (
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// A request can have a small result and still visit much: a search, a count, or the rewriting of a journal. Such
// a request counts steps, for which its caller is charged. A step takes about as long as evaluating one clue for
// one team. What grows only with the result is not counted, because the result's size is charged too.
const (
	teamSteps   = 4  // to visit a team
	guessSteps  = 5  // to decode the guess of a record
	recordSteps = 20 // to decode a record
	entrySteps  = 60 // to decode a record, and to describe and encode it
	// marksPerStep is how many records a step passes over by their marks, without decoding them.
	marksPerStep = 32
	// textBytesPerStep is how much of a record's texts a step copies, encodes and hashes.
	textBytesPerStep = 32
	// allocatedBytesPerStep is how much new memory a step pays for, with its share of the garbage collection.
	allocatedBytesPerStep = 64
)

// Steps returns the steps that evaluating the query has taken.
func (q *Query) Steps() int { return q.steps }

// ordinarySteps is the most that a command takes without reporting it, so that a usual result stays short.
const ordinarySteps = 500

// commandSteps returns partition.Result.Steps for the command that has just been applied, and had this result.
func (h *hunt) commandSteps(result any) int {
	s := &h.scratch
	steps := s.steps + teamSteps*s.visited + entrySteps*s.records + guessSteps*s.guesses.decoded
	if _, describesTeam := result.(*view.Team); describesTeam {
		steps += teamSteps * len(h.Numbers)
	}
	if s.command.Answer != "" && s.journal != nil { // see sameAnswers
		steps += s.journal.Len() / marksPerStep
	}
	if steps <= ordinarySteps {
		return 0
	}
	return steps
}

// countRewrite counts a command that has gone through all that t has done. t is nil for a new team.
func (h *hunt) countRewrite(t *state.Team) {
	if t != nil {
		h.scratch.records += t.Journal.Len() + len(t.Retired)
	}
}

func (r Reader) count(steps int) {
	if r.steps != nil {
		*r.steps += steps
	}
}

// unlockSteps returns the most steps that evaluating all clues for a team takes.
func (h *hunt) unlockSteps(t *state.Team) int { return h.CostFor(t).StepsFor(t) }

// countScore counts the computation of a team's totals.
func (r Reader) countScore(t *state.Team) { r.count(scoreSteps(t)) }

// cloneSteps returns the steps of copying a team and its journal.
func cloneSteps(t *state.Team) int { return int(t.Memory / state.BytesPerWork) }

// scoreSteps returns the steps of adding up a team's solves and charges.
func scoreSteps(t *state.Team) int {
	return teamSteps + t.Clues.Len() + len(t.Charges) + len(t.Corrections()) + len(t.Wrong)/4 + len(t.Queued())
}

// countAllTeams counts a visit to each team, and the computation of its totals if scored is set.
func (r Reader) countAllTeams(scored bool) {
	if !scored {
		r.count(teamSteps * r.hunt.Teams.Len())
		return
	}
	for t := range r.hunt.AllTeams() {
		r.countScore(t)
	}
}

// CountSteps runs f, and returns how often the rules have accessed the records and lists of teams meanwhile. Tests
// compare that with Query.Steps, from which it is independent. No other goroutine may use a hunt while it starts or
// ends, and at most one at a time in between.
func CountSteps(f func()) (steps int) {
	state.StepCounter = &steps
	defer func() { state.StepCounter = nil }()
	f()
	return steps
}
