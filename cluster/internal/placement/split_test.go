package placement

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// keyspace is a table of ranges with a fixed distribution of state and load over the slots.
type keyspace struct {
	nodes, min, max     int
	ranges              []fsm.Range
	teams               int                  // spread evenly
	rate                float64              // likewise
	hot                 map[fsm.Slot]float64 // further teams and their rates
	utilization, idlest float64              // of every leader's node, and of the idlest node
	ownerShare          float64              // of each partition's load
}

func newKeyspace(partitions, nodes int) *keyspace {
	return &keyspace{ranges: fsm.SplitSlots(partitions), nodes: nodes, utilization: 1}
}

func (k *keyspace) view() SplitView {
	v := SplitView{Nodes: k.nodes, Min: k.min, Max: k.max, Idlest: k.idlest}
	for i, r := range k.ranges {
		p := PartitionStats{ID: fsm.PartitionID(i), Range: r, Ready: true, Teams: k.teams * r.Width() / fsm.Slots}
		even := k.rate * float64(r.Width()) / fsm.Slots
		p.Rate = even
		for slot, rate := range k.hot {
			if r.Contains(slot) {
				p.Rate, p.Teams = p.Rate+rate, p.Teams+1
			}
		}
		p.SustainedRate = p.Rate
		p.OwnerRate = k.ownerShare * p.Rate
		p.Utilization = k.utilization
		if p.Rate > 0 {
			const samples = 256
			var sample []fsm.Slot
			for j, n := 0, int(samples*even/p.Rate); j < n; j++ {
				sample = append(sample, r.First+fsm.Slot(j*r.Width()/n))
			}
			for slot, rate := range k.hot {
				if r.Contains(slot) {
					sample = append(sample, slices.Repeat([]fsm.Slot{slot}, int(samples*rate/p.Rate))...)
				}
			}
			p.Median = Median(sample)
		}
		if Oversized(p.Bytes, p.Teams) {
			p.Median = r.First + fsm.Slot(r.Width()/2)
		}
		v.Partitions = append(v.Partitions, p)
	}
	return v
}

// settle applies a random part of the due splits until there are none, and counts them by reason.
func (k *keyspace) settle(t failer, seed uint64) map[string]int {
	t.Helper()
	rng, reasons := rand.New(rand.NewPCG(seed, 0)), map[string]int{}
	for due := Splits(k.view()); len(due) > 0; due = Splits(k.view()) {
		rng.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
		for _, s := range due[:1+rng.IntN(len(due))] {
			r := k.ranges[s.Partition]
			if s.At <= r.First || s.At > r.Last || len(k.ranges) >= cmp.Or(k.max, MaxPartitions) {
				t.Fatalf("%+v of slots %v, with %d partitions", s, r, len(k.ranges))
			}
			k.ranges[s.Partition].Last = s.At - 1
			k.ranges = append(k.ranges, fsm.Range{First: s.At, Last: r.Last})
			reasons[s.Reason]++
		}
	}
	return reasons
}

// widest returns the width of the widest range, as a multiple of the mean.
func (k *keyspace) widest() float64 {
	most := slices.MaxFunc(k.ranges, func(a, b fsm.Range) int { return a.Width() - b.Width() })
	return float64(most.Width()*len(k.ranges)) / fsm.Slots
}

func TestSplitsByNodes(t *testing.T) {
	for _, tt := range []struct {
		steps      []int
		partitions int
		widest     float64
	}{
		{[]int{1, 2}, 1, 1},
		{[]int{1, 2, 3}, 3, 1},
		{[]int{5}, 5, 1},
		{[]int{31}, 31, 1},
		{[]int{3, 4, 5}, 5, 1.67},
		{[]int{3, 4, 5, 6}, 6, 1},
		{[]int{3, 9}, 9, 1},
		{[]int{3, 9, 21}, 21, 1.17},
		{[]int{9, 3}, 9, 1},
	} {
		k := newKeyspace(1, 1)
		for _, k.nodes = range tt.steps {
			k.settle(t, 1)
		}
		if len(k.ranges) != tt.partitions || k.widest() > tt.widest+0.002 {
			t.Errorf("%v nodes: %d partitions, the widest %.3f times the mean; want %d and %.2f",
				tt.steps, len(k.ranges), k.widest(), tt.partitions, tt.widest)
		}
	}
}

