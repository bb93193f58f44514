package index

import (
	"slices"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// firstSolves holds the earliest ranked solves of a clue, in order and without a gap.
//
// When a team with a first solve is removed, the solve that moves up is found by a scan of all teams. A reset of teams
// that played in the order of their ids would need a scan for each team. A scan therefore keeps spare solves, and each
// scan keeps more than the previous scan, so that removing n teams takes about log n scans.
//
// The number of spare solves depends on a replica's history, so nothing but shown may affect a result.
type firstSolves struct {
	solves  []view.FirstSolve
	partial bool // there may be later solves than the last of solves

	limit int // how many solves count as first
	spare int // how many more are kept
}

// The first scan keeps minSpareSolves for each clue, and each later scan spareSolvesGrowth times as many. The memory
// is thus in proportion to the teams that were removed. A new version of the rules releases it.
const minSpareSolves, spareSolvesGrowth = 16, 4

// shown returns the solves that count as first.
func (f *firstSolves) shown() []view.FirstSolve { return f.solves[:min(len(f.solves), f.limit)] }

// hasRunOut reports whether solves may be missing from shown, so that a scan is needed.
func (f *firstSolves) hasRunOut() bool { return f.partial && len(f.solves) < f.limit }

func (f *firstSolves) add(s view.FirstSolve) {
	n := len(f.solves)
	full := n == f.limit+f.spare
	if isLast := n == 0 || s.Compare(f.solves[n-1]) > 0; isLast && (full || f.partial) {
		f.partial = true
		return
	}

	if i, known := slices.BinarySearchFunc(f.solves, s, view.FirstSolve.Compare); !known {
		if full {
			f.solves = f.solves[:n-1]
			f.partial = true
		}
		f.solves = slices.Insert(f.solves, i, s)
	}
}

func (f *firstSolves) remove(s view.FirstSolve) {
	// The list is long only if its earliest solves are removed, so the solves before s are the fewer to move.
	if i, known := slices.BinarySearchFunc(f.solves, s, view.FirstSolve.Compare); known {
		copy(f.solves[1:], f.solves[:i])
		f.solves = f.solves[1:]
	}
}

// findFirstSolves scans all teams for the first solves of all clues. Only an organizer's change can make it necessary.
func (h *Hunt) findFirstSolves() {
	clues := h.Tally.clues
	for n := range clues {
		f := &clues[n].first
		*f = firstSolves{limit: f.limit, spare: max(minSpareSolves, spareSolvesGrowth*f.spare)}
	}

	// Inserting each solve in order would take quadratic time if the teams played in the reverse order of their ids.
	// The solves are instead appended, and sorted whenever there are twice as many as are kept.
	keepEarliest := func(f *firstSolves) {
		slices.SortFunc(f.solves, view.FirstSolve.Compare)
		if kept := f.limit + f.spare; len(f.solves) > kept {
			f.solves, f.partial = f.solves[:kept], true
		}
	}
	for t := range h.AllTeams() {
		if !holdsFirstSolves(t) {
			continue
		}
		for _, row := range t.Clues.Rows {
			f, s := &clues[row.Clue].first, view.FirstSolve{At: row.SolvedAt, Team: t.ID}
			kept := f.limit + f.spare
			if !row.Ranked || (f.partial && s.Compare(f.solves[kept-1]) > 0) {
				continue
			}
			if f.solves = append(f.solves, s); len(f.solves) == 2*kept {
				keepEarliest(f)
			}
		}
	}

	for n := range clues {
		f := &clues[n].first
		keepEarliest(f)
		f.solves = slices.Clone(f.solves)
	}
}

// holdsFirstSolves reports whether the ranked solves of t can be first solves. Those of a visitor cannot, because the
// oldest visitor would hold them, and is the next to be deleted.
func holdsFirstSolves(t *state.Team) bool { return t.Competes() && !t.IsVisitor() }
