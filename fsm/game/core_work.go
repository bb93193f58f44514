package game

import (
	"math"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// A partition applies one log entry at a time, so a slow entry holds up all of its hunts. The limits in this file
// bound an entry's work, in the steps of core_steps.go. They never use a clock, because all replicas must agree.
//
//	work                           limit               enforced
//	one team's unlocks             MaxUnlockSteps      when a hunt is saved
//	the same under earlier rules   MaxPastUnlockSteps  by dropping the oldest revisions, and by checkScoreHistory
//	scoring all teams again        the storage budget  by every command that stores something
//	the release times of all       rankingLimit        when a hunt is saved or installed, and when a team registers
//	many commands in one entry     hunt.MaxSteps       by the leader, which spreads them over several entries
const (
	MaxUnlockSteps     = 50_000
	MaxPastUnlockSteps = 150_000

	// MaxRankingSteps is the rankingLimit of a hunt with a small budget.
	MaxRankingSteps    = 2_000_000
	budgetBytesPerStep = 16
)

// CheckUnlockCost returns TooLarge if evaluating the unlocks of valid rules for one team can take more than
// MaxUnlockSteps. The message names the largest cause.
func CheckUnlockCost(r *rules.Hunt) error {
	cost := state.UnlockCostOf(r)
	if cost.Steps() <= MaxUnlockSteps {
		return nil
	}

	if cost.Anchored > cost.Conditions {
		return fsm.Errorf(fsm.TooLarge, "checking which clues a team has unlocked would take %d steps, and at most %d "+
			"are allowed; use since_unlock in fewer conditions, or count from the start or from a solve",
			cost.Steps(), MaxUnlockSteps)
	}
	return fsm.Errorf(fsm.TooLarge, "checking which clues a team has unlocked would take %d steps, and at most %d "+
		"are allowed; shorten the longest unlock conditions, or give clues the same one by putting them in a round",
		cost.Steps(), MaxUnlockSteps)
}

// rankingLimit returns the steps that the unlocks of all teams in one partition may take together, if the hunt uses
// unlock times. Each new version of such a hunt evaluates them all. The limit grows with the hunt's budget, so that
// an admin can allow a large event.
func rankingLimit(budget int64) int { return int(max(MaxRankingSteps, budget/budgetBytesPerStep)) }

// rankingSteps returns what each team counts toward the rankingLimit.
func rankingSteps(r *rules.Hunt) int {
	if !r.UsesUnlockTimes() {
		return 0
	}
	return state.UnlockCostOf(r).Steps()
}

// RaisesRankingCost reports whether an edit needs CheckRankingCost.
func RaisesRankingCost(next, previous *rules.Hunt) bool {
	return rankingSteps(next) > rankingSteps(previous)
}

// CheckRankingCost returns TooLarge unless a partition can rank this many teams under the rules.
func CheckRankingCost(r *rules.Hunt, teams int) *fsm.Error {
	if teams*rankingSteps(r) <= rankingLimit(r.Budget) {
		return nil
	}
	return fsm.Errorf(fsm.TooLarge, "the hunt has too many teams for release_time or points that fall with time under "+
		"these unlock conditions; simplify the conditions, rank by solve_time with fixed points, or ask an admin to "+
		"raise the storage budget")
}

// checkInstallation repeats the check that an edit has passed when it was saved, because teams may have registered
// since. A rejection blocks the hunt until it is edited again, so it allows for twice as many teams.
func (h *hunt) checkInstallation(next *rules.Hunt) *fsm.Error {
	if err := CheckRankingCost(next, h.Teams.Len()/2); err != nil && RaisesRankingCost(next, h.Rules) {
		return err
	}
	return nil
}

// pastUnlockLimit returns a function that reports whether past revisions with some cost may be kept, once next is
// installed.
func (h *hunt) pastUnlockLimit(next *rules.Hunt) (fits func(state.UnlockCost) bool) {
	// A revision with a condition on the score values all of a team's play again. The team with the longest history
	// therefore decides how many such revisions are kept.
	longest := state.ScoringSteps
	if h.Gates.Cost.Scorings > 0 {
		for t := range h.AllTeams() {
			longest = max(longest, t.ScoreHistorySteps())
		}
	}

	return func(past state.UnlockCost) bool {
		if past.Steps() > MaxPastUnlockSteps || past.Scorings > MaxPastUnlockSteps/longest {
			return false
		}

		// Dropping a revision changes release times, and so may change the winner. The cost for all teams therefore
		// follows what they have played. For example, a calendar with a condition on the score gets a revision for
		// each day's clue, but its teams have too few solves to make those expensive.
		return !next.UsesUnlockTimes() ||
			past.StepsForAll(h.Teams.Len(), h.teamsMemory) <= rankingLimit(next.Budget)
	}
}

// checkScoreHistory returns TooLarge if t's history has grown to twice what pastUnlockLimit has allowed for. The next
// version of the hunt then drops revisions.
func (h *hunt) checkScoreHistory(t *state.Team) *fsm.Error {
	pastScorings := h.Gates.Cost.Scorings - h.Gates.CurrentCost().Scorings
	if pastScorings == 0 || t.ScoreHistorySteps() <= 2*max(MaxPastUnlockSteps/pastScorings, state.ScoringSteps) {
		return nil
	}
	return fsm.Errorf(fsm.TooLarge, "the team's history is too long for the hunt's earlier conditions on the score; "+
		"an organizer must pause and resume the hunt, which forgets the oldest conditions")
}

// checkRoomToRank returns BudgetExceeded if another team would exceed the rankingLimit, under the installed rules or
// under the past ones.
func (h *hunt) checkRoomToRank() *fsm.Error {
	if !h.UsesUnlockTimes {
		return nil
	}
	teams := h.Teams.Len() + 1
	current := teams * h.Gates.CurrentCost().Steps()
	past := h.Gates.PastCost().StepsForAll(teams, h.teamsMemory)
	if max(current, past) <= rankingLimit(h.Rules.Budget) {
		return nil
	}
	return fsm.Errorf(fsm.BudgetExceeded, "the hunt cannot rank more teams by release_time or by points that fall "+
		"with time; an organizer can rank by solve_time with fixed points, or an admin can raise the storage budget")
}

// MaxSteps implements partition.Hunt.
func (h *hunt) MaxSteps(c *partition.Command, j *partition.Journal) int {
	t, _ := j.Derived.(*state.Team)
	steps := 0
	unlocks := 0
	if t != nil {
		// A solve evaluates the unlocks before and after itself, and once more for the ranking.
		unlocks = h.unlockSteps(t)
		steps = 3*unlocks + scoreSteps(t) + j.Len()/marksPerStep
		if h.HasTimeDecay { // see correctForMovedUnlocks
			steps += entrySteps*j.Len() + 4*unlocks
		}
	}
	if kind, err := commandByNumber(c.Kind); err != nil || kind.player {
		return steps
	}

	if c.Kind == kindImportTeam && h.addsClues(c) {
		return math.MaxInt // like a new version, it indexes the gates and scores every team again
	}

	// Staff can bring records, have a journal rewritten and folded again, or have the team's solves reconstructed.
	const bodyByteSteps = 4
	steps += bodyByteSteps * len(c.Body)
	if t != nil {
		steps += 2*entrySteps*j.Len() + unlocks*t.Clues.Len()
	} else if h.UsesUnlockTimes { // the records of a new team are ranked
		steps += h.Gates.Cost.Steps()
	}
	return steps
}

// addsClues reports whether an ImportTeam names clues that the dictionary lacks; see withClues.
func (h *hunt) addsClues(c *partition.Command) bool {
	var cmd ImportTeam
	isNew := func(clue ExcerptClue) bool {
		_, known := h.Number[clue.ID]
		return !known
	}
	return unmarshal(c.Body, &cmd) == nil && slices.ContainsFunc(cmd.Clues, isNew)
}

// countingUnlocks returns a shallow copy of h that adds the work of its unlocks to steps. It must only be read.
func (h *hunt) countingUnlocks(steps *int) *hunt {
	counting := *h
	counting.UnlockSteps = steps
	return &counting
}
