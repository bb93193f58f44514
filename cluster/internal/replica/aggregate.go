package replica

import (
	"context"
	"math"
	"slices"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

type aggregateRequest struct {
	Home fsm.Slot `cbor:"1,keyasint,omitempty"` // the hunt's, or a slot of its relay
	Body []byte   `cbor:"2,keyasint,omitempty"`

	Hunt fsm.HuntRef `cbor:"175,keyasint,omitempty"`
}

// aggregateResponse carries the error of the hook as a value. Returned as the call's error, an Unavailable from
// the hook would look like a missing leader, and the router would retry it.
type aggregateResponse struct {
	Body []byte     `cbor:"1,keyasint,omitempty"`
	Err  *fsm.Error `cbor:"2,keyasint,omitempty"`
}

var aggregateMethod = rpc.Method[aggregateRequest, aggregateResponse]{ID: rpc.IDAggregate, Large: true}

// Aggregate implements engine.Engine.Aggregate, by which one node computes a hunt's leaderboard for all nodes. It sends
// the request to that aggregator, which is the leader of the partition with the hunt's home slot, and returns the
// response of Hooks.Aggregate there. The request is repeated if the leader changes, so it must be idempotent.
func (c *Client) Aggregate(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	home := c.set.conf.Meta.State().Layout(hunt).Home
	return c.aggregateAt(ctx, aggregateRequest{Home: home, Body: request, Hunt: hunt})
}

// Relay implements engine.Engine.Relay.
func (c *Client) Relay(ctx context.Context, hunt fsm.HuntRef, request []byte) ([]byte, error) {
	st := c.set.conf.Meta.State()
	members, rows := st.Members(), st.Partitions()
	self := max(slices.IndexFunc(members, func(m table.Member) bool { return m.ID == c.router.Self() }), 0)
	relay := relayOf(self, len(members), int(st.PartitionOf(st.Layout(hunt).Home)), len(rows))
	return c.aggregateAt(ctx, aggregateRequest{Home: rows[relay].Range.First, Body: request, Hunt: hunt})
}

// relayOf returns the partition whose leader is the relay of the node with an index. The relays are spread evenly over
// the partitions after the hunt's home, so that hunts have different ones.
func relayOf(node, nodes, home, partitions int) int {
	relays := max(int(math.Sqrt(float64(nodes))), 1)
	return (home + 1 + node%relays*(partitions-1)/relays) % partitions
}

// aggregateAt sends a request to the leader of the partition with the slot req.Home.
func (c *Client) aggregateAt(ctx context.Context, req aggregateRequest) ([]byte, error) {
	group := rpc.GroupOf(c.Locate(req.Home).ID)

	var resp aggregateResponse
	call := func(ctx context.Context, to fsm.NodeID) (err error) {
		resp, err = aggregateMethod.Await(ctx, c.router, to, group, req)
		return err
	}
	err := c.router.Route(ctx, group, rpc.Call{
		Local:  func(ctx context.Context) error { return call(ctx, c.router.Self()) },
		Remote: call,
		Relocate: func(ctx context.Context, from uint32) uint32 {
			group = c.relocate(ctx, from, fixed(req.Home))
			return group
		},
	})

	if err == nil && resp.Err != nil {
		err = resp.Err
	}
	return resp.Body, rpc.ReadError(err)
}

// serveAggregate calls Hooks.Aggregate, once the hunt's tenant has a turn to compute on a core. It returns NotLeader
// unless this replica leads the group, and Moved if the partition no longer owns the hunt's home slot. An error of the
// hook is in the response.
func (s *Set) serveAggregate(
	ctx context.Context, _ fsm.NodeID, group uint32, req aggregateRequest,
) (resp aggregateResponse, _ error) {
	r, err := s.ServingGroup(group)
	if err != nil {
		return resp, err
	}

	err = r.whileLeading(ctx, func(ctx context.Context) (err error) {
		// The caller's table may predate a split that has moved the home slot.
		owned := false
		r.View(func(m *partition.Machine) { owned = m.Info().Range.Contains(req.Home) })
		if !owned {
			return partition.ErrMoved
		}

		err = r.turns.Do(ctx, r.partyOf(req.Hunt.Incarnation), nil, func(ctx context.Context) (err error) {
			resp.Body, err = r.hooks.Aggregate(ctx, req.Body)
			return err
		})
		if err != nil {
			resp.Err = fsm.AsError(err)
		}
		return ctx.Err()
	})
	return resp, err
}
