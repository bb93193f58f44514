package index

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// solveIndex holds the ranked solves that a RowCursor's rows show, by clue. A clue's value can depend on its number of
// solves, and the index finds the rows that change with that value. During a freeze it holds only the solves that are
// public, and so counts them without a scan.
type solveIndex struct {
	teams   ordered.Map[fsm.TeamID, indexedTeam] // the teams that have a solve or a time of change
	solves  ordered.Set[indexedSolve]
	counts  []int                        // by clue number: the solves of competing teams
	changes ordered.Set[view.FirstSolve] // each team's ChangedAt
}

type indexedTeam struct {
	changedAt fsm.Time
	solves    []indexedSolve
}

type indexedSolve struct {
	view.FirstSolve
	clue   uint32
	solver solverKind
}

// solverKind orders the solves of a clue, so that the solves which can earn a bonus come first.
type solverKind uint8

const (
	regularSolver  solverKind = iota
	visitingSolver            // it counts for the clue's value, but earns no bonus
	guestSolver               // it gets the clue's value, but does not count for it
)

func newSolveIndex() *solveIndex {
	return &solveIndex{
		teams: ordered.NewMap[fsm.TeamID, indexedTeam](),
		solves: ordered.NewSet(func(a, b indexedSolve) bool {
			return cmp.Or(cmp.Compare(a.clue, b.clue), cmp.Compare(a.solver, b.solver), a.Compare(b.FirstSolve)) < 0
		}),
		changes: newChangeIndex(),
	}
}

func (x *solveIndex) size() int {
	const teamBytes, solveBytes = 112, 80
	return teamBytes*x.teams.Len() + solveBytes*x.solves.Len()
}

// set replaces the indexed solves of the team with this id by the solves of t. t is nil if the team has no row.
func (x *solveIndex) set(id fsm.TeamID, t *state.Team) {
	before, _ := x.teams.Get(id)
	after := solvesOf(t)
	if before.changedAt == after.changedAt && slices.Equal(before.solves, after.solves) {
		return
	}

	x.teams.Delete(id)
	x.changes.Delete(view.FirstSolve{At: before.changedAt, Team: id})
	for _, solve := range before.solves {
		x.solves.Delete(solve)
		x.count(solve, -1)
	}

	if t == nil {
		return
	}
	x.teams.Set(id, after)
	x.changes.Set(view.FirstSolve{At: after.changedAt, Team: id})
	for _, solve := range after.solves {
		x.solves.Set(solve)
		x.count(solve, 1)
	}
}

func solvesOf(t *state.Team) indexedTeam {
	if t == nil {
		return indexedTeam{}
	}
	solver := regularSolver
	if !t.Competes() {
		solver = guestSolver
	} else if t.IsVisitor() {
		solver = visitingSolver
	}

	indexed := indexedTeam{changedAt: t.ChangedAt}
	for _, row := range t.Clues.Rows {
		if row.Ranked {
			solve := indexedSolve{view.FirstSolve{At: row.SolvedAt, Team: t.ID}, uint32(row.Clue), solver}
			indexed.solves = append(indexed.solves, solve)
		}
	}
	return indexed
}

func (x *solveIndex) count(solve indexedSolve, sign int) {
	for len(x.counts) <= int(solve.clue) {
		x.counts = append(x.counts, 0)
	}
	if solve.solver != guestSolver {
		x.counts[solve.clue] += sign
	}
}

// ascend calls yield for the solves of a clue, ordered by solverKind and then by time, until yield returns false.
func (x *solveIndex) ascend(clue uint32, yield func(indexedSolve) bool) {
	x.solves.Ascend(indexedSolve{clue: clue}, func(solve indexedSolve) bool {
		return solve.clue == clue && yield(solve)
	})
}

func (x *solveIndex) appendSolvers(teams []fsm.TeamID, clue uint32) []fsm.TeamID {
	x.ascend(clue, func(solve indexedSolve) bool {
		teams = append(teams, solve.Team)
		return true
	})
	return teams
}

// newest returns the latest ChangedAt of the indexed teams, or 0, for view.Page.AsOf.
func (x *solveIndex) newest() fsm.Time {
	last, _ := x.changes.Max()
	return last.At
}

// list returns the count and the first solves of each clue, as view.ListSolves does.
func (x *solveIndex) list(h *Hunt) []view.ClueSolves {
	clues := newTally(&h.Ruleset).clues
	for n, count := range x.counts {
		first := &clues[n].first
		clues[n].ranked = count
		x.ascend(uint32(n), func(solve indexedSolve) bool {
			if solve.solver == regularSolver {
				first.add(solve.FirstSolve)
			}
			return solve.solver == regularSolver && len(first.solves) < first.limit
		})
	}
	return h.listSolves(clues)
}
