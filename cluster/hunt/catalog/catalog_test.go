package catalog

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
)

const testHunt = `{"id":"h","public":true,"clues":[{"id":"a","answers":["yes"]}]}`

// The exported functions of this file serve list_test.go, which imports packages above this one.

func NewForTest(e engine.Engine) *Catalog { return New(e, slog.New(slog.DiscardHandler), false) }

func CacheContents(c *Catalog) ([]*Summary, []*Hunt) {
	return c.cache.summaries.Values(), c.cache.lru.Values()
}

func BlockParsing(c *Catalog) { c.cache.parsing <- struct{}{} }

var Upload = (*Catalog).upload

// CreateHunts creates hunts h0 to h(n-1) and empties the cache, as a restart would.
func CreateHunts(t *testing.T, c *Catalog, n int) {
	t.Helper()
	for i := range n {
		document := strings.Replace(testHunt, `"h"`, fmt.Sprintf(`"h%d"`, i), 1)
		if _, _, err := c.Create(t.Context(), audit.Act{}, []byte(document)); err != nil {
			t.Fatal(err)
		}
	}
	c.cache = newHuntCache(c.cipher)
}

// TestInstallWaits checks that a request waits for another request's install no
// longer than its own deadline.
func TestInstallWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := hunttest.NewBareEngine()
		c := NewForTest(e)
		h, _, err := c.Create(t.Context(), audit.Act{}, []byte(testHunt))
		if err != nil {
			t.Fatal(err)
		}
		r, sem := e.Replicas()[0], make(chan struct{}, 1)
		c.installing.Store(r.ID(), sem)
		sem <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := c.Install(ctx, r, h); fsm.KindOf(err) != fsm.Unavailable || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want Unavailable at the deadline", err, time.Since(start))
		}
		<-sem
		if err := c.Install(t.Context(), r, h); err != nil || installedVersion(r, h.Hunt) != 1 {
			t.Errorf("after the other install: %v", err)
		}
	})
}

func TestConcurrentRequestsCompileOnce(t *testing.T) {
	c := NewForTest(hunttest.NewBareEngine())
	CreateHunts(t, c, 1)
	got := make([]*Hunt, 64)
	var wg sync.WaitGroup
	for i := range got {
		wg.Go(func() {
			var err error
			if got[i], err = c.Get(t.Context(), "h0"); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if len(slices.Compact(got)) != 1 {
		t.Error("the hunt was compiled more than once")
	}
}

func TestCacheIsBounded(t *testing.T) {
	for _, tt := range []struct{ size, want int }{
		{1 << 10, maxCachedHunts}, {16 << 20, maxCachedHuntBytes / (16 << 20)}, {maxCachedHuntBytes + 1, 1},
	} {
		cache := newHuntCache(nil)
		for i := range uint64(4 * maxCachedHunts) {
			entry := controller.Hunt{Incarnation: fsm.Incarnation(i/2 + 1), Version: i%2 + 1}
			cache.put(&Hunt{Hunt: entry, memory: tt.size})
			if n := len(cache.lru.Values()); cache.cached(entry) == nil || n > tt.want {
				t.Fatalf("documents of %d bytes: %d entries, want at most %d including the newest", tt.size, n, tt.want)
			}
		}
		if n := len(cache.lru.Values()); n != tt.want {
			t.Errorf("documents of %d bytes: %d entries, want %d", tt.size, n, tt.want)
		}
	}
}

func TestCacheCountsCompiledSize(t *testing.T) {
	heap := func() int {
		var s runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&s)
		return int(s.HeapAlloc)
	}
	for format, count := range map[string]int{`"%d"`: 200, `{"kind":"regex","value":"%d[a-z]{50}"}`: 5} {
		var answers, clues []string
		for i := range count {
			answers = append(answers, fmt.Sprintf(format, i))
		}
		for i := range 100 {
			clues = append(clues, fmt.Sprintf(`{"id":"c%d","answers":[%s]}`, i, strings.Join(answers, ",")))
		}
		c := NewForTest(hunttest.NewBareEngine())
		h, _, err := c.Create(t.Context(), audit.Act{}, []byte(`{"id":"h","clues":[`+strings.Join(clues, ",")+`]}`))
		if err != nil {
			t.Fatal(err)
		}
		counted := h.memory
		before := heap()
		if err := c.Delete(t.Context(), audit.Act{}, "h"); err != nil {
			t.Fatal(err)
		}
		c.Maintain(t.Context())
		if freed := before - heap(); freed > counted || freed < counted/4 {
			t.Errorf("%s: deleting the hunt freed %d bytes, and the cache counted %d", format, freed, counted)
		}
		runtime.KeepAlive(c)
	}
}
