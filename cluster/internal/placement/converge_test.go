package placement

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// violation describes how a converged world violates the contract of Plan, or returns "".
func (w *world) violation() string {
	usable, stay, zones, barred := 0, 0, map[string]bool{}, false
	for _, n := range w.nodes {
		if !n.Leaving {
			stay++
		}
		if !n.Dead && !n.Leaving {
			usable++
			zones[w.zone(&n)] = true
			barred = barred || n.Barred
		}
	}
	fixed := false
	for _, row := range w.table {
		if !w.majority(row) {
			fixed = true
			continue
		}
		if bad := w.rowViolation(row, usable, w.size(stay), len(zones)); bad != "" {
			return fmt.Sprintf("partition %d: %s: %+v, nodes %+v", row.ID, bad, row, w.nodes)
		}
	}
	if fixed || usable < max(minVoters, w.size(stay)) {
		return ""
	}
	return w.imbalance(len(zones) < 2, barred)
}

// zone returns a node's effective zone; see Node.Zone.
func (w *world) zone(n *Node) string {
	if n.Zone == "" && slices.ContainsFunc(w.nodes, func(n Node) bool { return n.Zone != "" }) {
		return string(n.ID)
	}
	return n.Zone
}

// rowViolation checks one converged row.
func (w *world) rowViolation(row table.Partition, usable, want, zones int) string {
	voters, spanned, fit, replaceable := 0, map[string]int{}, 0, false
	for _, t := range row.Target {
		n := w.node(t.Replica.Node)
		spanned[w.zone(n)]++
		if t.Voter {
			voters++
			if !n.Dead && !n.Leaving && !n.Barred {
				fit++
			}
		}
		replaceable = replaceable || n.Dead || n.Leaving
	}
	leader := w.node(row.Preferred)
	switch {
	case voters != wantVoters(len(row.Target)):
		return fmt.Sprintf("%d voters", voters)
	case usable >= want && (len(row.Target) != want || replaceable):
		return fmt.Sprintf("fewer or more than %d replicas on usable nodes", want)
	case usable < want && len(row.Target) < usable:
		return "not every usable node has a replica"
	case fit > 0 && (leader.Dead || leader.Leaving || leader.Barred):
		return "the wrong leader"
	case usable >= want && len(spanned) < min(want, zones):
		return "too few zones"
	}
	for _, n := range w.nodes {
		for zone, count := range spanned {
			if !n.Dead && !n.Leaving && !row.HasTarget(n.ID) && count > spanned[w.zone(&n)]+1 {
				return fmt.Sprintf("%d replicas in zone %s, although %s could take one", count, zone, n.ID)
			}
		}
	}
	return ""
}

// imbalance compares the counts of converged nodes: of all nodes if anywhere is set, and otherwise
// within each zone. A barred node may have fewer.
func (w *world) imbalance(anywhere, barred bool) string {
	load, leads := w.loads()
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if a.Dead || a.Leaving || b.Dead || b.Leaving || b.Barred || (!anywhere && w.zone(&a) != w.zone(&b)) {
				continue
			}
			if load[a.ID]-load[b.ID] > 1 {
				return fmt.Sprintf("%s has %d replicas, %s %d", a.ID, load[a.ID], b.ID, load[b.ID])
			}
			if anywhere && !barred && leads[a.ID]-leads[b.ID] > 1 {
				return fmt.Sprintf("%s has %d leaderships, %s %d", a.ID, leads[a.ID], b.ID, leads[b.ID])
			}
		}
	}
	return ""
}

func (w *world) mustBeConverged(t failer) {
	t.Helper()
	if bad := w.violation(); bad != "" {
		t.Fatalf("%s", bad)
	}
}

