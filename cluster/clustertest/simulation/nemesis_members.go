package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/fsm/controller/table"
)

// join starts a node on the next unused machine.
func (c *Cluster) join(rng *rand.Rand) string {
	i := slices.IndexFunc(c.nodes, func(sn *simNode) bool { return !sn.used.Load() })
	if i < 0 || c.process(0) == nil {
		return ""
	}

	c.renewJoinToken()
	if !c.Start(i) {
		return fmt.Sprintf("node %d did not find the cluster", i)
	}
	return fmt.Sprint("node ", i)
}

// leave decommissions a node, if three members remain. It spares the first node, through which new nodes join.
func (c *Cluster) leave(rng *rand.Rand) string {
	up := c.Running()
	if len(up) < 4 {
		return ""
	}
	i := up[1+rng.IntN(len(up)-1)]
	p := c.process(i)
	if p == nil {
		return ""
	}

	// An earlier decommission may still be in progress, so the members are counted in the current state.
	ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
	defer cancel()
	if p.node.Meta.ReadIndex(ctx) != nil {
		return ""
	}
	staying := slices.DeleteFunc(p.node.Meta.State().Members(), func(m table.Member) bool {
		return m.ID == p.node.ID() || m.State == table.Left || m.AdminState == table.Leaving
	})
	if len(staying) < 3 || p.node.Admin().Leave(ctx, noAct, p.node.ID()) != nil {
		return ""
	}
	return fmt.Sprint("node ", i)
}

// drain drains a node for a while.
func (c *Cluster) drain(rng *rand.Rand) string {
	up := c.Running()
	if len(up) == 0 {
		return ""
	}
	i := up[rng.IntN(len(up))]
	p := c.process(i)
	if p == nil {
		return ""
	}

	set := func(on bool) {
		ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
		defer cancel()
		_ = p.node.Admin().Drain(ctx, noAct, p.node.ID(), on) // if the undrain fails, Heal repeats it
	}
	set(true)
	c.linger(rng, 0, 15*time.Second)
	set(false)
	return fmt.Sprint("node ", i)
}
