//go:build full

package placement

import (
	"os"
	"testing"
	"time"
)

// largePartitions, on 1,000 nodes, must be planned in well under a second.
const largePartitions = 4096

var threeZones = []string{"x", "y", "z"}

// TestPlanLarge takes a large cluster through bootstrap, joins, failures, recoveries,
// decommissions, zones and a zone failure, and checks convergence after each stage. The cluster has 250 nodes, and
// with CAIRN_LONG=1 it has 1,000.
func TestPlanLarge(t *testing.T) {
	if raced {
		t.Skip("takes seconds")
	}
	nodes, partitions := 250, largePartitions/4
	if os.Getenv("CAIRN_LONG") == "1" {
		nodes, partitions = 1000, largePartitions
	}

	w := newWorld(partitions)
	w.nodes[0].Zone = "x"
	for _, stage := range []struct {
		name   string
		events int
		do     func(k int) // applies the kth event; one plan follows each
	}{
		{"bootstrap with three fifths of the nodes", 1, func(int) { w.join(nodes*3/5-1, "x") }},
		{"the other nodes join", 1, func(int) { w.join(nodes*2/5, "x") }},
		{"a tenth of the nodes fail in turn", nodes / 10, func(k int) { w.nodes[10*k+3].Dead = true }},
		{"they recover", nodes / 10, func(k int) { w.nodes[10*k+3].Dead = false }},
		{"every fiftieth node leaves", nodes / 50, func(k int) { w.nodes[50*k+7].Leaving = true }},
		{"there are three zones", 1, func(int) {
			for k := range w.nodes {
				w.nodes[k].Zone = threeZones[k%3]
			}
		}},
		{"a zone fails", 1, func(int) {
			for k := range w.nodes {
				w.nodes[k].Dead = w.nodes[k].Zone == "x"
			}
		}},
	} {
		made, handed, plans := w.made, w.transfers, 0
		var longest, total time.Duration
		for changed := true; changed || plans < stage.events; plans++ {
			if plans < stage.events {
				stage.do(plans)
			}
			v := w.view()
			began := time.Now()
			changes := Plan(v)
			took := time.Since(began)
			longest, total = max(longest, took), total+took
			w.apply(changes)
			changed = len(changes) > 0
			if plans > 3*partitions {
				t.Fatalf("%s: no convergence after %d plans", stage.name, plans)
			}
		}
		w.mustBeConverged(t)
		w.depart()
		t.Logf("%s: %d plans in %v, the longest %v; %d replicas made, %d leaderships of fit nodes moved",
			stage.name, plans, total.Round(time.Millisecond), longest.Round(time.Microsecond), w.made-made,
			w.transfers-handed)
	}
}
