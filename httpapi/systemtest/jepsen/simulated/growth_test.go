//go:build full

package simulated

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// TestGrowthUnderLoad grows a cluster with the default settings from 1 to 3 and 9 nodes, and with CAIRN_LONG=1 to 21,
// under the workload and the checkers of the random seeds. Nodes retry internally, so no request fails.
func TestGrowthUnderLoad(t *testing.T) {
	sizes, rounds := []int{3, 9}, 3
	if long() {
		sizes, rounds = []int{3, 9, 21}, 4
	}

	seed := rand.Uint64() >> 32
	p := plan{seed: seed, cluster: simulation.Config{Nodes: 1, MaxNodes: slices.Max(sizes)}, checkInterval: time.Second}
	p.workload = jepsen.Workload{
		Seed:      seed,
		Clients:   16,
		PerTeam:   1,
		Rounds:    rounds,
		Round:     40 * time.Second,
		Pause:     time.Second,
		Timeout:   callTimeout,
		Editors:   1,
		Edits:     2 * time.Second,
		TablePoll: 5 * time.Second,
		BoardPoll: 500 * time.Millisecond,
	}
	p.script = func(r *rig) {
		time.Sleep(10 * time.Second)
		for _, nodes := range sizes {
			for i := r.Nodes(); i < nodes; i++ {
				if !r.Start(i) {
					r.t.Fatalf("node %d did not join", i)
				}
			}
			r.Await("each node leads one partition", func() bool { return r.leadsOneEach(nodes) })
		}
		if r.log.Now() > p.workload.Duration() {
			r.t.Errorf("precondition failed: the growth took %v and outlasted the workload", r.log.Now())
		}
	}

	for _, op := range runPlan(t, p).ops {
		if op.Outcome == jepsen.NotApplied || op.Outcome == jepsen.Unknown {
			t.Errorf("a call (%s) to node %d at %v failed after %v: %s",
				op.Kind, op.Node, op.Call, op.Return-op.Call, op.Text)
		}
	}
}

// leadsOneEach reports whether the cluster is healthy, and each of its nodes leads exactly one partition.
func (r *rig) leadsOneEach(nodes int) bool {
	if len(r.Table()) != nodes || r.UnfinishedSplit() != "" {
		return false
	}

	time.Sleep(time.Second) // a view is costly, so it is not read at every poll
	ctx, cancel := context.WithTimeout(r.t.Context(), 5*time.Second)
	defer cancel()
	v, err := r.NodeAt(0).Admin().View(ctx)
	if err != nil {
		return false
	}
	for _, n := range v.Nodes {
		if n.Leading != 1 {
			return false
		}
	}
	return r.IsHealthy()
}
