package cache

import (
	"context"
	"sync"

	"cairn/cluster/admission"
)

// fairOverhead is added to the size of each value, which bounds their number.
const fairOverhead = 1 << 10

// Fair holds values that are expensive to compute, with a lock for each. When it is full, it drops the least
// recently used value of the tenant that holds the most bytes. So with n tenants, one that holds at most 1/n of the
// cache loses nothing to the others. The only value of a cache is kept even if it exceeds the limit.
type Fair[K comparable, V Sized] interface {
	// Update calls f with the value of a key, after the other calls for that key, and returns a copy of the result. A
	// new value is zero. Changes are kept even if f fails. The error is that of f, or Overloaded if ctx ends first.
	// f is work of the tenant; see admission.AsHost.
	Update(ctx context.Context, tenant string, key K, f func(context.Context, *V) error) (value V, _ error)

	// RemoveFunc removes the values whose keys match.
	RemoveFunc(match func(K) bool)
}

type fair[K comparable, V Sized] struct {
	maxBytes int

	mu      sync.Mutex
	entries map[K]*fairEntry[V]
	tenants map[string]int // bytes
	bytes   int
	clock   uint64 // counts uses
}

type fairEntry[V any] struct {
	lock  admission.Mutex // guards value
	value V

	tenant string
	bytes  int
	used   uint64
}

// NewFair returns an empty cache.
func NewFair[K comparable, V Sized](maxBytes int) Fair[K, V] {
	return &fair[K, V]{maxBytes: maxBytes, entries: map[K]*fairEntry[V]{}, tenants: map[string]int{}}
}

// Sized is a value that estimates its memory.
type Sized interface {
	Size() int // bytes
}

func (c *fair[K, V]) Update(
	ctx context.Context, tenant string, key K, f func(context.Context, *V) error,
) (value V, err error) {
	err = admission.AsHost(ctx, admission.Holder{Tenant: tenant}, func(ctx context.Context) (err error) {
		value, err = c.update(ctx, tenant, key, func(v *V) error { return f(ctx, v) })
		return err
	})
	return value, err
}

func (c *fair[K, V]) update(ctx context.Context, tenant string, key K, f func(*V) error) (value V, _ error) {
	e := c.entry(tenant, key)
	if !e.lock.Lock(ctx) {
		return value, admission.Reject("the hunt is being prepared; try again")
	}
	defer e.lock.Unlock()

	var err error
	resetOnPanic(&e.value, func() { err = f(&e.value) })
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[key] == e {
		c.resize(e, fairOverhead+e.value.Size())
	}
	for c.bytes > c.maxBytes && len(c.entries) > 1 {
		c.remove(c.victim())
	}
	return e.value, err
}

func (c *fair[K, V]) RemoveFunc(match func(K) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key := range c.entries {
		if match(key) {
			c.remove(key)
		}
	}
}

func (c *fair[K, V]) entry(tenant string, key K) *fairEntry[V] {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[key]
	if e == nil {
		e = &fairEntry[V]{lock: admission.NewMutex(), tenant: tenant}
		c.entries[key] = e
		c.resize(e, fairOverhead)
	}
	c.clock++
	e.used = c.clock
	return e
}

// The methods below require c.mu.

func (c *fair[K, V]) resize(e *fairEntry[V], bytes int) {
	c.bytes += bytes - e.bytes
	c.tenants[e.tenant] += bytes - e.bytes
	e.bytes = bytes
	if c.tenants[e.tenant] == 0 {
		delete(c.tenants, e.tenant)
	}
}

func (c *fair[K, V]) remove(key K) {
	c.resize(c.entries[key], 0)
	delete(c.entries, key)
}

func (c *fair[K, V]) victim() (victim K) {
	var largest int
	var oldest uint64
	for key, e := range c.entries {
		if held := c.tenants[e.tenant]; held > largest || (held == largest && e.used < oldest) {
			victim = key
			largest = held
			oldest = e.used
		}
	}
	return victim
}
