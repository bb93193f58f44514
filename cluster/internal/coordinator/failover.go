package coordinator

import (
	"context"
	"time"

	"cairn/cluster/internal/health"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// This file detects silent nodes. The top of failover.go in package replica describes the whole failover.

// monitorNodes runs the failure detector and acts on its findings, until ctx ends. It is idle unless this node leads
// the controller.
//
// A node that has missed a few heartbeats is suspect, and loses its leaderships at once, because an election is cheap.
// After a longer silence, an entry in the controller's log marks the node as down. Only a node that is down can have
// its replicas replaced.
func (c *Coordinator) monitorNodes(ctx context.Context) {
	leaderless := false
	for c.conf.Clock.AwaitTick(ctx, heartbeat.Interval(c.conf.Meta.State())/checksPerHeartbeat) {
		st := c.conf.Meta.State()
		if st.Bootstrapped() && !c.conf.Leadership.Draining() {
			leaderless = c.logLeaderless(leaderless)
		}
		if !c.active(st) {
			c.monitor.reset()
			continue
		}

		result, depose, unreachable := c.monitor.check(st, time.Now())
		if unreachable {
			c.conf.Leadership.Bar(
				"other nodes respond to this node but cannot reach it: check the address and the firewall",
			)
		}
		for _, id := range depose {
			c.depose(ctx, id)
		}

		if len(result.Down) > 0 {
			c.mark("down", result.Down, &table.NodeDown{Now: c.conf.Clock.Time(), Nodes: result.Down})
		}
		if len(result.Up) > 0 {
			c.mark("up", result.Up, &table.NodeUp{Now: c.conf.Clock.Time(), Nodes: result.Up})
		}
	}
}

// logLeaderless returns whether this node has had no contact with a controller leader for LeaderlessTimeout. was is the
// previous result, and a change is logged.
func (c *Coordinator) logLeaderless(was bool) bool {
	leaderless := c.conf.Meta.Raft().SinceLeaderContact() >= heartbeat.LeaderlessTimeout
	switch {
	case leaderless && !was:
		c.conf.Log.Warn("no controller leader is known: check that a majority of its voters is running and reachable")
	case was && !leaderless:
		c.conf.Log.Info("the controller has a leader again")
	}
	return leaderless
}

func (c *Coordinator) mark(state string, nodes []fsm.NodeID, cmd controller.Command) {
	if err := c.commit(cmd); err != nil {
		c.conf.Log.Warn("failed to mark nodes "+state+"; retrying", "nodes", nodes, "err", err)
		return
	}
	c.conf.Log.Warn("heartbeat checks marked nodes "+state, "nodes", nodes)
}

// depose starts an election in each partition that a silent node leads. The candidate is the
// live voter with the longest log.
func (c *Coordinator) depose(ctx context.Context, silent fsm.NodeID) {
	best := replica.Candidates{}
	for id, h := range c.Heartbeats() {
		if s, _ := c.NodeState(id); id == silent || s != health.Alive {
			continue
		}
		for _, r := range h.Message.Replicas {
			best.Consider(rpc.GroupOf(r.Partition), r, silent)
		}
	}
	c.conf.Leadership.Nominate(ctx, silent, best)
}

// checkLeader detects a silent controller leader, and starts elections to replace it. It runs periodically on the
// controller's other voters, because monitorNodes runs on the leader and cannot detect its own node's failure. Raft's
// own timers would take up to three heartbeat timeouts.
//
// If the leader does not respond to a poll, and a majority of the controller's voters have lost contact with it,
// checkLeader nominates successors in all groups that the silent node leads. Nomination bypasses Raft's pre-vote, so
// without the majority one broken link would depose a healthy leader.
func (c *Coordinator) checkLeader(ctx context.Context) {
	// Together with the poll's timeout, this equals the silence that makes any other node suspect.
	threshold := c.conf.RaftHeartbeat/2 + c.conf.Clock.Patience.Extra()
	g := c.conf.Meta.Raft()
	silent := g.Leader().Node
	if silent == "" || g.SinceLeaderContact() < threshold || c.conf.Leadership.Draining() {
		return
	}
	conf, err := g.Configuration()
	if self, _ := conf.Has(g.Replica()); err != nil || !self.Voter {
		return
	}

	// Ask all members for their view, the leader included.
	poll, cancel := context.WithTimeout(ctx, rpc.PingTimeout)
	defer cancel()
	peers := c.conf.Poller.Poll(poll)
	if _, responded := peers[silent]; responded {
		return
	}

	// Wait for the poll's timeout even if the call to the leader failed at once. Several voters poll at about the same
	// time, and they choose the same candidates only if no voter has started an election yet.
	<-poll.Done()
	agree, voters := heartbeat.CountVoters(conf, peers, func(p heartbeat.PeerStatus) bool {
		return p.Silence >= threshold
	})
	majorityAgrees := 2*agree > voters
	leaderIsBack := g.SinceLeaderContact() < threshold
	if !majorityAgrees || leaderIsBack {
		return
	}

	// The heartbeats went to the silent node, so the candidates are chosen from the responses to the poll.
	best := replica.Candidates{}
	for _, p := range peers {
		best.Consider(rpc.ControllerGroup, p.Controller, silent)
		for _, r := range p.Message.Replicas {
			best.Consider(rpc.GroupOf(r.Partition), r, silent)
		}
	}
	c.conf.Leadership.Nominate(ctx, silent, best)
}
