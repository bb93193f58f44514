package document

import (
	"math"
	"slices"
)

// maxHuntBonuses limits the first_solves of all clues, which are part of every query for a leaderboard.
const maxHuntBonuses = 10_000

// Scoring is a value that depends on the number of solves. Set either curve, minimum and decay, or values.
type Scoring struct {
	// The curves of CTFd. It calls the parabola logarithmic.
	Linear bool `field:"curve" enum:"parabola linear" use:"service"`
	// The value never falls below it.
	Minimum int64 `field:"minimum" use:"service" max:"-" schema:"minimum: 0"`
	// For a parabola, the further solves until the minimum. For linear, the points lost with each.
	Decay int64 `field:"decay" max:"MaxPoints" use:"service"`
	// The value after one, two and more solves. The last holds from then on.
	Values []int64 `field:"values" items:"10_000" max:"MaxPoints" schema:"minItems: 1"`
}

// Value returns what the clue is worth to each team once it has the given number of solves.
// The curves are those of CTFd 3.8, which calls the parabola logarithmic.
func (c *Clue) Value(solves int) int64 {
	s := c.Scoring
	k := int64(max(solves-1, 0))
	switch {
	case s == nil:
		return c.Points
	case len(s.Values) > 0:
		return s.Values[min(k, int64(len(s.Values)-1))]
	case s.Linear:
		return max(s.Minimum, c.Points-s.Decay*k)
	}
	// CTFd computes in float64 and in this order, which can give one point more than exact
	// arithmetic. The conversion of the product forbids a fused multiply-add, whose result differs,
	// so all CPUs agree.
	decay := float64(max(s.Decay, 1))
	slope := float64(s.Minimum-c.Points) / (decay * decay)
	value := math.Ceil(float64(slope*float64(k*k)) + float64(c.Points))
	return int64(max(value, float64(s.Minimum)))
}

// LowestValue returns the least that the clue can be worth.
func (c *Clue) LowestValue() int64 {
	switch s := c.Scoring; {
	case c.TimeDecay != nil:
		return c.TimeDecay.To
	case s == nil:
		return c.Points
	case s.Linear && s.Decay == 0: // the value never falls
		return c.Points
	case len(s.Values) > 0:
		return slices.Min(s.Values)
	}
	return c.Scoring.Minimum
}

// Dynamic reports whether what a solve of the clue earns depends on other teams.
func (c *Clue) Dynamic() bool { return c.Scoring != nil || len(c.FirstSolves) > 0 }

func init() {
	define(format[*Scoring]{read: readScoring})
	define(format[Scoring]{write: writeScoring})
}

// readScoring leaves a clue without scoring unless that has one of the two forms.
func readScoring(in inputValue, to **Scoring) {
	var s Scoring
	in.object(&s)
	switch listed := in.has("values"); {
	case in.kind != objectNode:
	case listed && len(in.keys) > 1:
		in.problem("has both values and a curve; keep one of them")
	case listed && len(s.Values) == 0:
		in.problems.add(in.line, under(in.path, "values"), "needs at least one value")
	case !listed && !in.has("decay"):
		in.problem("needs a decay, which says how fast the value falls, or a list of values")
	default:
		*to = &s
	}
}

func writeScoring(w *writer, s *Scoring) node {
	if len(s.Values) > 0 {
		return w.object(s)
	}
	return w.object(s, "curve", "minimum", "decay")
}

// checkScoring checks a clue's scoring against its points.
func (v *validator) checkScoring(path string, c *Clue) {
	switch s := c.Scoring; {
	case s == nil:
	case len(s.Values) > 0 && s.Values[0] != c.Points:
		v.problem(under(path, "points"),
			"is %d, but the first of the values is %d; make them equal, or leave out the points", c.Points, s.Values[0])
	case s.Minimum < 0 || s.Minimum > max(c.Points, 0):
		v.problem(under(path, "scoring.minimum"),
			"must be from 0 to the clue's points, %d, which are its initial value", c.Points)
	}
}

func (v *validator) checkBonuses(d *Document) {
	total := 0
	for _, c := range d.DynamicClues() {
		total += len(c.FirstSolves)
	}
	if total > maxHuntBonuses {
		v.problem("clues", "have %d bonuses for first teams in total; at most %d are allowed", total, maxHuntBonuses)
	}
}
