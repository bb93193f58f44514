package admin

import (
	"context"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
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
	// ViewTimeout is how long StaleView waits for the controller before it checks for a quorum.
	ViewTimeout = time.Second
	// electionTimeout is how much longer it waits if there is one.
	electionTimeout = 6 * time.Second
)

// StaleView returns View if the controller's leader responds, and a local view otherwise: after
// at most 1.5 s if the controller's quorum is unreachable from this node, and 8 s if not. It
// returns Unavailable if ctx ends first, or if the node has not synced since it started.
func (s *Service) StaleView(ctx context.Context) (v *View, err error) {
	// The second, longer attempt is made only if a quorum responds, and so an election is likely to end soon.
	for _, timeout := range []time.Duration{ViewTimeout, electionTimeout} {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		v, err = s.View(attempt)
		cancel()
		if err == nil {
			return v, nil
		}
		if v, err = s.localView(ctx); err != nil || v.Local.QuorumLost() {
			break
		}
	}

	if err == nil && !s.meta.Synced() {
		return nil, fsm.Errorf(fsm.Unavailable, "this node has not loaded the cluster's state since it started: %s",
			s.meta.DescribeOutage())
	}
	return v, err
}

// localView builds a view without the controller's leader, from the members that respond to a poll.
func (s *Service) localView(ctx context.Context) (*View, error) {
	poll, cancel := context.WithTimeout(ctx, rpc.PingTimeout)
	defer cancel()
	peers := s.poller.Poll(poll)
	if ctx.Err() != nil { // a poll that was cut short says nothing about the peers
		return nil, fsm.Errorf(fsm.Unavailable, "the controller did not respond in time")
	}
	conf, err := s.meta.Raft().Configuration()
	if err != nil {
		return nil, err
	}

	v := &View{
		State: s.meta.State(),
		Local: &LocalView{Node: s.router.Self(), Silence: s.meta.Raft().SinceLeaderContact()},
	}
	v.Local.Reachable, v.Local.Voters = heartbeat.CountVoters(conf, peers,
		func(heartbeat.PeerStatus) bool { return true })

	table := heartbeat.Table{}
	up := map[fsm.NodeID]bool{}
	for id, p := range peers {
		table[id] = heartbeat.Received{Message: p.Message}
		up[id] = true
	}

	// A leader that has lost its quorum steps down only when its lease ends. Until then, the view would show
	// its partition as working.
	own := table[s.router.Self()].Message.Replicas
	for i, r := range own {
		var voters []fsm.Replica
		for _, m := range r.Members {
			if m.Voter {
				voters = append(voters, m.Replica)
			}
		}
		own[i].Leads = r.Leads && table.HasQuorum(voters, up)
	}

	v.fill(conf, table, up)
	s.diagnose(v, table)
	return v, nil
}

// localStatus is a member's status in a local view, where only the poll is current.
func localStatus(m table.Member, responded bool) string {
	switch {
	case !responded:
		return StatusUnreachable
	case m.AdminState != table.Serving:
		return StatusDraining
	}
	return StatusAlive
}
