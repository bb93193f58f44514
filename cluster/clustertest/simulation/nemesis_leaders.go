package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/internal/raftgroup"
)

// groups returns the running replicas of a random Raft group, in random order. The group may be the controller.
func (c *Cluster) groups(rng *rand.Rand) (out []*raftgroup.Group) {
	which := uint32(rng.IntN(len(c.Table()) + 1))
	for _, i := range c.Running() {
		if p := c.process(i); p != nil {
			if g := p.node.Replicas.Group(which); g != nil {
				out = append(out, g)
			}
		}
	}
	rng.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

// transfer transfers a leadership to another running voter.
func (c *Cluster) transfer(rng *rand.Rand) string {
	all := c.groups(rng)
	for _, g := range all {
		if !g.Leads() {
			continue
		}
		conf, err := g.Configuration()
		if err != nil {
			return ""
		}

		for _, to := range all {
			if s, in := conf.Has(to.Replica()); in && s.Voter && to != g {
				err := g.TransferTo(to.Replica())
				return fmt.Sprintf("%s to %s: %v", g.Name(), to.Replica(), err)
			}
		}
	}
	return ""
}

// election makes a follower campaign against a healthy leader.
func (c *Cluster) election(rng *rand.Rand) string {
	for _, g := range c.groups(rng) {
		if !g.Leads() && g.Campaign(g.Term(), g.Leader()) {
			return fmt.Sprintf("%s, %s", g.Name(), g.Replica())
		}
	}
	return ""
}

// holder returns the node that runs a replica, or -1 if that node has stopped.
func (c *Cluster) holder(g *raftgroup.Group) int {
	return slices.IndexFunc(c.nodes, func(sn *simNode) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return sn.node != nil && sn.node.ID() == g.Replica().Node
	})
}

// twoLeaders creates a leader that does not know that it was deposed. It holds the messages to a leader while a
// follower is elected. The old leader then receives the outdated responses of its followers before any message from
// its successor, and must not conclude from them that it still leads.
func (c *Cluster) twoLeaders(rng *rand.Rand) string {
	all := c.groups(rng)
	lead := slices.IndexFunc(all, (*raftgroup.Group).Leads)
	if lead < 0 || len(all) < 3 {
		return ""
	}

	old := all[lead]
	others := slices.Delete(slices.Clone(all), lead, lead+1)
	leader := c.holder(old)
	if leader < 0 {
		return ""
	}

	hold := func(i int, on bool) {
		if from := c.holder(others[i]); from >= 0 {
			c.net.hold(c.nodes[from].name, c.nodes[leader].name, on)
		}
	}
	for i := range others {
		hold(i, true)
	}

	time.Sleep(Span(rng, 0, 300*time.Millisecond))
	campaigned := others[0].Campaign(others[0].Term(), old.Replica())
	time.Sleep(Span(rng, 20*time.Millisecond, time.Second))

	// The successor is others[0], so its messages are released last.
	for i := len(others) - 1; i >= 0; i-- {
		hold(i, false)
		time.Sleep(Span(rng, 0, 300*time.Millisecond))
	}
	return fmt.Sprintf("%s, %s against %s: %t", old.Name(), others[0].Replica(), old.Replica(), campaigned)
}

// lagCatalog creates partition leaders with an outdated catalog. It holds the messages from the controller's leader to
// another node, and makes that node campaign for all of its partitions.
func (c *Cluster) lagCatalog(rng *rand.Rand) string {
	lead, late := -1, -1
	for _, i := range c.SomeNodes(rng) {
		if p := c.process(i); p != nil && !p.node.Meta.Raft().Leads() {
			late = i
		}
	}
	for _, i := range c.Running() {
		if p := c.process(i); p != nil && p.node.Meta.Raft().Leads() {
			lead = i
		}
	}
	p := c.process(max(late, 0))
	if lead < 0 || late < 0 || p == nil {
		return ""
	}

	from, to := c.nodes[lead].name, c.nodes[late].name
	c.net.hold(from, to, true)
	time.Sleep(Span(rng, 0, 5*time.Second))

	moved := 0
	for _, r := range p.node.Replicas.All() {
		if r.Raft().Campaign(r.Raft().Term(), r.Raft().Leader()) {
			moved++
		}
	}

	time.Sleep(Span(rng, 0, 2*time.Second))
	c.net.hold(from, to, false)
	return fmt.Sprintf("%s receives nothing from %s and campaigns for %d partitions", to, from, moved)
}

// snapshot makes a replica take a snapshot, which its next restart restores.
func (c *Cluster) snapshot(rng *rand.Rand) string {
	for _, g := range c.groups(rng) {
		if g.Snapshot() == nil {
			return fmt.Sprintf("%s, %s", g.Name(), g.Replica())
		}
	}
	return ""
}
