//go:build full

package simulation

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"cairn/cluster"
)

// replaceDisk kills a node and starts it with an empty disk, under its name and at its address. It
// requires full replication, because a group cannot survive the loss of two disks. The first node
// is spared, since the others join through it.
func (w *faultWorld) replaceDisk(rng *rand.Rand) string {
	up := w.running()
	if len(up) < 3 || !w.isHealthy() {
		return ""
	}
	i := up[1+rng.IntN(len(up)-1)]
	l := w.alive(i)
	if l == nil || !hasThreeVoters(l.node) {
		return ""
	}
	w.die(rng, []int{i}, rng.IntN(2) == 0)
	sn := w.nodes[i]
	sn.data, sn.replaced = filepath.Join(w.root, fmt.Sprintf("%s.%d", sn.name, l.number)), true
	w.linger(rng, 0, 15*time.Second)
	if !w.start(i) {
		return fmt.Sprintf("node %d, which has not been admitted yet", i)
	}
	if n := w.nodeAt(i); n != nil && (n.Cluster() != l.node.Cluster() || n.ID() == l.node.ID()) {
		w.t.Errorf("node %s of cluster %s returned as node %s of cluster %s",
			l.node.ID(), l.node.Cluster(), n.ID(), n.Cluster())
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

// useSecret lets every node admit others by the shared secret. One that has lost its disk starts
// as in a deployment with one configuration for all.
func (w *faultWorld) useSecret(sn *simNode, c *cluster.Config) {
	c.Secret = simSecret
	if sn.replaced {
		c.BootstrapExpect, c.Join = 3, nil
		for _, peer := range w.nodes {
			c.Join = append(c.Join, peer.name)
		}
	}
}
