package cluster

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/raftgroup"
	"cairn/fsm"
)

// peerStatus is a node's response to a direct poll. Polls replace the reports collected by
// the controller's leader while there is no such leader.
type peerStatus struct {
	Report     report        `json:"report"`
	Controller replicaReport `json:"controller"` // the node's replica of the controller group
	Silence    time.Duration `json:"silence"`    // since that replica's last contact with a leader
}

// peerStatus returns the current state of this node's replicas. The load figures are those
// of the latest report, because measuring them resets the meters.
func (n *Node) peerStatus() peerStatus {
	g := n.control.group
	out := peerStatus{
		Controller: replicaReport{Replica: g.Replica(), Leads: g.Leads(), Leader: g.Leader(), Term: g.Term(), Last: g.Last()},
		Silence:    g.SinceLeaderContact(),
	}
	if conf, err := g.Configuration(); err == nil {
		self, _ := conf.Has(g.Replica())
		out.Controller.Voter = self.Voter
	}
	if last := n.reports.last.Load(); last != nil {
		out.Report = *last
	}
	out.Report.Node, out.Report.Replicas = n.id.Node, nil
	for _, r := range n.replicas.all() {
		out.Report.Replicas = append(out.Report.Replicas, r.report())
	}
	return out
}

// pollPeers returns the status of this node and of every member that responds before ctx ends.
func (n *Node) pollPeers(ctx context.Context) map[fsm.NodeID]peerStatus {
	out := map[fsm.NodeID]peerStatus{n.id.Node: n.peerStatus()}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, id := range n.book.nodes(n.id.Node) {
		all.Go(func() {
			var p peerStatus
			raw, err := n.link.Call(ctx, id, kindStatus, controllerGroup, nil)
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

// countVoters returns how many of the controller's voters responded to a poll and
// satisfy match, and how many voters there are.
func countVoters(conf raftgroup.Configuration, peers map[fsm.NodeID]peerStatus, match func(peerStatus) bool) (matching, voters int) {
	for _, s := range conf.Servers {
		if !s.Voter {
			continue
		}
		voters++
		if p, ok := peers[s.Replica.Node]; ok && p.Controller.Replica == s.Replica && match(p) {
			matching++
		}
	}
	return matching, voters
}
