package placement

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// noisy returns the rates with a random relative error of up to Noise.
func noisy(r *rand.Rand, rate []float64) []float64 {
	out := slices.Clone(rate)
	for i := range out {
		out[i] *= 1 - Noise + 2*Noise*r.Float64()
	}
	return out
}

// measure returns each node's total rate of replicas and of leaderships, in id order.
func (w *world) measure(rate []float64) (replicas, leads []float64) {
	at := map[fsm.NodeID]int{}
	for i, n := range w.nodes {
		at[n.ID] = i
	}
	replicas, leads = make([]float64, len(w.nodes)), make([]float64, len(w.nodes))
	for i, row := range w.table {
		leads[at[row.Preferred]] += rate[i]
		for _, t := range row.Target {
			replicas[at[t.Replica.Node]] += rate[i]
		}
	}
	return replicas, leads
}

// peak returns the ratio of the maximum to the mean.
func peak(x []float64) float64 {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	return slices.Max(x) / (sum / float64(len(x)))
}

// drawRates draws true rates from one of several distributions.
func drawRates(t *rapid.T, r *rand.Rand, partitions int) []float64 {
	rate := make([]float64, partitions)
	kind := rapid.SampledFrom([]string{"uniform", "skewed", "busy few", "two kinds"}).Draw(t, "rates")
	scale := rapid.SampledFrom([]float64{1, 20, 1000}).Draw(t, "scale")
	for i := range rate {
		switch kind {
		case "uniform":
			rate[i] = scale
		case "skewed":
			rate[i] = scale * math.Pow(r.Float64(), -0.8)
		case "busy few":
			rate[i] = scale
			if r.IntN(10) == 0 {
				rate[i] *= 20
			}
		case "two kinds":
			rate[i] = scale * float64(1+r.IntN(2))
		}
	}
	return rate
}

// lateRows is the number of rows that may still change in 100 plans after 200 without a change. A
// few exchanges pass the noise margin only with a rare measurement.
const lateRows = 16

// mustConverge plans with fresh noise until 200 consecutive plans change nothing, and returns the
// number of rows changed.
func (w *world) mustConverge(t failer, rate []float64, r *rand.Rand) (changed int) {
	t.Helper()
	for quiet := 0; quiet < 200; quiet++ {
		w.rate = noisy(r, rate)
		if n := w.round(t); n > 0 {
			changed, quiet = changed+n, 0
		}
		if changed > 10*len(w.table) {
			t.Fatalf("no convergence after %d changes to %d partitions", changed, len(w.table))
		}
	}
	return changed
}

// TestPlanNoise checks that with noisy rates the table converges, stays converged, and has counts
// as even as without rates.
func TestPlanNoise(t *testing.T) {
	late, runs, changedLate, most := 0, 0, 0, 0
	rapid.Check(t, func(t *rapid.T) {
		w, rate, r := drawBusy(t)
		changed := w.mustConverge(t, rate, r)
		again := 0
		for range 100 {
			w.rate = noisy(r, rate)
			again += w.round(t)
		}
		if again > lateRows {
			t.Fatalf("%d rows changed after convergence", again)
		}
		w.mustBeConverged(t)
		runs, late, most = runs+1, late+again, max(most, changed)
		if again > 0 {
			changedLate++
		}
	})
	t.Logf("%d runs: at most %d rows changed before convergence; %d rows in 100 later plans, in %d of the runs",
		runs, most, late, changedLate)
}

// drawBusy draws a converged cluster and its true rates.
func drawBusy(t *rapid.T) (*world, []float64, *rand.Rand) {
	r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	w := newWorld(rapid.IntRange(1, 64).Draw(t, "partitions"))
	w.slow = rapid.IntRange(0, 2).Draw(t, "slow")
	for _, zone := range []string{"", "x", "y", "z"}[:rapid.IntRange(1, 4).Draw(t, "zones")] {
		w.join(rapid.IntRange(0, 8).Draw(t, "joining"), zone)
	}
	w.settle(t)
	return w, drawRates(t, r, len(w.table)), r
}

// padded returns the rates that Plan balances. If the mean is below QuietRate, the difference is
// added to every partition; all partitions of a world have the same number of slots.
func padded(rate []float64) []float64 {
	mean := 0.0
	for _, r := range rate {
		mean += r / float64(len(rate))
	}
	out := slices.Clone(rate)
	for i := range out {
		out[i] += max(0, QuietRate-mean)
	}
	return out
}

