package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// purchase returns the entry of a clue's purchase, whose time is never if there was none.
func (t *modelTeam) purchase(clue fsm.ClueID) view.Entry {
	for _, e := range t.purchases {
		if e.Clue == clue {
			return e
		}
	}
	return view.Entry{At: fsm.Never}
}

func (h *modelHunt) balance(t *modelTeam) int64 { return h.balanceAt(t, fsm.Never-1) }

func (h *modelHunt) balanceAt(t *modelTeam, at fsm.Time) int64 {
	all := *t
	all.withVoid = true
	keys := int64(h.rules.StartKeys) + t.sum(view.AdjustKeys, "")
	for rule := range h.rules.AllClues() {
		if !t.inDivision(rule.ID) || h.current().revokes(rule.ID) {
			continue
		}
		if purchase := t.purchase(rule.ID); purchase.At <= at {
			keys -= min(purchase.Value, int64(rule.KeyCost))
		}
		if all.done(rule.ID) <= at {
			keys += int64(rule.GivesKeys)
		}
	}
	return keys
}

func (h *modelHunt) offeredAt(t *modelTeam, i int) fsm.Time {
	if h.open(t, i) || h.rules.Clues[i].KeyCost == 0 {
		return fsm.Never
	}
	return max(t.unlocks.offered[h.rules.Clues[i].ID], t.Created, h.opened, h.start(t))
}

// cannotBuy reports whether an offered clue has closed or is too expensive.
func (h *modelHunt) cannotBuy(t *modelTeam, i int) bool {
	rule := h.rules.Clues[i]
	return h.offeredAt(t, i) <= *h.now && (!h.meets(rule.ClosesAt, 0, *h.now) || h.balance(t) < int64(rule.KeyCost))
}

// listOffer adds a locked clue to a view if it is offered, and returns when that changes.
func (h *modelHunt) listOffer(t *modelTeam, i int, shown *view.Team) fsm.Time {
	rule := h.rules.Clues[i]
	from := h.offeredAt(t, i)
	if from > *h.now || !h.meets(rule.ClosesAt, 0, *h.now) {
		return from
	}
	shown.Keys.Offers = append(shown.Keys.Offers, view.Offer{Clue: rule.ID, Cost: uint32(rule.KeyCost), From: from})
	return rule.ClosesAt
}

func (h *modelHunt) buy(t *modelTeam, now fsm.Time, c *BuyClue) outcome {
	i := slices.IndexFunc(h.rules.Clues, func(rule rules.Clue) bool { return rule.ID == c.Clue })
	result := view.Purchase{Clue: c.Clue, At: now}
	switch byState := h.moveRejection(t, now); {
	case byState != fsm.Internal:
		return rejected(byState)
	case i < 0 && c.Generation == 0:
		return rejected(fsm.NotFound)
	case i >= 0 && h.open(t, i):
	case i < 0 || h.offeredAt(t, i) > now:
		return rejected(fsm.ClueLocked)
	case !h.meets(h.rules.Clues[i].ClosesAt, 0, now):
		return rejected(fsm.ClueClosed)
	case h.cannotBuy(t, i):
		return rejected(NotEnoughKeys)
	default:
		result.KeyCost = uint32(h.rules.Clues[i].KeyCost)
		entry := view.Entry{At: now, Type: "purchase", Clue: c.Clue, Value: int64(result.KeyCost)}
		t.purchases = append(t.purchases, entry)
		t.record(entry)
	}
	result.Keys = h.balance(t)
	return outcome{Move: &result}
}

func (g *generator) purchase(e partition.Envelope) Command {
	e.Generation = uint32(g.pick(2))
	return &BuyClue{Envelope: e, Clue: g.clue()}
}

func (g *generator) addKeys(r *rules.Hunt) {
	r.StartKeys = uint32(g.pick(5))
	for i := range r.Clues {
		r.Clues[i].KeyCost = g.pick(3)
		r.Clues[i].GivesKeys = g.pick(3)
	}
}
