package lint

import (
	"fmt"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/fsm/game/rules"
)

func warnTimeDecay(w *report, d *document.Document) {
	if !d.HasTimeDecay() {
		return
	}
	if d.Offline != "" && !d.Clock.ClaimedTimes {
		w.reject("clock.offline_times", "lets points fall until an answer reaches the server, so a team without a "+
			"signal earns less than its phone shows; if you trust the teams, count the times that phones report")
	}
	warnDecayTogether(w, d)
}

// opening identifies clues that a team gets at the same moment.
type opening struct {
	conditions [2]int // the numbers of the round's condition and of the clue's, sorted; 0 stands for none
	route      string // set for the later stations of a route that has several open at a time
}

// warnDecayTogether reports clues whose points fall at the same time, once for each group. It compares conditions as
// they are written, so it misses different conditions that happen to hold together.
func warnDecayTogether(w *report, d *document.Document) {
	numbers := map[string]int{}
	number := func(c document.Condition) int {
		if c.Op == rules.Always {
			return 0
		}
		text := fmt.Sprint(c)
		if numbers[text] == 0 {
			numbers[text] = len(numbers) + 1
		}
		return numbers[text]
	}

	open := map[string]int{} // by round; 0 unless it is a route
	if d.Ordered {
		open[""] = 1 // the clues outside of rounds form a route
	}
	roundConditions := map[string]int{}
	for _, r := range d.Rounds {
		open[r.ID] = r.Open
		roundConditions[r.ID] = number(r.Unlock)
	}

	listed := map[string]int{} // the clues of each round so far
	first := map[opening]*document.Clue{}
	reported := map[opening]bool{}
	for i := range d.Clues {
		c := &d.Clues[i]
		listed[c.Round]++
		waitsOnRoute := open[c.Round] > 0 && listed[c.Round] > open[c.Round]

		// A team chooses when it buys a clue.
		if c.TimeDecay == nil || c.KeyCost > 0 || (waitsOnRoute && open[c.Round] == 1) {
			continue
		}

		key := opening{conditions: [2]int{roundConditions[c.Round], number(c.Unlock)}}
		slices.Sort(key.conditions[:])
		if waitsOnRoute {
			key.route = c.Round
		}

		if other := first[key]; other == nil {
			first[key] = c
		} else if !reported[key] && playedTogether(d, other, c) {
			reported[key] = true
			w.add(under(at("clues", i), "time_decay"), "starts together with that of clue %s, so one loses points "+
				"while a team works on the other; open the clues one after another", other.ID)
		}
	}
}

// playedTogether reports whether some division has both clues.
func playedTogether(d *document.Document, a, b *document.Clue) bool {
	return len(d.Divisions) == 0 || slices.ContainsFunc(d.Divisions, func(v document.Division) bool {
		has := func(c *document.Clue) bool {
			return c.Round == "" || len(v.Rounds) == 0 || slices.Contains(v.Rounds, c.Round)
		}
		return has(a) && has(b)
	})
}
