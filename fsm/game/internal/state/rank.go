package state

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Standing is a team's position on the leaderboards; it is zero unless the team competes.
type Standing struct {
	Competes bool
	Listed   bool
	Place    view.Place
	Division string
}

// Standing lists competing teams that have a ranked solve or a nonzero score.
func (h *Ruleset) Standing(t *Team) Standing {
	if !t.Competes() {
		return Standing{}
	}
	listed := t.Solves > 0 || t.Score != 0
	return Standing{true, listed, view.Place{Key: h.rankKey(t), Team: t.ID}, t.Division}
}

func (h *Ruleset) rankKey(t *Team) (key view.RankKey) {
	for i, by := range h.Rules.Ranking {
		switch by {
		case rules.ByPoints:
			key[i] = -h.Score(t)
		case rules.BySolves:
			key[i] = -int64(t.Solves)
		case rules.ByFinish:
			key[i] = orNever(h.finishedAt(t))
		case rules.ByLastSolve:
			key[i] = orNever(t.lastSolve, t.Solves > 0)
		case rules.ByLastScore:
			key[i] = orNever(t.lastScore, t.lastScore != 0)
		case rules.ByElapsed:
			key[i] = orNever(h.elapsed(t), h.finish(t).Ranked)
		}
	}
	return key
}

func orNever(at fsm.Time, ok bool) int64 {
	if !ok {
		return int64(fsm.Never)
	}
	return int64(at)
}

// finishedAt returns the time of the team's ranked solve of the finish clue.
func (h *Ruleset) finishedAt(t *Team) (at fsm.Time, ok bool) {
	if p := h.finish(t); p.Ranked {
		return p.SolvedAt, true
	}
	return 0, false
}

func NewRow(h *Ruleset, t *Team, place view.Place) view.Row {
	finished, _ := h.finishedAt(t)
	return view.Row{
		Place: place, Name: t.Name, Division: t.Division, Score: h.Score(t), Solves: t.Solves,
		FinishedAt: finished, LastSolve: t.lastSolve, Elapsed: Duration(h.elapsed(t)),
	}
}
