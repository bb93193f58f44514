package document

import (
	"reflect"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// RestrictedSince returns the clues of both versions that d may unlock later than before did:
// those with a new or changed condition, and those on a new or narrower route. It does not
// compare the meaning of conditions, so one that was only relaxed is included.
func (d *Document) RestrictedSince(before *Document) (ids []fsm.ClueID) {
	changed := func(was, is Condition) bool { return is.Op != rules.Always && !reflect.DeepEqual(was, is) }
	for i := range d.Clues {
		c := &d.Clues[i]
		old := before.Clue(d.Clues[i].ID)
		if old == nil {
			continue
		}
		was := before.roundOf(old)
		is := d.roundOf(c)
		rerouted := is.Open != 0 && (was.Open == 0 || is.Open < was.Open || is.Spread != was.Spread || is.ID != was.ID)
		if changed(old.Unlock, c.Unlock) || changed(was.Unlock, is.Unlock) || rerouted {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// roundOf returns the zero Round for a clue without one.
func (d *Document) roundOf(c *Clue) Round {
	if i := slices.IndexFunc(d.Rounds, func(r Round) bool { return r.ID == c.Round }); i >= 0 {
		return d.Rounds[i]
	}
	return Round{}
}
