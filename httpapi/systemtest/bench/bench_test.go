//go:build full

package main

import (
	"math"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/httpapi/cli/demo/load"
)

func TestPercentile(t *testing.T) {
	r := &load.Result{Latency: hdrhistogram.New(1, 10_000_000, 3), Elapsed: time.Second}
	for micros, accepted := range map[int64]int64{900_000: 1, 4000: 98, 20_000: 1} {
		if err := r.Latency.RecordValues(micros, accepted); err != nil {
			t.Fatal(err)
		}
	}
	for p, want := range map[float64]float64{50: 4, 98: 4, 99: 20, 100: 900} {
		if got := latenciesOf(r, 0).percentile(p); math.Abs(got/want-1) > 0.01 {
			t.Errorf("p%v = %v ms, want %v", p, got, want)
		}
	}
	if got := latenciesOf(r, 3).percentile(98.5); got != 1000 {
		t.Errorf("with 3 of 103 requests lost, p98.5 = %v ms, want the length of the measurement", got)
	}
}
