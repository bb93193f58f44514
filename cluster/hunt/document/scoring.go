package document

import (
	"math"
	"slices"
	"strconv"

	"cairn/fsm/game/rules"
)

// Limits of dynamic values and bonuses.
const (
	MaxScoringValues = 10_000           // in the list of one clue
	MaxFirstSolves   = rules.MaxBonuses // of one clue
	MaxBonuses       = 10_000           // of all clues; they are part of every query for a leaderboard
)

// Scoring makes a clue's value depend on how many teams have solved it. It has either Values or
// a curve, which falls from the clue's points to Minimum.
type Scoring struct {
	Values []int64 // after 1, 2, ... solves; the last holds from then on

	Linear  bool // otherwise a parabola
	Minimum int64
	Decay   int64 // linear: points per solve; parabola: solves after the first until Minimum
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

// lowestValue returns the least that the clue can be worth.
func (c *Clue) lowestValue() int64 {
	switch s := c.Scoring; {
	case s == nil || s.Linear && s.Decay == 0:
		return c.Points
	case len(s.Values) > 0:
		return slices.Min(s.Values)
	}
	return c.Scoring.Minimum
}

// Dynamic reports whether what a solve of the clue earns depends on other teams.
func (c *Clue) Dynamic() bool { return c.Scoring != nil || len(c.FirstSolves) > 0 }

func (r *reader) amounts(to *[]int64) field {
	return list(r, to, func(to *int64, n *node, path string) { integer(r, to)(n, path) })
}

func (r *reader) scoring(to **Scoring) field {
	return func(n *node, path string) {
		s := new(Scoring)
		r.object(n, path, map[string]field{
			"curve":   r.choice(&s.Linear, "parabola", "linear"),
			"minimum": integer(r, &s.Minimum),
			"decay":   integer(r, &s.Decay),
			"values":  r.amounts(&s.Values),
		})
		switch listed := n.child("values") != nil; {
		case n.kind != objectNode:
		case listed && len(n.keys) > 1:
			r.problem(n, path, "has both values and a curve; keep one of them")
		case listed && len(s.Values) == 0:
			r.problem(n, under(path, "values"), "needs at least one value")
		case !listed && n.child("decay") == nil:
			r.problem(n, path,
				"needs decay, as in {curve: parabola, minimum: 100, decay: 20}, or values, as in {values: [500, 450, 400]}")
		default:
			*to = s
		}
	}
}

func (v *validator) scoring(path string, c *Clue) {
	amounts := func(path string, values []int64, limit int) {
		if len(values) > limit {
			v.problem(path, "has %d values; at most %d are allowed", len(values), limit)
		}
		for i, n := range values {
			v.amount(at(path, i), n, MaxPoints)
		}
	}
	amounts(under(path, "first_solves"), c.FirstSolves, MaxFirstSolves)
	s := c.Scoring
	if s == nil {
		return
	}
	amounts(under(path, "scoring.values"), s.Values, MaxScoringValues)
	v.amount(under(path, "scoring.decay"), s.Decay, MaxPoints)
	switch {
	case len(s.Values) > 0 && s.Values[0] != c.Points:
		v.problem(under(path, "points"),
			"is %d, but the first of scoring.values is %d; make them equal, or leave out points", c.Points, s.Values[0])
	case s.Minimum < 0 || s.Minimum > max(c.Points, 0):
		v.problem(under(path, "scoring.minimum"),
			"must be from 0 to the clue's points, %d, which are its initial value", c.Points)
	}
}

func (v *validator) bonuses(d *Document) {
	total := 0
	for i := range d.Clues {
		total += len(d.Clues[i].FirstSolves)
	}
	if total > MaxBonuses {
		v.problem("clues", "have %d first_solves in total; at most %d are allowed", total, MaxBonuses)
	}
}

func (d *Document) warnFreeze(w *Problems) {
	switch {
	case d.FreezeAt == 0:
	case d.EndsAt != 0 && d.FreezeAt >= d.EndsAt:
		w.add(0, "freeze_at", "is not before ends_at, so the freeze hides nothing")
	case d.FreezeAt <= d.StartsAt:
		w.add(0, "freeze_at", "is not after starts_at, so the leaderboard stays empty until it is revealed")
	}
}

func (w *writer) amounts(name string, values []int64) {
	elements(w, name, values, func(n *int64) { w.b = strconv.AppendInt(w.b, *n, 10) })
}

func (w *writer) scoring(s *Scoring) {
	if s == nil {
		return
	}
	w.name("scoring")
	w.object(func() {
		if len(s.Values) > 0 {
			w.amounts("values", s.Values)
			return
		}
		curve := "parabola"
		if s.Linear {
			curve = "linear"
		}
		w.text("curve", curve, "")
		w.raw("minimum", strconv.FormatInt(s.Minimum, 10))
		w.raw("decay", strconv.FormatInt(s.Decay, 10))
	})
}
