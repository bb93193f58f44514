package hunt

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// sizedLRU is an LRU cache that is bounded both in entries and in total size. The
// most recent entry is kept even if it alone exceeds the size limit.
type sizedLRU[K comparable, V any] struct {
	mu      sync.Mutex
	lru     *simplelru.LRU[K, V]
	sizeOf  func(V) int
	size    int
	maxSize int
}

func newSizedLRU[K comparable, V any](maxEntries, maxSize int, sizeOf func(V) int) *sizedLRU[K, V] {
	c := &sizedLRU[K, V]{sizeOf: sizeOf, maxSize: maxSize}
	lru, err := simplelru.NewLRU(maxEntries, func(_ K, v V) { c.size -= sizeOf(v) })
	if err != nil {
		panic(err) // maxEntries is not positive
	}
	c.lru = lru
	return c
}

func (c *sizedLRU[K, V]) get(key K) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lru.Get(key)
}

// put stores a value, unless the key has one for which keep returns true.
func (c *sizedLRU[K, V]) put(key K, value V, keep func(old V) bool) {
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

// removeFunc removes the entries whose keys match.
func (c *sizedLRU[K, V]) removeFunc(match func(K) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.lru.Keys() {
		if match(key) {
			c.lru.Remove(key)
		}
	}
}
