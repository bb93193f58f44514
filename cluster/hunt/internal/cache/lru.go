// Package cache holds the bounded caches that the game's services share.
package cache

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// LRU is an LRU cache that is bounded both in entries and in total size. The
// most recent entry is kept even if it alone exceeds the size limit.
type LRU[K comparable, V any] struct {
	mu      sync.Mutex
	lru     *simplelru.LRU[K, V]
	sizeOf  func(V) int
	size    int
	maxSize int
}

// NewLRU returns an empty cache. The unit of maxSize is that of sizeOf.
func NewLRU[K comparable, V any](maxEntries, maxSize int, sizeOf func(V) int) *LRU[K, V] {
	c := &LRU[K, V]{sizeOf: sizeOf, maxSize: maxSize}
	lru, err := simplelru.NewLRU(maxEntries, func(_ K, v V) { c.size -= sizeOf(v) })
	if err != nil {
		panic(err) // maxEntries is not positive
	}
	c.lru = lru
	return c
}

// Get returns the value of a key, and marks it as recently used.
func (c *LRU[K, V]) Get(key K) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lru.Get(key)
}

// Put stores a value, unless the key has one for which keep returns true.
func (c *LRU[K, V]) Put(key K, value V, keep func(old V) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.lru.Peek(key); ok && keep(old) {
		return
	}
	c.lru.Remove(key)
	c.lru.Add(key, value)
	c.size += c.sizeOf(value)
	for c.size > c.maxSize && c.lru.Len() > 1 {
		c.lru.RemoveOldest()
	}
}

// RemoveFunc removes the entries whose keys match.
func (c *LRU[K, V]) RemoveFunc(match func(K) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.lru.Keys() {
		if match(key) {
			c.lru.Remove(key)
		}
	}
}

// Values returns the cached values, the least recently used first.
func (c *LRU[K, V]) Values() []V {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lru.Values()
}
