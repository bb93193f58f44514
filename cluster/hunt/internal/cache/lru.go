// Package cache holds the bounded caches that the game's services share.
//
// Each is an interface with one implementation, because of the build time; see package ordered. Nearly every package
// of the game can reach a service that has a cache.
package cache

import (
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// LRU is an LRU cache that is bounded both in entries and in total size. The
// most recent entry is kept even if it alone exceeds the size limit.
type LRU[K comparable, V any] interface {
	// SharedBy keeps the large values of one owner from evicting those that others use: once no entry is idle, the
	// largest owner makes room. It must be called before any other method, and returns the cache.
	SharedBy(ownerOf func(V) string) LRU[K, V]

	// Get returns the value of a key, and marks it as recently used.
	Get(key K) (value V, found bool)

	// Put stores a value, unless the key has one for which keep returns true.
	Put(key K, value V, keep func(old V) bool)

	// RemoveFunc removes the entries whose keys match.
	RemoveFunc(match func(K) bool)

	// Values returns the cached values, the least recently used first.
	Values() (values []V)
}

type sizedLRU[K comparable, V any] struct {
	mu      sync.Mutex
	lru     *simplelru.LRU[K, *entry[V]]
	sizeOf  func(V) int
	ownerOf func(V) string // nil unless the cache is shared
	size    int
	maxSize int
}

type entry[V any] struct {
	value V
	used  time.Time // zero unless the cache is shared
}

// idleAfter is how long an entry of a shared cache counts as being in use.
const idleAfter = time.Minute

// NewLRU returns an empty cache. The unit of maxSize is that of sizeOf.
func NewLRU[K comparable, V any](maxEntries, maxSize int, sizeOf func(V) int) LRU[K, V] {
	c := &sizedLRU[K, V]{sizeOf: sizeOf, maxSize: maxSize}
	lru, err := simplelru.NewLRU(maxEntries, func(_ K, e *entry[V]) { c.size -= sizeOf(e.value) })
	if err != nil {
		panic(err) // maxEntries is not positive
	}
	c.lru = lru
	return c
}

func (c *sizedLRU[K, V]) SharedBy(ownerOf func(V) string) LRU[K, V] {
	c.ownerOf = ownerOf
	return c
}

func (c *sizedLRU[K, V]) Get(key K) (value V, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, found := c.lru.Get(key)
	if !found {
		return value, false
	}
	c.touch(e)
	return e.value, true
}

func (c *sizedLRU[K, V]) touch(e *entry[V]) {
	if c.ownerOf != nil {
		e.used = time.Now()
	}
}

func (c *sizedLRU[K, V]) Put(key K, value V, keep func(old V) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if old, ok := c.lru.Peek(key); ok && keep(old.value) {
		return
	}

	e := &entry[V]{value: value}
	c.touch(e)
	c.lru.Remove(key)
	c.lru.Add(key, e)
	c.size += c.sizeOf(value)
	for c.size > c.maxSize && c.lru.Len() > 1 {
		c.lru.Remove(c.victim())
	}
}

// victim returns the key to evict, which is never the newest.
func (c *sizedLRU[K, V]) victim() K {
	key, oldest, _ := c.lru.GetOldest()
	if c.ownerOf == nil || time.Since(oldest.used) >= idleAfter {
		return key
	}

	// Even the oldest entry is in use. Evicting by age would let one owner's many large values push out everyone
	// else's, so the owner that holds the most loses its oldest.
	keys := c.lru.Keys() // the oldest first
	entries := c.lru.Values()
	sizes := map[string]int{}
	for _, e := range entries {
		sizes[c.ownerOf(e.value)] += c.sizeOf(e.value)
	}

	largest := 0
	for i, e := range entries[:len(entries)-1] {
		if size := sizes[c.ownerOf(e.value)]; size > largest {
			key = keys[i]
			largest = size
		}
	}
	return key
}

func (c *sizedLRU[K, V]) RemoveFunc(match func(K) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.lru.Keys() {
		if match(key) {
			c.lru.Remove(key)
		}
	}
}

func (c *sizedLRU[K, V]) Values() (values []V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.lru.Values() {
		values = append(values, e.value)
	}
	return values
}
