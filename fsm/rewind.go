package fsm

import (
	"cmp"
	"math/bits"
	"slices"
	"sort"
	"time"
)

const (
	// MaxLead is how far a hunt's log time may be ahead of a clock before one of them counts as wrong.
	MaxLead = Time(time.Minute / time.Microsecond)
	// MaxMoves limits the moves of a Rewind, which must fit in one log entry with a hunt's rules.
	MaxMoves = 256
	// minInterval is the length to which PlanMoves may shorten the interval between two moves.
	minInterval = Time(2 * time.Millisecond / time.Microsecond)
)

// Rewind moves the times that a wrong clock has put in the future back to the present. It is a
// piecewise linear function that never decreases. The catalog and all partitions apply the same
// one, so it never reverses the order of two events. It is immutable, and its zero value moves nothing.
//
// The service plans it from a survey of all partitions, and the controller stores it with a new version of the
// hunt. It thus reaches each partition once, together with the moved pauses, across failovers, splits and restores.
// A partition rewrites the hunt's journals and folds them again, which pauses it for as long as restoring them.
type Rewind struct {
	Number uint64 `cbor:"1,keyasint,omitempty"` // counts the rewinds of a hunt, from 1
	Moves  []Move `cbor:"2,keyasint,omitempty"` // in ascending order
}

// Move is a point of a Rewind.
type Move struct {
	From Time `cbor:"1,keyasint,omitempty"`
	To   Time `cbor:"2,keyasint,omitempty"`
}

// Valid reports whether r has at most MaxMoves, in order, and whether they move no time forward
// and lengthen no interval.
func (r Rewind) Valid() bool {
	var last Move
	for _, m := range r.Moves {
		if m.From <= last.From || m.To <= last.To || m.To-last.To > m.From-last.From {
			return false
		}
		last = m
	}
	return len(r.Moves) <= MaxMoves && (r.Number == 0) == (len(r.Moves) == 0)
}

// Affects reports whether t is among the times that were in the future.
func (r Rewind) Affects(t Time) bool { return len(r.Moves) > 0 && t >= r.Moves[0].From }

// Apply returns the time to which a valid r moves t. Never remains Never.
func (r Rewind) Apply(t Time) Time {
	if len(r.Moves) == 0 || t == Never {
		return t
	}
	i := sort.Search(len(r.Moves), func(i int) bool { return r.Moves[i].From > t })
	if i == 0 {
		return min(t, r.Moves[0].To)
	}
	before := r.Moves[i-1]
	if i == len(r.Moves) {
		return before.To + (t - before.From)
	}

	// Interpolate between the two moves. The product of two intervals can exceed 64 bits.
	after := r.Moves[i]
	hi, lo := bits.Mul64(uint64(t-before.From), uint64(after.To-before.To))
	scaled, _ := bits.Div64(hi, lo, uint64(after.From-before.From))
	return before.To + Time(scaled)
}

// PlanMoves returns the moves that place the future times after floor, with the last one at now.
// All of them must be later than both, and there must be at least one.
//
// The intervals between the times are kept if they fit, and otherwise the longest are shortened.
// If floor is too close to now even for that, the last time is up to half a second after floor.
// Up to MaxMoves distinct times remain distinct; of more, close ones may become equal.
func PlanMoves(future []Time, floor, now Time) []Move {
	points := Breakpoints(future)
	length := func(limit Time) (sum Time) {
		for i := 1; i < len(points); i++ {
			sum += min(points[i]-points[i-1], limit)
		}
		return sum
	}

	// Lower the limit on each interval until all fit between floor and now.
	limit := points[len(points)-1] - points[0]
	for limit > minInterval && floor+length(limit) >= now {
		limit = max(limit-limit/8, minInterval)
	}

	moves := []Move{{From: points[0], To: max(now-length(limit), floor+1)}}
	for i, from := range points[1:] {
		moves = append(moves, Move{From: from, To: moves[i].To + min(from-moves[i].From, limit)})
	}
	return moves
}

// Breakpoints returns the distinct times in ascending order. Of more than MaxMoves it returns the
// first, the last, and the ends of the longest intervals between neighbors.
func Breakpoints(times []Time) []Time {
	times = slices.Compact(slices.Sorted(slices.Values(times)))
	if len(times) <= MaxMoves {
		return times
	}

	// Order the intervals by length, longest first.
	starts := make([]int, len(times)-1)
	for i := range starts {
		starts[i] = i
	}
	slices.SortFunc(starts, func(a, b int) int {
		return cmp.Or(cmp.Compare(times[b+1]-times[b], times[a+1]-times[a]), cmp.Compare(a, b))
	})

	kept := []Time{times[0], times[len(times)-1]}
	for _, i := range starts[:MaxMoves/2-1] {
		kept = append(kept, times[i], times[i+1])
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}
