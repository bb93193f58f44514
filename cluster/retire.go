package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/placement"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
)

// Retire hands leaderships over and takes none any more; requests are still brought
// to those who lead. It may be called again, for what was elected here since.
func (n *Node) Retire() {
	n.stopping.Store(true)
	n.handOver(handoverTimeout)
}

// handoverTimeout bounds how long a stopping node waits for its leaderships to
// go elsewhere. What does not go is elected away, which takes a few seconds.
const handoverTimeout = 5 * time.Second

// handOver gives every leadership of this node to a follower that is caught up and may
// lead. It takes rounds: a follower may need a moment to catch up, and another node
// that stops may have handed something to this one before it knew.
func (n *Node) handOver(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(n.ctx, timeout)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for attempt := 0; n.handOverRound() && rpc.Backoff(ctx, attempt); attempt++ {
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
		n.log.Warn("handing leaderships over took too long; the others will elect")
	}
}

// handOverRound reports whether another round is worth it.
func (n *Node) handOverRound() bool {
	var led []*raftgroup.Group
	views := map[*raftgroup.Group]placement.Group{}
	ask := map[fsm.NodeID]bool{}
	for _, g := range n.groups() {
		if !g.Leads() {
			continue
		}
		v, err := observe(g, nil, "", time.Now())
		if err != nil {
			continue
		}
		led, views[g] = append(led, g), v
		for _, m := range v.Members {
			ask[m.Replica.Node] = m.Replica.Node != n.id.Node
		}
	}
	able := n.census(ask)
	again := make([]bool, len(led))
	var all sync.WaitGroup
	for i, g := range led {
		all.Go(func() { again[i] = n.handOverGroup(g, views[g], able) })
	}
	all.Wait()
	return slices.Contains(again, true)
}

// census asks the nodes that are true, at once.
func (n *Node) census(ask map[fsm.NodeID]bool) map[fsm.NodeID]fitness {
	var mu sync.Mutex
	var all sync.WaitGroup
	able := map[fsm.NodeID]fitness{}
	for id, other := range ask {
		if !other {
			continue
		}
		all.Go(func() {
			f := n.fitness(id, rpc.PingTimeout)
			mu.Lock()
			defer mu.Unlock()
			able[id] = f
		})
	}
	all.Wait()
	return able
}

// handOverGroup reports whether there is anybody who can take the group, now or soon. A
// node that stops gives it to one that is not fit rather than to nobody.
func (n *Node) handOverGroup(g *raftgroup.Group, v placement.Group, able map[fsm.NodeID]fitness) (hope bool) {
	best, found := placement.Member{}, false
	for i := range v.Members {
		m := v.Members[(i+int(g.ID()))%len(v.Members)] // not all to the same node
		can := able[m.Replica.Node]
		if !m.Voter || !m.Alive || can == absent || can == unfit && !n.stopping.Load() {
			continue
		}
		hope = true
		if m.CaughtUp && (!found || can > able[best.Replica.Node]) {
			best, found = m, true
		}
	}
	if !found {
		return hope
	}
	if err := g.TransferTo(best.Replica); err != nil {
		n.log.Warn("handing a leadership over failed", "group", g.Name(), "to", best.Replica, "err", err)
	}
	return true
}
