package cli

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"cairn/httpapi/cli/load"
)

// rounds are the latencies of a load that was measured once in each turn, in ms.
type rounds [][]float64

// latencies are those of a round's requests. What was not accepted took as long as the round: to
// refuse the slow ones must not look better.
func latencies(r *load.Result) []float64 {
	all := slices.Repeat([]float64{1e3 * r.Elapsed.Seconds()}, int(r.Refused+r.Held+sum(r.Errors)))
	for _, bar := range r.Latency.Distribution() {
		for range bar.Count {
			all = append(all, float64(bar.To)/1e3)
		}
	}
	return all
}

// percentile is that of all rounds together, by the nearest rank; 0 if nothing was asked.
func (r rounds) percentile(p float64) float64 {
	all := slices.Concat(r...)
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[int(math.Ceil(p*float64(len(all))/100))-1]
}

// ratio is a measured one, and between what it lies with a confidence of 90 %. What is not known is 0.
type ratio struct {
	Value float64 `json:"value"`
	Low   float64 `json:"low,omitempty"`
	High  float64 `json:"high,omitempty"`
}

func (r ratio) String() string {
	switch {
	case r.Value == 0:
		return "-"
	case r.High == 0:
		return decimals(r.Value, 2)
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", r.Value, r.Low, r.High)
}

const (
	// resamples is how often turns are drawn for an interval, and fewestTurns how many it needs.
	resamples   = 400
	fewestTurns = 10
)

// p99Ratio is the p99 of a over that of b, which were measured in the same turns. The interval is the percentile
// bootstrap's (Efron and Tibshirani, An Introduction to the Bootstrap, chapter 13). It draws whole turns and not
// requests: those that met the same pause of the machine are one observation.
func p99Ratio(a, b rounds) ratio {
	of := func(a, b rounds) float64 {
		if below := b.percentile(99); below > 0 {
			return a.percentile(99) / below
		}
		return 0
	}
	r := ratio{Value: of(a, b)}
	if len(a) < fewestTurns {
		return r
	}
	rng := rand.New(rand.NewPCG(1, 1))
	drawn, ofA, ofB := make([]float64, resamples), make(rounds, len(a)), make(rounds, len(a))
	for i := range drawn {
		for j := range a {
			turn := rng.IntN(len(a))
			ofA[j], ofB[j] = a[turn], b[turn]
		}
		drawn[i] = of(ofA, ofB)
	}
	r.Low, r.High = rounds{drawn}.percentile(5), rounds{drawn}.percentile(95)
	return r
}
