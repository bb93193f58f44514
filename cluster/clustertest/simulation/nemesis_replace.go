package simulation

import (
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster"
)

// simSecret is the shared secret with which nodes admit each other.
const simSecret = "0123456789abcdef0123456789abcdef"

// loseDisk kills a node and starts it with an empty disk, under its name and at its address. It does so only in a
// healthy cluster, because a group cannot survive the loss of two disks. It spares the first node, through which the
// other nodes join.
func (c *Cluster) loseDisk(rng *rand.Rand) string {
	up := c.Running()
	if len(up) < 3 || !c.IsHealthy() {
		return ""
	}
	i := up[1+rng.IntN(len(up)-1)]
	p := c.process(i)
	if p == nil || !hasThreeVoters(p.node) {
		return ""
	}

	c.kill(rng, []int{i}, rng.IntN(2) == 0)
	c.ReplaceDisk(i)
	c.linger(rng, 0, 15*time.Second)
	if !c.Start(i) {
		return fmt.Sprintf("node %d, which has not been admitted yet", i)
	}

	// The node must return to the same cluster, and with a new id: it has lost the votes and entries of the old id.
	if n := c.NodeAt(i); n != nil && (n.Cluster() != p.node.Cluster() || n.ID() == p.node.ID()) {
		c.t.Errorf("node %s of cluster %s returned as node %s of cluster %s",
			p.node.ID(), p.node.Cluster(), n.ID(), n.Cluster())
	}
	return fmt.Sprint("node ", i)
}

// hasThreeVoters reports whether the controller group tolerates the loss of a node.
func hasThreeVoters(n *Node) bool {
	conf, err := n.Meta.Raft().Configuration()
	voters := 0
	for _, s := range conf.Servers {
		if s.Voter {
			voters++
		}
	}
	return err == nil && conf.Committed && voters >= 3
}

// useSecret lets a node admit other nodes by the shared secret. A node that has lost its disk starts as in a
// deployment that gives all nodes the same configuration: it lists every peer, and would bootstrap if it found no
// cluster.
func (c *Cluster) useSecret(sn *simNode, conf *cluster.Config) {
	conf.Secret = simSecret
	if sn.replaced {
		conf.BootstrapExpect, conf.Join = 3, nil
		for _, peer := range c.nodes {
			conf.Join = append(conf.Join, peer.name)
		}
	}
}
