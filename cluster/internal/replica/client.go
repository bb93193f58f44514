package replica

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// Client routes commands and queries to partitions, on this node or another. It does not apply
// admission control. It is safe for concurrent use.
type Client struct {
	set       *Set
	router    *rpc.Router
	forwarder *rpc.Forwarder[partition.Result]
}

// NewClient returns a client that uses the set's replicas and router.
func NewClient(s *Set) *Client {
	return &Client{
		set:       s,
		router:    s.conf.Router,
		forwarder: rpc.NewForwarder(s.ctx, s.conf.Router, partition.ReadResult, s.conf.Rejected),
	}
}

// Read evaluates a query on the partition that owns a key, and returns the result and the age of the state that was
// read. If the key has moved to another partition, Read follows it until ctx ends. The error is never OutcomeUnknown.
func (c *Client) Read(
	ctx context.Context, key engine.Key, consistency engine.Consistency, query []byte,
) ([]byte, engine.Staleness, error) {
	slotOf := func(st *controller.State) fsm.Slot { return key.Slot(st.Layout(key.Hunt)) }
	barrier := engine.BarrierOf(ctx)

	for ctx.Err() == nil {
		st := c.set.conf.Meta.State()
		slot := slotOf(st)
		id := st.PartitionOf(slot)
		group := rpc.GroupOf(id)

		// A read barrier is the leader's wait for a majority to confirm it. If an earlier read of the same request has
		// passed a barrier on this partition, this read only needs a replica that has applied that read's index.
		req := queryRequest{
			Slots: fsm.Range{First: slot, Last: slot},
			Body:  query,
			Hunt:  key.Hunt.Incarnation,
			Team:  key.Team,
		}
		if barrier.Partition == id {
			req.After = barrier.Index
		}
		resp, err := c.read(ctx, group, consistency, req)
		if err == nil && consistency != engine.Stale {
			*barrier = engine.Barrier{Partition: id, Index: resp.Index}
		}

		if fsm.KindOf(err) != fsm.Moved {
			return resp.Body, resp.Age, err
		}

		// The partition has split or the hunt has spread. Wait for a table that shows it.
		c.relocate(ctx, group, slotOf)
	}
	return nil, 0, errSplitting
}

// Scatter implements engine.Engine.Scatter. It calls each, concurrently, for every partition that can have teams of the
// hunt, with the slots to read and a function that queries that partition.
//
// A query fails with Moved if the partition has split, or a small hunt has outgrown its home slot. The function each
// must then discard what it has read and return that error, and is called again for the new partitions.
func (c *Client) Scatter(
	ctx context.Context, hunt fsm.HuntRef, consistency engine.Consistency, each func(fsm.Range, engine.ReadFunc) error,
) error {
	// A small hunt needs only its home partition. Moved means that it has spread.
	err := c.atHome(ctx, hunt, func(id fsm.PartitionID, home fsm.Slot) error {
		slots := fsm.Range{First: home, Last: home}
		req := queryRequest{Slots: slots, Small: hunt, Hunt: hunt.Incarnation}
		return each(slots, c.reader(ctx, id, consistency, req))
	})
	if fsm.KindOf(err) != fsm.Moved {
		return err
	}

	// Each partition must have exactly the expected slots, or a team could be missed or counted twice.
	return c.Cover(ctx, func(row table.Partition) error {
		req := queryRequest{Slots: row.Range, Exact: true, Hunt: hunt.Incarnation}
		return each(row.Range, c.reader(ctx, row.ID, consistency, req))
	})
}

// reader returns a function that evaluates queries on the partition id, each with the fields of req. The function is
// not safe for concurrent use.
//
// Only the first query waits for a read barrier, so that a scan of a large partition does not wait for a majority in
// every step. The later queries see every write that was acknowledged before the first query.
func (c *Client) reader(
	ctx context.Context, id fsm.PartitionID, consistency engine.Consistency, req queryRequest,
) engine.ReadFunc {
	barrier := engine.ScatterBarrierOf(ctx, id)
	return func(query []byte) ([]byte, engine.Staleness, error) {
		req.Body = query
		req.After = barrier.Index
		resp, err := c.read(ctx, rpc.GroupOf(id), consistency, req)
		if err == nil {
			barrier.Index = resp.Index
		}
		return resp.Body, resp.Age, err
	}
}

// read sends a query to a partition's leader. A stale read first tries the local replica, then one other replica, and
// goes to the leader only if both fail.
func (c *Client) read(
	ctx context.Context, group uint32, consistency engine.Consistency, req queryRequest,
) (resp queryResponse, err error) {
	if party, _ := admission.WorkOf(ctx).Party(); party.Guest {
		req.Guest = party.Tenant
	}

	req.Stale = consistency == engine.Stale
	if req.Stale {
		if resp, err := c.set.serveQuery(ctx, c.router.Self(), group, req); err == nil {
			return resp, nil
		}
		if to := c.router.PickReplica(group); to != "" {
			if resp, err := queryMethod.CallNode(ctx, c.router, to, group, req); err == nil {
				return resp, nil
			}
		}
	}

	resp, err = queryMethod.CallLeader(ctx, c.router, group, req)
	return resp, rpc.ReadError(err)
}

// Locator implements rpc.Locator, from which the router learns where to look for a group's leader. The router is
// created before the Set, so Set is assigned later.
type Locator struct {
	Members *identity.AddressBook
	Set     *Set
}

// Leader returns the leader known to the local replica of a group, or "".
func (l *Locator) Leader(group uint32) fsm.NodeID {
	if local := l.Set.Group(group); local != nil {
		return local.Leader().Node
	}
	return ""
}

// Candidates returns the nodes that may lead a group: all members for the controller, and for a partition the nodes
// that the table assigns to it, with the preferred leader first. It returns nil for an unknown partition.
func (l *Locator) Candidates(group uint32) []fsm.NodeID {
	if group == rpc.ControllerGroup {
		return append([]fsm.NodeID{l.Set.self}, l.Members.Peers(l.Set.self)...)
	}
	row, ok := l.Set.conf.Meta.State().Partition(rpc.PartitionOf(group))
	if !ok {
		return nil
	}
	out := []fsm.NodeID{row.Preferred}
	for _, t := range row.Target {
		if t.Replica.Node != row.Preferred {
			out = append(out, t.Replica.Node)
		}
	}
	return out
}
