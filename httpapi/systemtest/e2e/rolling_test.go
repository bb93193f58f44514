//go:build full

package e2e

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestRollingRestart restarts each node in turn behind a load balancer that polls readiness and
// never retries. No request may fail.
func TestRollingRestart(t *testing.T) {
	c := start(t, 3, "--shutdown-delay", "2s")
	doc := quiz("rolling", 1)
	teams, tokens := c.open(doc, 64)
	p := &workload{c: c, ledger: newLedger(doc.id()), tokens: tokens, hunt: doc.id(), via: balance(t, c)}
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
	p.ledger.audit(t, c.admin(), rest.Default)
}

// balancer tracks which nodes are ready.
type balancer struct {
	nodes []*client.Client // one per node, without retries
	ready atomic.Pointer[[]string]
	turn  atomic.Int64
}

// probeInterval is the balancer's polling interval, a fraction of --shutdown-delay.
const probeInterval = 100 * time.Millisecond

// balance starts a balancer that runs until the test ends.
func balance(t *testing.T, c *cluster) *balancer {
	b := &balancer{}
	for i := range c.Nodes() {
		b.nodes = append(b.nodes, c.at(i, ""))
	}
	b.probe(t.Context())
	go func() {
		for delay.Sleep(t.Context(), probeInterval) {
			b.probe(t.Context())
		}
	}()
	return b
}

func (b *balancer) probe(ctx context.Context) {
	var ready []string
	for _, node := range b.nodes {
		if _, err := node.Ready(ctx); err == nil {
			ready = append(ready, node.Addrs...)
		}
	}
	b.ready.Store(&ready)
}

// next returns the address of a node that was ready at the last probe.
func (b *balancer) next() string {
	ready := *b.ready.Load()
	return ready[int(b.turn.Add(1))%len(ready)]
}
