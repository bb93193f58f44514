package controller

import (
	"cmp"
	"iter"
	"slices"
)

// sorted is an immutable map ordered by key. with and without return a modified copy, so a State
// that holds one never changes. Values are shared between copies and must not be modified.
//
// A change copies all rows, at 16 or 24 bytes each. Even at the limit of 10,000 hunts that is
// small next to the fsync of the entry, so a persistent tree is not worth its complexity.
type sorted[K cmp.Ordered, V any] struct{ rows []row[K, V] }

type row[K cmp.Ordered, V any] struct {
	key K
	val *V
}

func (s sorted[K, V]) find(key K) (int, bool) {
	return slices.BinarySearchFunc(s.rows, key, func(r row[K, V], key K) int { return cmp.Compare(r.key, key) })
}

// get returns the value of key, or nil.
func (s sorted[K, V]) get(key K) *V {
	if i, ok := s.find(key); ok {
		return s.rows[i].val
	}
	return nil
}

func (s sorted[K, V]) with(key K, val *V) sorted[K, V] {
	i, found := s.find(key)
	out := make([]row[K, V], 0, len(s.rows)+1)
	out = append(out, s.rows[:i]...)
	out = append(out, row[K, V]{key, val})
	if found {
		i++
	}
	return sorted[K, V]{append(out, s.rows[i:]...)}
}

func (s sorted[K, V]) without(key K) sorted[K, V] {
	i, found := s.find(key)
	if !found {
		return s
	}
	out := make([]row[K, V], 0, len(s.rows)-1)
	out = append(out, s.rows[:i]...)
	return sorted[K, V]{append(out, s.rows[i+1:]...)}
}

// push appends a row in place, for building a map that is not yet shared. It returns false if key
// is not greater than all existing keys.
func (s *sorted[K, V]) push(key K, val *V) bool {
	if n := len(s.rows); n > 0 && s.rows[n-1].key >= key {
		return false
	}
	s.rows = append(s.rows, row[K, V]{key, val})
	return true
}

func (s sorted[K, V]) len() int { return len(s.rows) }

// all iterates over the rows in key order.
func (s sorted[K, V]) all() iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		for _, r := range s.rows {
			if !yield(r.key, r.val) {
				return
			}
		}
	}
}

// sortedBy indexes the values of in by another key. Duplicate keys are kept, and check reports
// them.
func sortedBy[K, J cmp.Ordered, V any](in sorted[J, V], key func(*V) K) sorted[K, V] {
	rows := make([]row[K, V], 0, in.len())
	for _, v := range in.all() {
		rows = append(rows, row[K, V]{key(v), v})
	}
	slices.SortStableFunc(rows, func(a, b row[K, V]) int { return cmp.Compare(a.key, b.key) })
	return sorted[K, V]{rows}
}

// values returns a new slice of the values in key order.
func (s sorted[K, V]) values() []V {
	out := make([]V, len(s.rows))
	for i, r := range s.rows {
		out[i] = *r.val
	}
	return out
}
