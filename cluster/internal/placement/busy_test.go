package placement

import (
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/cluster/internal/health"
	"cairn/fsm"
)

// TestPlanBusyConverges checks that plans converge with busy nodes and noisy rates.
func TestPlanBusyConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, rate, r := drawBusy(t)
		for i := range w.nodes {
			w.nodes[i].Busy = r.IntN(3) == 0
		}
		w.mustConverge(t, rate, r)
	})
}

// TestPlanBusy checks that a busy node gets fewer and less loaded leaderships.
func TestPlanBusy(t *testing.T) {
	w := newWorld(64)
	w.join(3, "")
	w.settle(t)
	rate := make([]float64, len(w.table))
	for i := range rate {
		rate[i] = 1e5 / math.Pow(float64(i+1), 0.8)
	}
	w.rate = rate
	w.settle(t)
	_, before := w.measure(rate)
	w.nodes[0].Busy = true
	w.settle(t)
	_, after := w.measure(rate)
	_, leads := w.loads()
	t.Logf("it leads %.2f of the mean, %.2f before", share(after), share(before))
	if n := leads[w.nodes[0].ID]; n != 13 || share(after) > 0.85*share(before) {
		t.Errorf("it leads %d of 64 partitions, and %.2f of the mean rate instead of %.2f",
			n, share(after), share(before))
	}
	if more := Plan(w.view()); len(more) > 0 {
		t.Errorf("the plan has not converged: %+v", more)
	}
}

// share returns the ratio of x[0] to the mean.
func share(x []float64) float64 {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	return x[0] * float64(len(x)) / sum
}

// TestPlanDoesNotChaseSockets closes the loop between the planner and the detector of busy nodes. A partition's phones
// follow its leader, and take their CPU use along. So the leader of a hot partition is busy wherever it is.
func TestPlanDoesNotChaseSockets(t *testing.T) {
	for _, tt := range []struct{ nodes, partitions, hot int }{
		{3, 3, 1}, {3, 6, 1}, {3, 16, 1}, {3, 16, 2}, {5, 16, 1}, {5, 32, 2}, {9, 64, 1}, {9, 64, 3},
	} {
		for _, hotRate := range []float64{100, 2000} {
			w := newWorld(tt.partitions)
			w.join(tt.nodes-1, "")
			w.rate = slices.Repeat([]float64{20}, tt.partitions)
			for i := range tt.hot {
				w.rate[i] = hotRate
			}
			w.settle(t)

			// The sockets of a hot partition move to their leader, and once more if that node was busy with the
			// sockets of others. A node that is just over the limit gives up another partition and takes it back, but
			// waits for 5, 10 and 20 minutes in between.
			moves := followSockets(t, w, time.Hour)
			if slices.Max(moves[:tt.hot]) > 2 || slices.Max(moves) > 1+2*4 {
				t.Errorf("%+v at a rate of %v: the sockets of the partitions have moved %v times", tt, hotRate, moves)
			}
		}
	}
}

// followSockets runs the detector and the planner, and returns how often the sockets of each partition have moved. They
// start on one node, as after a rolling restart.
func followSockets(t *testing.T, w *world, span time.Duration) (moves []int) {
	const (
		heartbeat    = time.Second
		followAfter  = time.Minute
		coresPerRate = 0.005 // half at the leader, and half at the node with the sockets
	)
	now := time.Unix(0, 0)
	detector := health.New(health.Default(heartbeat, 5*heartbeat), now)
	moves = make([]int, len(w.table))
	sockets := slices.Repeat([]fsm.NodeID{name(0)}, len(w.table))
	together := slices.Repeat([]time.Time{now}, len(w.table)) // when the sockets were last at their leader
	samples := map[fsm.NodeID]health.Sample{}

	for end := now.Add(span); now.Before(end); now = now.Add(heartbeat) {
		cpu := map[fsm.NodeID]float64{}
		for i, row := range w.table {
			if sockets[i] != row.Preferred && now.Sub(together[i]) >= followAfter {
				sockets[i] = row.Preferred
				moves[i]++
			}
			if sockets[i] == row.Preferred {
				together[i] = now
			}
			cpu[row.Preferred] += coresPerRate * w.rate[i] / 2
			cpu[sockets[i]] += coresPerRate * w.rate[i] / 2
		}

		// A node reports its mean of about the last minute.
		var all []fsm.NodeID
		for _, n := range w.nodes {
			mean := samples[n.ID].CPU
			samples[n.ID] = health.Sample{CPU: mean + (cpu[n.ID]-mean)/30}
			all = append(all, n.ID)
		}

		_, busy := detector.Classify(samples, all, now)
		changed := false
		for i := range w.nodes {
			isBusy := slices.Contains(busy, w.nodes[i].ID)
			changed = changed || isBusy != w.nodes[i].Busy
			w.nodes[i].Busy = isBusy
		}
		if changed {
			w.settle(t)
		}
	}
	return moves
}
