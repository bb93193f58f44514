package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster/auth"
	"cairn/fsm/controller/table"
)

// rotateKeys starts a rotation of the cluster's keys. In a third of the cases a node is down and misses the rotation.
// In half of the cases nodes crash or lose power while the rotation is in progress.
func (c *Cluster) rotateKeys(rng *rand.Rand) string {
	var missing []int
	if up := c.Running(); len(up) >= 3 && rng.IntN(3) == 0 {
		missing = []int{up[rng.IntN(len(up))]}
		c.kill(rng, missing, false)
		defer c.Revive(missing[0])
	}

	up := c.Running()
	if len(up) == 0 {
		return ""
	}
	var generation uint64
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	err := c.Call(ctx, up[rng.IntN(len(up))], func(ctx context.Context, n *Node) error {
		b, err := n.Keys().Begin(ctx, noAct, false)
		generation = b.Generation
		return err
	})

	what := fmt.Sprintf("generation %d without nodes %v: %v", generation, missing, err)
	if rng.IntN(2) == 0 {
		time.Sleep(Span(rng, 0, 500*time.Millisecond))
		return what + "; then a crash of " + c.CrashSome(rng, rng.IntN(2) == 0)
	}
	c.linger(rng, 0, 20*time.Second)
	return what
}

// renewJoinToken replaces the join token if a rotation has revoked it.
func (c *Cluster) renewJoinToken() {
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
	defer cancel()
	_ = c.Call(ctx, 0, func(ctx context.Context, n *Node) error { // without a token, the join fails
		if n.Identity.Keys.Load().Public.Latest.Number == 1 {
			return nil
		}
		_, text, err := n.Auth().CreateToken(ctx, noAct, auth.NewToken{Role: "join"})
		if err == nil {
			c.joinToken.Store(&text)
		}
		return err
	})
}

// AwaitKeys requires that all running nodes complete the last rotation of keys. The faults must have been healed.
func (c *Cluster) AwaitKeys() {
	c.until("all nodes have the controller's keys and no others", func() bool {
		for _, i := range c.Running() {
			if p := c.process(i); p != nil && !c.nodes[i].left.Load() {
				held := p.node.Identity.Keys.Load().Public
				if held.Phase != table.Complete || held.Compare(p.node.Meta.State().Keys()) != 0 {
					return false
				}
			}
		}
		return true
	})
}
