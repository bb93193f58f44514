package state

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Purchase is a clue that a team has unlocked with keys.
type Purchase struct {
	At   fsm.Time
	Paid uint32
}

// Purchases returns t's purchases by clue number. The map must not be modified.
func (t *Team) Purchases() map[uint32]Purchase {
	if t.rare == nil {
		return nil
	}
	return t.rare.purchases
}

// AddPurchase records that t has bought a clue.
func (t *Team) AddPurchase(clue uint32, p Purchase) {
	if t.Purchases() == nil {
		t.editRare().purchases = map[uint32]Purchase{}
	}
	t.rare.purchases[clue] = p
}

// Balance returns t's keys under the installed rules. A purchase costs the lower of what was paid and the current
// price, and a removed clue neither costs nor gives any. The result is negative if keys that t has spent were
// taken back.
//
// It is derived so that a submission does no work for it. The cost is that each read of a team in a hunt with keys
// visits its clues and adjustments once more.
func (h *Ruleset) Balance(t *Team) int64 {
	keys := int64(h.Rules.StartKeys)
	for i, n := range h.Numbers {
		if !t.Counts(n) {
			continue
		}
		rule := &h.Rules.Clues[i]
		keys -= int64(min(t.Purchases()[n].Paid, uint32(rule.KeyCost)))
		if rule.GivesKeys > 0 && t.doneAt(n) != fsm.Never {
			keys += int64(rule.GivesKeys)
		}
	}
	for i := range t.Adjustments {
		if a := &t.Adjustments[i]; !a.Undone {
			keys += a.ValueIf(view.AdjustKeys)
		}
	}
	return keys
}

// ViewKeys returns t's balance without any offers, or nil if the hunt has no keys.
func (h *Ruleset) ViewKeys(t *Team) *view.Keys {
	if !h.usesKeys {
		return nil
	}
	return &view.Keys{Balance: h.Balance(t)}
}

// Offer returns the terms on which the team can buy clue i of the rules, unless that is unlocked or has closed.
func (u *Unlocks) Offer(i int) view.Offer {
	rule := &u.H.Rules.Clues[i]
	offer := view.Offer{Clue: rule.ID, Cost: uint32(rule.KeyCost), From: fsm.Never}
	if rule.KeyCost > 0 {
		offer.From = max(u.firstOpen(uint16(u.H.Numbers[i]), true), u.H.firstPlay(u.T))
	}
	return offer
}