// TestPlanGrows adds nodes one at a time and checks each converged table. A join must not create
// more replicas than the new node's share.
func TestPlanGrows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		partitions := rapid.IntRange(1, 64).Draw(t, "partitions")
		w := newWorld(partitions)
		w.slow = rapid.IntRange(0, 3).Draw(t, "slow")
		nodes := rapid.IntRange(2, 20).Draw(t, "nodes")
		for n := 2; n <= nodes; n++ {
			w.join(1, "")
			made := w.settle(t)
			w.mustBeConverged(t)
			if most := 3 * partitions / n; n > 3 && made > most {
				t.Fatalf("node %d of %d partitions: %d new replicas, its share is %d", n, partitions, made, most)
			}
		}
	})
}

// TestPlanDeath fails one node of a balanced cluster. One plan replaces exactly its replicas,
// except in rare cases where balance requires more moves. When the node recovers, it gets only its
// share.
func TestPlanDeath(t *testing.T) {
	runs, uneven := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(rapid.IntRange(1, 64).Draw(t, "partitions"))
		w.join(rapid.IntRange(3, 20).Draw(t, "nodes"), "")
		w.settle(t)
		n := rapid.IntRange(0, len(w.nodes)-1).Draw(t, "dead")
		load, _ := w.loads()
		died := load[w.nodes[n].ID]
		w.nodes[n].Dead = true
		made := w.made
		w.round(t)
		if w.made-made < died || w.made-made > died+MaxMoving {
			t.Fatalf("%d replicas died, %d were made at once", died, w.made-made)
		}
		w.settle(t)
		w.mustBeConverged(t)
		runs++
		if w.made-made > died {
			uneven++
		}
		if w.made-made > died+len(w.nodes) {
			t.Fatalf("%d replicas died, %d were made", died, w.made-made)
		}
		w.nodes[n].Dead = false
		if made, most := w.settle(t), 3*len(w.table)/len(w.nodes); made > most {
			t.Fatalf("the node is back: %d replicas were made, its share is %d", made, most)
		}
		w.mustBeConverged(t)
	})
	t.Logf("%d deaths; more replicas moved than died in %d", runs, uneven)
	if uneven > 2+runs/50 {
		t.Errorf("more replicas moved than died in %d of %d deaths", uneven, runs)
	}
}

// TestPlanChurn lets members join, fail, recover, leave and be barred in any order. Every change
// must be safe (see unsafeChange), and the table must converge afterwards.
func TestPlanChurn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(rapid.IntRange(1, 40).Draw(t, "partitions"))
		w.slow = rapid.IntRange(0, 4).Draw(t, "slow")
		zones := []string{"x", "y", "z", "w"}[:rapid.IntRange(1, 4).Draw(t, "zones")]
		w.nodes[0].Zone = zones[0]
		for range rapid.IntRange(0, 60).Draw(t, "events") {
			n := &w.nodes[rapid.IntRange(0, len(w.nodes)-1).Draw(t, "node")]
			switch rapid.IntRange(0, 9).Draw(t, "event") {
			case 0, 1:
				w.join(rapid.IntRange(1, 3).Draw(t, "joining"), rapid.SampledFrom(zones).Draw(t, "zone"))
			case 2:
				n.Dead = !n.Dead
			case 3:
				n.Leaving = true
			case 4:
				n.Dead, n.Leaving = true, true
			case 5:
				n.Barred = !n.Barred
			case 7:
				w.replicas = rapid.SampledFrom([]int{5, 3}).Draw(t, "replicas")
			case 6:
				w.depart()
				if len(w.nodes) == 0 {
					w.join(1, zones[0])
				}
			}
			for range rapid.IntRange(0, 5).Draw(t, "rounds") {
				w.round(t)
			}
		}
		w.settle(t)
		if !slices.ContainsFunc(w.nodes, func(n Node) bool { return !n.Leaving }) {
			return
		}
		w.mustBeConverged(t)
	})
}

