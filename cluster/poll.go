package cluster

import (
	"context"
	"sync"

	"cairn/cluster/heartbeat"
	"cairn/cluster/rpc"
	"cairn/fsm"
)

// peerStatus returns the current state of this node's replicas. The load figures are those
// of the latest report, because measuring them resets the meters.
func (n *Node) peerStatus() heartbeat.PeerStatus {
	g := n.meta.Raft()
	out := heartbeat.PeerStatus{
		Controller: heartbeat.Replica{Replica: g.Replica(), Leads: g.Leads(), Leader: g.Leader(), Term: g.Term(), Last: g.Last()},
		Silence:    g.SinceLeaderContact(),
	}
	if conf, err := g.Configuration(); err == nil {
		self, _ := conf.Has(g.Replica())
		out.Controller.Voter = self.Voter
	}
	if last := n.reports.last.Load(); last != nil {
		out.Message = *last
	}
	out.Message.Node, out.Message.Replicas = n.id.Node, nil
	for _, r := range n.replicas.all() {
		out.Message.Replicas = append(out.Message.Replicas, r.report())
	}
	return out
}

// pollPeers returns the status of this node and of every member that responds before ctx ends.
func (n *Node) pollPeers(ctx context.Context) map[fsm.NodeID]heartbeat.PeerStatus {
	out := map[fsm.NodeID]heartbeat.PeerStatus{n.id.Node: n.peerStatus()}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, id := range n.book.Peers(n.id.Node) {
		all.Go(func() {
			var p heartbeat.PeerStatus
			raw, err := n.link.Call(ctx, id, uint8(rpc.IDStatus), rpc.ControllerGroup, nil)
			if err != nil || unpackView(raw, &p) != nil || p.Controller.Replica.Node != id {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			out[id] = p
		})
	}
	all.Wait()
	return out
}
