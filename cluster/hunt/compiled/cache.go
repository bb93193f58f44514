package compiled

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// unusedAfter is how long a compiled hunt stays cached without a use, so that memory follows the hunts in play.
const unusedAfter = 10 * time.Minute

// Cache holds the newest compiled version of recently used hunts. Every
// submission needs one, and compiling takes milliseconds. It is safe for concurrent use.
type Cache struct {
	engine    engine.Engine
	meta      engine.Metadata
	documents engine.Documents
	cipher    *atrest.Cipher
	log       *slog.Logger
	memory    admission.Memory

	lru      cache.LRU[fsm.Incarnation, *Hunt]
	leases   *leases
	warmups  warmups
	pressure atomic.Int32 // a Pressure

	// Listing the catalog needs only summaries. They are cached separately, so that
	// a list does not evict the hunts that are being played.
	summaries  cache.LRU[[32]byte, *Summary]             // by document hash
	visibility cache.LRU[[32]byte, *document.Visibility] // by document hash; see Cache.Hides
	public     *publicIndex
}

// NewCache returns the empty cache of a node.
func NewCache(e engine.Engine, log *slog.Logger, memory admission.Memory) *Cache {
	// Every value has a size, so the caches need no limit on their number.
	const unlimited = math.MaxInt
	hunts := cache.NewLRU[fsm.Incarnation](unlimited, memory.Scale(admission.CompiledHuntBytes), (*Hunt).Memory)
	visibilitySize := func(*document.Visibility) int { return visibilityOverhead }
	summarySize := func(s *Summary) int { return summaryOverhead + s.memory }

	return &Cache{
		engine:    e,
		meta:      e.Metadata(),
		documents: e.Documents(),
		cipher:    e.Keyring().Cipher(),
		log:       log,
		memory:    memory,

		lru:        hunts.SharedBy((*Hunt).Tenant),
		leases:     newLeases(memory, e.Turns()),
		warmups:    warmups{tenants: map[string]*warmup{}},
		summaries:  cache.NewLRU[[32]byte](unlimited, memory.Scale(admission.SummaryBytes), summarySize),
		visibility: cache.NewLRU[[32]byte](unlimited, memory.Scale(admission.VisibilityBytes), visibilitySize),
		public:     new(publicIndex),
	}
}

// The bytes of an entry of a cache, beyond its texts.
const (
	summaryOverhead    = 1 << 10
	visibilityOverhead = 256
)

// Memory returns the node's memory, by which the game's services size their caches.
func (c *Cache) Memory() admission.Memory { return c.memory }

// LastOverflow returns when the node last lacked the memory for the compiled hunts in play. It is zero if it never did.
func (c *Cache) LastOverflow() time.Time { return c.lru.LastOverflow() }

// Compile returns the compiled hunt for an entry of st. If that is not cached, it waits for a lease, and returns
// Unavailable if ctx ends first.
func (c *Cache) Compile(ctx context.Context, st *controller.State, entry catalog.Hunt) (*Hunt, error) {
	doc := c.source(st, entry)
	return c.load(ctx, doc, doc.compile)
}

// CompileFrom is Compile for a caller that has the entry's document, because it has just stored that. parsed is nil,
// or what document.ParseStored has returned for raw. The hunt takes it over, so the caller must not use it again.
func (c *Cache) CompileFrom(
	ctx context.Context, entry catalog.Hunt, raw []byte, parsed *document.Document,
) (*Hunt, error) {
	cached := func() *Hunt { return c.cached(entry) }
	compile := func(context.Context) (*Hunt, error) { return c.compile(entry, raw, parsed) }
	return load(ctx, c.leases, entry.Tenant(), cached, compile)
}

// CompileUncached is CompileFrom for an entry that is not in the catalog, such as that of a backup. If ctx ends during
// the wait for a lease, the error is engine.ErrDocumentUnavailable. Any other error is about the document.
func (c *Cache) CompileUncached(ctx context.Context, entry catalog.Hunt, raw []byte) (*Hunt, error) {
	uncached := func() *Hunt { return nil }
	read := func(context.Context) (*Hunt, error) { return compile(entry, raw, nil) }
	return load(ctx, c.leases, entry.Tenant(), uncached, read)
}

// load returns the cached hunt for an entry, or else calls compile with a lease.
func (c *Cache) load(ctx context.Context, doc *source, compile reader[Hunt]) (*Hunt, error) {
	return loadFrom(ctx, doc, func() *Hunt { return c.cached(doc.entry) }, compile)
}

// compile compiles a hunt and caches it. It requires a lease.
func (c *Cache) compile(entry catalog.Hunt, raw []byte, parsed *document.Document) (*Hunt, error) {
	h, err := compile(entry, raw, parsed)
	if err != nil {
		return nil, errUnreadable(entry, err)
	}
	c.put(h)
	return h, nil
}

// errUnreadable does not wrap err: a stored document that fails to parse is this node's fault, not the client's.
func errUnreadable(entry catalog.Hunt, err error) error {
	return fmt.Errorf("this node cannot read version %d of hunt %s: %v", entry.Version, entry.ID, err)
}

// cached returns the compiled form of exactly this entry, or nil.
func (c *Cache) cached(entry catalog.Hunt) *Hunt {
	if h, ok := c.lru.Get(entry.Incarnation); ok && h.Version == entry.Version && !spreadSince(h, entry) {
		return h
	}
	return nil
}

// spreadSince reports whether entry has a later layout than h. A hunt keeps its version when it spreads.
func spreadSince(h *Hunt, entry catalog.Hunt) bool { return h.Layout.Small && !entry.Layout.Small }

// put caches h, unless the cache has a later form of its hunt.
func (c *Cache) put(h *Hunt) {
	c.lru.Put(h.Incarnation, h, func(old *Hunt) bool { return old.Version > h.Version || spreadSince(h, old.Hunt) })
}

// Summary returns a hunt's summary without compiling it.
func (c *Cache) Summary(ctx context.Context, st *controller.State, entry catalog.Hunt) (*Summary, error) {
	cached := func() *Summary {
		if s, ok := c.summaries.Get(entry.Hash); ok {
			return s
		}
		if h := c.cached(entry); h != nil {
			return h.Summary
		}
		return nil
	}
	doc := c.source(st, entry)
	return loadFrom(ctx, doc, cached, func(ctx context.Context) (*Summary, error) { return c.readSummary(ctx, doc) })
}

// readSummary parses a hunt's summary and caches it. It requires a lease.
func (c *Cache) readSummary(ctx context.Context, from *source) (*Summary, error) {
	raw, err := from.read(ctx)
	if err != nil {
		return nil, err
	}
	doc, err := document.ParseStored(raw)
	if err != nil {
		return nil, err
	}

	s := summarizeAll(doc)
	c.summaries.Put(from.entry.Hash, s, func(*Summary) bool { return true })
	return s, nil
}
