package state

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/wire"
)

// A clue's gate is everything that decides when the clue unlocks: its condition, its route, the schedule and, for
// MinScore, the points of all clues. An edit of a gate could lock a clue that a team has got and not yet answered. To
// prevent that, a version that changes a gate keeps the replaced gate, with the time of the change. A clue is unlocked
// at the first instant at which the gate then in force was open. This covers idle teams and restores, and keeping a
// gate touches no team.
//
// For example, clue b unlocks after clue a, and at 11:00 an edit makes it unlock after clue c instead. A team that
// solved a at 10:30 keeps b through the replaced gate. A team that solves a at 11:30 needs c.
//
// The costs are a walk over a clue's past gates since the team registered, and a limit on their number. An edit that
// takes a round from a division does lock the round's clues, because they no longer count in that division.

// Limits of the replaced gates that a hunt retains; LimitRevisions enforces a third. Beyond any of them, the oldest
// revisions are dropped, and a clue that a team had only through them is locked again. Solves keep their times.
const (
	MaxRevisions     = 1_000
	MaxRevisionBytes = 2 << 20 // the newest revision is retained whatever its size
)

// gate is what one version of the rules requires before a clue is unlocked. It names
// clues by number, so it remains meaningful under later versions.
type gate struct {
	Clue  uint16     `cbor:"1,keyasint,omitempty"`
	Cond  rules.Cond `cbor:"2,keyasint,omitempty"`
	Round string     `cbor:"3,keyasint,omitempty"` // empty unless it is a route, or the hunt has divisions
	// Pauses is the number of the hunt's pauses that Cond's delays exclude. A pause
	// reaches a partition shortly after it began, and must not take back what was
	// unlocked in between.
	Pauses uint16 `cbor:"4,keyasint,omitempty"`
	// Priced means that the gate offers the clue for keys, instead of unlocking it.
	Priced bool `cbor:"95,keyasint,omitempty"`
	// Released is a copy of rules.Clue.Released.
	Released []rules.Release `cbor:"5,keyasint,omitempty" level:"6"`
}

// revision is a set of gates, with everything else of their version that they depend on. The current revision has a
// gate for each clue. A past revision has only the gates that the next version changed.
type revision struct {
	Until     fsm.Time `cbor:"1,keyasint,omitempty"` // the log time at which it was replaced, or never
	Starts    fsm.Time `cbor:"2,keyasint,omitempty"` // Rules.StartsAt
	TeamStart bool     `cbor:"3,keyasint,omitempty"` // Clock.TeamStart
	Gates     []gate   `cbor:"4,keyasint,omitempty"`
	Routes    []route  `cbor:"5,keyasint,omitempty"`
	Scoring   Scoring  `cbor:"6,keyasint,omitempty"` // zero in a past revision without a MinScore condition
	// Pauses is set if an organizer changed past pauses at Until. It holds the pauses as they were before that change.
	// They apply to this revision and to all earlier revisions, so that the change locks nothing again.
	Pauses fsm.Pauses `cbor:"7,keyasint,omitempty"`
	// Divisions are the divisions that have only some rounds, ordered by id. If an edit adds a round to a division, its
	// teams get the clues at the edit, and not in the past.
	Divisions []rules.Division `cbor:"8,keyasint,omitempty"`
}

// withholds reports whether a division lacks a round.
func (rev *revision) withholds(division, round string) bool {
	i, found := slices.BinarySearchFunc(rev.Divisions, division, func(d rules.Division, id string) int {
		return strings.Compare(d.ID, id)
	})
	return found && !rev.Divisions[i].HasRound(round)
}

// route returns the route of a round, or nil.
func (rev *revision) route(round string) *route {
	for i := range rev.Routes {
		if rev.Routes[i].Round == round {
			return &rev.Routes[i]
		}
	}
	return nil
}

