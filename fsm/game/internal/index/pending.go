package index

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// pendingClaims holds the teams for which one prize is pending.
type pendingClaims struct {
	ordered ordered.Set[view.PendingClaim]
	byTeam  map[fsm.TeamID]view.PendingClaim
}

func (p pendingClaims) remove(team fsm.TeamID) {
	if claim, ok := p.byTeam[team]; ok {
		p.ordered.Delete(claim)
		delete(p.byTeam, team)
	}
}

func (p pendingClaims) equal(other pendingClaims) bool {
	return slices.Equal(p.ordered.Items(), other.ordered.Items())
}

// UpdatePending is called after each change of t.
func (h *Hunt) UpdatePending(t *state.Team) {
	for i, pending := range h.pending {
		pending.remove(t.ID)
		if p := h.Rules.Prizes[i]; h.IsPending(t, p) {
			claim := view.PendingClaim{Claimant: t.Claimant(), SolvedAt: t.Progress(h.Number[p.Clue]).SolvedAt}
			pending.ordered.Set(claim)
			pending.byTeam[t.ID] = claim
		}
	}
}

func (h *Hunt) rebuildPending() {
	h.pending = nil
	if len(h.Rules.Prizes) == 0 {
		return
	}
	less := func(a, b view.PendingClaim) bool { return a.Compare(b) < 0 }
	for range h.Rules.Prizes {
		h.pending = append(h.pending, pendingClaims{
			ordered: ordered.NewSet(less),
			byTeam:  map[fsm.TeamID]view.PendingClaim{},
		})
	}
	for t := range h.AllTeams() {
		h.UpdatePending(t)
	}
}

// PendingClaims returns the earliest pending claims of a prize. The limit must be positive.
func (h *Hunt) PendingClaims(prize string, limit int) (list []view.PendingClaim) {
	for i, pending := range h.pending {
		if h.Rules.Prizes[i].ID == prize {
			pending.ordered.Scan(func(claim view.PendingClaim) bool {
				list = append(list, claim)
				return len(list) < limit
			})
		}
	}
	return list
}
