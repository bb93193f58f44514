package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// blocker is what keeps a clue locked: another clue, or a gate of MinScore or MinSolves.
type blocker struct {
	gate  int
	route message.Message // the name of the route that leads to it, if any
}

// blocker follows the closed inputs of a locked clue until it reaches another clue, or a gate without inputs.
func (g *unlockGraph) blocker(r *reach, clue int) (b blocker) {
	for b.gate = clue; len(g.gates[b.gate].inputs) > 0; {
		inputs := g.gates[b.gate].inputs
		b.gate = inputs[slices.IndexFunc(inputs, func(in int) bool { return !r.isOpen(in) })]
		if b.gate < len(g.doc.Clues) {
			break
		}
		if route := g.gates[b.gate].route; route.Text != "" {
			b.route = route
		}
	}
	return b
}

// validateReach reports each cycle once, at its first clue in the document's order, every
// other clue that no team can ever unlock, and spread routes on which some teams would be stuck.
func (d *Document) validateReach(p *Problems) {
	g := newUnlockGraph(d)
	r := g.traverse(scenario{})
	if r.solves == int64(len(d.Clues)) {
		g.validateSpread(p)
		return
	}

	blockers := map[int]blocker{} // of the locked clues
	for i := range d.Clues {
		if !r.isOpen(i) {
			blockers[i] = g.blocker(r, i)
		}
	}

	inCycle := d.reportCycles(blockers, p)
	for i := range d.Clues {
		b, locked := blockers[i]
		path := under(at("clues", i), "unlock")
		gate := g.gates[b.gate]
		switch {
		case !locked || inCycle[i]:
		case gate.op == rules.MinScore:
			p.addKind(Unreachable, 0, path,
				"can never be unlocked: it needs a score of %d, but the reachable clues give %d",
				gate.need, r.score)
		case gate.op == rules.MinSolves:
			p.addKind(Unreachable, 0, path,
				"can never be unlocked: it needs %d solves, but only %d clues are reachable",
				gate.need, r.solves)
		default:
			p.addKind(Unreachable, 0, path,
				"can never be unlocked: it needs %s, which is unreachable", d.Clues[b.gate].name())
		}
	}
}

// shownCycle is the maximum number of clues listed for a cycle.
const shownCycle = 12

// reportCycles reports the cycles among blockers, and returns the clues that are on one.
func (d *Document) reportCycles(blockers map[int]blocker, p *Problems) map[int]bool {
	inCycle := map[int]bool{}
	seenFrom := map[int]int{} // 1-based number of the walk that visited each clue
	for start := range d.Clues {
		// Each locked clue has one blocker, so the walk from start either ends, joins an earlier walk, or returns to
		// a clue that it has visited itself. Only the last is a new cycle, and i is then on it.
		i := start
		for _, locked := blockers[i]; locked && seenFrom[i] == 0; _, locked = blockers[i] {
			seenFrom[i] = start + 1
			i = blockers[i].gate
		}
		if seenFrom[i] != start+1 {
			continue
		}

		first := i
		var route message.Message
		for ; !inCycle[i]; i = blockers[i].gate {
			inCycle[i] = true
			first = min(first, i)
			if other := blockers[i].route; other.Text > route.Text {
				route = other
			}
		}

		var names []message.Message
		for i := first; len(names) == 0 || i != first; i = blockers[i].gate {
			names = append(names, message.Plain(d.Clues[i].name()))
		}
		if more := len(names) - shownCycle; more > 0 {
			names = append(names[:shownCycle], message.New("… (%d more)", more))
		}
		cycle := message.Join("%s needs %s", append(names, names[0]))
		if route.Text != "" {
			cycle = message.New("%s; on %s, a clue needs those before it", cycle, route)
		}
		p.addKind(Cycle, 0, under(at("clues", first), "unlock"), "has a dependency cycle: %s", cycle)
	}
	return inCycle
}

// validateSpread reports spread routes that deadlock in some order. That happens if as many
// stations as are open at a time wait for others of the route, or of another such route: a team
// may have those first.
func (g *unlockGraph) validateSpread(p *Problems) {
	rounds := g.doc.Rounds
	stuck := map[string]bool{}
	for i := range rounds {
		if rounds[i].Spread && rounds[i].Open > 0 { // an invalid open is reported separately
			stuck[rounds[i].ID] = true
		}
	}

	// Assume that all spread routes are stuck, and release each one that makes progress even so. Its solves may
	// unlock stations of other routes, so this repeats until no more are released.
	waiting := map[string][]int{}
	for before := 0; len(stuck) > 0 && len(stuck) != before; {
		before = len(stuck)
		r := g.traverse(scenario{stuck: stuck})
		for i := range rounds {
			id := rounds[i].ID
			stations := g.stations(&rounds[i])
			allOpen := len(stations) <= rounds[i].Open
			waiting[id] = slices.DeleteFunc(stations, func(n int) bool {
				return r.isOpen(g.own[n]) || g.doc.Clues[n].ClosesAt != 0
			})
			if allOpen || len(waiting[id]) < rounds[i].Open {
				delete(stuck, id)
			}
		}
	}

	for i := range rounds {
		if id := rounds[i].ID; stuck[id] {
			p.add(0, under(at("rounds", i), "order"),
				"can leave a team without an open clue: its route may begin with %s, whose unlock "+
					"needs other stations; move that clue to another round, open more at a time, or use the listed order",
				g.doc.Clues[waiting[id][0]].name())
		}
	}
}

// EarliestUnlocks returns when a team that solves every clue at once gets each clue, in the order of d.Clues.
//
// The dated times are for a team that starts with the hunt. The undated times count from the start of a team that
// begins after all the dates in conditions.
func (d *Document) EarliestUnlocks() (dated, undated []fsm.Time) {
	g := newUnlockGraph(d)
	unlocks := func(s scenario) []fsm.Time { return g.traverse(s).opens[:len(d.Clues)] }
	return unlocks(scenario{start: d.StartsAt}), unlocks(scenario{undated: true})
}

// UnlockedWithoutEffort returns the clues that a team can reach by only waiting, skipping, guessing wrongly and
// pressing Continue.
func (d *Document) UnlockedWithoutEffort() map[fsm.ClueID]bool {
	idle := newUnlockGraph(d).traverse(scenario{idle: true})

	unlocked := map[fsm.ClueID]bool{}
	for i := range d.Clues {
		if c := &d.Clues[i]; idle.isOpen(i) && c.KeyCost <= d.Keys.Start {
			unlocked[c.ID] = true
		}
	}
	return unlocked
}

// passesIdle reports whether a team can get past a clue without an effort. The clue must also return the keys that it
// costs, so that the team is sure to afford the next clue.
func (d *Document) passesIdle(c *Clue) bool {
	affordable := c.KeyCost <= d.Keys.Start && c.KeyLoss() == 0
	guessesPast := d.Continues(c) && !c.needsPresence()
	return affordable && (d.SkipOf(c) != nil || c.NeedsOnlyPress() || guessesPast)
}

// NeedsOnlyPress reports whether a team can solve the clue from anywhere by pressing Continue.
func (c *Clue) NeedsOnlyPress() bool { return c.HasKind(answer.Continue) && !c.needsPresence() }
