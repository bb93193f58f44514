package cli

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"cairn/httpapi/cli/load"
)

// TestPercentileOfRounds: it is that of all requests together, of which a slow round's are a part.
func TestPercentileOfRounds(t *testing.T) {
	round := func(micros, n int64) []float64 {
		r := &load.Result{Latency: hdrhistogram.New(1, 10_000_000, 3)}
		if err := r.Latency.RecordValues(micros, n); err != nil {
			t.Fatal(err)
		}
		return latencies(r)
	}
	all := rounds{round(900_000, 1), round(4000, 98), nil, round(20_000, 1)}
	for p, want := range map[float64]float64{50: 4, 98: 4, 99: 20, 100: 900} {
		if got := all.percentile(p); math.Abs(got/want-1) > 0.01 {
			t.Errorf("p%v is %v ms, want %v", p, got, want)
		}
	}
	lost := &load.Result{Latency: hdrhistogram.New(1, 10, 1), Elapsed: time.Second, Refused: 1, Held: 1, Errors: map[string]int64{"500": 1}}
	if got := append(all, latencies(lost)).percentile(98.5); got != 1000 {
		t.Errorf("with 3 of 103 that were not accepted in a round of a second, p98.5 is %v ms", got)
	}
	if got := (rounds{nil}).percentile(99); got != 0 {
		t.Errorf("p99 of nothing is %v", got)
	}
}

// TestP99Ratio: the interval is narrow where all turns agree, however the machine changes between them, and wide
// where a single round decides.
func TestP99Ratio(t *testing.T) {
	turns := func(n int, ms func(turn int) float64) (r rounds) {
		for turn := range n {
			r = append(r, slices.Repeat([]float64{ms(turn)}, 25))
		}
		return r
	}
	steady := func(int) float64 { return 4 }
	drifts := func(turn int) float64 { return float64(1 + turn*turn) }
	for _, tt := range []struct {
		name string
		a, b rounds
		want string
	}{
		{"the machine drifts", turns(20, func(turn int) float64 { return 1.5 * drifts(turn) }), turns(20, drifts), "1.50 (1.50 to 1.50)"},
		{"one pause", append(turns(19, steady), turns(1, func(int) float64 { return 40 })...), turns(20, steady), "10.00 (1.00 to 10.00)"},
		{"few turns", turns(fewestTurns-1, steady), turns(fewestTurns-1, steady), "1.00"},
		{"nothing to compare with", turns(20, steady), make(rounds, 20), "-"},
	} {
		if got := p99Ratio(tt.a, tt.b).String(); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}
