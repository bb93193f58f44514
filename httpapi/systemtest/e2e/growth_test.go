//go:build full

package e2e

import (
	"slices"
	"testing"
	"time"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestGrowth grows a cluster from one node to fifteen and shrinks it to three, under load. No
// submission may fail, be lost or count twice, and replicas and leaders must be balanced after
// each step.
func TestGrowth(t *testing.T) {
	onlyLongForm(t, "it takes minutes; TestMembership grows a smaller cluster")
	c := start(t, 1)
	doc := quiz("growth", 1)
	teams, tokens := c.open(doc, 64)
	p := &workload{c: c, ledger: newLedger(doc.id()), tokens: tokens, hunt: doc.id()}
	stop := p.play(teams)
	defer stop()

	c.addNodes(2)
	c.spread("three nodes")
	p.lap("up to three nodes")
	c.addNodes(6)
	c.spread("nine nodes")
	p.lap("up to nine nodes")
	c.addNodes(6)
	c.spread("fifteen nodes")
	p.lap("up to fifteen nodes")
	var gone []int
	for i := 14; i >= 3; i-- {
		c.leave(i)
		gone = append(gone, i)
		c.spread("without "+c.Name(i), gone...)
	}
	p.lap("down to three")

	stop()
	if n := p.failed.Load(); n > 0 {
		t.Errorf("%d of %d submissions failed, the first: %v", n, p.done.Load(), *p.first.Load())
	}
	t.Logf("%d submissions were acknowledged", p.done.Load())
	p.ledger.audit(t, c.admin(), rest.Default)
}

// TestThirtyAtOnce joins thirty nodes concurrently.
func TestThirtyAtOnce(t *testing.T) {
	onlyLongForm(t, "it starts 31 processes")
	c := start(t, 1)
	began := time.Now()
	c.addNodes(30)
	t.Logf("thirty nodes joined within %v", time.Since(began).Round(100*time.Millisecond))
	c.spread("thirty at once")
	nodes, err := client.Call(t.Context(), c.admin(), rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, n := range nodes.Nodes {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	if n := len(slices.Compact(names)); n != 31 {
		t.Errorf("%d members: %v", n, names)
	}
}
