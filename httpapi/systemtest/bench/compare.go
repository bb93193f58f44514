package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"

	"cairn/httpapi/systemtest/bench/load"
)

// A disturbance runs alongside the load of the quiet clients, whose latency is measured.
type disturbance struct {
	name string
	// baseline marks the disturbance that the following ones are compared with.
	baseline bool
	// run applies the disturbance for one round, which ends when done is closed. It returns the
	// result of its own traffic, if it has any. Nil means no disturbance.
	run func(ctx context.Context, done <-chan struct{}, turn int) (*load.Result, error)
}

func newComparisonTable() *table {
	return newTable(chart{x: "disturbance", panels: [][]string{{"p99_ms"}}},
		"disturbance", "its_accepted/s", "requests", "p50_ms", "p99_ms", "max_ms", "p99/baseline", "ci90_low",
		"ci90_high", "not_accepted")
}

// compare measures the quiet load under each disturbance once per turn, and adds a row for each
// to t. After the first turn the order is random, because a round affects the next one. The first
// disturbance must be a baseline.
func (b *testbed) compare(ctx context.Context, t *table, quiet load.Config, turns int, all ...disturbance) error {
	if turns < 1 {
		return nil
	}
	samples := make([]rounds, len(all))
	rates := make([]float64, len(all))
	lost := make([]int64, len(all))
	for turn := range turns {
		progress("Turn %d of %d ...", turn+1, turns)
		order := rand.Perm(len(all))
		if turn == 0 {
			slices.Sort(order)
		}
		for _, i := range order {
			r, its, err := b.disturb(ctx, quiet, all[i], turn)
			if err != nil {
				return fmt.Errorf("%s: %w", all[i].name, err)
			}
			n := r.Rejected + r.Deferred + failures(r)
			samples[i] = append(samples[i], latencies(r, n))
			lost[i] = lost[i] + n
			if its != nil {
				rates[i] += its.PerSecond() / float64(turns)
			}
		}
	}
	var baseline rounds
	for i, s := range samples {
		ratio := math.NaN()
		low := math.NaN()
		high := math.NaN()
		if all[i].baseline {
			baseline = s
		} else {
			ratio, low, high = p99Ratio(s, baseline)
		}
		t.add(all[i].name, rates[i], len(slices.Concat(s...)), s.percentile(50), s.percentile(99), s.percentile(100),
			ratio, low, high, lost[i])
	}
	return nil
}

// disturb runs one round and returns the results of the quiet load and of the disturbance.
func (b *testbed) disturb(
	ctx context.Context, quiet load.Config, d disturbance, turn int,
) (r, its *load.Result, err error) {
	done := make(chan struct{})
	var wg sync.WaitGroup
	var itsErr error
	if d.run != nil {
		wg.Go(func() { its, itsErr = d.run(ctx, done, turn) })
	}
	r, err = b.run(ctx, quiet)
	close(done)
	wg.Wait()
	return r, its, errors.Join(err, itsErr)
}

// rounds holds latencies in milliseconds, one slice per turn.
type rounds [][]float64

// latencies returns the latencies of a round. Each of the lost requests, which were not accepted,
// counts as the length of the round, so that rejecting slow requests does not improve the result.
func latencies(r *load.Result, lost int64) []float64 {
	all := slices.Repeat([]float64{1e3 * r.Elapsed.Seconds()}, int(lost))
	for _, bar := range r.Latency.Distribution() {
		for range bar.Count {
			all = append(all, float64(bar.To)/1e3)
		}
	}
	return all
}

// percentile returns the nearest-rank percentile over all rounds, or NaN if they are empty.
func (r rounds) percentile(p float64) float64 {
	all := slices.Concat(r...)
	if len(all) == 0 {
		return math.NaN()
	}
	slices.Sort(all)
	return all[int(math.Ceil(p*float64(len(all))/100))-1]
}

// A confidence interval needs minTurns turns and is computed from resamples resamples.
const resamples, minTurns = 400, 10

// p99Ratio returns the p99 of a divided by that of b, which were measured in the same turns, and
// its 90% confidence interval, which is NaN with fewer than minTurns turns.
//
// The interval is a percentile bootstrap (Efron and Tibshirani, An Introduction to the Bootstrap,
// chapter 13). It resamples whole turns, because requests that hit the same pause are correlated.
func p99Ratio(a, b rounds) (ratio, low, high float64) {
	ratio = a.percentile(99) / b.percentile(99)
	if len(a) < minTurns {
		return ratio, math.NaN(), math.NaN()
	}
	rng := rand.New(rand.NewPCG(1, 1))
	ratios := make([]float64, resamples)
	sampleA := make(rounds, len(a))
	sampleB := make(rounds, len(a))
	for i := range ratios {
		for j := range a {
			turn := rng.IntN(len(a))
			sampleA[j] = a[turn]
			sampleB[j] = b[turn]
		}
		ratios[i] = sampleA.percentile(99) / sampleB.percentile(99)
	}
	return ratio, rounds{ratios}.percentile(5), rounds{ratios}.percentile(95)
}
