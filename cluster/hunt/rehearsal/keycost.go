package rehearsal

import (
	"cmp"
	"slices"
)

// purchase returns the action of buying an offered clue, which takes no time.
func (c *course) purchase(t *team, i int) action {
	at := max(t.now, t.clues[i].offered)
	a := action{clue: i, buys: true, opens: t.clues[i].offered, begins: at, arrives: at, at: at}
	if i != c.finish {
		a.keyLoss = c.clues[i].KeyLoss()
	}
	return a
}

// checkKeys reports if a team can spend its keys so that it cannot finish. The team takes the greatest loss first,
// once from the first clues and once from the last.
func (c *course) checkKeys(ideal *team) {
	if !c.losesKeys || c.finish == none {
		return
	}
	s := ideal.strategy
	for _, direction := range []int{1, -1} {
		s.prefer = func(a, b action) int {
			return cmp.Or(cmp.Compare(b.keyLoss, a.keyLoss), direction*cmp.Compare(a.clue, b.clue))
		}
		if c.reportOutOfKeys(c.playAlone(s)) {
			return
		}
	}
}

// reportOutOfKeys reports a team that has not finished and cannot afford an offered clue. It returns whether t is one.
func (c *course) reportOutOfKeys(t *team) bool {
	if c.finish == none || c.completed(t) || t.outOfTime {
		return false
	}
	for i, clue := range c.clues {
		if t.clues[i].offered == 0 || int64(clue.KeyCost) <= t.keys {
			continue
		}

		// If an earlier purchase lost keys, that is the cause to name.
		f := clue.finding(Stranded, "key_cost", "A team has too few keys for %s, and no way to the end")
		if n := slices.IndexFunc(t.bought, func(j int) bool { return c.clues[j].KeyLoss() > 0 }); n != none {
			const text = "A team that spends keys on %s can be left with too few to go on, and no way to the end"
			f = c.clues[t.bought[n]].finding(Stranded, "key_cost", text)
		}
		c.report(f, "Start teams with more keys, or let each clue give as many as it costs.")
		return true
	}
	return false
}
