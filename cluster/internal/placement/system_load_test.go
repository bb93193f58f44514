package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// The shares of a node's CPU in a loadedWorld. With four hot hunts in one partition, its leader uses half of its CPU,
// and 3.1 times as much as a node without a replica.
const (
	receiverCost = 0.16  // for each node, because clients send their requests to all of them
	leaderCost   = 0.085 // for each hot hunt that the node leads
	followerCost = 0.03  // for each of which it has another replica

	hotHuntRate = 250
)

// loadedWorld is a world in which Splits and Plan react to hot small hunts, and the nodes' CPU to both.
type loadedWorld struct {
	*world
	hot []fsm.Slot
	// background is the rate of all other hunts, which load the slots evenly. They have been played for long. The hot
	// ones have just begun, so they are in the long-term rates only after a split; see heartbeat.RateMeter.Sustain.
	background float64
	split      bool
}

func newLoadedWorld(t *testing.T, nodes int, background float64) *loadedWorld {
	w := &loadedWorld{world: newWorld(1), background: background}
	w.table[0].Range.Last = fsm.Slots - 1
	w.grow(t, minVoters)
	w.grow(t, nodes)
	return w
}

// hotIn returns the home slots of a partition's hot hunts.
func (w *loadedWorld) hotIn(row table.Partition) []fsm.Slot {
	return slices.DeleteFunc(slices.Clone(w.hot), func(s fsm.Slot) bool { return !row.Range.Contains(s) })
}

// utilizations returns those of the nodes, in their order.
func (w *loadedWorld) utilizations() (out []float64) {
	for _, n := range w.nodes {
		sum := receiverCost
		for _, row := range w.table {
			if row.Preferred == n.ID {
				sum += leaderCost * float64(len(w.hotIn(row)))
			} else if row.HasTarget(n.ID) {
				sum += followerCost * float64(len(w.hotIn(row)))
			}
		}
		out = append(out, sum)
	}
	return out
}

// step takes the splits that are due or else plans once, with noisy rates. It returns the number of changes.
func (w *loadedWorld) step(rng *rand.Rand) int {
	utilization := w.utilizations()
	splits := SplitView{Nodes: len(w.nodes), Idlest: slices.Min(utilization)}
	view := w.view()
	for _, row := range w.table {
		background := w.background * float64(row.Range.Width()) / fsm.Slots
		rate := (background + hotHuntRate*float64(len(w.hotIn(row)))) * (0.95 + 0.1*rng.Float64())
		leader := slices.IndexFunc(w.nodes, func(n Node) bool { return n.ID == row.Preferred })
		splits.Partitions = append(splits.Partitions, PartitionStats{
			ID: row.ID, Range: row.Range, Ready: true, Teams: 100,
			Rate: rate, SustainedRate: rate, Utilization: utilization[leader], Median: Median(w.hotIn(row)),
		})
		view.Rate = append(view.Rate, rate)
		longTerm := background
		if w.split {
			longTerm = rate
		}
		view.LongTermRate = append(view.LongTermRate, longTerm)
	}

	// The parts of a split wait for new measurements, so the planner runs before the next one.
	if changes := Plan(view); len(changes) > 0 {
		w.apply(changes)
		return len(changes)
	}
	due := Splits(splits)
	for _, s := range due {
		child := w.table[s.Partition]
		child.ID = fsm.PartitionID(len(w.table))
		child.Range.First = s.At
		w.table[s.Partition].Range.Last = s.At - 1
		w.table = append(w.table, child)
		w.left = append(w.left, 0)
		w.split = true
	}
	return len(due)
}

// converge takes steps until many in a row change nothing, and returns the number of changes.
func (w *loadedWorld) converge(t *testing.T, rng *rand.Rand) (changes int) {
	t.Helper()
	for quiet := 0; quiet < 50; quiet++ {
		if n := w.step(rng); n > 0 {
			changes += n
			quiet = 0
		}
		if changes > 40 {
			t.Fatal("the table keeps changing")
		}
	}
	return changes
}

// TestSystemSeparatesHotHunts plays four hunts of one partition on six nodes.
func TestSystemSeparatesHotHunts(t *testing.T) {
	var ratios []float64
	for seed := range 60 {
		rng := rand.New(rand.NewPCG(uint64(seed), 0))
		w := newLoadedWorld(t, 6, float64(seed/6%2*300))
		slots := w.table[seed%6].Range
		for _, offset := range rng.Perm(slots.Width() / 100)[:4] {
			w.hot = append(w.hot, slots.First+fsm.Slot(100*offset))
		}
		w.converge(t, rng)

		leaders := map[fsm.NodeID]bool{}
		for _, row := range w.table {
			if len(w.hotIn(row)) > 0 {
				leaders[row.Preferred] = true
			}
		}
		if len(leaders) != 4 || len(w.table) != 9 {
			t.Errorf("seed %d: %d nodes lead the hunts, in %d partitions", seed, len(leaders), len(w.table))
		}
		ratios = append(ratios, slices.Max(w.utilizations())/slices.Min(w.utilizations()))
	}

	slices.Sort(ratios)
	t.Logf("busiest against idlest node: %.2f", ratios)
	if worst := slices.Max(ratios); worst > 1.5 {
		t.Errorf("the busiest node has %.2f times the work of the idlest", worst)
	}
}

func TestSystemLeavesEvenLoadAlone(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	w := newLoadedWorld(t, 6, 0)
	if n := w.converge(t, rng); n > 0 {
		t.Errorf("%d changes in an idle cluster", n)
	}

	for _, row := range w.table {
		w.hot = append(w.hot, row.Range.First, row.Range.Last)
	}
	if n := w.converge(t, rng); n > 0 {
		t.Errorf("%d changes with two hot hunts in every partition", n)
	}

	w.hot = w.hot[:1]
	if n := w.converge(t, rng); n > 0 {
		t.Errorf("%d changes with one hot hunt", n)
	}
}

func TestHomes(t *testing.T) {
	var rows []table.Partition
	for i, leader := range []fsm.NodeID{"a", "b", "c", "a", "b", "c"} {
		rows = append(rows, table.Partition{ID: fsm.PartitionID(i), Preferred: leader})
	}

	for name, tt := range map[string]struct {
		rate     []float64
		upcoming []int
		want     []fsm.PartitionID
	}{
		"idle":                        {nil, nil, []fsm.PartitionID{0, 1, 2, 3}},
		"a hot one, and its leader's": {[]float64{500}, nil, []fsm.PartitionID{1, 2, 4, 5}},
		"upcoming hunts":              {nil, []int{2, 1}, []fsm.PartitionID{2, 5, 4, 1}},
		"both":                        {[]float64{0, 0, 500}, []int{3}, []fsm.PartitionID{1, 4, 3, 0}},
	} {
		if got := Homes(rows, tt.rate, tt.upcoming, 0, "a"); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}

	if got := Homes(rows, nil, nil, 10, "a"); !slices.Equal(got, []fsm.PartitionID{4, 5, 0, 1}) {
		t.Errorf("the eleventh hunt of an idle cluster: got %v", got)
	}

	for i := len(rows); i < 50; i++ {
		rows = append(rows, table.Partition{ID: fsm.PartitionID(i), Preferred: fsm.NodeID(fmt.Sprint("n", i))})
	}
	if got := Homes(rows, nil, nil, 0, "a"); slices.Contains(got, 0) || slices.Contains(got, 3) {
		t.Errorf("in a large cluster, the controller's leader leads one of %v", got)
	}
}