// potential returns a value that every plan must lower in lexicographic order: the sums of squares
// of the nodes' replica counts, true replica rates, leadership counts and true leadership rates.
func (w *world) potential(rate []float64) (out []float64) {
	ones := make([]float64, len(rate))
	for i := range ones {
		ones[i] = 1
	}
	counts, leads := w.measure(ones)
	rates, leadRates := w.measure(padded(rate))
	for _, x := range [][]float64{counts, rates, leads, leadRates} {
		sum := 0.0
		for _, v := range x {
			sum += v * v
		}
		out = append(out, math.Round(sum))
	}
	return out
}

// TestPlanNoiseCannotCycle checks the convergence argument: each plan lowers a potential that does
// not depend on the noise.
func TestPlanNoiseCannotCycle(t *testing.T) {
	plans := 0
	rapid.Check(t, func(t *rapid.T) {
		w, rate, r := drawBusy(t)
		w.slow = 0
		for range 100 {
			w.rate = noisy(r, rate)
			before := w.potential(rate)
			if w.round(t) == 0 {
				continue
			}
			plans++
			if after := w.potential(rate); slices.Compare(after, before) >= 0 {
				t.Fatalf("%v became %v", before, after)
			}
		}
	})
	t.Logf("%d plans with changes", plans)
}

// TestPlanRates bounds the load of the busiest node, for Zipf rates and for a few hot partitions.
func TestPlanRates(t *testing.T) {
	for _, tt := range []struct {
		nodes, partitions int
		kind              string
		replicas, leads   float64 // limits for the busiest node, relative to the mean
	}{
		{3, 16, "zipf", 1.01, 2},
		{6, 16, "zipf", 2, 3},
		{6, 64, "zipf", 1.5, 1.5},
		{20, 256, "zipf", 2, 4},
		{20, 256, "busy few", 1.5, 2},
		{100, 1024, "busy few", 1.6, 2},
	} {
		w := newWorld(tt.partitions)
		w.join(tt.nodes-1, "")
		w.settle(t)
		r := rand.New(rand.NewPCG(1, 2))
		rate := make([]float64, tt.partitions)
		for i := range rate {
			rate[i] = 100
			switch {
			case tt.kind == "zipf":
				rate[i] = 1e5 / math.Pow(float64(i+1), 0.8)
			case r.IntN(16) == 0:
				rate[i] = 1000
			}
		}
		before, beforeLeads := w.measure(rate)
		w.rate = rate
		made := w.settle(t)
		after, afterLeads := w.measure(rate)
		t.Logf(
			"%d nodes, %d partitions, %s: the busiest node has %.2f of the mean instead of %.2f, %.2f instead of %.2f of leaderships; %d replicas moved",
			tt.nodes, tt.partitions, tt.kind, peak(after), peak(before), peak(afterLeads), peak(beforeLeads), made,
		)
		if peak(after) > tt.replicas || peak(afterLeads) > tt.leads {
			t.Errorf("want at most %.2f and %.2f", tt.replicas, tt.leads)
		}
		w.mustBeConverged(t)
	}
}

// TestLeadersByRateDuringCopies checks that leaderships move off an overloaded node during a long
// copy, while the rows being copied keep their leaders.
func TestLeadersByRateDuringCopies(t *testing.T) {
	for name, happens := range map[string]func(*world){
		"a node died":   func(w *world) { w.nodes[5].Dead = true },
		"a node joined": func(w *world) { w.join(1, "") },
		"a node leaves": func(w *world) { w.nodes[5].Leaving = true },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(48)
			w.join(5, "")
			w.settle(t)
			w.slow = math.MaxInt32
			happens(w)
			r, rate := rand.New(rand.NewPCG(1, 2)), slices.Repeat([]float64{100}, len(w.table))
			w.mustConverge(t, rate, r)
			for i, row := range w.table {
				if row.Preferred == w.nodes[1].ID {
					rate[i] = 1000
				}
			}
			_, before := w.measure(rate)
			w.mustConverge(t, rate, r) // fails if a moving row changes
			_, after := w.measure(rate)
			if slices.Max(w.left) == 0 {
				t.Fatal("precondition failed: no row is moving")
			}
			if peak(after) > 0.75*peak(before) {
				t.Errorf("the busiest node leads %.2f of the mean, after %.2f", peak(after), peak(before))
			}
		})
	}
}
