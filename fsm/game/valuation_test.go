package game

import (
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

func (g *generator) valuation(h *modelHunt) *view.Valuation {
	v := new(view.Valuation)
	if !g.one(3) {
		v.Cutoff = g.now - state.Micros(g.seconds(200))
	}
	for _, c := range h.rules.Clues {
		if g.one(2) {
			v.Clues = append(v.Clues, view.ClueValue{
				ID: c.ID, Value: int64(g.pick(3)), Bonuses: []view.Bonus{{Team: g.team(), Points: int64(g.pick(3))}},
			})
		}
	}
	return v
}
