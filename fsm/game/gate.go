package game

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"cairn/fsm"
)

// Limits of the replaced gates that a hunt retains. Beyond either, the oldest
// revisions are dropped, and a clue that a team had only through them is locked again.
const (
	maxRevisions     = 1_000
	maxRevisionBytes = 1 << 20 // the newest revision is retained whatever its size
)

// gate is what one version of the rules requires before a clue is unlocked. It names
// clues by number, so it remains meaningful under later versions.
type gate struct {
	clue  uint16
	cond  Cond
	round string // of the route that the clue is on; empty if there is none
	// pauses is the number of the hunt's pauses that cond's delays exclude. A pause
	// reaches a partition shortly after it began, and must not take back what was
	// unlocked in between.
	pauses uint16
}

// revision is a set of gates, with everything else of their version that they depend on.
// The current revision has a gate for each clue. A past one has only the gates that the
// next version changed.
type revision struct {
	until     fsm.Time // the log time at which it was replaced, or never
	starts    fsm.Time // Rules.Starts
	teamStart bool     // ClockRule.TeamStart
	gates     []gate
	routes    []route
	scoring   scoring // zero in a past revision without a MinScore condition
}

func (rev *revision) code(c *codec) {
	signed(c, &rev.until)
	signed(c, &rev.starts)
	boolean(c, &rev.teamStart)
	conds := -MaxClues // the gates of added clues are not part of any rules
	list(c, &rev.gates, 2*MaxClues, func(c *codec, g *gate) {
		unsigned(c, &g.clue)
		g.cond.code(c, MaxDepth, &conds)
		text(c, &g.round)
		unsigned(c, &g.pauses)
	})
	values(c, &rev.routes, MaxRoutes)
	rev.scoring.code(c)
}

// route returns the route of a round, or nil.
func (rev *revision) route(round string) *route {
	for i := range rev.routes {
		if rev.routes[i].Round == round {
			return &rev.routes[i]
		}
	}
	return nil
}

// check validates a revision from a snapshot, whose dictionary has the given size.
func (rev *revision) check(clues int) error {
	v := condValidator{clues: clues, total: -MaxClues, anchors: map[uint16]bool{}}
	for i := range rev.gates {
		g := &rev.gates[i]
		if err := v.validate(&g.cond, MaxDepth); err != nil {
			return err
		}
		if int(g.clue) >= clues || g.round != "" && rev.route(g.round) == nil {
			return fmt.Errorf("the past gate of clue number %d is invalid", g.clue)
		}
	}
	for _, r := range rev.routes {
		if !r.valid() || len(r.stops) == 0 || slices.ContainsFunc(r.stops, func(s stop) bool {
			return int(s.clue) >= clues
		}) {
			return fmt.Errorf("the past route of round %.64q is invalid", r.Round)
		}
	}
	return nil
}

// compileGates returns the revision of the installed rules.
func (h *ruleset) compileGates() *revision {
	r := h.rules
	rev := &revision{until: never, starts: r.Starts, teamStart: r.Clock.TeamStart, gates: make([]gate, len(r.Clues))}
	rev.scoring = h.scoring
	for _, rule := range r.Routes {
		if route := h.compileRoute(rule); len(route.stops) > 0 {
			rev.routes = append(rev.routes, route)
		}
	}
	for i := range r.Clues {
		g := gate{clue: uint16(h.numbers[i]), cond: h.numbered(r.Clues[i].Unlock)}
		if route := rev.route(r.Clues[i].Round); route != nil {
			g.round = route.Round
		}
		g.cond.visit(func(c *Cond) {
			if c.Op.HasDelay() {
				g.pauses = uint16(len(r.Pauses))
			}
		})
		rev.gates[i] = g
	}
	return rev
}

// numbered returns a copy of cond that names clues by number.
func (h *ruleset) numbered(cond Cond) Cond {
	if cond.Op.NamesClue() {
		cond.Clue = uint16(h.numbers[cond.Clue])
	}
	cond.Of = slices.Clone(cond.Of)
	for i := range cond.Of {
		cond.Of[i] = h.numbered(cond.Of[i])
	}
	return cond
}

func (h *ruleset) compileRoute(rule RouteRule) route {
	rule.Round = strings.Clone(rule.Round) // a past revision must not retain the decoded rules
	r := route{RouteRule: rule}
	var finish []stop
	for i := range h.rules.Clues {
		c := &h.rules.Clues[i]
		n := uint16(h.numbers[i])
		if c.Round == rule.Round && c.ID == h.rules.Finish {
			finish = []stop{{n, c.Closes}}
			r.finish = true
		} else if c.Round == rule.Round {
			r.stops = append(r.stops, stop{n, c.Closes})
		}
	}
	r.stops = append(r.stops, finish...)
	return r
}

