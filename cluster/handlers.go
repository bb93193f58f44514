package cluster

import (
	"context"

	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
)

// register registers the handlers of the methods that package cluster implements.
func (n *Node) register() {
	for kind := range raftgroup.KindEnd {
		n.router.Handle(rpc.ID(kind), func(ctx context.Context, from fsm.NodeID, g uint32, body []byte) ([]byte, error) {
			local := n.localGroup(g)
			if local == nil {
				return nil, fsm.Errorf(fsm.NotFound, "this node has no replica of group %d", g)
			}
			return local.Serve(ctx, from, kind, body)
		})
	}

	n.router.Handle(rpc.IDHeartbeat, func(_ context.Context, from fsm.NodeID, _ uint32, body []byte) ([]byte, error) {
		return n.reports.receive(from, body)
	})
	n.router.Handle(rpc.IDClusterView, func(context.Context, fsm.NodeID, uint32, []byte) ([]byte, error) { return n.reports.serveView() })
	n.router.Handle(rpc.IDStatus, func(context.Context, fsm.NodeID, uint32, []byte) ([]byte, error) { return packView(n.peerStatus()) })

	n.router.Handle(rpc.IDRenew, func(ctx context.Context, from fsm.NodeID, _ uint32, _ []byte) ([]byte, error) {
		return n.serveRenew(ctx, from)
	})
	n.router.Handle(rpc.IDMembers, func(_ context.Context, from fsm.NodeID, _ uint32, body []byte) ([]byte, error) {
		return n.serveMembers(from, string(body))
	})

	n.router.Handle(rpc.IDStateHash, func(ctx context.Context, _ fsm.NodeID, g uint32, body []byte) ([]byte, error) {
		return n.serveStateHash(ctx, rpc.PartitionOf(g), body)
	})
	n.handlePartition(rpc.IDCheckpoint, func(r *replica, ctx context.Context, _ []byte) ([]byte, error) { return r.serveCheckpoint(ctx) })

	n.router.Handle(rpc.IDPing, func(context.Context, fsm.NodeID, uint32, []byte) ([]byte, error) { return n.serveHello(), nil })
	n.router.Handle(rpc.IDNominate, func(_ context.Context, _ fsm.NodeID, g uint32, body []byte) ([]byte, error) {
		return nil, n.serveNominate(g, body)
	})
	n.handlePartition(rpc.IDConfig, func(r *replica, ctx context.Context, _ []byte) ([]byte, error) { return r.serveConfig(ctx) })
	n.handlePartition(rpc.IDCommands, func(r *replica, ctx context.Context, body []byte) ([]byte, error) {
		return r.serveCommands(ctx, body, false)
	})
	n.handlePartition(rpc.IDFollowed, func(r *replica, ctx context.Context, body []byte) ([]byte, error) {
		return r.serveCommands(ctx, body, true)
	})
	n.handlePartition(rpc.IDQuery, (*replica).serveQuery)
}

// handlePartition registers a method that needs a serving replica of the addressed partition.
func (n *Node) handlePartition(id rpc.ID, serve func(*replica, context.Context, []byte) ([]byte, error)) {
	n.router.Handle(id, func(ctx context.Context, _ fsm.NodeID, g uint32, body []byte) ([]byte, error) {
		r := n.serving(rpc.PartitionOf(g))
		if g == rpc.ControllerGroup || r == nil {
			return nil, fsm.NotLeaderError("")
		}
		return serve(r, ctx, body)
	})
}

// locator implements rpc.Locator.
type locator struct{ n *Node }

func (l locator) Leader(g uint32) fsm.NodeID {
	if local := l.n.localGroup(g); local != nil {
		return local.Leader().Node
	}
	return ""
}

func (l locator) Candidates(g uint32) []fsm.NodeID {
	if g == rpc.ControllerGroup {
		return append([]fsm.NodeID{l.n.id.Node}, l.n.book.Peers(l.n.id.Node)...)
	}
	row, ok := l.n.meta.State().Partition(rpc.PartitionOf(g))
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
