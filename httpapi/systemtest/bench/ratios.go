package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// minRounds is the number of rounds from which a figure is rated.
const minRounds = 3

// tolerance says by which factors two builds may differ in a figure. The figure has changed if they differ by more, in
// the same direction. Noise rarely does that, because it favors either build, and the builds swap their order.
type tolerance struct {
	eachRound float64
	median    float64
}

var (
	// A small loss of throughput or CPU time counts if it is steady, because small losses add up over releases.
	speedTolerance = tolerance{eachRound: 1, median: 1.05}
	// Bytes and memory hardly depend on the speed of the machine.
	sizeTolerance = tolerance{eachRound: 1.1, median: 1.1}
	// The number of guesses and of solves in a measurement is random, and so are their bytes.
	trafficTolerance = tolerance{eachRound: 1.2, median: 1.2}
	// A few of the slowest events decide a p99 or a maximum.
	latencyTolerance = tolerance{eachRound: 2, median: 2}
)

// The values of the column "change".
const (
	changeBetter  = "better"
	changeWorse   = "worse"
	changeUnclear = "unclear"
	changeMissing = "missing" // this build has no result in some round
)

// figure is a quantity that both builds are measured for.
type figure struct {
	part           string // of the benchmark, as in --only
	subject        string // a closed loop, or a phase of the crowd
	name           string // with its unit
	tolerance      tolerance
	higherIsBetter bool
}

// pair has the values of a figure in one round. A result that never arrived is not finite.
type pair struct{ baseline, current float64 }

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// summary describes a figure over all rounds. What is unknown is not finite.
type summary struct {
	baseline, current      float64 // medians
	ratio, lowest, highest float64 // of the rounds' ratios of this build to the baseline
	change                 string
}

// summarize needs at least one round.
func (f figure) summarize(rounds []pair) summary {
	var baselines, currents, ratios []float64
	missing := false
	for _, p := range rounds {
		baselines = append(baselines, f.orWorst(p.baseline))
		currents = append(currents, f.orWorst(p.current))
		missing = missing || !isFinite(p.current)

		// A round in which the baseline has no result says nothing about the size of a change.
		if isFinite(p.baseline) && p.baseline > 0 {
			ratios = append(ratios, f.orWorst(p.current)/p.baseline)
		}
	}

	s := summary{baseline: median(baselines), current: median(currents), change: changeUnclear}
	s.ratio, s.lowest, s.highest = math.NaN(), math.NaN(), math.NaN()
	if len(ratios) > 0 {
		s.ratio, s.lowest, s.highest = median(ratios), slices.Min(ratios), slices.Max(ratios)
	}

	rose := s.lowest > f.tolerance.eachRound && s.ratio > f.tolerance.median
	fell := s.highest < 1/f.tolerance.eachRound && s.ratio < 1/f.tolerance.median
	changed := (rose || fell) && len(ratios) >= minRounds
	switch {
	case missing:
		s.change = changeMissing
	case changed && rose == f.higherIsBetter:
		s.change = changeBetter
	case changed:
		s.change = changeWorse
	}
	return s
}

// orWorst replaces a result that never arrived with the worst possible one. Leaving it out would improve the median.
func (f figure) orWorst(v float64) float64 {
	switch {
	case isFinite(v):
		return v
	case f.higherIsBetter:
		return 0
	}
	return math.Inf(1)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// comparison collects the values of two builds.
type comparison struct {
	builds  []build  // indexed by baselineBuild and currentBuild
	figures []figure // in the order of their first round
	rounds  map[figure][]pair
}

func newComparison(baseline, current build) *comparison {
	return &comparison{builds: []build{baseline, current}, rounds: map[figure][]pair{}}
}

// add records a round of a figure.
func (c *comparison) add(f figure, p pair) {
	if c.rounds[f] == nil {
		c.figures = append(c.figures, f)
	}
	c.rounds[f] = append(c.rounds[f], p)
}

// rated returns those of the figures that have the given change.
func (c *comparison) rated(change string, figures []figure) []figure {
	return slices.DeleteFunc(slices.Clone(figures), func(f figure) bool {
		return c.rounds[f] == nil || f.summarize(c.rounds[f]).change != change
	})
}

// addRows adds a row for each of the figures that was measured. The error names those that are missing.
func (c *comparison) addRows(t *table, figures []figure) error {
	for _, f := range figures {
		if c.rounds[f] == nil {
			continue
		}
		betterIf := "lower"
		if f.higherIsBetter {
			betterIf = "higher"
		}
		s := f.summarize(c.rounds[f])
		t.add(f.subject, f.name, c.builds[baselineBuild].name, s.baseline, s.current, s.ratio, s.lowest, s.highest,
			betterIf, s.change)
	}

	var errs []error
	for _, f := range c.rated(changeMissing, figures) {
		errs = append(errs, fmt.Errorf("%s: this build has no %s in some round", f.subject, f.name))
	}
	return errors.Join(errs...)
}

// confirm returns the table of a first comparison, and an error for each of its losses that a second one confirms.
// The function repeat measures some figures again.
func confirm(first *comparison, repeat func(figures []figure) (*comparison, error)) (*table, error) {
	t := newTable("subject", "figure", "against", "baseline", "this_build", "ratio", "lowest", "highest", "better_if",
		"change")
	errs := []error{first.addRows(t, first.figures)}

	losses := first.rated(changeWorse, first.figures)
	if len(losses) == 0 {
		return t, errors.Join(errs...)
	}

	second, err := repeat(losses)
	if err != nil {
		return t, errors.Join(append(errs, err)...)
	}
	errs = append(errs, second.addRows(t, losses))
	for _, f := range second.rated(changeWorse, losses) {
		errs = append(errs, fmt.Errorf("%s: %s is worse in every round, and again in every round against %s",
			f.subject, f.name, second.builds[baselineBuild].name))
	}
	return t, errors.Join(errs...)
}
