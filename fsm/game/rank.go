package game

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

func (h *ruleset) rankKey(t *team) (key view.RankKey) {
	for i, by := range h.rules.Ranking {
		switch by {
		case rules.ByPoints:
			key[i] = -h.score(t)
		case rules.BySolves:
			key[i] = -int64(t.solves)
		case rules.ByFinish:
			key[i] = orNever(h.finishedAt(t))
		case rules.ByLastSolve:
			key[i] = orNever(t.lastSolve, t.solves > 0)
		case rules.ByLastScore:
			key[i] = orNever(t.lastScore, t.lastScore != 0)
		case rules.ByElapsed:
			key[i] = orNever(h.elapsed(t), h.finish(t).ranked)
		}
	}
	return key
}

func orNever(at fsm.Time, ok bool) int64 {
	if !ok {
		return int64(never)
	}
	return int64(at)
}

// finishedAt returns the time of the team's ranked solve of the finish clue.
func (h *ruleset) finishedAt(t *team) (at fsm.Time, ok bool) {
	if p := h.finish(t); p.ranked {
		return p.solvedAt, true
	}
	return 0, false
}
