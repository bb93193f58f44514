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

	// RemoveUnused removes the entries of a shared cache that have not been used for the given time.
	RemoveUnused(age time.Duration)

	// LastOverflow returns when a shared cache last had to evict an entry that was in use. It is zero if it never did.
	LastOverflow() time.Time

	// Values returns the cached values, the least recently used first.
	Values() (values []V)
}

type sizedLRU[K comparable, V any] struct {
	mu      sync.Mutex
	lru     *simplelru.LRU[K, *entry[V]]
	sizeOf  func(V) int
	size    int
	maxSize int

	// These are zero unless the cache is shared.
	ownerOf    func(V) string
	shares     map[string]*share[K] // by owner
	uses       uint64
	overflowed time.Time
}

type entry[V any] struct {
	value V

	// These are zero unless the cache is shared.
	used     time.Time
	sequence uint64 // orders uses, which a coarse clock does not
}

// share is the part of a shared cache that one owner holds.
type share[K comparable] struct {
	size int
	keys map[K]struct{}
}

// idleAfter is how long an entry of a shared cache counts as being in use.
const idleAfter = time.Minute

// NewLRU returns an empty cache. The unit of maxSize is that of sizeOf.
func NewLRU[K comparable, V any](maxEntries, maxSize int, sizeOf func(V) int) LRU[K, V] {
	c := &sizedLRU[K, V]{sizeOf: sizeOf, maxSize: maxSize}
	lru, err := simplelru.NewLRU(maxEntries, c.removed)
	if err != nil {
		panic(err) // maxEntries is not positive
	}
	c.lru = lru
	return c
}

func (c *sizedLRU[K, V]) SharedBy(ownerOf func(V) string) LRU[K, V] {
	c.ownerOf = ownerOf
	c.shares = map[string]*share[K]{}
	return c
}

// added accounts for a new entry.
func (c *sizedLRU[K, V]) added(key K, e *entry[V]) {
	c.size += c.sizeOf(e.value)
	if c.ownerOf == nil {
		return
	}

	owner := c.ownerOf(e.value)
	if c.shares[owner] == nil {
		c.shares[owner] = &share[K]{keys: map[K]struct{}{}}
	}
	c.shares[owner].size += c.sizeOf(e.value)
	c.shares[owner].keys[key] = struct{}{}
}

// removed undoes added.
func (c *sizedLRU[K, V]) removed(key K, e *entry[V]) {
	c.size -= c.sizeOf(e.value)
	if c.ownerOf == nil {
		return
	}

	owner := c.ownerOf(e.value)
	c.shares[owner].size -= c.sizeOf(e.value)
	delete(c.shares[owner].keys, key)
	if len(c.shares[owner].keys) == 0 {
		delete(c.shares, owner)
	}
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
		c.uses++
		e.used = time.Now()
		e.sequence = c.uses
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
	c.added(key, e)
	for c.size > c.maxSize && c.lru.Len() > 1 {
		c.lru.Remove(c.victim(key))
	}
}

// victim returns the key to evict, which is never the newest.
func (c *sizedLRU[K, V]) victim(newest K) K {
	key, oldest, _ := c.lru.GetOldest()
	if c.ownerOf == nil || time.Since(oldest.used) >= idleAfter {
		return key
	}

	// Even the oldest entry is in use. Evicting by age would let one owner's many large values push out everyone
	// else's, so the owner that holds the most loses its oldest.
	c.overflowed = time.Now()
	var largest *share[K]
	for _, s := range c.shares {
		if largest != nil && s.size <= largest.size {
			continue
		}
		if _, hasNewest := s.keys[newest]; !hasNewest || len(s.keys) > 1 {
			largest = s
		}
	}

	first := c.uses // that of the newest entry
	for k := range largest.keys {
		if e, _ := c.lru.Peek(k); e.sequence < first {
			key = k
			first = e.sequence
		}
	}
	return key
}

func (c *sizedLRU[K, V]) RemoveUnused(age time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		key, oldest, ok := c.lru.GetOldest()
		if !ok || time.Since(oldest.used) < age {
			return
		}
		c.lru.Remove(key)
	}
}

func (c *sizedLRU[K, V]) LastOverflow() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.overflowed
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