// TestPlanZones grows a cluster with zones. Every row must cover the zones, and nodes must be
// balanced within a zone, and across zones of equal size.
func TestPlanZones(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(rapid.IntRange(1, 64).Draw(t, "partitions"))
		w.replicas = rapid.SampledFrom([]int{3, 5}).Draw(t, "replicas")
		sizes := rapid.SliceOfN(rapid.IntRange(1, 6), 1, 5).Draw(t, "sizes")
		w.nodes[0].Zone = "a"
		for z, size := range sizes {
			w.join(size, string(rune('a'+z)))
			if rapid.Bool().Draw(t, "settle") {
				w.settle(t)
				w.mustBeConverged(t)
			}
		}
		w.settle(t)
		w.mustBeConverged(t)
		equal := sizes[0] + 1
		for _, size := range sizes[1:] {
			if size != equal {
				return
			}
		}
		load, leads := w.loads()
		for _, counts := range []map[fsm.NodeID]int{load, leads} {
			least, most := 1<<30, 0
			for _, n := range w.nodes {
				least, most = min(least, counts[n.ID]), max(most, counts[n.ID])
			}
			if len(w.nodes) >= minVoters && most-least > 1 {
				t.Fatalf("zones %v: replicas %v, leaderships %v", sizes, load, leads)
			}
		}
	})
}

// TestPlanZonesOneByOne assigns zones during a rolling restart. No node may get much more than its
// share, and few replicas may move.
func TestPlanZonesOneByOne(t *testing.T) {
	w := newWorld(64)
	w.join(9, "")
	w.settle(t)
	share, made := 3*64/10, 0
	for i := range w.nodes {
		w.nodes[i].Zone = string(rune('a' + i%3))
		made += w.settle(t)
		if load, _ := w.loads(); load[w.nodes[i].ID] > share+share/2 {
			t.Errorf("node number %d to get a zone has %d replicas, its share is %d", i+1, load[w.nodes[i].ID], share)
		}
	}
	w.mustBeConverged(t)
	if made > 3*64/2 {
		t.Errorf("%d of %d replicas moved", made, 3*64)
	}
}

// TestPlanStable checks that planning again changes nothing, unless a limit truncated the first
// plan or a row needs a second move.
func TestPlanStable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(rapid.IntRange(1, 40).Draw(t, "partitions"))
		w.join(rapid.IntRange(0, 8).Draw(t, "joining"), "")
		if rapid.Bool().Draw(t, "settle") {
			w.settle(t)
		}
		for i := range w.nodes {
			switch rapid.IntRange(0, 6).Draw(t, "fate") {
			case 0:
				w.nodes[i].Dead = true
			case 1:
				w.nodes[i].Barred = true
			case 2:
				w.nodes[i].Leaving = true
			}
		}
		w.join(rapid.IntRange(0, 1).Draw(t, "joining"), "")
		changed := map[fsm.PartitionID]bool{}
		before := slices.Clone(w.table)
		changes := Plan(w.view())
		for _, c := range changes {
			if !w.sameSet(before[c.Partition], c) {
				changed[c.Partition] = true
			}
		}
		w.apply(changes)
		again := Plan(w.view())
		if len(changed) >= MaxMoving || len(again) == 0 {
			return
		}
		for _, c := range again {
			if changed[c.Partition] && !w.sameSet(w.table[c.Partition], c) {
				return
			}
		}
		t.Fatalf("table %+v, nodes %+v:\nplan %v\nand then %v", before, w.nodes, changes, again)
	})
}

// TestPlanWaits checks that moves in progress delay moves for balance, but never the creation of
// missing replicas.
func TestPlanWaits(t *testing.T) {
	w := newWorld(16)
	w.join(2, "")
	v := w.view()
	for i := range v.Moving {
		v.Moving[i] = true
	}
	if got := len(Plan(v)); got != 16 {
		t.Errorf("%d of 16 partitions get their missing copies while others move", got)
	}
	w.settle(t)
	w.join(1, "")
	for moving := range MaxMoving + 2 {
		v := w.view()
		for i := range moving {
			v.Moving[i] = true
		}
		moves := 0
		for _, c := range Plan(v) {
			if c.Reason == ReasonBalance {
				moves++
			}
		}
		if want := max(0, MaxMoving-moving); moves != want {
			t.Errorf("%d moves for balance with %d under way, want %d", moves, moving, want)
		}
	}
}
