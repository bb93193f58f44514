package document

import (
	"cmp"
	"slices"

	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/fsm/game/rules"
)

// Round is a group of clues.
type Round struct {
	// Clues name their round by it.
	ID string `field:"id,required" as:"id"`
	// The default is the id.
	Title string `field:"title" as:"title" use:"service"`
	// Markdown. A team sees it once it has a clue of the round.
	Description string `field:"description" as:"markdown" use:"service"`
	// Must hold for any of the round's clues to be unlocked.
	Unlock Condition `field:"unlock"`
	// Makes the round a route, in the listed order or in an order for each team. The default is fixed if open is
	// set, and otherwise no route.
	Spread bool `field:"order" enum:"fixed spread"`
	// How many clues of a route a team has at a time. The default is 1 if order is set, and otherwise all.
	Open int `field:"open" min:"1" max:"MaxStops" advice:"a round without an order opens all its clues at once"`
}

// routes compiles the rounds that are routes, which are those whose Open is not 0.
func (d *Document) routes() (routes []rules.Route) {
	for _, r := range d.Rounds {
		if r.Open > 0 {
			routes = append(routes, rules.Route{Round: r.ID, Open: r.Open, Spread: r.Spread})
		}
	}
	return routes
}

func init() {
	define(format[Round]{read: readRound})
	define(format[string]{name: "round", check: checkRoundReference, schema: idSchema})
}

func readRound(in inputValue, r *Round) {
	in.object(r)
	if in.has("order") && !in.has("open") {
		r.Open = 1
	}
}

func checkRoundReference(v *validator, path string, id *string) {
	if _, ok := v.rounds[*id]; !ok {
		v.problem(path, "there is no round %s", display.Quote(*id))
	}
}

// checkRoutes reports whether the rounds' routes are within their limits.
func (v *validator) checkRoutes() bool {
	fit := v.checkOrder()
	routes := v.doc.outsideRounds().Open // 1 if the hunt has an order
	for i, r := range v.doc.Rounds {
		if r.Open == 0 {
			continue
		}
		routes++
		path := at("rounds", i)
		stops := v.rounds[r.ID]
		if stops > rules.MaxStops {
			v.problem(path, "has %d clues; a round with an order can have at most %d", stops, rules.MaxStops)
		}
		if stops > rules.MaxStops || v.failed(under(path, "open")) {
			fit = false
		}
	}

	if routes > rules.MaxRoutes {
		v.problem("rounds", "has more than %d rounds with an order", rules.MaxRoutes)
		return false
	}
	return fit
}

// DisplayTitle is the title, or the id of a round without one.
func (r *Round) DisplayTitle() string { return cmp.Or(r.Title, r.ID) }

// roundOf returns outsideRounds for a clue without a round.
func (d *Document) roundOf(c *Clue) Round {
	if i := slices.IndexFunc(d.Rounds, func(r Round) bool { return r.ID == c.Round }); i >= 0 {
		return d.Rounds[i]
	}
	return d.outsideRounds()
}

// InitialRounds returns the rounds that every team has from the start: those
// without a condition, unless each of their clues has one.
func (d *Document) InitialRounds() []Round {
	unlocked := map[string]bool{} // for each round with clues: whether one of them has no condition
	for i := range d.Clues {
		c := &d.Clues[i]
		unlocked[c.Round] = unlocked[c.Round] || c.Unlock.Op == rules.Always
	}

	var rounds []Round
	for _, r := range d.Rounds {
		if open, hasClues := unlocked[r.ID]; r.Unlock.Op == rules.Always && (open || !hasClues) {
			rounds = append(rounds, r)
		}
	}
	return rounds
}

// RoundSize returns the size of the round with the given ID.
func (d *Document) RoundSize(id string) content.RoundSize {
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

		d.sizes = make(map[string]content.RoundSize, len(d.Rounds))
		for _, r := range d.Rounds {
			d.sizes[r.ID] = content.RoundSize{
				Clues: clues[r.ID], Thresholds: slices.Sorted(slices.Values(thresholds[r.ID])),
			}
		}
	})
	return d.sizes[id]
}
