package aggregate

import (
	"context"
	"time"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// Limits of the last results that a Shared keeps, so that an equal one need not be sent again.
const (
	maxKept      = 1024
	maxKeptBytes = 16 << 20
)

// Shared is a read that a hunt's aggregator runs at most once in cache.MaxAge for each value of its
// arguments, which a client must not be able to choose freely. A and V are in the tagged encoding. It is
// safe for concurrent use.
type Shared[A comparable, V any] struct {
	// Fallback, unless it is 0, is how long a node waits for the aggregator before it runs the read itself.
	Fallback time.Duration

	server   *Server
	read     func(context.Context, *catalog.Hunt, A) (*V, error)
	call     Method[sharedRequest[A], sharedResponse]
	computed *cache.Recent[sharedKey[A], encoded] // as the aggregator
	fetched  *cache.Recent[sharedKey[A], *V]
	kept     *cache.LRU[sharedKey[A], encoded]
}

type sharedKey[A comparable] struct {
	incarnation fsm.Incarnation
	version     uint64
	args        A
}

type encoded struct {
	body []byte
	hash uint64
}

type sharedRequest[A any] struct {
	Args A      `cbor:"1,keyasint,omitempty"`
	Have uint64 `cbor:"2,keyasint,omitempty"` // the hash of the caller's last result
}

type sharedResponse struct {
	Age  time.Duration `cbor:"1,keyasint,omitempty"` // see cache.Recent.Serve
	Body []byte        `cbor:"2,keyasint,omitempty"` // empty if the caller has it
}

// NewShared declares a read.
func NewShared[A comparable, V any](
	s *Server, id ID, read func(context.Context, *catalog.Hunt, A) (*V, error),
) *Shared[A, V] {
	shared := &Shared[A, V]{
		server: s, read: read,
		computed: cache.NewRecent[sharedKey[A], encoded](s.engine.Go, s.rejected),
		fetched:  cache.NewRecent[sharedKey[A], *V](s.engine.Go, s.rejected),
		kept:     cache.NewLRU[sharedKey[A]](maxKept, maxKeptBytes, func(e encoded) int { return len(e.body) }),
	}
	shared.call = NewMethod(s, id, shared.serve)
	return shared
}

// Get returns the result of a read that began at most cache.MaxAge before the call. The callers on one node
// share the value, and no other node does.
func (s *Shared[A, V]) Get(ctx context.Context, h *catalog.Hunt, args A) (*V, error) {
	key := sharedKey[A]{h.Incarnation, h.Version, args}
	f, _, err := s.fetched.GetAged(ctx, s.server.catalog.Holder(h.ID), key, s.fetcher(h, key))
	if err != nil {
		return nil, err
	}
	return f.Value, nil
}

// Next is like Get, but waits for a read that begins after the call.
func (s *Shared[A, V]) Next(ctx context.Context, h *catalog.Hunt, args A) (*V, error) {
	key := sharedKey[A]{h.Incarnation, h.Version, args}
	f, _, err := s.fetched.Next(ctx, s.server.catalog.Holder(h.ID), key, s.fetcher(h, key))
	if err != nil {
		return nil, err
	}
	return f.Value, nil
}

func (s *Shared[A, V]) fetcher(h *catalog.Hunt, key sharedKey[A]) cache.AgedFetch[*V] {
	return func(ctx context.Context) (*V, time.Duration, error) {
		if s.Fallback == 0 {
			return s.fetch(ctx, h, key)
		}
		short, cancel := context.WithTimeout(ctx, s.Fallback)
		defer cancel()
		value, age, err := s.fetch(short, h, key)
		if !call.Unconfirmed(err) {
			return value, age, err
		}
		value, err = s.read(ctx, h, key.args)
		return value, 0, err
	}
}

func (s *Shared[A, V]) fetch(ctx context.Context, h *catalog.Hunt, key sharedKey[A]) (*V, time.Duration, error) {
	last, _ := s.kept.Get(key)
	resp, err := s.call(ctx, h, sharedRequest[A]{Args: key.args, Have: last.hash})
	if err != nil {
		return nil, 0, err
	}
	if len(resp.Body) > 0 {
		last = encoded{resp.Body, xxhash.Sum64(resp.Body)}
		s.kept.Put(key, last, func(encoded) bool { return false })
	}
	value := new(V)
	return value, resp.Age, decode(last.body, value)
}

func (s *Shared[A, V]) serve(ctx context.Context, h *catalog.Hunt, req sharedRequest[A]) (sharedResponse, error) {
	key := sharedKey[A]{h.Incarnation, h.Version, req.Args}
	compute := func(ctx context.Context) (encoded, error) {
		value, err := s.read(ctx, h, req.Args)
		if err != nil {
			return encoded{}, err
		}
		body := wire.Marshal(value)
		return encoded{body, xxhash.Sum64(body)}, nil
	}
	result, age, err := s.computed.Serve(ctx, s.server.catalog.Holder(h.ID), key, compute)
	if err != nil || result.hash == req.Have {
		return sharedResponse{Age: age}, err
	}
	return sharedResponse{Age: age, Body: result.body}, nil
}
