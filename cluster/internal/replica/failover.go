package replica

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// Raft replaces a failed leader after an election timeout. Two mechanisms are faster. When a process
// exits, its connections are reset and its port refuses new ones; followers that see both campaign at
// once. When a node falls silent, a node that detects this nominates a follower in each group.

const (
	probeAttempts = 3
	probeInterval = 60 * time.Millisecond // longer than the transport's first redial delay
	// The first follower campaigns after campaignDelay, and the others at intervals of campaignGap.
	campaignDelay = 20 * time.Millisecond
	campaignGap   = 250 * time.Millisecond
	rankTimeout   = campaignGap / 2

	nominateTimeout = heartbeat.DefaultInterval / 2
	// RecentContact is how recently a leader must have been heard to count as alive. It is shorter
	// than the silence that makes a node suspect.
	RecentContact = time.Second
)

// Start enables Disconnected. It is called once all groups are open; connections can end earlier,
// because the controller dials its peers while it opens.
func (l *Leadership) Start() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.started = true
}

// Disconnected reports the end of a connection to or from a node. If the node's process has exited,
// this node campaigns in the groups that it led. Disconnected does not block.
func (l *Leadership) Disconnected(node fsm.NodeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.started || l.probing[node] || l.Draining() || l.ctx.Err() != nil {
		return
	}
	l.probing[node] = true
	l.tasks.Go(func() {
		l.replaceIfExited(node)
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.probing, node)
	})
}

func (l *Leadership) replaceIfExited(node fsm.NodeID) {
	led := slices.DeleteFunc(l.set.Groups(), func(g *raftgroup.Group) bool { return g.Leader().Node != node })
	if len(led) == 0 || !l.refusesConnections(node) {
		return
	}
	var wg sync.WaitGroup
	for _, g := range led {
		wg.Go(func() { l.campaignInTurn(g, node) })
	}
	wg.Wait()
}

// refusesConnections reports whether a node's port is closed. A timeout proves nothing, and is left
// to the failure detector.
func (l *Leadership) refusesConnections(node fsm.NodeID) bool {
	for range probeAttempts {
		err := l.router.Ping(l.ctx, node)
		if transport.IsRefused(err) {
			return true
		}
		if err == nil || !delay.Sleep(l.ctx, probeInterval) {
			return false
		}
	}
	return false
}

// campaignInTurn campaigns after a delay that depends on the replica's rank among the voters, to
// avoid split votes.
func (l *Leadership) campaignInTurn(g *raftgroup.Group, exited fsm.NodeID) {
	leader := g.Leader()
	term := g.Term()
	conf, err := g.Configuration()
	if err != nil || leader.Node != exited {
		return
	}
	if self, _ := conf.Has(g.Replica()); !self.Voter || !delay.Sleep(l.ctx, campaignDelay) {
		return
	}
	start := time.Now()
	if turn := time.Duration(rank(g, conf, leader)) * campaignGap; !delay.Sleep(l.ctx, turn-time.Since(start)) {
		return
	}
	// If another voter is campaigning, doing so now would depose it just after it has won.
	if g.Term() != term && !delay.Sleep(l.ctx, campaignGap) {
		return
	}
	if g.Campaign(term, leader) {
		l.log.Info("the leader's process has exited; campaigning", "group", g.Name(), "term", term, "leader", leader)
	}
}

// rank returns how many voters should campaign before this one. Longer logs go first, because a
// shorter one cannot win, and under load one follower's log is always shorter. Names break ties, and
// decide if a voter does not respond.
func rank(g *raftgroup.Group, conf raftgroup.Configuration, leader fsm.Replica) int {
	var ahead atomic.Int32
	var wg sync.WaitGroup
	own := g.Last()
	for _, s := range conf.Servers {
		if !s.Voter || s.Replica == leader || s.Replica == g.Replica() {
			continue
		}
		wg.Go(func() {
			last, err := g.LastOf(s.Replica, rankTimeout)
			if err != nil {
				last = own
			}
			if last > own || last == own && s.Replica.String() < g.Replica().String() {
				ahead.Add(1)
			}
		})
	}
	wg.Wait()
	return int(ahead.Load())
}

// Candidates holds, by group ID, the replica that should replace a silent leader.
type Candidates map[uint32]heartbeat.Replica

// Consider keeps r if it is a voter that follows the silent node and has the longest log so far.
func (c Candidates) Consider(group uint32, r heartbeat.Replica, silent fsm.NodeID) {
	if b, ok := c[group]; r.Voter && r.Leader.Node == silent &&
		(!ok || cmp.Or(cmp.Compare(r.Term, b.Term), cmp.Compare(r.Last, b.Last),
			-cmp.Compare(r.Replica.Node, b.Replica.Node)) > 0) {
		c[group] = r
	}
}

// nomination asks a replica to campaign if it still follows Leader in Term.
type nomination struct {
	Term   uint64      `cbor:"1,keyasint,omitempty"`
	Leader fsm.Replica `cbor:"2,keyasint,omitempty"`
}

var nominateMethod = rpc.Method[nomination, struct{}]{ID: rpc.IDNominate}

// Nominate asks each candidate to campaign. If a request is lost, that group falls back to its
// election timeout.
func (l *Leadership) Nominate(ctx context.Context, silent fsm.NodeID, best Candidates) {
	ctx, cancel := context.WithTimeout(ctx, nominateTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for group, r := range best {
		wg.Go(func() {
			n := (nomination{r.Term, r.Leader})
			if r.Replica.Node == l.set.self {
				_, _ = l.serveNominate(ctx, l.set.self, group, n)
			} else {
				_, _ = nominateMethod.Send(ctx, l.router, r.Replica.Node, group, n)
			}
		})
	}
	wg.Wait()
	if len(best) > 0 {
		l.log.Warn("a node is silent; nominated new leaders for its groups", "member", silent, "groups", len(best))
	}
}

func (l *Leadership) serveNominate(
	_ context.Context, _ fsm.NodeID, group uint32, n nomination,
) (none struct{}, _ error) {
	g := l.set.Group(group)
	switch {
	case g == nil:
		return none, nil
	case n.Leader == g.Replica(): // relayed by a follower, see below
		if g.Leads() && g.Term() == n.Term {
			l.Bar("the controller's leader receives no heartbeats from this node")
		}
		return none, nil
	case g.Leader() == n.Leader && time.Since(g.LastContact()) < RecentContact:
		// The leader is alive and only cut off from the controller. Under load it always has the
		// longest log, so it would be deposed and reelected forever. Ask it to transfer instead.
		ctx, cancel := context.WithTimeout(l.ctx, rpc.PingTimeout)
		defer cancel()
		if _, err := nominateMethod.Send(ctx, l.router, n.Leader.Node, group, n); err == nil {
			return none, nil
		}
	}
	if g.Campaign(n.Term, n.Leader) {
		l.log.Info("the leader's node is silent; campaigning", "group", g.Name(), "term", n.Term, "leader", n.Leader)
	}
	return none, nil
}
