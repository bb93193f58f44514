package replica

import (
	"context"
	"net"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func (s *Set) register() {
	router := s.conf.Router
	for kind := range raftgroup.KindEnd {
		router.Handle(rpc.ID(kind),
			func(ctx context.Context, from fsm.NodeID, group uint32, body []byte) ([]byte, error) {
				local := s.Group(group)
				if local == nil {
					return nil, fsm.Errorf(fsm.NotFound, "this node has no replica of group %d", group)
				}
				return local.Serve(ctx, from, kind, body)
			})
	}
	router.Handle(rpc.IDCommands, s.serveCommands)
	queryMethod.Handle(router, s.serveQuery)
	changesMethod.Handle(router, s.serveChanges)
	configMethod.Handle(router, s.serveConfig)
	splitMethod.Handle(router, s.serveSplit)
}

// ServeStream receives a snapshot from a leader. It is the transport's stream handler.
func (s *Set) ServeStream(from fsm.NodeID, kind uint8, group uint32, c net.Conn) {
	local := s.Group(group)
	if local == nil || raftgroup.Kind(kind) != raftgroup.KindSnapshot {
		return
	}
	if err := local.ServeSnapshot(from, c); err != nil {
		s.log.Warn("cannot receive a snapshot", "group", local.Name(), "from", from, "err", err)
	}
}

var configMethod = rpc.Method[struct{}, raftgroup.Configuration]{
	ID: rpc.IDConfig, Request: rpc.Empty, Response: rpc.JSON[raftgroup.Configuration](),
}

// serveConfig confirms leadership before it returns the configuration, because the caller may
// delete data based on it.
func (s *Set) serveConfig(
	ctx context.Context, _ fsm.NodeID, group uint32, _ struct{},
) (conf raftgroup.Configuration, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return conf, err
	}
	term := r.group.Term() // read first: the term may end right after the confirmation
	if err := r.queue.Read(ctx); err != nil {
		return conf, err
	}
	conf, err = r.group.Configuration()
	conf.Term = term
	return conf, err
}

type queryRequest struct {
	stale bool
	slots fsm.Range // that the partition must own
	exact bool      // and it must own no others
	// after, unless it is 0, is the index of an earlier linearizable response. A replica that has
	// applied it needs no read barrier.
	after uint64
	body  []byte
}

func (q *queryRequest) fits(owned fsm.Range) bool {
	return owned == q.slots || !q.exact && owned.Contains(q.slots.First) && owned.Contains(q.slots.Last)
}

type queryResponse struct {
	age   engine.Staleness // microsecond precision on the wire
	index uint64           // applied by the replica
	body  []byte
}

var queryMethod = rpc.Method[queryRequest, queryResponse]{
	ID: rpc.IDQuery,
	Request: rpc.Wire(
		func(w *wire.Writer, q queryRequest) {
			w.Bool(q.stale)
			partition.AppendRange(w, q.slots)
			w.Bool(q.exact)
			w.Uvarint(q.after)
			w.Bytes(q.body)
		},
		func(r *wire.Reader) queryRequest {
			return queryRequest{r.Bool(), partition.ReadRange(r), r.Bool(), r.Uvarint(), r.Bytes(transport.MaxBody)}
		},
	),
	Response: rpc.Wire(
		func(w *wire.Writer, q queryResponse) {
			w.Varint(time.Duration(q.age).Microseconds())
			w.Uvarint(q.index)
			w.Bytes(q.body)
		},
		func(r *wire.Reader) queryResponse {
			return queryResponse{
				engine.Staleness(time.Duration(r.Varint()) * time.Microsecond), r.Uvarint(), r.Bytes(transport.MaxBody),
			}
		},
	),
}

// serveQuery evaluates a query: immediately if it may be stale, otherwise after a read barrier.
func (s *Set) serveQuery(
	ctx context.Context, _ fsm.NodeID, group uint32, req queryRequest,
) (resp queryResponse, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return resp, err
	}
	if req.stale {
		age, ok := r.group.Staleness(clock.MaxSkew)
		if !ok {
			return resp, r.notLeader()
		}
		resp.age = engine.Staleness(age)
	} else if req.after == 0 || r.group.Applied() < req.after {
		if err := r.queue.Read(ctx); err != nil {
			return resp, err
		}
		r.reads.Add(1)
	}
	r.View(func(m *partition.Machine) {
		err = errMoved
		if req.fits(m.Info().Range) {
			resp.body, err = r.hooks.Query(m, req.body)
		}
	})
	resp.index = r.group.Applied()
	return resp, err
}
