package cluster

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"cairn/cluster/placement"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

const (
	reconcileEvery   = 500 * time.Millisecond
	aliveFor         = 3 * time.Second  // a follower that answered so recently is alive
	steadyFor        = 4 * time.Second  // leadership goes to a follower that has answered for so long
	closeBehind      = 64               // entries behind the leader that count as caught up, of a log that has begun
	paceFor          = time.Second      // who had all that was committed so shortly ago keeps pace
	transferPause    = 10 * time.Second // before a group is handed over a second time; doubles
	maxTransferPause = 10 * time.Minute
	transferGap      = 100 * time.Millisecond // between any two hand-overs of this node
)

// reconcile brings every group that this node leads closer to what is wished,
// one step at a time. What was done is never remembered: each round looks at the
// committed configuration and plans again.
func (n *Node) reconcile() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(reconcileEvery):
		}
		if n.stopping.Load() {
			continue
		}
		st := n.meta.State()
		if !st.Bootstrapped() {
			continue
		}
		var round sync.WaitGroup
		round.Go(func() { n.stepController(st) })
		for _, row := range st.Partitions() {
			if !n.meta.Synced() {
				break // the table may be of long ago, and wish for replicas that are no more
			}
			if r := n.replicas.get(row.ID); r != nil && r.group.Leads() && row.Bootstrapped {
				round.Go(func() { r.stepTowards(row) })
			}
		}
		round.Wait()
	}
}

// stepTowards takes steps as long as each of them changes something.
func (r *replica) stepTowards(row controller.Partition) {
	want := make([]placement.DesiredReplica, len(row.Target))
	for i, t := range row.Target {
		want[i] = placement.DesiredReplica{Replica: t.Replica, Voter: t.Voter}
	}
	for r.node.step(r.group, want, row.Preferred) {
	}
}

// stepController keeps everybody in the controller group, the right number of
// them as voters, and hands over if this node is not to lead.
func (n *Node) stepController(st *controller.State) {
	g := n.meta.Raft()
	if !g.Leads() {
		return
	}
	for {
		conf, err := g.Configuration()
		if err != nil {
			return
		}
		votes := func(r fsm.Replica) bool { s, ok := conf.Has(r); return ok && s.Voter }
		nodes := controllerNodes(st, n.watcher.unfit())
		want := placement.DesiredControllerMembers(nodes, votes)
		if !n.step(g, want, placement.ControllerPreferred(nodes, votes, g.Replica())) {
			return
		}
	}
}

// controllerNodes are the members as ControllerWant sees them.
func controllerNodes(st *controller.State, unfit map[fsm.NodeID]bool) []placement.ControllerNode {
	var nodes []placement.ControllerNode
	for _, m := range st.Members() {
		if m.State == controller.Left {
			continue
		}
		nodes = append(nodes, placement.ControllerNode{
			Replica: fsm.Replica{Node: m.ID, Incarnation: m.Incarnation}, Zone: m.Zone, Joined: m.Joined,
			Alive: m.State == controller.Alive, Unfit: unfit[m.ID], Draining: m.AdminState == controller.Draining, Leaving: m.AdminState == controller.Leaving,
		})
	}
	return nodes
}

// step plans and takes one step of a group led here. It reports whether it
// changed the configuration, in which case there may be another one to take.
func (n *Node) step(g *raftgroup.Group, want []placement.DesiredReplica, preferred fsm.NodeID) bool {
	s, view, err := n.nextStep(g, want, preferred)
	if err == nil && s.Action == placement.Transfer {
		if n.fitness(s.Replica.Node, rpc.PingTimeout) < needed(g, want) || !n.awaitTransfer(g.ID(), s.Replica.Node) {
			return false
		}
		s, view, err = n.nextStep(g, want, preferred) // the wait was long enough for it to be otherwise
	}
	if err == nil && s.Action == placement.Promote && n.fitness(s.Replica.Node, aliveFor) == absent {
		return false // it answered a moment ago, and a second voter is needed for each entry from its promotion on
	}
	if err != nil || n.stopping.Load() || n.ctx.Err() != nil {
		return false
	}
	switch s.Action {
	case placement.AddNonvoter:
		err = g.AddNonvoter(s.Replica, view.ConfigIndex)
	case placement.Promote:
		err = g.AddVoter(s.Replica, view.ConfigIndex)
	case placement.Demote:
		err = g.Demote(s.Replica, view.ConfigIndex)
	case placement.Remove:
		err = g.Remove(s.Replica, view.ConfigIndex)
	case placement.Transfer:
		err = g.TransferTo(s.Replica)
	default:
		return false
	}
	if err != nil {
		n.log.Warn("a step of reconciliation failed; planning again", "group", g.Name(), "step", s.Action, "replica", s.Replica, "err", err)
		return false
	}
	n.log.Info("reconciled", "group", g.Name(), "step", s.Action, "replica", s.Replica, "why", s.Reason)
	return s.Action != placement.Transfer
}

