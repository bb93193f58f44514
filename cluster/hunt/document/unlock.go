package document

import (
	"slices"

	"cairn/fsm/game/rules"
)

// skip reads the terms of a skip. An empty object makes it free and available at once.
func (r *reader) skip(to **rules.Skip) field {
	return func(n *node, path string) {
		s := new(rules.Skip)
		*to = s
		r.object(n, path, map[string]field{
			"after": r.duration(&s.After, 0), "cost": integer(r, &s.Cost), "penalty": r.duration(&s.Penalty, 0),
		})
	}
}

func (w *writer) skip(s *rules.Skip) {
	if s == nil {
		return
	}
	w.name("skip")
	w.object(func() {
		w.duration("after", s.After)
		w.number("cost", s.Cost)
		w.duration("penalty", s.Penalty)
	})
}

func (v *validator) skip(path string, c *Clue) {
	if c.Skip == nil {
		return
	}
	if c.ID == v.doc.FinishClue {
		v.problem(path, "is not allowed on finish_clue: a team finishes by solving it")
	}
	v.duration(under(path, "after"), c.Skip.After)
	v.amount(under(path, "cost"), c.Skip.Cost, MaxPoints)
	v.duration(under(path, "penalty"), c.Skip.Penalty)
}

// threshold checks a condition on time, on the score or on the number of solves.
func (v *validator) threshold(path string, c *Condition) {
	if c.Op.HasDelay() {
		v.duration(under(path, "after"), c.Delay)
	}
	switch c.Op {
	case rules.SinceSolve:
		v.known(under(path, "since"), c.Clue)
	case rules.SinceUnlock:
		v.known(under(path, "since_unlock"), c.Clue)
		if !v.anchors[c.Clue] && len(v.anchors) == rules.MaxAnchors {
			v.problem(under(path, "since_unlock"),
				"can name at most %d different clues in a hunt; use after alone where you can", rules.MaxAnchors)
		}
		v.anchors[c.Clue] = true
	case rules.MinScore:
		if c.K < 1 || c.K > rules.MaxScore {
			v.problem(under(path, "score"), "must be from 1 to %d", rules.MaxScore)
		}
	case rules.MinSolves:
		v.atLeast(path, c.K, len(v.doc.Clues)-1, "the other clues are")
	}
}

// routes reports whether the rounds' routes are within their limits.
func (v *validator) routes() bool {
	problems := len(v.problems)
	routes := 0
	for i, r := range v.doc.Rounds {
		if r.Open == 0 {
			continue
		}
		routes++
		if routes == rules.MaxRoutes+1 {
			v.problem("rounds", "has more than %d rounds with order or open", rules.MaxRoutes)
		}
		v.amount(under(at("rounds", i), "open"), int64(r.Open), rules.MaxStops)
		if n := v.rounds[r.ID]; n > rules.MaxStops {
			v.problem(at("rounds", i), "has %d clues; a round with order or open can have at most %d",
				n, rules.MaxStops)
		}
	}
	return len(v.problems) == problems && problems < maxProblems
}

// RoundSize describes a round without naming its clues.
type RoundSize struct {
	Clues      int
	thresholds []int // each k of a condition "at_least k of this round", sorted
}

// Needed returns the lowest number of the round's clues, above solved, that a condition asks
// for. If there is none, it returns the highest that any asks for, or 0.
func (s RoundSize) Needed(solved int) int {
	if len(s.thresholds) == 0 {
		return 0
	}
	i, _ := slices.BinarySearch(s.thresholds, solved+1)
	return s.thresholds[min(i, len(s.thresholds)-1)]
}

// RoundSize returns the size of the round with the given ID.
func (d *Document) RoundSize(id string) RoundSize {
	d.sizesOnce.Do(func() {
		clues := map[string]int{}
		thresholds := map[string][]int{}
		var collect func(c *Condition)
		collect = func(c *Condition) {
			if c.Round != "" {
				thresholds[c.Round] = append(thresholds[c.Round], c.K)
			}
			for i := range c.Of {
				collect(&c.Of[i])
			}
		}
		for i := range d.Clues {
			clues[d.Clues[i].Round]++
			collect(&d.Clues[i].Unlock)
		}
		for i := range d.Rounds {
			collect(&d.Rounds[i].Unlock)
		}
		d.sizes = make(map[string]RoundSize, len(d.Rounds))
		for _, r := range d.Rounds {
			d.sizes[r.ID] = RoundSize{clues[r.ID], slices.Sorted(slices.Values(thresholds[r.ID]))}
		}
	})
	return d.sizes[id]
}