// Check validates a revision from a snapshot, whose dictionary has the given size.
func (rev *revision) Check(clues int) error {
	v := rules.NewCondValidator(clues, rules.MaxConds+rules.MaxClues) // added clues have gates too
	for i := range rev.Gates {
		g := &rev.Gates[i]
		if err := v.Validate(&g.Cond, rules.MaxDepth); err != nil {
			return err
		}
		if int(g.Clue) >= clues {
			return fmt.Errorf("the past gate of clue number %d is invalid", g.Clue)
		}
	}

	if !rev.Pauses.Valid() {
		return errors.New("the pauses of a past revision are invalid")
	}
	unknownClue := func(s Stop) bool { return int(s.Clue) >= clues }
	for _, r := range rev.Routes {
		if !r.Valid() || len(r.Stops) == 0 || len(r.Stops) > rules.MaxStops ||
			slices.ContainsFunc(r.Stops, unknownClue) {
			return fmt.Errorf("the past route of round %.64q is invalid", r.Round)
		}
	}
	return nil
}

// CompileGates returns the revision of the installed rules.
func (h *Ruleset) CompileGates() *revision {
	r := h.Rules
	rev := &revision{
		Until:     fsm.Never,
		Starts:    r.StartsAt,
		TeamStart: r.Clock.TeamStart,
		Gates:     make([]gate, len(r.Clues)),
		Scoring:   h.Scoring,
	}

	for _, d := range r.Divisions {
		if len(d.Rounds) == 0 {
			continue
		}
		kept := rules.Division{ID: strings.Clone(d.ID)} // a past revision must not retain the decoded rules
		for _, round := range d.Rounds {
			kept.Rounds = append(kept.Rounds, strings.Clone(round))
		}
		rev.Divisions = append(rev.Divisions, kept)
	}
	slices.SortFunc(rev.Divisions, func(a, b rules.Division) int { return strings.Compare(a.ID, b.ID) })

	for _, rule := range r.Routes {
		if route := h.compileRoute(rule); len(route.Stops) > 0 {
			rev.Routes = append(rev.Routes, route)
		}
	}

	for i := range r.Clues {
		g := gate{Clue: uint16(h.Numbers[i]), Cond: h.numbered(r.Clues[i].Unlock), Priced: r.Clues[i].KeyCost > 0}
		if route := rev.route(r.Clues[i].Round); route != nil {
			g.Round = route.Round
		} else if len(rev.Divisions) > 0 {
			g.Round = strings.Clone(r.Clues[i].Round)
		}
		for _, release := range r.Clues[i].Released {
			g.Released = append(g.Released, rules.Release{Division: strings.Clone(release.Division), At: release.At})
		}
		g.Cond.Visit(func(c *rules.Cond) {
			if c.Op.HasDelay() {
				g.Pauses = uint16(len(r.Pauses))
			}
		})
		rev.Gates[i] = g
	}
	return rev
}

// numbered returns a copy of cond that names clues by their numbers, instead of by their positions in the rules.
func (h *Ruleset) numbered(cond rules.Cond) rules.Cond {
	if cond.Op.NamesClue() {
		cond.Clue = uint16(h.Numbers[cond.Clue])
	}
	cond.Of = slices.Clone(cond.Of)
	for i := range cond.Of {
		cond.Of[i] = h.numbered(cond.Of[i])
	}
	return cond
}

// compileRoute returns a route with the clues of its round as stops, in the order of the rules, and the finish clue
// last.
func (h *Ruleset) compileRoute(rule rules.Route) route {
	rule.Round = strings.Clone(rule.Round) // a past revision must not retain the decoded rules
	r := route{Route: rule}
	var finish []Stop
	for i := range h.Rules.Clues {
		c := &h.Rules.Clues[i]
		n := uint16(h.Numbers[i])
		if c.Round == rule.Round && c.ID == h.Rules.FinishClue {
			finish = []Stop{{n, c.ClosesAt}}
			r.Finish = true
		} else if c.Round == rule.Round {
			r.Stops = append(r.Stops, Stop{n, c.ClosesAt})
		}
	}
	r.Stops = append(r.Stops, finish...)
	return r
}

