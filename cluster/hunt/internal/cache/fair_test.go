package cache

import (
	"context"
	"testing"

	"cairn/fsm"
)

type sized int

func (s sized) Size() int { return int(s) }

func TestFairEvictsFromTheLargestTenant(t *testing.T) {
	const size, capacity = 9 * fairOverhead, 100 * fairOverhead
	c := NewFair[int, sized](capacity).(*fair[int, sized])
	load := func(tenant string, key int) (hit bool) {
		c.Update(t.Context(), tenant, key, func(_ context.Context, v *sized) error {
			hit = *v != 0
			*v = size
			return nil
		})
		if c.bytes > capacity {
			t.Fatalf("the cache holds %d bytes", c.bytes)
		}
		return hit
	}
	for key := range 5 {
		load("quiet", key)
	}
	for key := 100; key <= 200; key++ {
		load("busy", key)
	}
	for key := range 5 {
		if !load("quiet", key) {
			t.Errorf("a tenant within its share lost value %d", key)
		}
	}
	if !load("busy", 196) || load("busy", 195) {
		t.Error("the larger tenant should keep exactly its five latest values")
	}
	c.RemoveFunc(func(int) bool { return true })
	if c.bytes != 0 || len(c.tenants) != 0 {
		t.Errorf("an empty cache counts %d bytes of %v", c.bytes, c.tenants)
	}
}

func TestFairLocksEachValue(t *testing.T) {
	c := NewFair[int, sized](1 << 20).(*fair[int, sized])
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	nothing := func(context.Context, *sized) error { return nil }
	c.Update(t.Context(), "", 1, func(context.Context, *sized) error {
		if _, err := c.Update(ended, "", 1, nothing); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("a locked value: %v", err)
		}
		if _, err := c.Update(t.Context(), "", 2, nothing); err != nil {
			t.Errorf("another value: %v", err)
		}
		return nil
	})
}
