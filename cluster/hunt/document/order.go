package document

import (
	"slices"
	"strconv"

	"cairn/fsm/game/rules"
)

// The hunt's order makes the clues that are in no round a route, as a round's order does for its own. The rules know
// routes only of rounds, so there those clues get a round that the document does not have, and that no team sees.

// outsideRounds returns the round that stands for the clues in none. Its id is empty.
func (d *Document) outsideRounds() Round {
	if d.Ordered {
		return Round{Open: 1}
	}
	return Round{}
}

// EndsWithClues reports whether the hunt has a natural end after its last clue, as a route or a quiz has.
// The console makes a quiz by setting the attempts of single clues, so those count as the hunt's do.
func (d *Document) EndsWithClues() bool {
	isQuestion := func(c Clue) bool { return c.Attempts.Then == "continue" }
	return d.Ordered || d.Attempts.Then == "continue" || slices.ContainsFunc(d.Clues, isQuestion)
}

// OrderedClues returns the number of clues to which the hunt's order applies, which is 0 if it has none.
func (d *Document) OrderedClues() int {
	if !d.Ordered {
		return 0
	}
	return d.countOutsideRounds()
}

// countOutsideRounds returns the number of clues that are in no round.
func (d *Document) countOutsideRounds() (n int) {
	for i := range d.Clues {
		if d.Clues[i].Round == "" {
			n++
		}
	}
	return n
}

// compileOrder adds the route of the hunt's order to its otherwise complete rules.
func (d *Document) compileOrder(compiled *rules.Hunt) {
	if !d.Ordered {
		return
	}

	id := "order"
	for n := 2; slices.ContainsFunc(d.Rounds, func(r Round) bool { return r.ID == id }); n++ {
		id = "order-" + strconv.Itoa(n)
	}
	compiled.Routes = append(compiled.Routes, rules.Route{Round: id, Open: 1})
	for i := range compiled.Clues {
		if c := &compiled.Clues[i]; c.Round == "" {
			c.Round = id
		}
	}

	// Every division has the clues that are in no round.
	for i := range compiled.Divisions {
		if division := &compiled.Divisions[i]; len(division.Rounds) > 0 {
			division.Rounds = append(division.Rounds, id)
			slices.Sort(division.Rounds)
		}
	}
}

// checkOrder reports whether the hunt's order is within the limits of a route, and of the round that it takes.
func (v *validator) checkOrder() bool {
	switch n := v.doc.countOutsideRounds(); {
	case !v.doc.Ordered:
	case n > rules.MaxStops:
		v.problem("order", "applies to %d clues, but at most %d can have one order; put some into rounds", n,
			rules.MaxStops)
		return false
	case len(v.doc.Rounds) >= MaxRounds:
		v.problem("order", "counts as a round, and a hunt can have at most %d", MaxRounds)
	}
	return true
}