// ReplacedBy returns the past revision to keep when next replaces rev at time now. The result has the gates of rev that
// next changes or removes, and what those gates depend on. A clue that next adds gets a gate that never opens, so the
// clue is not unlocked before now. repaused means that the edit has also changed past pauses.
func (rev *revision) ReplacedBy(next *revision, repaused bool, now fsm.Time) revision {
	past := revision{Until: now, Starts: rev.Starts, TeamStart: rev.TeamStart}
	rescheduled := rev.Starts != next.Starts || rev.TeamStart != next.TeamStart
	rescored := !reflect.DeepEqual(rev.Scoring, next.Scoring)
	divisionsDiffer := !reflect.DeepEqual(rev.Divisions, next.Divisions)
	rerouted := map[string]bool{}
	for _, r := range next.Routes {
		rerouted[r.Round] = true // unless rev has the same route
	}
	for i := range rev.Routes {
		r := &rev.Routes[i]
		rerouted[r.Round] = !reflect.DeepEqual(r, next.route(r.Round))
	}

	// Keep each gate that differs, or that depends on something that does.
	unmatched := make(map[uint16]*gate, len(next.Gates))
	for i := range next.Gates {
		unmatched[next.Gates[i].Clue] = &next.Gates[i]
	}
	for i := range rev.Gates {
		g := &rev.Gates[i]
		var usesScore bool
		g.Cond.Visit(func(c *rules.Cond) { usesScore = usesScore || c.Op == rules.MinScore })
		byScore := usesScore && rescored
		byPauses := g.Pauses > 0 && repaused
		byRound := g.Round != "" && (divisionsDiffer || rerouted[g.Round])
		affected := rescheduled || byRound || byScore || byPauses
		if affected || !reflect.DeepEqual(g, unmatched[g.Clue]) {
			past.Gates = append(past.Gates, *g)
			if usesScore {
				past.Scoring = rev.Scoring
			}
			if g.Round != "" {
				past.Divisions = rev.Divisions
			}
			if r := rev.route(g.Round); r != nil && past.route(g.Round) == nil {
				past.Routes = append(past.Routes, *r)
			}
		}
		delete(unmatched, g.Clue)
	}

	// The gates that remain unmatched belong to added clues. An Any without operands never holds.
	for _, g := range next.Gates {
		if unmatched[g.Clue] != nil {
			past.Gates = append(past.Gates, gate{Clue: g.Clue, Cond: rules.Cond{Op: rules.Any}})
		}
	}
	return past
}

// NewestRevisions returns the longest suffix of all, which must not be empty, that is within MaxRevisions and
// MaxRevisionBytes.
func NewestRevisions(all []revision) []revision {
	size := len(wire.Marshal(&all[len(all)-1]))
	for i := len(all) - 2; i >= 0; i-- {
		size += len(wire.Marshal(&all[i]))
		if size > MaxRevisionBytes || len(all)-i > MaxRevisions {
			return slices.Clone(all[i+1:])
		}
	}
	return all
}

// DropsRevisionsOf reports whether h lacks a past revision that the history of the previous version has, in which case
// the edit may lock clues that teams had. Only the oldest revisions are ever dropped.
func (h *History) DropsRevisionsOf(previous *History) bool {
	kept := h.Revisions[:min(len(h.Revisions), len(previous.Revisions))]
	return !slices.EqualFunc(kept, previous.Revisions, func(a, b revision) bool { return a.Until == b.Until })
}

// gateIndex holds the past and current gates of a hunt, by clue number.
type gateIndex struct {
	Current      *revision
	history      [][]*gateRef // the gates of each clue, oldest first
	conds        condGraph
	spreadRoutes map[string][]pastRoute // by round, oldest first

	Cost  UnlockCost   // of all gates
	costs []UnlockCost // costs[i] is the sum over the revisions before revision i; the current revision is last

	// Solving or skipping clue n can unlock only the clues in dependents[n], whose conditions name n, and the clues in
	// watchers, which any play may unlock. Both list positions in the rules, in order.
	dependents [][]uint16
	watchers   []uint16

	kinds []uint16 // by position in the rules; see Ruleset.ClueKind

	Priced    []uint16 // the clues that can be bought, likewise
	UsesScore bool     // a past or current gate has a MinScore condition
}

