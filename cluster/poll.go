package cluster

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/replica"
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
	for _, r := range n.replicas.All() {
		out.Message.Replicas = append(out.Message.Replicas, r.Status())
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

// monitorController detects a silent controller leader, which the watcher cannot do because it
// runs on that node. Raft's own timers would take up to three heartbeat timeouts.
func (n *Node) monitorController() {
	g := n.meta.Raft()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(heartbeat.DefaultInterval / watchesPerBeat):
		}
		if leader := g.Leader(); !leader.IsZero() && g.SinceLeaderContact() >= n.probeAfter() && !n.leadership.Draining() {
			n.replaceController(leader.Node)
		}
	}
}

// probeAfter is the silence, two heartbeat intervals, after which the controller's leader is
// probed. With the probe's rpc.PingTimeout it equals the silence that makes any other node suspect.
func (n *Node) probeAfter() time.Duration { return n.conf.Timing.Heartbeat / 2 }

// replaceController nominates successors in all groups led by the controller's leader, if that node
// does not respond and a majority of the controller's voters have lost contact with it. Nomination
// bypasses Raft's pre-vote, so without the majority one broken link would depose a healthy leader.
func (n *Node) replaceController(silent fsm.NodeID) {
	g := n.meta.Raft()
	conf, err := g.Configuration()
	if self, _ := conf.Has(g.Replica()); err != nil || !self.Voter {
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, rpc.PingTimeout)
	defer cancel()
	peers := n.pollPeers(ctx)
	if _, responded := peers[silent]; responded {
		return
	}
	// Wait even if the call failed at once. Several voters poll at about the same time, and they
	// choose the same candidates only if none of them has started an election yet.
	<-ctx.Done()
	agree, voters := heartbeat.CountVoters(conf, peers, func(p heartbeat.PeerStatus) bool { return p.Silence >= n.probeAfter() })
	if 2*agree <= voters || g.SinceLeaderContact() < n.probeAfter() {
		return
	}
	best := replica.Candidates{}
	for _, p := range peers {
		best.Consider(rpc.ControllerGroup, p.Controller, silent)
		for _, r := range p.Message.Replicas {
			best.Consider(rpc.GroupOf(r.Partition), r, silent)
		}
	}
	n.leadership.Nominate(n.ctx, silent, best)
}
