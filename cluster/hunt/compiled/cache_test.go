package compiled

import (
	"context"
	"crypto/sha256"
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
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// The exported functions of this file serve the tests of package compiled_test, which import packages above this one.

func NewForTest(e engine.Engine) *Cache {
	return NewCache(e, slog.New(slog.DiscardHandler), 0)
}

func CacheContents(c *Cache) ([]*Summary, []*Hunt) {
	return c.summaries.Values(), c.lru.Values()
}

// BlockParsing takes all leases.
func BlockParsing(c *Cache) {
	c.leases.pool.Acquire(context.Background(), admission.Claim{Units: minLeases})
}

// CreateUnchecked adds a public hunt to the catalog, without parsing or caching its document.
func CreateUnchecked(ctx context.Context, c *Cache, id fsm.HuntID, raw []byte) error {
	sealed, err := SealDocument(c.cipher, raw)
	if err != nil {
		return err
	}

	cmd := &catalog.CreateHunt{
		Now:     c.meta.Now(),
		Hunt:    id,
		State:   "open",
		Hash:    sha256.Sum256(sealed),
		File:    catalog.FileSize{Stored: uint32(len(sealed)), Inflated: uint32(len(raw))},
		Listing: ListingOf(c.cipher, feature.Latest, &document.Document{ID: id, Public: true}, 0),
	}
	if err := c.documents.Stage(ctx, cmd, sealed); err != nil {
		return err
	}
	_, err = c.meta.Propose(ctx, cmd)
	return err
}

// CreateHunts creates hunts h0 to h(n-1). They are not cached, as after a restart.
func CreateHunts(t *testing.T, c *Cache, n int) {
	t.Helper()
	for i := range n {
		id := fsm.HuntID(fmt.Sprint("h", i))
		source := fmt.Appendf(nil, `{"id":%q,"public":true,"clues":[{"id":"a","answers":["yes"]}]}`, id)
		if err := CreateUnchecked(t.Context(), c, id, source); err != nil {
			t.Fatal(err)
		}
	}
}

// createAndGet creates hunt h, and compiles it.
func createAndGet(ctx context.Context, c *Cache, source string) (*Hunt, error) {
	if err := CreateUnchecked(ctx, c, "h", []byte(source)); err != nil {
		return nil, err
	}
	return c.Get(ctx, "h")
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
		c := NewCache(hunttest.NewBareEngine(), nil, tt.memory)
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

func TestEvictedHuntsAreCompiledAgain(t *testing.T) {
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

		// The other hunts of its organizer could evict a hunt before each request.
		for range 100 {
			c.lru.RemoveFunc(func(fsm.Incarnation) bool { return true })
			if err := get("h0"); err != nil {
				t.Fatal(err)
			}
		}

		time.Sleep(unusedAfter)
		c.Maintain(t.Context())
		if n := len(c.lru.Values()); n != 0 {
			t.Errorf("%d unused hunts are cached", n)
		}
		if err := get("h1"); err != nil {
			t.Error(err)
		}
	})
}

func TestMatchOnLeaderWaitsForATurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := hunttest.NewBareEngine()
		c := NewForTest(e)
		CreateHunts(t, c, 2)
		match := func(id fsm.HuntID, team fsm.TeamID, timeout time.Duration) (waited time.Duration, _ error) {
			h, err := c.Get(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()

			began := time.Now()
			guess := &game.Submit{Envelope: partition.Envelope{Team: team}, Clue: "a", Answer: "yes"}
			err = c.MatchOnLeader(ctx, h, guess)
			if matched := guess.Version == h.Version; matched != (err == nil) {
				t.Errorf("the guess has version %d: %v", guess.Version, err)
			}
			return time.Since(began), err
		}

		// The red team of h0 computes for three seconds, in all the turns that one team can have.
		red := admission.Holder{Tenant: "h0", Hunt: "h0", Principal: "red"}
		party := admission.Party{Holder: red, Kind: admission.Team}
		go e.Turns().Do(t.Context(), party, nil, func(context.Context) error {
			time.Sleep(3 * time.Second)
			return nil
		})
		synctest.Wait()

		for hunt, team := range map[fsm.HuntID]fsm.TeamID{"h0": "blue", "h1": "red"} {
			if waited, err := match(hunt, team, time.Second); waited != 0 || err != nil {
				t.Errorf("team %s of %s has waited for %v: %v", team, hunt, waited, err)
			}
		}
		if _, err := match("h0", "red", time.Second); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("a guess whose time has passed: %v", err)
		}
		if waited, err := match("h0", "red", time.Minute); waited != 2*time.Second || err != nil {
			t.Errorf("a patient guess has waited for %v: %v", waited, err)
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
		h, err := createAndGet(t.Context(), c, source)
		if err != nil {
			t.Fatal(err)
		}
		counted := h.memory
		deletion := &catalog.DeleteHunt{Now: c.meta.Now(), Hunt: "h", Incarnation: h.Incarnation}
		before := heap()
		if _, err := c.meta.Propose(t.Context(), deletion); err != nil {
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
		h, err := createAndGet(t.Context(), NewForTest(hunttest.NewBareEngine()), source)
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