// gateRef is a gate with what its evaluation needs.
type gateRef struct {
	*gate
	node     nodeID   // of its condition
	since    fsm.Time // when it replaced the clue's previous gate, or 0
	revision *revision
	route    *route         // nil if the clue is on no route
	stop     int            // the position of the clue in route.Stops
	pauses   fsm.PauseIndex // that its delays exclude
}

// pastRoute is a route of a past revision.
type pastRoute struct {
	*route
	until fsm.Time
}

// IndexGates returns the index of the past revisions, which are oldest first, and of the current revision.
func (h *Ruleset) IndexGates(past []revision, current *revision) gateIndex {
	clues := len(h.Durable.Dict)
	x := gateIndex{
		Current:      current,
		history:      make([][]*gateRef, clues),
		conds:        condGraph{anchors: map[uint16]nodeID{}},
		spreadRoutes: map[string][]pastRoute{},
		dependents:   make([][]uint16, clues),
	}

	for i := range past {
		for j := range past[i].Routes {
			if r := &past[i].Routes[j]; r.Spread {
				x.spreadRoutes[r.Round] = append(x.spreadRoutes[r.Round], pastRoute{r, past[i].Until})
			}
		}
	}

	// A past revision uses the pauses as they were before the next edit of past pauses.
	pauses := make([]fsm.PauseIndex, len(past)+1)
	pauses[len(past)] = h.Rules.Pauses.Index()
	for i := len(past) - 1; i >= 0; i-- {
		pauses[i] = pauses[i+1]
		if past[i].Pauses != nil {
			pauses[i] = past[i].Pauses.Index()
		}
	}
	for i := range past {
		x.add(&past[i], pauses[i])
	}
	x.add(current, pauses[len(past)])
	x.kinds = x.findKinds(h.Rules.Clues)

	// Index which clues a solve can unlock, so that a solve need not evaluate every clue.
	for i := range current.Gates {
		appendOnce := func(list *[]uint16) {
			if n := len(*list); n == 0 || (*list)[n-1] != uint16(i) {
				*list = append(*list, uint16(i))
			}
		}
		if current.Gates[i].Priced {
			appendOnce(&x.Priced)
		}
		for _, g := range x.history[current.Gates[i].Clue] {
			g.Cond.Visit(func(c *rules.Cond) {
				x.UsesScore = x.UsesScore || c.Op == rules.MinScore
				if g.route != nil || c.Op == rules.MinScore || c.Op == rules.MinSolves || c.Op == rules.SinceUnlock {
					appendOnce(&x.watchers)
				} else if c.Op.NamesClue() {
					appendOnce(&x.dependents[c.Clue])
				}
			})
		}
	}
	return x
}

// add indexes a revision, which must be newer than every revision that x has.
func (x *gateIndex) add(rev *revision, pauses fsm.PauseIndex) {
	stops := map[uint16]int{}
	for _, r := range rev.Routes {
		for i, s := range r.Stops {
			stops[s.Clue] = i
		}
	}

	compiler := condCompiler{condGraph: &x.conds, known: map[condKey]nodeID{}}
	for i := range rev.Gates {
		g := &gateRef{gate: &rev.Gates[i], revision: rev}
		g.route = rev.route(g.Round)
		g.stop = stops[g.Clue]
		g.pauses = pauses[:min(int(g.Pauses), len(pauses))]
		if earlier := x.history[g.Clue]; len(earlier) > 0 {
			g.since = earlier[len(earlier)-1].revision.Until
		}
		compiler.compileGate(g)
		x.history[g.Clue] = append(x.history[g.Clue], g)
	}

	cost := compiler.cost
	for i := range rev.Routes {
		cost.Routes += x.routeSteps(&rev.Routes[i])
	}
	x.costs = append(x.costs, x.Cost)
	x.Cost.add(cost)
}
