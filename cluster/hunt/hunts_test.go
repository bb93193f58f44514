package hunt

import (
	"context"
	"fmt"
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
	"cairn/fsm/controller"
)

const testHunt = `{"id":"h","public":true,"clues":[{"id":"a","answers":["yes"]}]}`

func newTestService() (s *Service, e *hunttest.Engine) {
	e = hunttest.NewEngine(func(e engine.Engine) engine.Hooks {
		s = New(e, Config{})
		return s.Hooks()
	})
	return s, e
}

// createHunts creates hunts h0 to h(n-1) and empties the cache, as a restart would.
func createHunts(t *testing.T, s *Service, n int) {
	t.Helper()
	for i := range n {
		document := strings.Replace(testHunt, `"h"`, fmt.Sprintf(`"h%d"`, i), 1)
		if _, _, err := s.Store.CreateHunt(t.Context(), []byte(document)); err != nil {
			t.Fatal(err)
		}
	}
	s.Store.cache = newHuntCache(s.Store.cipher)
}

func listHunts(ctx context.Context, s *Service, limit int) ([]HuntView, error) {
	session, err := s.Authorize(ctx, Request{Access: AccessList})
	if err != nil {
		return nil, err
	}
	page, _, err := session.Hunts().ListHunts(ctx, "", limit)
	return page, err
}

// TestInstallWaits checks that a request waits for another request's install no
// longer than its own deadline.
func TestInstallWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, e := newTestService()
		h, _, err := s.Store.CreateHunt(t.Context(), []byte(testHunt))
		if err != nil {
			t.Fatal(err)
		}
		r, sem := e.Replicas()[0], make(chan struct{}, 1)
		s.hooks.installing.Store(r.ID(), sem)
		sem <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		if err := s.hooks.install(ctx, r, h); fsm.KindOf(err) != fsm.Unavailable || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want Unavailable at the deadline", err, time.Since(start))
		}
		<-sem
		if err := s.hooks.install(t.Context(), r, h); err != nil || installedVersion(r, h.Hunt) != 1 {
			t.Errorf("after the other install: %v", err)
		}
	})
}

func TestConcurrentRequestsCompileOnce(t *testing.T) {
	s, _ := newTestService()
	createHunts(t, s, 1)
	got := make([]*Hunt, 64)
	var wg sync.WaitGroup
	for i := range got {
		wg.Go(func() {
			var err error
			if got[i], err = s.Store.Hunt(t.Context(), "h0"); err != nil {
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
			if n := cache.lru.lru.Len(); cache.cached(entry) == nil || n > tt.want {
				t.Fatalf("documents of %d bytes: %d entries, want at most %d including the newest", tt.size, n, tt.want)
			}
		}
		if n := cache.lru.lru.Len(); n != tt.want {
			t.Errorf("documents of %d bytes: %d entries, want %d", tt.size, n, tt.want)
		}
	}
}

// TestListReadsLittle checks that a list, which anyone may request, compiles
// nothing, parses no document twice, and parses at most one beyond its page.
func TestListReadsLittle(t *testing.T) {
	s, _ := newTestService()
	createHunts(t, s, 9)
	cache, seen := s.Store.cache, map[*summary]bool{}
	for _, step := range []struct{ limit, parsed int }{{1, 2}, {1, 2}, {100, 9}, {100, 9}} {
		if _, err := listHunts(t.Context(), s, step.limit); err != nil {
			t.Fatal(err)
		}
		for _, sum := range cache.summaries.lru.Values() {
			seen[sum] = true
		}
		if compiled := cache.lru.lru.Len(); len(seen) != step.parsed || compiled != 0 {
			t.Errorf("limit %d: %d parsed and %d compiled, want %d and 0", step.limit, len(seen), compiled, step.parsed)
		}
	}
}

// TestListHonorsDeadline checks that a list ends at its deadline, and that what it
// has parsed by then is kept for the next one.
func TestListHonorsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := newTestService()
		createHunts(t, s, 5)
		list := func(limit int) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := listHunts(ctx, s, limit)
			return err
		}
		if err := list(2); err != nil {
			t.Fatal(err)
		}
		s.Store.cache.parsing <- struct{}{} // a slow document
		if err := list(5); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("while another document is parsed: %v", err)
		}
		if err := list(2); err != nil {
			t.Errorf("the part that was parsed before: %v", err)
		}
	})
}

func TestUnreadableHuntHidesNoOther(t *testing.T) {
	s, _ := newTestService()
	createHunts(t, s, 1)
	hash, err := s.Store.upload(t.Context(), []byte(`{"id":"bad","from":"a newer release"}`))
	if err == nil {
		_, err = s.meta.Propose(t.Context(), &controller.CreateHunt{
			Now: s.meta.Now(), Hunt: "bad", State: "open", Hash: hash,
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	if page, err := listHunts(t.Context(), s, 10); err != nil || len(page) != 1 || page[0].ID != "h0" {
		t.Errorf("got %+v, %v; want h0 only", page, err)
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
		s, _ := newTestService()
		h, _, err := s.Store.CreateHunt(t.Context(), []byte(`{"id":"h","clues":[`+strings.Join(clues, ",")+`]}`))
		if err != nil {
			t.Fatal(err)
		}
		counted := h.memory
		before := heap()
		if err := s.Store.DeleteHunt(t.Context(), "h"); err != nil {
			t.Fatal(err)
		}
		s.hooks.Maintain(t.Context())
		if freed := before - heap(); freed > counted || freed < counted/4 {
			t.Errorf("%s: deleting the hunt freed %d bytes, and the cache counted %d", format, freed, counted)
		}
		runtime.KeepAlive(s)
	}
}
