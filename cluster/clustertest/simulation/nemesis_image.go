package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"cairn/fsm/controller/table"
)

// StartOldImage starts a node from an older copy of its data directory, at the worst time. One peer has missed the
// latest writes, and a peer that has them crashes just after the start. If the node voted, it would elect the first
// peer, and those writes would be lost.
//
// The writes are safe only if a running peer knows what the node has acknowledged. This fault therefore begins only in
// a healthy cluster, and keeps other faults from beginning. It returns a description, or "" if it was not possible.
func (c *Cluster) StartOldImage(rng *rand.Rand) string {
	c.exclusive.Store(true)
	defer c.exclusive.Store(false)
	if c.faults.Load() > 1 || !c.toleratesLostDisk() {
		return ""
	}

	up := c.Running()
	rng.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	victim, lagging, witness := up[0], up[1], up[2]

	sn := c.nodes[victim]
	image := fmt.Sprint(sn.data, ".", sn.oldImages.Add(1))
	c.kill(rng, []int{victim}, false)
	if err := os.CopyFS(image, os.DirFS(sn.data)); err != nil {
		c.t.Error(err)
	}
	c.Revive(victim)
	c.awaitDiskTolerance()

	// This is too short for a reassignment, which passes through a configuration that needs both remaining voters.
	c.kill(rng, []int{lagging}, false)
	time.Sleep(4 * time.Second)
	c.kill(rng, []int{victim}, false)
	sn.data = image
	time.Sleep(2 * time.Second) // until the leaders have stepped down, which would otherwise repair the victim's logs

	// The victim's start blocks until the controller has a quorum without it.
	var starting sync.WaitGroup
	starting.Go(func() { c.Revive(victim) })
	time.Sleep(500 * time.Millisecond)
	c.kill(rng, []int{witness}, false)
	c.Revive(lagging)
	time.Sleep(5 * time.Second)
	c.Revive(witness)
	starting.Wait()

	c.awaitDiskTolerance()
	return fmt.Sprintf("node %d, while node %d lags and node %d crashes", victim, lagging, witness)
}

// toleratesLostDisk reports whether every group has all its voters, and no change of the cluster is in progress.
func (c *Cluster) toleratesLostDisk() bool {
	if len(c.Running()) < 3 || !c.IsHealthy() || c.UnfinishedSplit() != "" {
		return false
	}
	for _, i := range c.Running() {
		n := c.NodeAt(i)
		if n == nil || !n.Meta.Synced() || !hasThreeVoters(n) || len(n.Replicas.Damaged()) > 0 ||
			n.Identity.Keys.Load().Public.Phase != table.Complete {
			return false
		}
	}
	return true
}

// awaitDiskTolerance waits until toleratesLostDisk. Unlike Await, it may be called by any goroutine.
func (c *Cluster) awaitDiskTolerance() {
	for begin := time.Now(); !c.toleratesLostDisk(); time.Sleep(500 * time.Millisecond) {
		if time.Since(begin) > HealTime {
			c.t.Errorf("liveness: the cluster has not regained its voters after %v", HealTime)
			return
		}
	}
}
