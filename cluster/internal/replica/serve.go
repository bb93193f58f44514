package replica

import (
	"context"
	"errors"
	"net"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// register registers the handlers of Raft's messages and of the partitions' methods.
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
	aggregateMethod.Handle(router, s.serveAggregate)
	subscribeMethod.Handle(router, s.serveSubscribe)
	interestMethod.Handle(router, s.serveInterest)
	pollMethod.Handle(router, s.servePoll)
	configMethod.Handle(router, s.serveConfig)
	quarantinesMethod.Handle(router, s.serveQuarantines)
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

var configMethod = rpc.Method[struct{}, raftgroup.Configuration]{ID: rpc.IDConfig}

// serveConfig returns the partition's configuration, with the leader's term and a summary of its log. The caller wants
// to know whether the partition has a leader, or whether its own replica has been removed. It may delete that replica
// because of the response, so serveConfig first commits an entry to confirm that this replica leads.
func (s *Set) serveConfig(
	ctx context.Context, _ fsm.NodeID, group uint32, _ struct{},
) (conf raftgroup.Configuration, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return conf, err
	}

	term := r.group.Term() // read first: the term may end right after the confirmation
	if err := r.queue.AwaitEntry(ctx); err != nil {
		return conf, err
	}
	conf, err = r.group.Configuration()
	conf.Term = term
	conf.Log = r.group.CommittedTerms()
	return conf, err
}

// queryRequest is a query, with what the caller has assumed about the partition. If an assumption no longer holds,
// the response is Moved.
type queryRequest struct {
	Stale bool      `cbor:"1,keyasint,omitempty"` // any replica may serve it, without a read barrier
	Slots fsm.Range `cbor:"2,keyasint,omitempty"` // the slots that the partition must own
	Exact bool      `cbor:"3,keyasint,omitempty"` // the partition must own no other slots
	// After, unless it is 0, is the index of an earlier linearizable response. A replica that has
	// applied it needs no read barrier.
	After uint64 `cbor:"4,keyasint,omitempty"`
	Body  []byte `cbor:"5,keyasint,omitempty"`
	// Small, unless it is zero, is a hunt that the caller reads only here, because its catalog shows it as
	// small. The hunt's home slot must not be full, or other partitions may have teams of it.
	Small fsm.HuntRef `cbor:"6,keyasint,omitempty"`
	// Hunt, unless it is 0, is the hunt whose load the query counts as, and which it keeps in memory.
	Hunt fsm.Incarnation `cbor:"230,keyasint,omitempty"`
	// Team, unless it is empty, is the team in whose turn the query is evaluated.
	Team fsm.TeamID `cbor:"7,keyasint,omitempty"`
	// Guest, unless it is empty, is the tenant of a caller who does not belong to Hunt. The query then takes that
	// tenant's turn.
	Guest string `cbor:"8,keyasint,omitempty"`
}

func (q *queryRequest) fits(owned fsm.Range) bool {
	containsSlots := owned.Contains(q.Slots.First) && owned.Contains(q.Slots.Last)
	return owned == q.Slots || (!q.Exact && containsSlots)
}

type queryResponse struct {
	Age   engine.Staleness `cbor:"1,keyasint,omitempty"`
	Index uint64           `cbor:"2,keyasint,omitempty"` // applied by the replica
	Body  []byte           `cbor:"3,keyasint,omitempty"`
}

var queryMethod = rpc.Method[queryRequest, queryResponse]{ID: rpc.IDQuery, Large: true}

// serveQuery evaluates a query. A stale query runs at once, on any replica that can bound the age of its state. Any
// other query first waits for a read barrier, in which a majority confirms the leader, unless this replica has applied
// req.After. If the hunt was idle and has been unloaded from memory, the leader loads it and evaluates the query again.
func (s *Set) serveQuery(
	ctx context.Context, _ fsm.NodeID, group uint32, req queryRequest,
) (resp queryResponse, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return resp, err
	}

	// A stale read must report the age of its state. A replica that cannot bound it sends the caller to the leader.
	if req.Stale {
		age, ok := r.group.Staleness(clock.MaxSkew)
		if !ok {
			return resp, r.notLeader()
		}
		resp.Age = engine.Staleness(age)
	} else if req.After == 0 || r.group.Applied() < req.After {
		if err := r.queue.Read(ctx); err != nil {
			return resp, err
		}
		r.countRead(&req)
	}

	r.idle.touch(req.Hunt)
	for {
		resp.Body, err = r.evaluate(ctx, &req)
		unloaded, ok := errors.AsType[*partition.UnloadedError](err)
		if !ok {
			break
		}

		// A follower cannot load the hunt. Its NotLeader sends the caller of a stale read to the leader.
		if _, err := r.load(ctx, unloaded.Hunt, nil); err != nil {
			return resp, err
		}
	}
	if errors.Is(err, partition.ErrQuarantined) && r.Leads() {
		err = r.errQuarantined()
	}
	resp.Index = r.group.Applied()
	return resp, err
}

// evaluate calls Hooks.Query in a turn, which is the right of the caller's tenant to compute on one core. A log entry
// is applied only when no query is being evaluated, so the turns also keep hundreds of slow queries from holding up the
// partition. The error is Unavailable if no turn is free in time, and Moved if the partition does not match the
// assumptions in req.
func (r *Replica) evaluate(ctx context.Context, req *queryRequest) ([]byte, error) {
	party := r.partyOf(req.Hunt)
	if req.Guest != "" {
		party.Tenant = req.Guest
		party.Guest = true
	} else if req.Team != "" {
		party.Kind = admission.Team
		party.Principal = string(req.Team)
	}

	// Wait for a long entry, or for the restore of a snapshot, before taking a turn.
	r.View(func(*partition.Machine) {})

	// After rpc.AttemptTimeout, the caller would take this node for unresponsive. So give up earlier, with an error
	// that the caller retries.
	var account admission.Account
	waiting, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout/2)
	err := account.Work.Begin(waiting, r.turns, party, nil)
	cancel()
	if err != nil {
		return nil, errTenantReading
	}
	defer account.Work.Pause()
	ctx = admission.WithAccount(ctx, &account)

	// A long query calls view several times, and entries are applied in between. Any such entry may be a split, so the
	// caller's assumptions are checked in each call.
	calls := 0
	view := func(f func(*partition.Machine) error) (err error) {
		if calls++; calls > 1 && admission.Yield(ctx) != nil {
			return errTenantReading
		}
		r.View(func(m *partition.Machine) {
			layout, installed := m.Layout(req.Small)
			hasSpread := installed && !layout.Final().Small
			if !req.fits(m.Info().Range) || hasSpread {
				err = partition.ErrMoved
			} else {
				err = f(m)
			}
		})
		return err
	}
	return r.hooks.Query(ctx, view, req.Body)
}

var errTenantReading = fsm.Errorf(fsm.Unavailable, "earlier reads of this organizer's hunts are still being evaluated")

// clusterTenant takes the turns for reads that span hunts, as a stranger's search for a join code does. No hunt's id
// has a slash.
const clusterTenant = "/cluster"

// partyOf returns the party whose turns this node takes when it computes for a hunt. That is the hunt's tenant, or
// clusterTenant if hunt is 0 or is not in the catalog.
func (r *Replica) partyOf(hunt fsm.Incarnation) admission.Party {
	holder := admission.Holder{Tenant: clusterTenant}
	if entry, exists := r.meta.State().HuntByIncarnation(hunt); exists {
		holder = admission.Holder{Tenant: entry.Tenant(), Hunt: entry.ID}
	}
	return admission.Party{Holder: holder, Kind: admission.Background}
}
