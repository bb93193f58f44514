// Package sorted holds the immutable maps that are the tables of the controller's state.
//
// Like package slices it has functions and no methods. The compiler instantiates every method of a generic type
// again in each package that can reach a field of that type, and most packages can reach the controller's state.
package sorted

import (
	"cmp"
	"iter"
	"slices"
)

// Map is an immutable map, as a list in the order of its keys. With and Without return a modified copy, so a state
// that holds a Map never changes. Values are shared between copies and must not be modified.
//
// A change copies all rows, at 16 or 24 bytes each. Even at the limit of 10,000 hunts that is
// small next to the fsync of the entry, so a persistent tree is not worth its complexity.
type Map[K cmp.Ordered, V any] []Row[K, V]

// Row is an entry of a Map.
type Row[K cmp.Ordered, V any] struct {
	Key   K
	Value *V
}

// Find returns the position of key, or where it would be inserted.
func Find[K cmp.Ordered, V any](m Map[K, V], key K) (i int, found bool) {
	return slices.BinarySearchFunc(m, key, func(r Row[K, V], key K) int { return cmp.Compare(r.Key, key) })
}

// Get returns the value of key, or nil.
func Get[K cmp.Ordered, V any](m Map[K, V], key K) *V {
	if i, found := Find(m, key); found {
		return m[i].Value
	}
	return nil
}

// With returns a copy of m in which key has the value.
func With[K cmp.Ordered, V any](m Map[K, V], key K, value *V) Map[K, V] {
	i, found := Find(m, key)
	out := make(Map[K, V], 0, len(m)+1)
	out = append(out, m[:i]...)
	out = append(out, Row[K, V]{key, value})
	if found {
		i++
	}
	return append(out, m[i:]...)
}

// Without returns a copy of m that lacks key.
func Without[K cmp.Ordered, V any](m Map[K, V], key K) Map[K, V] {
	i, found := Find(m, key)
	if !found {
		return m
	}
	out := make(Map[K, V], 0, len(m)-1)
	out = append(out, m[:i]...)
	return append(out, m[i+1:]...)
}

// Push appends a row in place, for building a map that is not yet shared. It returns false if key
// is not greater than all existing keys.
func Push[K cmp.Ordered, V any](m *Map[K, V], key K, value *V) bool {
	if n := len(*m); n > 0 && (*m)[n-1].Key >= key {
		return false
	}
	*m = append(*m, Row[K, V]{key, value})
	return true
}

// All iterates over the rows in key order.
func All[K cmp.Ordered, V any](m Map[K, V]) iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		for _, r := range m {
			if !yield(r.Key, r.Value) {
				return
			}
		}
	}
}

// Values returns a new slice of the values in key order.
func Values[K cmp.Ordered, V any](m Map[K, V]) []V {
	out := make([]V, len(m))
	for i, r := range m {
		out[i] = *r.Value
	}
	return out
}

// By indexes the values of m by another key. It keeps duplicate keys, which the controller's check reports.
func By[K, J cmp.Ordered, V any](m Map[J, V], key func(*V) K) Map[K, V] {
	out := make(Map[K, V], 0, len(m))
	for _, r := range m {
		out = append(out, Row[K, V]{key(r.Value), r.Value})
	}
	slices.SortStableFunc(out, func(a, b Row[K, V]) int { return cmp.Compare(a.Key, b.Key) })
	return out
}