// TestSplitsGrow checks the number and the widths of the ranges after any history of nodes and
// bounds, under an even load of any size.
func TestSplitsGrow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := newKeyspace(rapid.IntRange(1, 8).Draw(t, "partitions"), 1)
		k.teams, k.rate = MaxTeams, rapid.Float64Range(0, 1e7).Draw(t, "rate")
		for range rapid.IntRange(1, 8).Draw(t, "steps") {
			k.nodes = rapid.IntRange(1, 40).Draw(t, "nodes")
			k.min = rapid.IntRange(0, 20).Draw(t, "min")
			k.max = rapid.IntRange(0, 60).Draw(t, "max")
			want := k.min
			if k.nodes >= 3 {
				want = max(want, k.nodes)
			}
			want = max(len(k.ranges), min(want, cmp.Or(k.max, want)))
			k.settle(t, rapid.Uint64().Draw(t, "seed"))
			if len(k.ranges) != want || k.widest() >= 2 {
				t.Fatalf("%d partitions, want %d; the widest is %.2f times the mean", len(k.ranges), want, k.widest())
			}
		}
	})
}

func TestSplitsBySize(t *testing.T) {
	k := newKeyspace(1, 1)
	k.teams = 1_000_000
	if got := k.settle(t, 1); len(k.ranges) != 64 || got[SplitSize] != 63 {
		t.Errorf("a million teams: %d partitions, reasons %v", len(k.ranges), got)
	}
	k.teams = 1 << 40
	k.settle(t, 1)
	if len(k.ranges) != MaxPartitions {
		t.Errorf("%d partitions, want the limit", len(k.ranges))
	}
	all := fsm.Range{Last: fsm.Slots - 1}
	for name, tt := range map[string]struct {
		p    PartitionStats
		want []Split
	}{
		"at the bounds": {PartitionStats{Range: all, Ready: true, Teams: MaxTeams, Bytes: MaxBytes, Median: 9}, nil},
		"bytes": {
			PartitionStats{Range: all, Ready: true, Teams: 100, Bytes: MaxBytes + 1, Median: 9},
			[]Split{{0, 9, SplitSize}},
		},
		"not ready": {PartitionStats{Range: all, Teams: 100, Bytes: MaxBytes + 1, Median: 9}, nil},
		"one slot":  {PartitionStats{Range: all, Ready: true, Teams: 100, Bytes: MaxBytes + 1}, nil},
		"few slots": {
			PartitionStats{Range: fsm.Range{Last: minSlots - 1}, Ready: true, Teams: MaxTeams + 1, Median: 9}, nil,
		},
	} {
		if got := Splits(SplitView{Nodes: 1, Partitions: []PartitionStats{tt.p}}); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestSplitsByLoad(t *testing.T) {
	for name, tt := range map[string]struct {
		hot    map[fsm.Slot]float64
		splits int
	}{
		"one team":                  {map[fsm.Slot]float64{100: 50_000}, 0},
		"two teams":                 {map[fsm.Slot]float64{100: 5000, 101: 5000}, 1},
		"two quiet teams":           {map[fsm.Slot]float64{100: 30, 101: 30}, 0},
		"two that are very unequal": {map[fsm.Slot]float64{100: 9000, 101: 1000}, 0},
		"in all partitions": {
			map[fsm.Slot]float64{1: 5000, 2: 5000, 30_001: 5000, 30_002: 5000, 60_001: 5000, 60_002: 5000}, 0,
		},
	} {
		k := newKeyspace(3, 3)
		k.teams, k.rate, k.hot = 1000, 100, tt.hot
		if got := k.settle(t, 1)[SplitLoad]; got != tt.splits {
			t.Errorf("%s: %d splits, want %d", name, got, tt.splits)
		}
	}
}

// TestSplitsByLoadOnlyIfTheyHelp changes one condition at a time in a cluster whose first partition is hot.
func TestSplitsByLoadOnlyIfTheyHelp(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(v *SplitView, hot *PartitionStats)
		splits int
	}{
		"hot":            {func(*SplitView, *PartitionStats) {}, 1},
		"a burst":        {func(_ *SplitView, p *PartitionStats) { p.SustainedRate = HotRate }, 0},
		"plenty of room": {func(_ *SplitView, p *PartitionStats) { p.Utilization = 0.24 }, 0},
		"all nodes busy": {func(v *SplitView, _ *PartitionStats) { v.Idlest = 0.85 }, 0},
		"not ready":      {func(_ *SplitView, p *PartitionStats) { p.Ready = false }, 0},
		"at the maximum": {func(v *SplitView, _ *PartitionStats) { v.Max = 3 }, 0},
		"two nodes":      {func(v *SplitView, _ *PartitionStats) { v.Nodes = 2 }, 0},
		"another partition is as busy, and has just split": {
			func(v *SplitView, p *PartitionStats) { v.Partitions[1].Rate = 1.1 * p.Rate }, 0,
		},
	} {
		k := newKeyspace(3, 3)
		k.hot = map[fsm.Slot]float64{100: 5000, 101: 5000}
		v := k.view()
		tt.change(&v, &v.Partitions[0])
		if got := Splits(v); len(got) != tt.splits {
			t.Errorf("%s: got %v, want %d splits", name, got, tt.splits)
		}
	}
}

// TestSplitsByLoadAreBounded moves hot teams around, which cannot cause more than four partitions
// per node, or two while no node uses half of its CPU, or if they are one owner's.
func TestSplitsByLoadAreBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := rapid.IntRange(3, 5).Draw(t, "nodes")
		k := newKeyspace(nodes, nodes)
		k.teams = 10_000
		k.utilization = rapid.Float64Range(0, 1).Draw(t, "utilization")
		k.ownerShare = rapid.SampledFrom([]float64{0, 0.5, 0.8, 1}).Draw(t, "owner's share")
		limit := 2 * nodes
		if k.utilization >= 0.5 && k.ownerShare <= 0.75 {
			limit = 4 * nodes
		}
		for range 40 {
			first := fsm.Slot(rapid.IntRange(0, fsm.Slots-100).Draw(t, "first"))
			k.hot = map[fsm.Slot]float64{}
			for i := range fsm.Slot(rapid.IntRange(1, 16).Draw(t, "teams")) {
				k.hot[first+i] = 10_000
			}
			k.settle(t, 1)
			if len(k.ranges) > limit {
				t.Fatalf("%d partitions on %d nodes", len(k.ranges), nodes)
			}
		}
	})
}

