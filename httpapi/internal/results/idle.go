package results

import (
	"slices"

	"cairn/cluster/hunt/standings"
)

// statusIdle is the status of a team that has neither a solve nor a score.
const statusIdle = "no_solves"

// withIdleTeamsLast returns the results for a table. The standings give the teams that have solved nothing
// a shared rank, which may be first place. Here those teams have no rank, and follow the ranked teams. A team with a
// negative score therefore moves up.
func withIdleTeamsLast(teams []standings.Result) []standings.Result {
	var ranked, idle, unranked []standings.Result
	var idleRanks []int // in ascending order, as the teams are
	idleDivisionRanks := map[string][]int{}
	countBetter := func(ranks []int, rank int) int {
		n, _ := slices.BinarySearch(ranks, rank)
		return n
	}

	for _, r := range teams {
		switch {
		case r.Rank == 0:
			unranked = append(unranked, r)
		case r.Solves == 0 && r.Score == 0:
			idleRanks = append(idleRanks, r.Rank)
			idleDivisionRanks[r.Division] = append(idleDivisionRanks[r.Division], r.DivisionRank)
			idle = append(idle, standings.Result{Row: r.Row, Status: statusIdle})
		default:
			r.Rank -= countBetter(idleRanks, r.Rank)
			r.DivisionRank -= countBetter(idleDivisionRanks[r.Division], r.DivisionRank)
			ranked = append(ranked, r)
		}
	}
	return slices.Concat(ranked, idle, unranked)
}
