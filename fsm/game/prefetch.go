package game

import (
	"iter"

	"cairn/fsm"
)

// A scan of all teams delays Apply, and spends most of its time waiting for memory, because teams
// are scattered over the heap. Loading a group of them in a tight loop lets the cache misses overlap.

// prefetched yields what seq yields, and passes each group of elements to load first. Go has no
// prefetch instruction, so load must return a value that depends on the memory that it reads.
func prefetched[T any](seq iter.Seq[T], load func(group []T) int) iter.Seq[T] {
	return func(yield func(T) bool) {
		group := make([]T, 0, 32)
		flush := func() bool {
			use(load(group))
			for _, v := range group {
				if !yield(v) {
					return false
				}
			}
			group = group[:0]
			return true
		}
		for v := range seq {
			group = append(group, v)
			if len(group) == cap(group) && !flush() {
				return
			}
		}
		flush()
	}
}

// use keeps the compiler from removing the computation of its argument.
//
//go:noinline
func use(int) {}

// allTeams yields the teams in the order of their ids, ready to be scored.
func (h *hunt) allTeams() iter.Seq[*team] {
	teams := func(yield func(*team) bool) { h.teams.Scan(func(_ fsm.TeamID, t *team) bool { return yield(t) }) }
	return prefetched(teams, func(group []*team) (sum int) {
		for _, t := range group { // a field of each cache line
			sum += t.clues.len() + int(t.lastEvent) + int(t.generation) + len(t.division) + len(t.charges) +
				len(t.corrections)
		}
		for _, t := range group {
			rows := t.clues.rows
			n := t.clues.len()
			if n > 0 {
				sum += int(rows[0].clue) + int(rows[n/3].clue) + int(rows[2*n/3].clue) + int(rows[n-1].clue)
			}
		}
		return sum
	})
}
