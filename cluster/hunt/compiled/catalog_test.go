package compiled

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

const testHunt = `{"id":"h","public":true,"clues":[{"id":"a","answers":["yes"]}]}`

// The exported functions of this file serve list_test.go, which imports packages above this one.

func NewForTest(e engine.Engine) *Catalog {
	return New(e, worker.NewPool(worker.Config{}), slog.New(slog.DiscardHandler), 0, false)
}

func CacheContents(c *Catalog) ([]*Summary, []*Hunt) {
	return c.cache.summaries.Values(), c.cache.lru.Values()
}

// BlockParsing takes all leases.
func BlockParsing(c *Catalog) {
	c.cache.leases.pool.Acquire(context.Background(), admission.Claim{Units: minLeases})
}

// CreateUnchecked stores a public hunt without parsing its document.
func CreateUnchecked(ctx context.Context, c *Catalog, id fsm.HuntID, raw []byte) error {
	_, err := c.store(ctx, audit.Act{}, id, raw, func(stored storedDocument) controller.Command {
		return &catalog.CreateHunt{
			Now: c.meta.Now(), Hunt: id, State: "open", Hash: stored.hash, File: stored.file,
			Listing: catalog.Listing{Public: true},
		}
	})
	return err
}

// CreateHunts creates hunts h0 to h(n-1) and empties the cache, as a restart would.
func CreateHunts(t *testing.T, c *Catalog, n int) {
	t.Helper()
	for i := range n {
		document := strings.Replace(testHunt, `"h"`, fmt.Sprintf(`"h%d"`, i), 1)
		if _, _, err := c.Create(t.Context(), audit.Act{}, []byte(document)); err != nil {
			t.Fatal(err)
		}
	}
	c.cache = newHuntCache(c.engine.Documents(), c.cipher, 0)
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

func TestCacheFollowsMemory(t *testing.T) {
	for _, tt := range []struct {
		memory     admission.Memory
		size, want int
	}{
		{0, 64 << 10, 2048},
		{admission.BaseMemory / 2, 16 << 20, 4},
		{admission.BaseMemory / 16, 16 << 20, 2},
		{admission.BaseMemory * 3 / 2, 16 << 20, 12},
		{0, admission.CompiledHuntBytes + 1, 1},
	} {
		c := newHuntCache(nil, nil, tt.memory)
		for i := range uint64(4 * tt.want) {
			entry := catalog.Hunt{Incarnation: fsm.Incarnation(i/2 + 1), Version: i%2 + 1}
			c.put(&Hunt{Hunt: entry, memory: tt.size})
			if c.cached(entry) == nil {
				t.Fatalf("%+v: the newest hunt is not cached", tt)
			}
		}
		if n := len(c.lru.Values()); n != tt.want || c.lru.LastOverflow().IsZero() {
			t.Errorf("%+v: %d entries, and the last overflow at %v", tt, n, c.lru.LastOverflow())
		}
	}
}

func TestPressure(t *testing.T) {
	for live, want := range map[int64]Pressure{799: MemoryOK, 800: MemoryLow, 900: MemoryTight, 1000: MemoryFull} {
		if got := pressureOf(live, 1000); got != want || pressureOf(live, 0) != MemoryOK {
			t.Errorf("%d of 1000 bytes: got %d, want %d", live, got, want)
		}
	}
}

// TestNodeShedsCompilations checks that a node without the quota to compile evicted hunts still serves the cached
// ones, and that a hunt which has left the cache for lack of use is compiled regardless.
func TestNodeShedsCompilations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewForTest(hunttest.NewBareEngine())
		CreateHunts(t, c, 2)
		get := func(id fsm.HuntID) error {
			_, err := c.Get(t.Context(), id)
			return err
		}
		if err := errors.Join(get("h0"), get("h1")); err != nil {
			t.Fatal(err)
		}

		evicted, _ := c.meta.State().Hunt("h0")
		c.cache.lru.RemoveFunc(func(inc fsm.Incarnation) bool { return inc == evicted.Incarnation })
		c.cache.node.Quota("").Spend(time.Duration(runtime.GOMAXPROCS(0)) * time.Hour)
		if evicted, cached := get("h0"), get("h1"); fsm.KindOf(evicted) != fsm.Overloaded || cached != nil {
			t.Errorf("the evicted hunt: %v; the cached one: %v", evicted, cached)
		}

		time.Sleep(unusedAfter)
		c.Maintain(t.Context())
		if n := len(c.cache.lru.Values()); n != 0 {
			t.Errorf("%d unused hunts are cached", n)
		}
		if err := get("h1"); err != nil {
			t.Error(err)
		}
	})
}

func TestCacheCountsCompiledSize(t *testing.T) {
	heap := func() int {
		var s runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&s)
		return int(s.HeapAlloc)
	}
	list := func(format string, count int) string {
		var elements []string
		for i := range count {
			elements = append(elements, fmt.Sprintf(format, i))
		}
		return "[" + strings.Join(elements, ",") + "]"
	}

	for name, fields := range map[string]string{
		"short answers":     `"answers":` + list(`"%d"`, 200),
		"repetitions":       `"answers":` + list(`{"kind":"regex","value":"%d[a-z]{50}"}`, 5),
		"character classes": `"answers":` + list(`{"kind":"regex","value":"%d\\pL{5}"}`, 1),
		"meta":              `"answers":["a"],"meta":` + list(`%d`, 500),
		"prose":             `"answers":["a"],"prompt":"` + strings.Repeat("Left, right. ", 300) + `"`,
	} {
		c := NewForTest(hunttest.NewBareEngine())
		source := `{"id":"h","clues":` + list(`{"id":"c%d",`+fields+`}`, 100) + `}`
		h, _, err := c.Create(t.Context(), audit.Act{}, []byte(source))
		if err != nil {
			t.Fatal(err)
		}
		counted := h.memory
		before := heap()
		if err := c.Delete(t.Context(), audit.Act{}, "h"); err != nil {
			t.Fatal(err)
		}
		c.Maintain(t.Context())
		if freed := before - heap(); freed > counted || freed < counted/2 {
			t.Errorf("%s: deleting the hunt freed %d bytes, and the cache counted %d", name, freed, counted)
		}
		runtime.KeepAlive(c)
	}
}

// TestCacheCountsDerivedSolutions checks the texts that a hunt keeps only after a team has seen them in its language.
func TestCacheCountsDerivedSolutions(t *testing.T) {
	create := func(showAnswers bool) *Hunt {
		const format = `{"id": "h", "languages": ["en", "de", "es", "fr", "it", "nl"], "show_answers": %t,
			"clues": [{"id": "c", "title": "Gate", "answers": [%q]}]}`
		source := fmt.Sprintf(format, showAnswers, strings.Repeat("a", 200))
		h, _, err := NewForTest(hunttest.NewBareEngine()).Create(t.Context(), audit.Act{}, []byte(source))
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	shown := create(true)

	kept := 0
	for _, language := range shown.Document.Languages {
		doc := shown.Document.In(language)
		kept += len(doc.ClueContent(&doc.Clues[0]).Solution)
	}
	if counted := shown.memory - create(false).memory; kept == 0 || counted < kept {
		t.Errorf("the solutions have %d bytes, and the cache counted %d", kept, counted)
	}
}