// needed is how fit who takes over must be: a leader that is to go, or to vote no more,
// cannot choose.
func needed(g *raftgroup.Group, want []placement.DesiredReplica) fitness {
	for _, w := range want {
		if w.Replica == g.Replica() && w.Voter {
			return fit
		}
	}
	return unfit
}

// nextStep looks at a group led here and plans one step.
func (n *Node) nextStep(g *raftgroup.Group, want []placement.DesiredReplica, preferred fsm.NodeID) (placement.Step, placement.Group, error) {
	view, err := observe(g, want, preferred, time.Now())
	if err != nil {
		return placement.Step{}, view, err
	}
	for i := range view.Members {
		m := &view.Members[i]
		row, _ := n.meta.State().Member(m.Replica.Node)
		m.Leaving = row.AdminState == controller.Leaving
	}
	return placement.Next(view), view, nil
}

// handed remembers the hand-overs of one group.
type handed struct {
	to    fsm.NodeID
	at    time.Time
	pause time.Duration // until the next to the same node
}

// awaitTransfer spaces hand-overs, so that this node's partitions do not all
// pause at once: it waits for this one's turn, and refuses if that is not within
// a round. And a group that came back is given to the same node again only after
// a pause that doubles, for whoever could not keep it may be ill.
func (n *Node) awaitTransfer(g uint32, to fsm.NodeID) bool {
	wait, ok := n.reserveTransfer(g, to, time.Now())
	if !ok {
		return false
	}
	select {
	case <-time.After(wait):
		return true
	case <-n.ctx.Done():
		return false
	}
}

func (n *Node) reserveTransfer(g uint32, to fsm.NodeID, now time.Time) (wait time.Duration, ok bool) {
	n.handMu.Lock()
	defer n.handMu.Unlock()
	last := n.handed[g]
	turn := n.handedAny.Add(transferGap)
	if turn.Before(now) {
		turn = now
	}
	if turn.Sub(now) > reconcileEvery || last.to == to && now.Sub(last.at) < last.pause {
		return 0, false
	}
	pause := min(max(transferPause, 2*last.pause), maxTransferPause)
	if last.to != to || now.Sub(last.at) > 2*maxTransferPause {
		pause = transferPause
	}
	n.handedAny, n.handed[g] = turn, handed{to, turn, pause}
	return turn.Sub(now), true
}

// observe is what the leader of a group knows of it, for placement.Next.
func observe(g *raftgroup.Group, want []placement.DesiredReplica, preferred fsm.NodeID, now time.Time) (placement.Group, error) {
	conf, err := g.Configuration()
	if err != nil {
		return placement.Group{}, err
	}
	v := placement.Group{
		Self: g.Replica(), ConfigIndex: conf.Index, Committed: conf.Committed, Desired: want, Preferred: preferred,
		KeepLiveVoters: g.ID() != rpc.ControllerGroup,
	}
	last := g.Last()
	for _, s := range conf.Servers {
		m := placement.Member{Replica: s.Replica, Voter: s.Voter, Alive: true, Stable: true, CaughtUp: true, Match: last}
		if s.Replica != g.Replica() {
			peer := g.Peer(s.Replica)
			m.Match = peer.Match
			m.Alive = now.Sub(peer.LastResponse) < aliveFor
			m.Stable = m.Alive && now.Sub(peer.ResponsiveSince) >= steadyFor
			// A replica that has nothing yet is never close, however short the log is.
			m.CaughtUp = m.Alive && peer.Match > 0 && peer.Match+closeBehind >= last
			m.KeepsPace = m.Alive && peer.Match > 0 && now.Sub(peer.CaughtUpAt) < paceFor
		}
		v.Members = append(v.Members, m)
	}
	return v, nil
}

// serveConfig answers with the group's committed configuration, as its leader of now: who
// asks may delete data for it.
func (r *replica) serveConfig(ctx context.Context) ([]byte, error) {
	term := r.group.Term() // before it is confirmed: it may end right after that
	if err := r.queue.Read(ctx); err != nil {
		return nil, err
	}
	conf, err := r.group.Configuration()
	if err != nil {
		return nil, err
	}
	conf.Term = term
	return json.Marshal(conf)
}

// groupConfig asks a partition's leader for its configuration.
func (n *Node) groupConfig(ctx context.Context, p fsm.PartitionID) (raftgroup.Configuration, error) {
	var conf raftgroup.Configuration
	take := func(raw []byte) error { return json.Unmarshal(raw, &conf) }
	err := n.router.Route(ctx, rpc.GroupOf(p), rpc.Call{
		Method: rpc.IDConfig,
		Local: func(ctx context.Context) error {
			r := n.serving(p)
			if r == nil {
				return fsm.NotLeaderError("")
			}
			raw, err := r.serveConfig(ctx)
			if err != nil {
				return err
			}
			return take(raw)
		},
		Decode: take,
	})
	return conf, err
}
