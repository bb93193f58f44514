package aggregate

import (
	"context"
	"time"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// maxKept bounds the last results that a Shared keeps, so that an equal one need not be sent again.
const maxKept = 16_384

// Shared is a read that a hunt's aggregator runs at most once in cache.MaxAge for each value of its
// arguments, which a client must not be able to choose freely. A and V are in the tagged encoding. It is
// safe for concurrent use.
type Shared[A comparable, V any] struct{ read *sharedRead }

// sharedRead is the part of a Shared that does not depend on its types, so that it is compiled only once.
type sharedRead struct {
	server   *Server
	fallback time.Duration                      // see Shared.SetFallback
	maxAge   func(*compiled.Hunt) time.Duration // see Shared.SetMaxAge

	run      func(ctx context.Context, h *compiled.Hunt, args any) (any, error) // returns a *V
	call     func(ctx context.Context, h *compiled.Hunt, key sharedKey, have uint64) (sharedResponse, error)
	newValue func() any // returns a *V

	computed cache.Recent[sharedKey, encoded] // as the aggregator
	fetched  cache.Recent[sharedKey, any]
	kept     cache.LRU[sharedKey, encoded]
}

type sharedKey struct {
	incarnation fsm.Incarnation
	version     uint64
	args        any
	extraAge    time.Duration // see sharedRequest
}

func (k sharedKey) maxAge() time.Duration { return cache.MaxAge + k.extraAge }

// follows reports whether the result is for a view that follows play; see cache.NewRecentByKey.
func (k sharedKey) follows() bool { return k.extraAge > 0 }

type encoded struct {
	body []byte
	hash uint64
}

type sharedRequest[A any] struct {
	Args A      `cbor:"1,keyasint,omitempty"`
	Have uint64 `cbor:"2,keyasint,omitempty"` // the hash of the caller's last result

	ExtraAge time.Duration `cbor:"3,keyasint,omitempty"` // by which the result may be older than cache.MaxAge
}

type sharedResponse struct {
	Age  time.Duration `cbor:"1,keyasint,omitempty"` // see cache.Recent.Serve
	Body []byte        `cbor:"2,keyasint,omitempty"` // empty if the caller has it
}

func (r sharedRequest[A]) maxAge() time.Duration { return cache.MaxAge + r.ExtraAge }

// ContentAge and WithAge implement Aged.
func (r sharedResponse) ContentAge() time.Duration { return r.Age }

func (r sharedResponse) WithAge(age time.Duration) Aged { return sharedResponse{age, r.Body} }

// NewShared declares a read.
func NewShared[A comparable, V any](
	s *Server, id ID, read func(context.Context, *compiled.Hunt, A) (*V, error),
) *Shared[A, V] {
	r := newSharedRead(s)
	s.shared = append(s.shared, r)
	r.newValue = func() any { return new(V) }
	r.run = func(ctx context.Context, h *compiled.Hunt, args any) (any, error) { return read(ctx, h, args.(A)) }

	serve := func(ctx context.Context, h *compiled.Hunt, req sharedRequest[A]) (sharedResponse, error) {
		return r.serve(ctx, h, sharedKey{h.Incarnation, h.Version, req.Args, req.ExtraAge}, req.Have)
	}
	method := NewRelayedMethod(s, id, serve, sharedRequest[A].maxAge)
	r.call = func(ctx context.Context, h *compiled.Hunt, key sharedKey, have uint64) (sharedResponse, error) {
		return method(ctx, h, sharedRequest[A]{Args: key.args.(A), Have: have, ExtraAge: key.extraAge})
	}
	return &Shared[A, V]{r}
}

func newSharedRead(s *Server) *sharedRead {
	start := s.engine.Go
	return &sharedRead{
		server:   s,
		maxAge:   func(*compiled.Hunt) time.Duration { return cache.MaxAge },
		computed: cache.NewRecentByKey[sharedKey, encoded](start, s.rejected, sharedKey.maxAge, sharedKey.follows),
		fetched:  cache.NewRecentByKey[sharedKey, any](start, s.rejected, sharedKey.maxAge, sharedKey.follows),
		kept: cache.NewLRU[sharedKey](
			s.huntCache.Memory().Scale(maxKept),
			s.huntCache.Memory().Scale(admission.AggregateBytes),
			func(e encoded) int { return len(e.body) },
		),
	}
}

// EvictObsolete evicts the kept results of deleted hunts, and of the earlier versions of other hunts.
func (s *Server) EvictObsolete() {
	st := s.engine.Metadata().State()
	for _, read := range s.shared {
		read.kept.RemoveFunc(func(key sharedKey) bool {
			entry, exists := st.HuntByIncarnation(key.incarnation)
			return !exists || key.version < entry.Version
		})
	}
}

// SetFallback makes a node run the read itself once it has waited that long for the aggregator. It must be called
// before the first read.
func (s *Shared[A, V]) SetFallback(wait time.Duration) { s.read.fallback = wait }

// SetMaxAge replaces cache.MaxAge with a time that depends on the hunt, and is at least as long. It must be called
// before the first read.
func (s *Shared[A, V]) SetMaxAge(of func(*compiled.Hunt) time.Duration) { s.read.maxAge = of }

// Get returns the result of a read that began at most cache.MaxAge before the call. The callers on one node
// share the value, and no other node does.
func (s *Shared[A, V]) Get(ctx context.Context, h *compiled.Hunt, args A) (*V, error) {
	value, err := s.read.get(ctx, h, args, s.read.fetched.GetAged)
	v, _ := value.(*V) // nil after an error
	return v, err
}

// Next is like Get, but waits for a read that begins after the call.
func (s *Shared[A, V]) Next(ctx context.Context, h *compiled.Hunt, args A) (*V, error) {
	value, err := s.read.get(ctx, h, args, s.read.fetched.Next)
	v, _ := value.(*V) // nil after an error
	return v, err
}

// Last returns the last result that this node has received for this version of the hunt, however old that result is. It
// returns the zero value if the node has kept none.
func (s *Shared[A, V]) Last(h *compiled.Hunt, args A) (value V, err error) {
	if last, ok := s.read.kept.Get(s.read.keyOf(h, args)); ok {
		err = decode(last.body, &value)
	}
	return value, err
}

func (s *sharedRead) keyOf(h *compiled.Hunt, args any) sharedKey {
	return sharedKey{h.Incarnation, h.Version, args, s.maxAge(h) - cache.MaxAge}
}

// lookup is a method of sharedRead.fetched.
type lookup func(context.Context, admission.Holder, sharedKey, cache.AgedFetch[any]) (*cache.Fetched[any], bool, error)

func (s *sharedRead) get(ctx context.Context, h *compiled.Hunt, args any, lookup lookup) (any, error) {
	key := s.keyOf(h, args)
	f, _, err := lookup(ctx, s.server.huntCache.Holder(h.ID), key, s.fetcher(h, key))
	if err != nil {
		return nil, err
	}
	return f.Value, nil
}

func (s *sharedRead) fetcher(h *compiled.Hunt, key sharedKey) cache.AgedFetch[any] {
	return func(ctx context.Context) (any, time.Duration, error) {
		if s.fallback == 0 {
			return s.fetch(ctx, h, key)
		}
		short, cancel := context.WithTimeout(ctx, s.fallback)
		defer cancel()
		value, age, err := s.fetch(short, h, key)
		if !call.Unconfirmed(err) {
			return value, age, err
		}
		value, err = s.run(ctx, h, key.args)
		return value, 0, err
	}
}

func (s *sharedRead) fetch(ctx context.Context, h *compiled.Hunt, key sharedKey) (any, time.Duration, error) {
	last, _ := s.kept.Get(key)
	resp, err := s.call(ctx, h, key, last.hash)
	if err != nil {
		return nil, 0, err
	}
	if len(resp.Body) > 0 {
		last = encoded{resp.Body, xxhash.Sum64(resp.Body)}
		s.kept.Put(key, last, func(encoded) bool { return false })
	}
	value := s.newValue()
	return value, resp.Age, decode(last.body, value)
}

func (s *sharedRead) serve(ctx context.Context, h *compiled.Hunt, key sharedKey, have uint64) (sharedResponse, error) {
	compute := func(ctx context.Context) (encoded, time.Duration, error) {
		value, err := s.run(ctx, h, key.args)
		if err != nil {
			return encoded{}, 0, err
		}
		body := wire.Marshal(value)
		return encoded{body, xxhash.Sum64(body)}, 0, nil
	}
	result, age, err := s.computed.Serve(ctx, s.server.huntCache.Holder(h.ID), key, compute)
	if err != nil || result.hash == have {
		return sharedResponse{Age: age}, err
	}
	return sharedResponse{Age: age, Body: result.body}, nil
}
