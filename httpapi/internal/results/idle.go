package results

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/standings"
)

// statusIdle is the status of a team that has neither a solve nor a score above 0.
const statusIdle = "no_solves"

// rankedRows returns the results for a table. The standings give the teams that have solved nothing a shared rank,
// which may be first place. Here those teams have no rank, and follow the ranked teams. A team that has a solve and
// a negative score therefore moves up.
//
// The console (admin/results/places.ts) has the same ranks, but lists a guest that has scored before the idle teams.
func (s Sheet) rankedRows(teams []standings.Result) []standings.Result {
	var ranked, idle, unranked []standings.Result
	var idleRanks []int // in ascending order, as the teams are
	idleDivisionRanks := map[string][]int{}
	countBetter := func(ranks []int, rank int) int {
		n, _ := slices.BinarySearch(ranks, rank)
		return n
	}

	followsConsole := s.followsConsole()
	for _, r := range teams {
		isIdle := r.Solves == 0 && r.Score <= 0
		if isIdle && r.Rank != 0 {
			idleRanks = append(idleRanks, r.Rank)
			idleDivisionRanks[r.Division] = append(idleDivisionRanks[r.Division], r.DivisionRank)
		}

		switch {
		case r.OffBoard, r.Rank == 0 && !followsConsole:
			unranked = append(unranked, r)
		case isIdle:
			idle = append(idle, standings.Result{Row: r.Row, Status: cmp.Or(r.Status, statusIdle)})
		default:
			r.Rank -= countBetter(idleRanks, r.Rank)
			r.DivisionRank -= countBetter(idleDivisionRanks[r.Division], r.DivisionRank)
			ranked = append(ranked, r)
		}
	}
	return slices.Concat(ranked, idle, unranked)
}
