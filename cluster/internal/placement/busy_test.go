package placement

import (
	"math"
	"testing"

	"pgregory.net/rapid"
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
