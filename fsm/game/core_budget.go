package game

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

// As a partition's share of the hunt's budget fills, writes stop in this order, so that a few teams
// cannot use up the room of the others. Then come partition.PlayPercent and, at 100, the staff.
const (
	WarnPercent      = 50 // organizers are warned
	LargeTeamPercent = 75 // teams with more than largeTeam bytes and a hundredth of the share stop playing
	newTeamPercent   = 90 // registrations and archives stop

	largeTeam = 32 << 10
)

// IsLow reports whether a use of the budget calls for a warning. Visitors are expected to fill it up to
// evictPercent.
func IsLow(percent int, visitors bool) bool {
	if visitors {
		return percent >= LargeTeamPercent
	}
	return percent >= WarnPercent
}

var errLargeTeam = fsm.Errorf(fsm.BudgetExceeded, "the hunt's storage budget is nearly used up, and the rest is kept "+
	`for teams that have stored less; an admin can raise it in the console or with "cairn hunt budget"`)

// checkBudget returns BudgetExceeded if there is no room for what cmd has decided. It ignores the size
// of a new record, which would reveal a verdict.
func checkBudget(u partition.Usage, cmd Command, t *state.Team, rec *record) *fsm.Error {
	if rec.rewrite != nil {
		u.Used += rec.rewrite.growth
	} else if len(rec.events) == 0 && rec.cellGrowth(t) <= 0 {
		return nil
	}

	percent := u.Percent()
	if percent < LargeTeamPercent || kindOf(cmd).unbudgeted {
		return nil
	}

	limit := 100
	imports := rec.rewrite != nil && rec.rewrite.growth > 0
	switch {
	case t == nil || imports: // without a team, it is a registration
		limit = newTeamPercent
	case rec.rewrite != nil: // a deletion, reset or erasure
		return nil
	case kindOf(cmd).player:
		if percent < partition.PlayPercent && t.Memory > max(largeTeam, u.Share/100) {
			return errLargeTeam
		}
		limit = partition.PlayPercent
	}
	if percent >= limit {
		return partition.ErrBudget
	}
	return nil
}

// Memory implements partition.Hunt.
func (h *hunt) Memory() (used, budget int64) { return h.teamsMemory + h.RulesMemory, h.Rules.Budget }

func (h *hunt) updateMemory(t *state.Team) {
	h.teamsMemory -= t.Memory
	t.Memory = t.EstimateMemory()
	h.teamsMemory += t.Memory
}
