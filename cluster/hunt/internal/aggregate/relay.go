package aggregate

import (
	"context"
	"time"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// maxDirectNodes is the largest cluster in which all nodes call the aggregator themselves.
const maxDirectNodes = 12

// Aged is a response whose content was read some time before its request; see cache.Recent.Serve.
type Aged interface {
	ContentAge() time.Duration
	// WithAge returns a copy with another age.
	WithAge(time.Duration) Aged
}

// NewRelayedMethod is NewMethod for a view that follows play. Every node asks for such a view again and again, which in
// a large cluster would take most of the aggregator's time. The nodes therefore ask a few relays, and a relay passes
// equal requests on only once; see engine.Engine.Relay.
//
// maxAge returns how old a response to a request may be. A request that allows only cache.MaxAge is never relayed.
func NewRelayedMethod[Req any, Resp Aged](
	s *Server, id ID, handle Method[Req, Resp], maxAge func(Req) time.Duration,
) Method[Req, Resp] {
	direct := NewMethod(s, id, handle)
	s.relayable[id] = func(body []byte) (Aged, error) {
		var resp Resp
		err := decode(body, &resp)
		return resp, err
	}

	return func(ctx context.Context, h *compiled.Hunt, req Req) (resp Resp, _ error) {
		if !s.relays(maxAge(req)) {
			return direct(ctx, h, req)
		}
		r := newRequest(id, h, &req)
		r.RelayAge = maxAge(req)
		body, err := s.engine.Relay(ctx, h.Ref(), wire.Marshal(r))
		if err != nil {
			return resp, err
		}
		err = decode(body, &resp)
		return resp, err
	}
}

// relays reports whether a request whose response may have that age goes through a relay.
func (s *Server) relays(maxAge time.Duration) bool {
	return maxAge > cache.MaxAge && len(s.engine.Metadata().State().Members()) > maxDirectNodes
}

// relayKey is a request in comparable form.
type relayKey struct {
	method  ID
	hunt    fsm.HuntRef
	version uint64
	body    string
	maxAge  time.Duration
}

func newRelayCache(s *Server) cache.Recent[relayKey, Aged] {
	maxAge := func(k relayKey) time.Duration { return k.maxAge }
	return cache.NewRecentByKey[relayKey, Aged](s.engine.Go, s.rejected, maxAge, func(relayKey) bool { return true })
}

// relay responds to a request with the aggregator's response to an equal one, and asks the aggregator if it has none.
func (s *Server) relay(ctx context.Context, req request, decode func([]byte) (Aged, error)) ([]byte, error) {
	key := relayKey{req.Method, req.Hunt, req.Version, string(req.Body), req.RelayAge}
	req.RelayAge = 0
	pass := func(ctx context.Context) (Aged, time.Duration, error) {
		body, err := s.engine.Aggregate(ctx, req.Hunt, wire.Marshal(req))
		if err != nil {
			return nil, 0, err
		}
		resp, err := decode(body)
		return resp, resp.ContentAge(), err
	}

	resp, age, err := s.relayed.Serve(ctx, s.huntCache.Holder(req.Hunt.ID), key, pass)
	if err != nil {
		return nil, err
	}
	return wire.Marshal(resp.WithAge(age)), nil
}
