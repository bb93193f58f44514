package e2e

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"cairn/httpapi/client"
)

// TestRollingRestart restarts every node in turn behind a load balancer that asks who is
// ready, and never sends a request twice: none fails, and no client tries again.
func TestRollingRestart(t *testing.T) {
	c := start(t, 3, "--shutdown-delay", "2s")
	doc := quiz("rolling", 1)
	teams, tokens := c.open(doc, 64)
	p := &crowd{c: c, books: newBooks(doc.id()), tokens: tokens, hunt: doc.id(), via: balance(t, c)}
	stop := p.play(teams)
	defer stop()
	for range form(1, 5) {
		c.restartAll()
	}
	stop()
	if n := p.failed.Load(); n > 0 {
		t.Errorf("%d of %d submissions failed, the first: %s", n, n+p.done.Load(), *p.first.Load())
	}
	if p.done.Load() < 100 {
		t.Errorf("only %d submissions were made", p.done.Load())
	}
	p.lap("behind a load balancer")
	p.books.audit(t, c.admin(), client.Default)
}

// balancer knows which nodes are ready.
type balancer struct {
	nodes []*client.Client // one for each node, which asks it once
	ready atomic.Pointer[[]string]
	turn  atomic.Int64
}

// lookEvery is how often a balancer asks each node; a fraction of the time that nodes
// linger.
const lookEvery = 100 * time.Millisecond

// balance asks until the test ends.
func balance(t *testing.T, c *cluster) *balancer {
	b := &balancer{}
	for i := range c.Nodes() {
		b.nodes = append(b.nodes, c.at(i, ""))
	}
	b.look(t.Context())
	go func() {
		for wait(t.Context(), lookEvery) {
			b.look(t.Context())
		}
	}()
	return b
}

func (b *balancer) look(ctx context.Context) {
	var ready []string
	for _, node := range b.nodes {
		if _, err := node.Ready(ctx); err == nil {
			ready = append(ready, node.Addrs...)
		}
	}
	b.ready.Store(&ready)
}

// next is the address of a node that was ready at the last look.
func (b *balancer) next() string {
	ready := *b.ready.Load()
	return ready[int(b.turn.Add(1))%len(ready)]
}
