package game

import (
	"fmt"
	"slices"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Split implements partition.Hunt. A team's own state moves as it is. The indexes are divided in
// order, without a search, and only the statistics are counted again.
func (h *hunt) Split(moves func(fsm.TeamID) bool) partition.Hunt {
	child := h.withoutTeams()
	h.teams, child.teams = splitMap(h.teams, moves)
	h.deleted, child.deleted = splitMap(h.deleted, moves)
	h.joinCodes, child.joinCodes = splitTree(h.joinCodes, newJoinIndex, func(t *team) fsm.TeamID { return t.id }, moves)
	h.boards, child.boards = h.boards.split(moves)
	h.unlisted, child.unlisted = h.unlisted.split(moves)
	h.inbox, child.inbox = h.inbox.split(moves)
	child.claims = slices.DeleteFunc(slices.Clone(h.claims), func(c claim) bool { return !moves(c.Team) })
	h.claims = slices.DeleteFunc(h.claims, func(c claim) bool { return moves(c.Team) })
	child.teamsMemory = sumTeamsMemory(child)
	h.teamsMemory -= child.teamsMemory
	h.recount()
	child.recount()
	return child
}

func splitMap[V any](m *btree.Map[fsm.TeamID, V], moves func(fsm.TeamID) bool) (kept, moved *btree.Map[fsm.TeamID, V]) {
	kept = new(btree.Map[fsm.TeamID, V])
	moved = new(btree.Map[fsm.TeamID, V])
	m.Scan(func(id fsm.TeamID, v V) bool {
		if moves(id) {
			moved.Load(id, v)
		} else {
			kept.Load(id, v)
		}
		return true
	})
	return kept, moved
}

func splitTree[T any](
	tree *btree.BTreeG[T], empty func() *btree.BTreeG[T], team func(T) fsm.TeamID, moves func(fsm.TeamID) bool,
) (kept, moved *btree.BTreeG[T]) {
	kept = empty()
	moved = empty()
	loadIDs := func(group []T) (sum int) {
		for _, item := range group {
			if id := team(item); id != "" {
				sum += int(id[0])
			}
		}
		return sum
	}
	for item := range prefetched(tree.Scan, loadIDs) {
		if moves(team(item)) {
			moved.Load(item)
		} else {
			kept.Load(item)
		}
	}
	return kept, moved
}

func (b *boards) split(moves func(fsm.TeamID) bool) (kept, moved boards) {
	team := func(p view.Place) fsm.TeamID { return p.Team }
	kept.unlisted = b.unlisted
	moved.unlisted = b.unlisted
	kept.all, moved.all = splitTree(b.all, newBoard, team, moves)
	b.divisions.Scan(func(name string, division *board) bool {
		lower, upper := splitTree(division, newBoard, team, moves)
		if lower.Len() > 0 {
			kept.divisions.Load(name, lower)
		}
		if upper.Len() > 0 {
			moved.divisions.Load(name, upper)
		}
		return true
	})
	return kept, moved
}

func (x *inbox) split(moves func(fsm.TeamID) bool) (kept, moved inbox) {
	kept = newInbox()
	moved = newInbox()
	x.keys.Scan(func(key view.ItemKey) bool {
		half := &kept
		if moves(key.Team) {
			half = &moved
		}
		half.keys.Load(key)
		if !key.Closed {
			half.open[key.Kind]++
		}
		return true
	})
	return kept, moved
}

// withoutTeams returns a hunt with the same rules, which shares nothing that Install modifies.
func (h *hunt) withoutTeams() *hunt {
	state, err := NewHunt(h.State())
	if err != nil {
		panic(fmt.Sprintf("game: the hunt's state does not decode: %v", err))
	}
	c := state.(*hunt)
	c.version = h.version
	c.rules = h.rules
	c.encoded = h.encoded
	c.rulesMemory = h.rulesMemory
	c.indexRules()
	c.installGates(nil, 0)
	return c
}
