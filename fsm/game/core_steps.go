package game

import "cairn/fsm/game/internal/state"

// A partition applies no entry while it executes a command or evaluates a query. Long work is therefore counted in
// steps, which limit a command or end a page of a query. A step takes about as long as evaluating one clue for one
// team.
const (
	teamSteps   = 4  // to visit a team
	guessSteps  = 5  // to decode the guess of a record
	recordSteps = 20 // to decode a record
	entrySteps  = 60 // to decode a record, and to describe and encode it
	// marksPerStep is how many records a step passes over by their marks, without decoding them.
	marksPerStep = 32
	// allocatedBytesPerStep is how much memory a step allocates, with its share of the garbage collection.
	allocatedBytesPerStep = 64
)

// unlockSteps returns the most steps that evaluating all clues for a team takes.
func (h *hunt) unlockSteps(t *state.Team) int { return h.CostFor(t).StepsFor(t) }

// cloneSteps returns the steps of copying a team and its journal.
func cloneSteps(t *state.Team) int { return int(t.Memory / state.BytesPerWork) }

// scoreSteps returns the steps of adding up a team's solves and charges.
func scoreSteps(t *state.Team) int {
	return teamSteps + t.Clues.Len() + len(t.Charges) + len(t.Corrections()) + len(t.Wrong)/4 + len(t.Queued())
}
