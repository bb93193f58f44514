package game

import (
	"slices"

	"cairn/fsm"
)

// Criterion is one element of a hunt's ranking. For those that are times, earlier
// is better, and teams without such a time come last.
type Criterion uint8

const (
	ByPoints Criterion = iota
	BySolves
	ByFinish
	ByLastSolve
	ByLastScore // the team's last own event that raised its score
	ByElapsed   // of teams that have finished; see hunt.elapsed

	criterionEnd
)

// MaxCriteria limits the length of a ranking.
const MaxCriteria = len(RankKey{})

// RankKey orders teams lexicographically; smaller is better, and equal keys share
// a rank. Unused elements are zero.
type RankKey [criterionEnd]int64

// Less reports whether k ranks strictly before o.
func (k RankKey) Less(o RankKey) bool { return slices.Compare(k[:], o[:]) < 0 }

func (k *RankKey) code(c *codec) {
	for i := range k {
		signed(c, &k[i])
	}
}

func (h *ruleset) rankKey(t *team) (key RankKey) {
	for i, by := range h.rules.Ranking {
		switch by {
		case ByPoints:
			key[i] = -h.score(t)
		case BySolves:
			key[i] = -int64(t.solves)
		case ByFinish:
			key[i] = orNever(h.finishedAt(t))
		case ByLastSolve:
			key[i] = orNever(t.lastSolve, t.solves > 0)
		case ByLastScore:
			key[i] = orNever(t.lastScore, t.lastScore != 0)
		case ByElapsed:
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
