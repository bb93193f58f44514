//go:build full

package placement

import (
	"testing"
	"time"
)

// largePartitions, on 1,000 nodes, must be planned in well under a second.
const largePartitions = 4096

var threeZones = []string{"x", "y", "z"}

// TestPlanLarge takes a large cluster through bootstrap, joins, failures, recoveries,
// decommissions, zones and a zone failure, and checks convergence after each stage.
func TestPlanLarge(t *testing.T) {
	if raced {
		t.Skip("takes seconds")
	}
	w := newWorld(largePartitions)
	w.nodes[0].Zone = "x"
	for _, stage := range []struct {
		name   string
		events int
		do     func(k int) // applies the kth event; one plan follows each
	}{
		{"bootstrap with 600 nodes", 1, func(int) { w.join(599, "x") }},
		{"400 more join", 1, func(int) { w.join(400, "x") }},
		{"a tenth of the nodes fail in turn", 100, func(k int) { w.nodes[10*k+3].Dead = true }},
		{"they recover", 100, func(k int) { w.nodes[10*k+3].Dead = false }},
		{"20 leave", 20, func(k int) { w.nodes[50*k+7].Leaving = true }},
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
			if plans > 3*largePartitions {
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
