package simulation

import (
	"context"
	"slices"
	"time"

	"cairn/cluster"
	"cairn/cluster/delay"
	"cairn/cluster/internal/raftgroup"
	"cairn/fsm"
)

// readinessInterval is short, because a replay takes little virtual time.
const readinessInterval = 20 * time.Millisecond

// storedReplica identifies a replica's data across restarts.
type storedReplica struct {
	partition fsm.PartitionID
	name      fsm.Replica
}

// checkReadiness checks invariant 6 until ctx ends. It skips a node of which an image was taken, because that image has
// a shorter log under the same name.
func (c *monitor) checkReadiness(ctx context.Context) {
	highest := map[storedReplica]uint64{} // the index that each replica has applied in any process
	for delay.Sleep(ctx, readinessInterval) {
		for _, n := range c.nodesWithoutImage() {
			for _, r := range n.Replicas.All() {
				g := r.Raft()
				key := storedReplica{r.ID(), g.Replica()}
				if isReadyBefore(n, g, highest[key]) && n.Replicas.Get(r.ID()) == r {
					c.t.Errorf("%s is ready, but has applied %d entries of %s, and %d before its restart",
						n.Config.Name, g.Applied(), g.Name(), highest[key])
				}
				highest[key] = max(highest[key], g.Applied())
			}
		}
	}
}

func (c *monitor) nodesWithoutImage() (nodes []*Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, sn := range c.nodes {
		if sn.node != nil && (sn.machine == nil || sn.oldImages.Load() == 0) {
			nodes = append(nodes, sn.node)
		}
	}
	return nodes
}

// isReadyBefore reports whether a node is ready while its replica g knows a leader and has not applied index.
func isReadyBefore(n *Node, g *raftgroup.Group, index uint64) bool {
	term := g.Term()
	isBehind := func() bool { return g.Applied() < index && !g.Leader().IsZero() && g.Term() == term }
	fails := func(c cluster.Check) bool { return !c.OK }

	// The replica runs on during the checks, so it must be behind both before and after them.
	return isBehind() && !slices.ContainsFunc(n.Ready(), fails) && isBehind()
}