// replacedBy returns the part of rev that next changes at the given time. A clue that
// next adds gets a gate that never opens, so it is not unlocked before that time.
func (rev *revision) replacedBy(next *revision, now fsm.Time) revision {
	past := revision{until: now, starts: rev.starts, teamStart: rev.teamStart}
	rescheduled := rev.starts != next.starts || rev.teamStart != next.teamStart
	rescored := !reflect.DeepEqual(rev.scoring, next.scoring)
	rerouted := map[string]bool{}
	for i := range rev.routes {
		r := &rev.routes[i]
		rerouted[r.Round] = !reflect.DeepEqual(r, next.route(r.Round))
	}
	unmatched := make(map[uint16]*gate, len(next.gates))
	for i := range next.gates {
		unmatched[next.gates[i].clue] = &next.gates[i]
	}
	for i := range rev.gates {
		g := &rev.gates[i]
		var usesScore bool
		g.cond.visit(func(c *Cond) { usesScore = usesScore || c.Op == MinScore })
		if rescheduled || rerouted[g.round] || usesScore && rescored || !reflect.DeepEqual(g, unmatched[g.clue]) {
			past.gates = append(past.gates, *g)
			if usesScore {
				past.scoring = rev.scoring
			}
			if g.round != "" && past.route(g.round) == nil {
				past.routes = append(past.routes, *rev.route(g.round))
			}
		}
		delete(unmatched, g.clue)
	}
	for _, g := range next.gates {
		if unmatched[g.clue] != nil {
			past.gates = append(past.gates, gate{clue: g.clue, cond: Cond{Op: Any}})
		}
	}
	return past
}

// installGates makes the installed rules the current revision, and retains the gates
// that they replace. previous is nil for a new or restored hunt. The cost does not
// depend on the number of teams.
func (h *hunt) installGates(previous *Rules, now fsm.Time) {
	current := h.compileGates()
	past := h.durable.revisions
	switch {
	case previous == nil:
	case previous.State == Draft || h.teams.Len() == 0: // no team has seen a clue
		past = nil
	default:
		if replaced := h.gates.current.replacedBy(current, now); len(replaced.gates) > 0 {
			past = newestRevisions(append(slices.Clip(past), replaced))
		}
	}
	if previous != nil && h.rules.Starts > now { // the hunt was postponed, so no past gate has opened
		past = slices.Clone(past)
		for i := range past {
			past[i].starts = h.rules.Starts
			past[i].scoring.starts = h.rules.Starts
		}
	}
	h.durable.revisions = past
	h.gates = indexGates(past, current, len(h.durable.dict))
}

// newestRevisions returns the longest suffix that is within the limits.
func newestRevisions(all []revision) []revision {
	size := len(marshal(&all[len(all)-1]))
	for i := len(all) - 2; i >= 0; i-- {
		size += len(marshal(&all[i]))
		if size > maxRevisionBytes || len(all)-i > maxRevisions {
			return slices.Clone(all[i+1:])
		}
	}
	return all
}

// gateIndex holds the past and current gates of a hunt, by clue number.
type gateIndex struct {
	current *revision
	history [][]gateRef // the gates of each clue, oldest first
	anchors []uint16    // the clues that a SinceUnlock condition names, sorted

	// Solving or skipping clue n can unlock only the clues in dependents[n] and in
	// watchers. Both list positions in the rules, in order.
	dependents [][]uint16
	watchers   []uint16
}

type gateRef struct {
	*gate
	revision *revision
	route    *route // nil if the clue is on none
}

func indexGates(past []revision, current *revision, clues int) gateIndex {
	x := gateIndex{current: current, history: make([][]gateRef, clues), dependents: make([][]uint16, clues)}
	for i := range past {
		x.add(&past[i])
	}
	x.add(current)
	slices.Sort(x.anchors)
	x.anchors = slices.Compact(x.anchors)
	for i := range current.gates {
		appendOnce := func(list *[]uint16) {
			if n := len(*list); n == 0 || (*list)[n-1] != uint16(i) {
				*list = append(*list, uint16(i))
			}
		}
		for _, g := range x.history[current.gates[i].clue] {
			g.cond.visit(func(c *Cond) {
				if g.route != nil || c.Op == MinScore || c.Op == MinSolves || c.Op == SinceUnlock {
					appendOnce(&x.watchers)
				} else if c.Op.NamesClue() {
					appendOnce(&x.dependents[c.Clue])
				}
			})
		}
	}
	return x
}

func (x *gateIndex) add(rev *revision) {
	for i := range rev.gates {
		g := &rev.gates[i]
		x.history[g.clue] = append(x.history[g.clue], gateRef{g, rev, rev.route(g.round)})
		g.cond.visit(func(c *Cond) {
			if c.Op == SinceUnlock {
				x.anchors = append(x.anchors, c.Clue)
			}
		})
	}
}
