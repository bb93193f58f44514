package index

import "iter"

// A scan of all teams delays Apply, and spends most of its time waiting for memory, because teams
// are scattered over the heap. Loading a group of them in a tight loop lets the cache misses overlap.
//
// Prefetched yields what seq yields, and passes each group of elements to load first. Go has no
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
