package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// A group whose leader is gone elects another by itself after an election
// timeout. Three things make it faster. A process that ended resets its
// connections, and its port refuses new ones: followers that see both stand for
// election at once. If a node falls silent, the controller's leader nominates a
// follower in each group that it led, see watcher.nominate. If the silent node is
// the controller's leader, the controller's other voters do so, see monitorController.

const (
	helloTries = 3
	helloPause = 60 * time.Millisecond // more than the link's first pause between dials
	// firstStands is when the first of a group's followers stands, and others
	// follow one by one standGap later, unless there is a leader by then.
	firstStands = 20 * time.Millisecond
	standGap    = 250 * time.Millisecond
)

// failover looks after nodes that hung up.
type failover struct {
	node *Node

	mu      sync.Mutex
	ready   bool // the node's groups are open; before that there is nothing to look after
	looking map[fsm.NodeID]bool
}

func newFailover(n *Node) *failover { return &failover{node: n, looking: map[fsm.NodeID]bool{}} }

// begin is called once the node's groups are open. Connections end before that
// too: the controller's group dials others while it opens.
func (f *failover) begin() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ready = true
}

// hungUp is told that a connection with a node ended.
func (f *failover) hungUp(id fsm.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.ready || f.looking[id] || f.node.stopping.Load() || f.node.ctx.Err() != nil {
		return
	}
	f.looking[id] = true
	f.node.goes(func() {
		f.look(id)
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.looking, id)
	})
}

// look stands for election in the groups that a node led, if its port refuses.
func (f *failover) look(id fsm.NodeID) {
	led := f.ledBy(id)
	if len(led) == 0 || !f.refuses(id) {
		return
	}
	var all sync.WaitGroup
	for _, g := range led {
		all.Go(func() { f.stand(g, id) })
	}
	all.Wait()
}

// ledBy returns the groups here that follow a leader on a node.
func (f *failover) ledBy(id fsm.NodeID) (led []*raftgroup.Group) {
	for _, g := range f.node.groups() {
		if g.Leader().Node == id {
			led = append(led, g)
		}
	}
	return led
}

// refuses reports whether nobody listens any more where a node did. Silence
// proves nothing: that is the failure detector's business.
func (f *failover) refuses(id fsm.NodeID) bool {
	for range helloTries {
		err := f.node.router.Ping(f.node.ctx, id)
		switch {
		case err == nil:
			return false
		case errors.Is(err, syscall.ECONNREFUSED):
			return true
		}
		select {
		case <-f.node.ctx.Done():
			return false
		case <-time.After(helloPause):
		}
	}
	return false
}

// stand has this node's replica stand for election when its turn comes.
func (f *failover) stand(g *raftgroup.Group, gone fsm.NodeID) {
	leader, term := g.Leader(), g.Term()
	conf, err := g.Configuration()
	if err != nil || leader.Node != gone {
		return
	}
	voters := make([]string, 0, len(conf.Servers))
	for _, s := range conf.Servers {
		if s.Voter && s.Replica != leader {
			voters = append(voters, s.Replica.String())
		}
	}
	slices.Sort(voters)
	turn := slices.Index(voters, g.Replica().String())
	if turn < 0 {
		return
	}
	select {
	case <-f.node.ctx.Done():
		return
	case <-time.After(firstStands + time.Duration(turn)*standGap):
	}
	if g.Term() != term { // another stands: who stands now deposes it just after it won
		select {
		case <-f.node.ctx.Done():
			return
		case <-time.After(standGap):
		}
	}
	if g.Campaign(term, leader) {
		f.node.log.Info("the leader's node is gone: standing for election", "group", g.Name(), "term", term, "leader", leader)
	}
}

// reachesFor is how lately a leader was heard that still reaches this node: less than the
// silence that makes a node suspect.
const reachesFor = time.Second

// monitorController detects a silent controller leader, which the watcher cannot do because it
// runs on that node. Raft's own timers would take up to three heartbeat timeouts.
func (f *failover) monitorController() {
	n, g := f.node, f.node.meta.Raft()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(heartbeat.DefaultInterval / watchesPerBeat):
		}
		if leader := g.Leader(); !leader.IsZero() && g.SinceLeaderContact() >= f.probeAfter() && !n.stopping.Load() {
			f.replaceController(leader.Node)
		}
	}
}

