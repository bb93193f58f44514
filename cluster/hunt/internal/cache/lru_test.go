package cache

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestSharedLRUEvictsIdleEntriesAndThenTheLargestOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// The first letter of a value is its owner, and its length is its size.
		c := NewLRU[string](10, 10, func(v string) int { return len(v) })
		c.SharedBy(func(v string) string { return v[:1] })
		put := func(v string, want ...string) {
			t.Helper()
			c.Put(v, v, nil)
			if got := c.Values(); !slices.Equal(got, want) {
				t.Fatalf("after %s: got %v, want %v", v, got, want)
			}
		}
		put("a1", "a1")
		put("b111", "a1", "b111")
		put("b222", "a1", "b111", "b222")
		if !c.LastOverflow().IsZero() {
			t.Error("an overflow before the cache was full")
		}
		put("b333", "a1", "b222", "b333")
		full := time.Now()

		time.Sleep(idleAfter)
		put("b4", "b222", "b333", "b4")
		if got := c.LastOverflow(); !got.Equal(full) {
			t.Errorf("the last eviction of an entry in use was at %v, want %v", got, full)
		}

		c.RemoveUnused(idleAfter)
		put("c1", "b4", "c1")
		put("b55", "b4", "c1", "b55")
		put("d11111", "c1", "d11111") // the largest owner has only the newest entry
	})
}
