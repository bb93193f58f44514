package compiled

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// maxPrefetched is the stored size, in bytes, up to which a document is read without a lease. Each tenant that waits
// for a lease holds at most one such document.
const maxPrefetched = 256 << 10

// source reads the document of an entry, which may be on another node. It is not safe for concurrent use.
type source struct {
	cache  *Cache
	state  *controller.State
	entry  catalog.Hunt
	sealed []byte // nil until it is read
}

func (c *Cache) source(st *controller.State, entry catalog.Hunt) *source {
	return &source{cache: c, state: st, entry: entry}
}

// prefetch reads a small document ahead of the lease. A node has few leases, and a hunt whose nodes do not respond
// must not keep them from other tenants.
func (s *source) prefetch(ctx context.Context) (err error) {
	if ctx.Err() != nil {
		return errNoLease
	}
	if s.cached() == nil && s.state.DocumentSize(s.entry.Hash) <= maxPrefetched {
		s.sealed, err = s.cache.documents.Read(ctx, s.state, &s.entry)
	}
	return err
}

// cached returns the document if a compiled version of the hunt has it, and otherwise nil.
func (s *source) cached() []byte {
	if h, ok := s.cache.lru.Get(s.entry.Incarnation); ok && h.Hash == s.entry.Hash {
		return h.JSON
	}
	return nil
}

// read returns the document's JSON. The error is one of engine.Documents.Read, or of errUnreadable.
func (s *source) read(ctx context.Context) (raw []byte, err error) {
	if raw = s.cached(); raw != nil {
		return raw, nil
	}
	if s.sealed == nil {
		if s.sealed, err = s.cache.documents.Read(ctx, s.state, &s.entry); err != nil {
			return nil, err
		}
	}

	if raw, err = OpenDocument(s.cache.cipher, s.sealed); err != nil {
		return nil, errUnreadable(s.entry, err)
	}
	return raw, nil
}

// compile compiles the hunt and caches it. It requires a lease.
func (s *source) compile(ctx context.Context) (*Hunt, error) {
	raw, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	return s.cache.compile(s.entry, raw, nil)
}

// Document returns a hunt's JSON without compiling it.
func (c *Cache) Document(ctx context.Context, st *controller.State, entry catalog.Hunt) ([]byte, error) {
	return c.source(st, entry).read(ctx)
}

// PrizeCodes returns the voucher codes of a run. It does not compile the run, so a long
// series evicts no hunt that is being played.
func (c *Cache) PrizeCodes(ctx context.Context, st *controller.State, run catalog.Hunt) ([]string, error) {
	if admission.Yield(ctx) != nil {
		return nil, fsm.Errorf(fsm.Unavailable,
			"the codes could not be compared with the other runs in time; repeat the request with a longer timeout")
	}

	raw, err := c.Document(ctx, st, run)
	if err != nil {
		return nil, err
	}
	return document.StoredPrizeCodes(raw)
}
