package game

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
)

// Limits of routes.
const (
	MaxRoutes = 100 // in a hunt
	MaxStops  = 500 // clues on one route
)

// RouteRule makes a team play the clues of a round a few at a time. The route releases
// a clue once fewer than Open of the clues before it are pending: not solved, skipped
// or closed. The finish clue is last, and is released once no other is pending.
type RouteRule struct {
	Round  string
	Open   int
	Spread bool // each team has an order of its own; otherwise that of the rules
}

func (r *RouteRule) code(c *codec) {
	text(c, &r.Round)
	signed(c, &r.Open)
	boolean(c, &r.Spread)
}

func (r *RouteRule) valid() bool { return fsm.ValidID(r.Round) && r.Open >= 1 && r.Open <= MaxStops }

// validRoutes reports whether the routes are within their limits and have distinct rounds.
func (r *Rules) validRoutes() bool {
	size := map[string]int{}
	for i := range r.Clues {
		size[r.Clues[i].Round]++
	}
	seen := map[string]bool{}
	for _, route := range r.Routes {
		if !route.valid() || seen[route.Round] || size[route.Round] > MaxStops {
			return false
		}
		seen[route.Round] = true
	}
	return len(r.Routes) <= MaxRoutes
}

// route is a RouteRule with the clues of its round.
type route struct {
	RouteRule
	stops  []stop // in the order of the rules, except for the finish clue
	finish bool   // the last stop is the finish clue
}

type stop struct {
	clue   uint16   // number
	closes fsm.Time // zero if the clue never closes
}

func (r *route) code(c *codec) {
	r.RouteRule.code(c)
	list(c, &r.stops, MaxStops, func(c *codec, s *stop) {
		unsigned(c, &s.clue)
		signed(c, &s.closes)
	})
	boolean(c, &r.finish)
}

// stations returns the stops other than the finish clue.
func (r *route) stations() []stop {
	if r.finish {
		return r.stops[:len(r.stops)-1]
	}
	return r.stops
}

// releaseTimes returns when the route releases each clue to t, by clue number.
func (r *route) releaseTimes(h *ruleset, t *team) map[uint16]fsm.Time {
	times := make(map[uint16]fsm.Time, len(r.stops))
	passed := make([]fsm.Time, 0, len(r.stops)) // when the earlier stops ceased to be pending, sorted
	for i, s := range r.order(h, t) {
		open := r.Open
		if r.finish && i == len(r.stops)-1 {
			open = 1
		}
		if i >= open {
			times[s.clue] = passed[i-open]
		}
		at := min(t.progress(uint32(s.clue)).doneAt(), cmp.Or(s.closes, never))
		j, _ := slices.BinarySearch(passed, at)
		passed = slices.Insert(passed, j, at)
	}
	return times
}

// order returns the stops in t's order.
//
// A spread order is a row of a design over the stations that the route had when t
// registered. A station that was added later takes a place that depends on no other
// addition or removal, so an edit never changes the relative order of two stations.
func (r *route) order(h *ruleset, t *team) []stop {
	if !r.Spread {
		return r.stops
	}
	row := t.designRow()
	original := r.atRegistration(h, t).stations()
	// The upper half of a key is 2i+1 for step i of the design, and 2i for the gap before it.
	keys := make(map[uint16]uint64, len(r.stops))
	for step, i := range williams(len(original), row) {
		keys[original[i].clue] = uint64(2*step+1) << 32
	}
	for _, s := range r.stations() {
		if _, ok := keys[s.clue]; !ok {
			// Clue numbers differ between partitions, but ids do not.
			hash := xxhash.Sum64(fmt.Appendf(nil, "%s %d", h.clueID(uint32(s.clue)), row))
			keys[s.clue] = hash%uint64(len(original)+1)*2<<32 | hash>>32
		}
	}
	order := slices.Clone(r.stops)
	slices.SortFunc(order[:len(r.stations())], func(a, b stop) int {
		return cmp.Or(cmp.Compare(keys[a.clue], keys[b.clue]), cmp.Compare(a.clue, b.clue))
	})
	return order
}

// atRegistration returns the first spread version of r that applied to t.
func (r *route) atRegistration(h *ruleset, t *team) *route {
	for i := range h.durable.revisions {
		if rev := &h.durable.revisions[i]; rev.until >= max(t.created, t.resetAt) {
			if past := rev.route(r.Round); past != nil && past.Spread {
				return past
			}
		}
	}
	return r
}

// designRow returns the row of the design that gives the team's spread orders.
func (t *team) designRow() uint32 {
	if t.position > 0 {
		return t.position - 1
	}
	return uint32(xxhash.Sum64String(string(t.id)))
}

// williams returns one row of a sequence of Williams designs: an order of 0..n-1.
//
// Each block of n rows is a Latin square, so its teams are at different stations at every
// step. Row r visits r + u*(0, 1, -1, 2, -2, ...) modulo n, where u is coprime to n. For
// even n, a block uses every leg (ordered pair of stations) once. For odd n, the blocks
// of u and -u together use every leg twice. Successive blocks take successive values of
// u, so that teams with the same first station continue to different ones.
//
// E. J. Williams, "Experimental designs balanced for the estimation of residual effects
// of treatments", Australian Journal of Scientific Research A 2 (1949).
func williams(n int, row uint32) []int {
	if n == 0 {
		return nil
	}
	units := []int{1, n - 1}
	for u := 2; u < n-u; u++ {
		if gcd(u, n) == 1 {
			units = append(units, u, n-u)
		}
	}
	first := int(row % uint32(n))
	u := units[row/uint32(n)%uint32(len(units))]
	order := make([]int, n)
	for step := range order {
		offset := (step + 1) / 2
		if step%2 == 0 {
			offset = n - offset
		}
		order[step] = (first + u*offset) % n
	}
	return order
}

func gcd(a, b int) int {
	for b != 0 {
		rest := a % b
		a = b
		b = rest
	}
	return a
}
