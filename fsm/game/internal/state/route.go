package state

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// route is a rules.Route with the clues of its round, which are its stops. A team gets the stops in order, and has at
// most Open pending stops at a time. A stop is pending until the team has got past it or it has closed.
type route struct {
	rules.Route `cbor:"1,keyasint,omitempty"`
	Stops       []Stop `cbor:"2,keyasint,omitempty"` // in the order of the rules, except for the finish clue
	Finish      bool   `cbor:"3,keyasint,omitempty"` // the last stop is the finish clue
}

// Stop is a clue on a route.
type Stop struct {
	Clue   uint16   `cbor:"1,keyasint,omitempty"` // number
	Closes fsm.Time `cbor:"2,keyasint,omitempty"` // zero if the clue never closes
}

// stations returns the stops other than the finish clue.
func (r *route) stations() []Stop {
	if r.Finish {
		return r.Stops[:len(r.Stops)-1]
	}
	return r.Stops
}

// releaseTimes returns when the route releases each stop to a team, by the stop's position in Stops. The time is Never
// for a stop that the route releases only after further play. For example, with Open = 2 the first two stops are
// released at once, and the third when the team gets past either of them. The finish clue waits for all other stops.
func (r *route) releaseTimes(u *Unlocks) []fsm.Time {
	times := slices.Repeat([]fsm.Time{fsm.Never}, len(r.Stops))
	expected := min(u.T.Clues.Len()+r.Open, len(r.Stops))
	passed := make([]fsm.Time, 0, expected) // when the earlier stops ceased to be pending, sorted
	order := r.orderOf(u.H, u.T)
	for step := range r.Stops {
		open := r.Open
		if r.Finish && step == len(r.Stops)-1 {
			open = 1
		}

		var released fsm.Time
		if step >= open {
			released = passed[step-open]
		}
		// The pending stops that hold this stop back also hold back all later stops. At the third of 200 questions, a
		// guess thus looks at three stops.
		if released == fsm.Never {
			break
		}
		i := order.stop(step)
		times[i] = released

		// Stops are mostly passed in order, so the search begins at the end.
		at, j := r.Stops[i].passedAt(u), len(passed)
		if j > 0 && at < passed[j-1] {
			j, _ = slices.BinarySearch(passed, at)
		}
		passed = slices.Insert(passed, j, at)
	}
	return times
}

// passedAt returns when a stop ceased to be pending for a team, or never.
func (s Stop) passedAt(u *Unlocks) fsm.Time {
	at, known := u.plainDoneAt(uint32(s.Clue))
	if !known {
		at = u.progress(uint32(s.Clue)).passedAt(u.T)
	}
	return min(at, cmp.Or(s.Closes, fsm.Never))
}

// heldBack reports whether the route had certainly not released stop i by a time, judging only from the few stops
// before it. False means that this does not suffice to tell, as on every spread route. A past route is usually held
// back, and then needs no releaseTimes.
func (r *route) heldBack(u *Unlocks, i int, by fsm.Time) bool {
	const lookBack = 6
	if r.Spread {
		return false
	}

	pending := 0
	for j := i - 1; j >= max(i-lookBack, 0) && pending < r.Open; j-- {
		if r.Stops[j].passedAt(u) > by {
			pending++
		}
	}
	return pending == r.Open
}

// Order returns the stops in t's order. On a spread route, each team has an order of its own; see spread.go.
func (r *route) Order(h *Ruleset, t *Team) []Stop {
	if !r.Spread {
		return r.Stops
	}

	order := r.orderOf(h, t)
	stops := make([]Stop, len(r.Stops))
	for step := range stops {
		stops[step] = r.Stops[order.stop(step)]
	}
	return stops
}

// ClueOrder returns the positions of all clues in the rules, in t's order: the clues of a route fill that route's
// positions in the order in which t visits them. The result must not be modified.
func (h *Ruleset) ClueOrder(t *Team) []int {
	current := h.Gates.Current
	if len(current.Routes) == 0 {
		return rulesOrder[:len(current.Gates)]
	}

	stops := map[string][]Stop{} // what remains of each route
	for i := range current.Routes {
		r := &current.Routes[i]
		stops[r.Round] = r.Order(h, t)
	}
	order := slices.Clone(rulesOrder[:len(current.Gates)])
	for i := range current.Gates {
		if round := current.Gates[i].Round; len(stops[round]) > 0 {
			order[i] = h.Index[h.ClueID(uint32(stops[round][0].Clue))]
			stops[round] = stops[round][1:]
		}
	}
	return order
}

// rulesOrder is 0, 1, 2 and so on. It is never modified.
var rulesOrder = func() (order [rules.MaxClues]int) {
	for i := range order {
		order[i] = i
	}
	return order
}()

// IsOnRoute reports whether clue i of the rules is a stop of a route.
func (h *Ruleset) IsOnRoute(i int) bool {
	gates := h.Gates.history[h.Numbers[i]]
	return gates[len(gates)-1].route != nil
}