// probeAfter is the silence, two heartbeat intervals, after which the controller's leader is
// probed. With the probe's rpc.PingTimeout it equals the silence that makes any other node suspect.
func (f *failover) probeAfter() time.Duration { return f.node.conf.Timing.Heartbeat / 2 }

// replaceController nominates successors in all groups led by the controller's leader, if that node
// does not respond and a majority of the controller's voters have lost contact with it. Nomination
// bypasses Raft's pre-vote, so without the majority one broken link would depose a healthy leader.
func (f *failover) replaceController(silent fsm.NodeID) {
	n, g := f.node, f.node.meta.Raft()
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
	agree, voters := heartbeat.CountVoters(conf, peers, func(p heartbeat.PeerStatus) bool { return p.Silence >= f.probeAfter() })
	if 2*agree <= voters || g.SinceLeaderContact() < f.probeAfter() {
		return
	}
	best := candidates{}
	for _, p := range peers {
		best.consider(rpc.ControllerGroup, p.Controller, silent)
		for _, r := range p.Message.Replicas {
			best.consider(rpc.GroupOf(r.Partition), r, silent)
		}
	}
	n.nominate(silent, best)
}

// candidates holds, by group, the replica that should replace a silent leader.
type candidates map[uint32]heartbeat.Replica

// consider keeps r if it is a voter that follows the silent node and has the longest log so far.
func (c candidates) consider(g uint32, r heartbeat.Replica, silent fsm.NodeID) {
	if b, ok := c[g]; r.Voter && r.Leader.Node == silent &&
		(!ok || cmp.Or(cmp.Compare(r.Term, b.Term), cmp.Compare(r.Last, b.Last), -cmp.Compare(r.Replica.Node, b.Replica.Node)) > 0) {
		c[g] = r
	}
}

// nominate asks each candidate to campaign.
func (n *Node) nominate(silent fsm.NodeID, best candidates) {
	ctx, cancel := context.WithTimeout(n.ctx, heartbeat.DefaultInterval/watchesPerBeat)
	defer cancel()
	var all sync.WaitGroup
	for g, r := range best {
		var m wire.Writer
		m.Uvarint(r.Term)
		m.String(r.Leader.String())
		all.Go(func() {
			if r.Replica.Node == n.id.Node {
				_ = n.serveNominate(g, m.B)
				return
			}
			// One that is lost leaves the group to its own election timeout.
			_, _ = n.link.Call(ctx, r.Replica.Node, uint8(rpc.IDNominate), g, m.B)
		})
	}
	all.Wait()
	if len(best) > 0 {
		n.log.Warn("a node is silent: other nodes stand for election in its groups", "member", silent, "groups", len(best))
	}
}

// serveNominate handles a request to campaign, see nominate.
func (n *Node) serveNominate(id uint32, body []byte) error {
	r := wire.NewReader(body)
	term, name := r.Uvarint(), r.String(maxReplicaName)
	if err := r.Done(); err != nil {
		return err
	}
	leader, err := fsm.ParseReplica(name)
	if err != nil {
		return err
	}
	g := n.localGroup(id)
	switch {
	case g == nil:
		return nil
	case leader == g.Replica(): // a follower passes it on
		if g.Leads() && g.Term() == term {
			n.reports.shun(time.Now(), "the controller's leader does not hear this node")
		}
		return nil
	case g.Leader() == leader && time.Since(g.LastContact()) < reachesFor:
		// It lives and is only cut off. While people play it always has an entry that is on
		// its way: it would be deposed and elected again for ever. So it is to hand over.
		ctx, cancel := context.WithTimeout(n.ctx, rpc.PingTimeout)
		defer cancel()
		if _, err := n.link.Call(ctx, leader.Node, uint8(rpc.IDNominate), id, body); err == nil {
			return nil
		}
	}
	if g.Campaign(term, leader) {
		n.log.Info("the leader's node is silent: standing for election", "group", g.Name(), "term", term, "leader", leader)
	}
	return nil
}

// maxReplicaName is the length of the longest name of a replica.
const maxReplicaName = 128