// TestOneOwnerLeavesSplitsForOthers lets one owner cause all the splits that it can.
func TestOneOwnerLeavesSplitsForOthers(t *testing.T) {
	k := newKeyspace(3, 3)
	k.teams = 10_000
	k.ownerShare = 1
	for first := fsm.Slot(1000); first < 20_000; first += 1000 {
		k.hot = map[fsm.Slot]float64{first: 5000, first + 1: 5000}
		k.settle(t, 1)
	}
	if len(k.ranges) != 6 {
		t.Errorf("one owner has caused %d partitions on three nodes", len(k.ranges))
	}

	k.ownerShare = 0.5
	k.hot = map[fsm.Slot]float64{60_000: 5000, 60_001: 5000}
	if got := k.settle(t, 1)[SplitLoad]; got != 1 {
		t.Errorf("%d splits for the hunts of two other owners", got)
	}
}

func TestMedian(t *testing.T) {
	for _, tt := range []struct {
		sample []fsm.Slot
		want   fsm.Slot
	}{
		{nil, 0},
		{[]fsm.Slot{7, 7, 7, 7}, 0},
		{[]fsm.Slot{7, 7, 9, 7, 7}, 0},
		{[]fsm.Slot{1, 0}, 1},
		{[]fsm.Slot{65535, 10, 30, 20}, 25},
		{[]fsm.Slot{7, 7, 7, 9}, 8},
	} {
		if got := Median(tt.sample); got != tt.want {
			t.Errorf("%v: got %d, want %d", tt.sample, got, tt.want)
		}
	}
}

