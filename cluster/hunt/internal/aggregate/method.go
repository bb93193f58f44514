// Package aggregate runs the reads that need all of a hunt's partitions on one node, the hunt's aggregator.
// With P partitions and N nodes that serve the hunt, such a read takes P + N calls instead of P times N.
// With [NewRelayedMethod], the aggregator gets only about the square root of those N.
//
// An aggregator holds only caches. A new one starts with a full read, and two at once do no harm.
package aggregate

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// ID identifies a method between nodes. A value is never changed or reused.
type ID uint8

// Each method is declared by the package that handles it.
const (
	IDStandings ID = 1
	IDChange    ID = 2
	IDHistory   ID = 3
	IDStats     ID = 4
	IDTeamCount ID = 5
	IDPhotos    ID = 6

	IDAcceptedPhotos ID = 10
	IDLatestSolves   ID = 11
	IDCodeKeys       ID = 12
	IDAlbum          ID = 13
	IDStorageChange  ID = 14

	IDPrizeStatus ID = 80
	IDSweepPrize  ID = 81
	IDDeadlines   ID = 190
)

// Server holds the methods of a node. They must be declared before its first request.
type Server struct {
	engine    engine.Engine
	huntCache *compiled.Cache
	rejected  func(reason string)
	handlers  map[ID]func(context.Context, *compiled.Hunt, []byte) ([]byte, error)
	shared    []*sharedRead

	// As a relay.
	relayable map[ID]func(response []byte) (Aged, error)
	relayed   cache.Recent[relayKey, Aged]
}

// NewServer returns a server without methods. For rejected, see admission.PoolConfig.
func NewServer(e engine.Engine, hunts *compiled.Cache, rejected func(reason string)) *Server {
	s := &Server{
		engine: e, huntCache: hunts, rejected: rejected,
		handlers:  map[ID]func(context.Context, *compiled.Hunt, []byte) ([]byte, error){},
		relayable: map[ID]func([]byte) (Aged, error){},
	}
	s.relayed = newRelayCache(s)
	return s
}

type request struct {
	Method  ID          `cbor:"1,keyasint,omitempty"`
	Hunt    fsm.HuntRef `cbor:"2,keyasint,omitempty"`
	Version uint64      `cbor:"3,keyasint,omitempty"` // of the hunt on the calling node
	Body    []byte      `cbor:"4,keyasint,omitempty"`

	// RelayAge, unless it is 0, makes the receiver a relay, which may share the response until it has that age.
	// A receiver that cannot relay the method acts as an aggregator.
	RelayAge time.Duration `cbor:"5,keyasint,omitempty"`
}

func newRequest(id ID, h *compiled.Hunt, body any) request {
	return request{Method: id, Hunt: h.Ref(), Version: h.Version, Body: wire.Marshal(body)}
}

// Serve implements engine.Hooks.Aggregate.
func (s *Server) Serve(ctx context.Context, encoded []byte) ([]byte, error) {
	var req request
	if err := decode(encoded, &req); err != nil {
		return nil, err
	}
	if decode := s.relayable[req.Method]; decode != nil && req.RelayAge > 0 {
		return s.relay(ctx, req, decode)
	}

	handle := s.handlers[req.Method]
	if handle == nil {
		return nil, fsm.Errorf(fsm.Unavailable, "unknown method %d: this node may be older than its caller", req.Method)
	}
	h, err := s.huntCache.LoadVersion(ctx, req.Hunt, req.Version)
	if err != nil {
		return nil, err
	}
	return handle(ctx, h, req.Body)
}

// Method calls a hunt's aggregator, whose handler gets the caller's version of the hunt or a later one.
// Req and Resp are in the tagged encoding.
type Method[Req, Resp any] func(context.Context, *compiled.Hunt, Req) (Resp, error)

// NewMethod declares a method with its handler, which must be idempotent.
func NewMethod[Req, Resp any](s *Server, id ID, handle Method[Req, Resp]) Method[Req, Resp] {
	s.handlers[id] = func(ctx context.Context, h *compiled.Hunt, body []byte) ([]byte, error) {
		var req Req
		if err := decode(body, &req); err != nil {
			return nil, err
		}
		resp, err := handle(ctx, h, req)
		if err != nil {
			return nil, err
		}
		return wire.Marshal(&resp), nil
	}

	return func(ctx context.Context, h *compiled.Hunt, req Req) (resp Resp, _ error) {
		body, err := s.engine.Aggregate(ctx, h.Ref(), wire.Marshal(newRequest(id, h, &req)))
		if err != nil {
			return resp, err
		}
		err = decode(body, &resp)
		return resp, err
	}
}

func decode(body []byte, v any) error {
	if err := wire.Unmarshal(body, v); err != nil {
		return fsm.Errorf(fsm.Internal, "cannot decode a message of a hunt's aggregator: %v", err)
	}
	return nil
}
