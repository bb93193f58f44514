package game

import (
	"fmt"
	"slices"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Split implements partition.Hunt. A team's own state moves as it is. What is derived from several
// teams is rebuilt in both halves.
func (h *hunt) Split(moves func(fsm.TeamID) bool) partition.Hunt {
	child := h.withoutTeams()
	owner := func(id fsm.TeamID) *hunt {
		if moves(id) {
			return child
		}
		return h
	}
	teams, tombstones, claims := h.teams, h.deleted, h.claims
	h.teams, h.deleted, h.claims = btree.NewMap[fsm.TeamID, *team](0), btree.Map[fsm.TeamID, *deleted]{}, nil
	teams.Scan(func(id fsm.TeamID, t *team) bool {
		half := owner(id)
		if half.teams.Load(id, t); half == h {
			return true
		}
		code := t.joinCode
		h.setJoinCode(t, 0)
		child.setJoinCode(t, code)
		h.inbox.remove(t)
		for i := range t.items {
			t.items[i].indexed = ItemKey{}
		}
		child.inbox.update(t)
		return true
	})
	tombstones.Scan(func(id fsm.TeamID, d *deleted) bool {
		owner(id).deleted.Load(id, d)
		return true
	})
	for _, c := range claims {
		half := owner(c.team)
		half.claims = append(half.claims, c)
	}
	h.rescore()
	child.rescore()
	return child
}

// withoutTeams returns a hunt with the same rules, which shares nothing that Install modifies.
func (h *hunt) withoutTeams() *hunt {
	state, err := NewHunt(slices.Clone(h.encoded))
	if err != nil {
		panic(fmt.Sprintf("game: the hunt's state does not decode: %v", err))
	}
	c := state.(*hunt)
	c.version, c.rules, c.encoded = h.version, h.rules, h.encoded
	c.indexRules()
	c.installGates(nil, 0)
	return c
}
