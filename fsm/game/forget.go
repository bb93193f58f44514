package game

import "cairn/fsm"

// Forget implements partition.Hunt.
func (h *hunt) Forget(id fsm.TeamID) {
	t, ok := h.teams.Delete(id)
	if !ok {
		return
	}
	h.move(h.standing(t), standing{})
	h.setJoinCode(t, 0)
	h.inbox.remove(t)
	if t.competes() {
		h.countTeam(t, -1)
	}
}
