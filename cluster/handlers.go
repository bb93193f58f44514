package cluster

import (
	"context"

	"cairn/cluster/rpc"
	"cairn/fsm"
)

// register registers the handlers of the methods that package cluster implements.
func (n *Node) register() {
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
	n.router.Handle(rpc.IDCheckpoint, func(ctx context.Context, _ fsm.NodeID, g uint32, _ []byte) ([]byte, error) {
		r, err := n.replicas.ServingGroup(g)
		if err != nil {
			return nil, err
		}
		return serveCheckpoint(ctx, r)
	})
}
