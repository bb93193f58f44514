package document

import (
	"fmt"
	"slices"

	"cairn/fsm/game/rules"
)

// This file checks the settings that count from a clue's unlock: time_decay and release_grace.

// HasTimeDecay reports whether the points of some clue fall with time.
func (d *Document) HasTimeDecay() bool {
	return slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.TimeDecay != nil })
}

func (v *validator) checkTimeDecay(path string, c *Clue) {
	path = under(path, "time_decay")
	switch {
	case c.TimeDecay == nil:
	case c.Scoring != nil:
		v.problem(path, "cannot be combined with a value that falls as more teams solve the clue; keep one of them")
	case c.TimeDecay.To > max(c.Points, 0):
		v.problem(under(path, "to"), "must be from 0 to the clue's points, %d, which are its initial value", c.Points)
	case v.doc.Offline == OfflineSealed && !v.doc.Clock.ClaimedTimes: // see checkReleaseTime
		v.problem(path, "would favor teams without a signal, whose clues are unlocked and solved at the "+
			"moment at which their phone reconnects; count the times that phones report, or turn offline play off")
	}
}

func (d *Document) warnTimeDecay(w *Problems) {
	if !d.HasTimeDecay() {
		return
	}
	if d.Offline != "" && !d.Clock.ClaimedTimes {
		w.add(0, "clock.offline_times", "lets points fall until an answer reaches the server, so a team without a "+
			"signal earns less than its phone shows; if you trust the teams, count the times that phones report")
	}
	d.warnDecayTogether(w)
}

// opening identifies clues that a team gets at the same moment.
type opening struct {
	conditions [2]int // the numbers of the round's condition and of the clue's, sorted; 0 stands for none
	route      string // set for the later stations of a route that has several open at a time
}

// warnDecayTogether reports clues whose points fall at the same time, once for each group. It compares conditions as
// they are written, so it misses different conditions that happen to hold together.
func (d *Document) warnDecayTogether(w *Problems) {
	numbers := map[string]int{}
	number := func(c Condition) int {
		if c.Op == rules.Always {
			return 0
		}
		text := fmt.Sprint(c)
		if numbers[text] == 0 {
			numbers[text] = len(numbers) + 1
		}
		return numbers[text]
	}

	open := map[string]int{"": d.outsideRounds().Open} // by round; 0 unless it is a route
	roundConditions := map[string]int{}
	for _, r := range d.Rounds {
		open[r.ID] = r.Open
		roundConditions[r.ID] = number(r.Unlock)
	}

	listed := map[string]int{} // the clues of each round so far
	first := map[opening]*Clue{}
	reported := map[opening]bool{}
	for i := range d.Clues {
		c := &d.Clues[i]
		listed[c.Round]++
		waitsOnRoute := open[c.Round] > 0 && listed[c.Round] > open[c.Round]

		// A team chooses when it buys a clue.
		if c.TimeDecay == nil || c.KeyCost > 0 || waitsOnRoute && open[c.Round] == 1 {
			continue
		}

		key := opening{conditions: [2]int{roundConditions[c.Round], number(c.Unlock)}}
		slices.Sort(key.conditions[:])
		if waitsOnRoute {
			key.route = c.Round
		}

		if other := first[key]; other == nil {
			first[key] = c
		} else if !reported[key] && d.playedTogether(other, c) {
			reported[key] = true
			w.add(0, under(at("clues", i), "time_decay"), "starts together with that of clue %s, so one loses points "+
				"while a team works on the other; open the clues one after another", other.ID)
		}
	}
}

// playedTogether reports whether some division has both clues.
func (d *Document) playedTogether(a, b *Clue) bool {
	return len(d.Divisions) == 0 || slices.ContainsFunc(d.Divisions, func(v Division) bool {
		has := func(c *Clue) bool { return c.Round == "" || len(v.Rounds) == 0 || slices.Contains(v.Rounds, c.Round) }
		return has(a) && has(b)
	})
}

func (d *Document) warnReleaseGrace(w *Problems) {
	if d.ReleaseGrace != 0 && !slices.Contains(d.Ranking, "release_time") {
		w.add(0, "release_grace", "has no effect unless the ranking compares the time from unlock to solve")
	}
}
