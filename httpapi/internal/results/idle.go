package results

import (
	"cmp"
	"iter"

	"cairn/cluster/hunt/standings"
)

// statusIdle is the status of a team that has neither a solve nor a score above 0.
const statusIdle = "no_solves"

// rankedRows returns the results for a table. The standings give the teams that have solved nothing a shared rank,
// which may be first place. Here those teams have no rank, and follow the ranked teams. A team that has a solve and
// a negative score therefore moves up.
//
// The console (admin/results/places.ts) has the same ranks, but lists a guest that has scored before the idle teams.
// teams must be in the order of their ranks, and is iterated three times.
func (s Sheet) rankedRows(teams iter.Seq[standings.Result]) iter.Seq[standings.Result] {
	followsConsole := s.followsConsole()
	isUnranked := func(r *standings.Result) bool { return r.OffBoard || (r.Rank == 0 && !followsConsole) }
	isIdle := func(r *standings.Result) bool { return r.Solves == 0 && r.Score <= 0 }

	return func(yield func(standings.Result) bool) {
		var idle idleCount
		idleInDivision := map[string]idleCount{}
		for r := range teams {
			if isIdle(&r) && r.Rank != 0 {
				idle = idle.with(r.Rank)
				idleInDivision[r.Division] = idleInDivision[r.Division].with(r.DivisionRank)
			}
			r.Rank -= idle.betterThan(r.Rank)
			r.DivisionRank -= idleInDivision[r.Division].betterThan(r.DivisionRank)
			if !isIdle(&r) && !isUnranked(&r) && !yield(r) {
				return
			}
		}
		for r := range teams {
			listed := standings.Result{Row: r.Row, Status: cmp.Or(r.Status, statusIdle)}
			if isIdle(&r) && !isUnranked(&r) && !yield(listed) {
				return
			}
		}
		for r := range teams {
			if isUnranked(&r) && !yield(r) {
				return
			}
		}
	}
}

// idleCount counts idle teams in the order of their ranks.
type idleCount struct {
	all, beforeLast int // the second leaves out those that share the rank last
	last            int
}

func (c idleCount) with(rank int) idleCount { return idleCount{c.all + 1, c.betterThan(rank), rank} }

// betterThan returns how many of the teams are ranked above a rank that is 0, or at least that of the last one.
func (c idleCount) betterThan(rank int) int {
	switch rank {
	case 0:
		return 0
	case c.last:
		return c.beforeLast
	}
	return c.all
}
