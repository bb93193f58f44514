package cluster

import (
	"context"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// LocalView describes a View that a node built from its own copy of the controller's state and
// from the members that responded to a poll.
type LocalView struct {
	Node      fsm.NodeID    // the node that built it
	Voters    int           // of the controller
	Reachable int           // voters that responded, including this node
	Silence   time.Duration // since this node's last contact with a controller leader
}

// QuorumLost reports whether too few of the controller's voters responded to elect a leader.
func (l *LocalView) QuorumLost() bool { return 2*l.Reachable <= l.Voters }

const (
	// viewTimeout is how long StaleView waits for the controller before it checks for a quorum.
	viewTimeout = time.Second
	// electionTimeout is how much longer it waits if there is one.
	electionTimeout = 6 * time.Second
)

// StaleView returns View if the controller's leader responds, and a local view otherwise: after
// at most 1.5 s if the controller's quorum is unreachable from this node, and 8 s if not. It
// returns Unavailable if ctx ends first, or if the node has not caught up since it started.
func (n *Node) StaleView(ctx context.Context) (v *View, err error) {
	for _, timeout := range []time.Duration{viewTimeout, electionTimeout} {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		v, err = n.View(attempt)
		cancel()
		if err == nil {
			return v, nil
		}
		if v, err = n.localView(ctx); err != nil || v.Local.QuorumLost() {
			break
		}
	}
	if err == nil && !n.meta.Synced() {
		return nil, fsm.Errorf(fsm.Unavailable, "this node has not loaded the cluster's state since it started: %s", n.noController())
	}
	return v, err
}

func (n *Node) localView(ctx context.Context) (*View, error) {
	poll, cancel := context.WithTimeout(ctx, rpc.PingTimeout)
	defer cancel()
	peers := n.pollPeers(poll)
	if ctx.Err() != nil { // a poll that was cut short says nothing about the peers
		return nil, fsm.Errorf(fsm.Unavailable, "the controller did not respond in time")
	}
	conf, err := n.meta.Raft().Configuration()
	if err != nil {
		return nil, err
	}
	v := &View{State: n.meta.State(), Local: &LocalView{Node: n.id.Node, Silence: n.meta.Raft().SinceLeaderContact()}}
	v.Local.Reachable, v.Local.Voters = heartbeat.CountVoters(conf, peers, func(heartbeat.PeerStatus) bool { return true })
	reports, up := heartbeat.Table{}, map[fsm.NodeID]bool{}
	for id, p := range peers {
		reports[id], up[id] = heartbeat.Received{Message: p.Message}, true
	}
	// A leader that lost its quorum steps down only when its lease ends.
	own := reports[n.id.Node].Message.Replicas
	for i, r := range own {
		var voters []fsm.Replica
		for _, m := range r.Members {
			if m.Voter {
				voters = append(voters, m.Replica)
			}
		}
		own[i].Leads = r.Leads && reports.HasQuorum(voters, up)
	}
	v.fill(conf, reports, up)
	return v, nil
}

// localStatus is a member's status in a local view, where only the poll is current.
func localStatus(m controller.Member, responded bool) string {
	switch {
	case !responded:
		return "unreachable"
	case m.AdminState != controller.Serving:
		return "draining"
	}
	return "alive"
}
