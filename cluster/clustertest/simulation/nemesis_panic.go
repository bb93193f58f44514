package simulation

import (
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/fsm/partition"
	"cairn/fsm/partition/planted"
)

// plantedHooks runs the game with a bug.
type plantedHooks struct {
	engine.Hooks
	bug *planted.Bug
}

func (h plantedHooks) NewHunt(state []byte) (partition.Hunt, error) {
	return h.bug.In(h.Hooks.NewHunt)(state)
}

// plant makes a node run the game with a bug, which has no effect until its site is set.
func plant(c *cluster.Config, bug *planted.Bug) {
	attach := c.Attach
	c.Attach = func(e engine.Engine) engine.Hooks {
		attached := attach(e).(gameHooks)
		attached.Hooks = plantedHooks{attached.Hooks, bug}
		return attached
	}
}

func (n *Node) hasQuarantine() bool { return len(n.Replicas.QuarantinedHunts()) > 0 }

// plantPanics makes the rules of all hunts panic on some nodes for a while. A node quarantines the affected hunts, and
// rebuilds them from a healthy replica. If it has found no healthy replica, it is restarted, as an operator would
// restart it with a corrected program.
func (c *Cluster) plantPanics(rng *rand.Rand) string {
	victims := c.SomeNodes(rng)
	site := planted.CommandSites[rng.IntN(len(planted.CommandSites))]
	for _, i := range victims {
		c.nodes[i].bug.Set(site)
	}
	c.linger(rng, 500*time.Millisecond, 5*time.Second)
	for _, i := range victims {
		c.nodes[i].bug.Set(planted.Nowhere)
	}

	for _, i := range victims {
		c.linger(rng, 0, 5*time.Second)
		if p := c.process(i); p != nil && p.node.hasQuarantine() {
			c.kill(rng, []int{i}, false)
			c.Revive(i)
		}
	}
	return fmt.Sprintf("%s on nodes %v", site, victims)
}
