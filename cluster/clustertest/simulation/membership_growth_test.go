//go:build full

package simulation

import (
	"math/rand/v2"
	"testing"
	"time"

	"cairn/cluster/clustertest"
)

// TestGrowthUnderLoad grows a cluster with the default settings from 1 to 3, 9 and 21 nodes, under the
// workload and the checkers of the random seeds. Nodes retry internally, so no request fails.
func TestGrowthUnderLoad(t *testing.T) {
	size := faultSize{seed: rand.Uint64() >> 32, nodes: 1, most: 21, look: time.Second}
	size.play = clustertest.Workload{
		Seed: size.seed, Clients: 16, PerTeam: 1, Rounds: 4, Round: 40 * time.Second, Pause: time.Second,
		Timeout: 8 * time.Second, Editors: 1, Edits: 2 * time.Second, TablePoll: 5 * time.Second,
		BoardPoll: 500 * time.Millisecond,
	}
	size.script = func(w *faultWorld) {
		time.Sleep(10 * time.Second)
		for _, nodes := range []int{3, 9, 21} {
			for i := w.Nodes(); i < nodes; i++ {
				if !w.start(i) {
					w.t.Fatalf("node %d did not join", i)
				}
			}
			w.until("each node leads one partition", func() bool { return w.leadsOneEach(nodes) })
		}
		if w.log.Now() > size.play.Duration() {
			w.t.Errorf("precondition failed: the growth took %v and outlasted the workload", w.log.Now())
		}
	}
	for _, op := range runFaults(t, size).ops {
		if op.Outcome == clustertest.NotApplied || op.Outcome == clustertest.Unknown {
			t.Errorf("a call (%s) to node %d at %v failed after %v: %s",
				op.Kind, op.Node, op.Call, op.Return-op.Call, op.Text)
		}
	}
}

// leadsOneEach reports whether the cluster is healthy, and each of its nodes leads exactly one partition.
func (w *faultWorld) leadsOneEach(nodes int) bool {
	if len(w.table()) != nodes || w.unfinishedSplit() != "" {
		return false
	}
	time.Sleep(time.Second) // a view is costly
	v := w.view()
	if v == nil {
		return false
	}
	for _, n := range v.Nodes {
		if n.Leading != 1 {
			return false
		}
	}
	return w.isHealthy()
}