// grow adds nodes and splits the partitions as the coordinator would. A child has its parent's nodes.
func (w *world) grow(t failer, nodes int) {
	t.Helper()
	w.join(nodes-len(w.nodes), "")
	if nodes <= minVoters {
		w.settle(t)
	}
	k := &keyspace{nodes: nodes}
	for _, row := range w.table {
		k.ranges = append(k.ranges, row.Range)
	}
	k.settle(t, 1)
	parents := slices.Clone(w.table)
	for i, r := range k.ranges {
		if i >= len(parents) {
			child := parents[slices.IndexFunc(parents, func(p table.Partition) bool {
				return p.Range.Contains(r.First)
			})]
			child.ID = fsm.PartitionID(i)
			w.table, w.left = append(w.table, child), append(w.left, 0)
		}
		w.table[i].Range = r
	}
	w.settle(t)
}

// peaks returns the most slots of which a node has a replica, and the most that one leads, as
// multiples of an equal share.
func (w *world) peaks() (replicas, leads float64) {
	holds, led := map[fsm.NodeID]float64{}, map[fsm.NodeID]float64{}
	for _, row := range w.table {
		share := float64(row.Range.Width()*len(w.nodes)) / fsm.Slots
		led[row.Preferred] += share
		leads = max(leads, led[row.Preferred])
		for _, r := range row.Target {
			holds[r.Replica.Node] += share / minVoters
			replicas = max(replicas, holds[r.Replica.Node])
		}
	}
	return replicas, leads
}

// TestPlanOnePerNode grows an idle cluster in random steps. Every node must lead one partition and
// hold three, and the wide ranges must not gather on one node.
func TestPlanOnePerNode(t *testing.T) {
	worst := 0.0
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(1)
		w.table[0].Range.Last = fsm.Slots - 1
		w.slow = rapid.IntRange(0, 2).Draw(t, "slow")
		for nodes := 3; nodes <= 31; nodes += rapid.IntRange(1, 12).Draw(t, "step") {
			w.grow(t, nodes)
			w.mustBeConverged(t)
			replicas, leads := w.peaks()
			worst = max(worst, replicas)
			if leads >= 2 || replicas > 1.6 {
				t.Fatalf("%d nodes: one leads %.2f and one holds %.2f times its share", nodes, leads, replicas)
			}
		}
		w.nodes[rapid.IntRange(0, len(w.nodes)-1).Draw(t, "dead")].Dead = true
		w.settle(t)
		w.mustBeConverged(t)
	})
	t.Logf("a node held at most %.2f times its share", worst)
}

// TestPlanWeighsSlots shrinks a cluster to three nodes with ranges of 1/3, 1/3, 1/6 and 1/6. Only
// one assignment of leaders is even, and counts alone do not find it.
func TestPlanWeighsSlots(t *testing.T) {
	for leaving := range 4 {
		w := newWorld(1)
		w.table[0].Range.Last = fsm.Slots - 1
		w.grow(t, 3)
		w.grow(t, 4)
		w.nodes[leaving].Leaving = true
		w.settle(t)
		w.depart()
		if _, leads := w.peaks(); leads > 1.01 {
			t.Errorf("without node %d, one leads %.2f times its share", leaving, leads)
		}
	}
}

// TestPlanWaitsForSplits checks what Hold and an unfinished split postpone.
func TestPlanWaitsForSplits(t *testing.T) {
	w := newWorld(3)
	w.join(2, "")
	w.settle(t)
	w.join(3, "")
	v := w.view()
	if len(Plan(v)) == 0 {
		t.Fatal("nothing moves to the new nodes")
	}
	v.Hold = true
	if len(Plan(v)) != 0 {
		t.Errorf("despite Hold: %v", Plan(v))
	}
	w.nodes[0].Dead = true
	w.table[2].Seed.Split = 1
	if got := Plan(v); len(got) != 2 || got[1].Partition != 1 || got[1].Reason != ReasonRepair {
		t.Errorf("got %v, want repairs of all but the partition that is splitting", got)
	}
}
