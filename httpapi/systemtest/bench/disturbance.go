package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"cairn/httpapi/cli/demo/load"
)

// A fault runs alongside the load whose latency is measured. It must return soon after done is closed.
type fault func(ctx context.Context, done <-chan struct{}) error

// newFailureTable returns the table to which disturb and timeOutages add their rows.
func newFailureTable() *table {
	return newTable("disturbance", "requests", "p50_ms", "p99_ms", "max_ms", "p99/baseline", "not_accepted")
}

// disturb measures a load without a fault and then with it, and adds a row for each to t.
func (b *testbed) disturb(ctx context.Context, t *table, conf load.Config, name string, inject fault) error {
	addRow := func(name string, r *load.Result, baseline float64) (p99 float64) {
		lost := r.Rejected + r.Deferred + failures(r)
		ms := latenciesOf(r, lost)
		t.add(name, len(ms), ms.percentile(50), ms.percentile(99), ms.percentile(100), ms.percentile(99)/baseline, lost)
		return ms.percentile(99)
	}

	progress("Measuring without a fault ...")
	r, err := b.run(ctx, conf)
	if err != nil {
		return err
	}
	baseline := addRow("none", r, math.NaN())

	progress("Measuring with a %s ...", name)
	done := make(chan struct{})
	var injecting sync.WaitGroup
	var injectErr error
	injecting.Go(func() { injectErr = inject(ctx, done) })
	r, err = b.run(ctx, conf)
	close(done)
	injecting.Wait()
	if err := errors.Join(err, injectErr); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	addRow(name, r, baseline)
	return nil
}

// latencies are sorted, and in milliseconds.
type latencies []float64

// latenciesOf returns the latencies of a measurement. Each of the lost requests, which were not accepted,
// counts as the length of the measurement, so that rejecting slow requests does not improve the result.
func latenciesOf(r *load.Result, lost int64) latencies {
	all := slices.Repeat(latencies{1e3 * r.Elapsed.Seconds()}, int(lost))
	for _, bar := range r.Latency.Distribution() {
		for range bar.Count {
			all = append(all, float64(bar.To)/1e3)
		}
	}
	slices.Sort(all)
	return all
}

// percentile returns the nearest-rank percentile, or NaN if there are no latencies.
func (l latencies) percentile(p float64) float64 {
	if len(l) == 0 {
		return math.NaN()
	}
	return l[int(math.Ceil(p*float64(len(l))/100))-1]
}
