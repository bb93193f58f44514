//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/fsm/controller"
)

// rotateKeys starts a rotation, and in half of the cases crashes nodes or cuts their power while it
// is in progress. Sometimes it crashes them first, so that they miss it.
func (w *faultWorld) rotateKeys(rng *rand.Rand) string {
	var missing []int
	if up := w.running(); len(up) >= 3 && rng.IntN(3) == 0 {
		missing = []int{up[rng.IntN(len(up))]}
		w.die(rng, missing, false)
		defer w.revive(missing[0])
	}
	up := w.running()
	if len(up) == 0 {
		return ""
	}
	var generation uint64
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	err := w.ask(ctx, up[rng.IntN(len(up))], func(ctx context.Context, n *Node) error {
		b, err := n.Keys().Begin(ctx, noAct, false)
		generation = b.Generation
		return err
	})
	what := fmt.Sprintf("generation %d without nodes %v: %v", generation, missing, err)
	if rng.IntN(2) == 0 {
		time.Sleep(span(rng, 0, 500*time.Millisecond))
		return what + "; then a crash of " + w.crash(rng, rng.IntN(2) == 0)
	}
	w.linger(rng, 0, 20*time.Second)
	return what
}

// renewJoinToken replaces the join token if a rotation has revoked it.
func (w *faultWorld) renewJoinToken() {
	ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Second)
	defer cancel()
	_ = w.ask(ctx, 0, func(ctx context.Context, n *Node) error { // without a token, the join fails
		if n.Identity.Keys.Load().Public.Latest.Number == 1 {
			return nil
		}
		_, text, err := n.Auth().CreateToken(ctx, noAct, "join", "", 0, 0)
		if err == nil {
			w.joinToken.Store(&text)
		}
		return err
	})
}

// auditKeys checks that, once the faults are healed, all nodes complete the last rotation.
func (w *faultWorld) auditKeys() {
	w.until("all nodes have the controller's keys and no others", func() bool {
		for _, i := range w.running() {
			if l := w.alive(i); l != nil && !w.nodes[i].left.Load() {
				held := l.node.Identity.Keys.Load().Public
				if held.Phase != controller.Complete || held.Compare(l.node.Meta.State().Keys()) != 0 {
					return false
				}
			}
		}
		return true
	})
}
