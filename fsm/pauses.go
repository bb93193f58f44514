package fsm

import (
	"math"
	"slices"
	"sort"
	"time"
)

// Never is later than any event.
const Never = Time(math.MaxInt64)

// MaxPauses limits the pauses of one hunt.
const MaxPauses = 500

// Pause is the interval [From, Until) in which a hunt's clocks stand still. Until is Never
// while the pause lasts.
type Pause struct {
	From  Time `cbor:"1,keyasint,omitempty"`
	Until Time `cbor:"2,keyasint,omitempty"`
}

// Pauses lists a hunt's pauses in order. It is immutable: methods return a modified copy.
type Pauses []Pause

// Valid reports whether there are at most MaxPauses, in order and without overlap.
func (ps Pauses) Valid() bool {
	var last Time
	for _, p := range ps {
		if p.From < last || p.Until < p.From || p.From == Never {
			return false
		}
		last = p.Until
	}
	return len(ps) <= MaxPauses
}

// Paused reports whether the last pause has not ended.
func (ps Pauses) Paused() bool { return len(ps) > 0 && ps[len(ps)-1].Until == Never }

// Begin starts a pause unless one is in progress. Timestamps come from the clocks of
// different nodes, so Begin and End move one forward if it would break the order.
func (ps Pauses) Begin(at Time) Pauses {
	if ps.Paused() {
		return ps
	}
	if len(ps) > 0 {
		at = max(at, ps[len(ps)-1].Until)
	}
	return append(slices.Clip(ps), Pause{From: at, Until: Never})
}

// End ends the pause that is in progress, if any.
func (ps Pauses) End(at Time) Pauses {
	if !ps.Paused() {
		return ps
	}
	ps = slices.Clone(ps)
	last := &ps[len(ps)-1]
	last.Until = max(at, last.From)
	return ps
}

// Without returns the pauses with no part of an interval.
func (ps Pauses) Without(cut Pause) (rest Pauses) {
	for _, p := range ps {
		if p.Until <= cut.From || p.From >= cut.Until {
			rest = append(rest, p)
			continue
		}
		if p.From < cut.From {
			rest = append(rest, Pause{p.From, cut.From})
		}
		if p.Until > cut.Until {
			rest = append(rest, Pause{cut.Until, p.Until})
		}
	}
	return rest
}

// With returns the union of the pauses and an interval.
func (ps Pauses) With(added Pause) Pauses {
	for _, p := range ps {
		if p.From < added.Until && added.From < p.Until {
			added = Pause{min(p.From, added.From), max(p.Until, added.Until)}
		}
	}
	all := ps.Without(added)
	i := 0
	for i < len(all) && all[i].Until <= added.From {
		i++
	}
	return slices.Insert(all, i, added)
}

// Continues reports whether ps can result from earlier by Begin and End alone.
func (ps Pauses) Continues(earlier Pauses) bool {
	return len(ps) >= len(earlier) && slices.EqualFunc(earlier, ps[:len(earlier)], func(was, is Pause) bool {
		endedSince := was.From == is.From && was.Until == Never
		return was == is || endedSince
	})
}

// Add returns the earliest time at which d of unpaused time has passed since from. It returns
// Never if from is Never, or if that time depends on the end of a pause in progress.
func (ps Pauses) Add(from Time, d time.Duration) Time {
	left := Time(d.Microseconds())
	for _, p := range ps {
		if p.Until <= from {
			continue
		}
		before := max(p.From-from, 0)
		if left <= before {
			break
		}
		from = p.Until
		left = left - before
	}
	if from > Never-left {
		return Never
	}
	return from + left
}

// Between returns the microseconds of unpaused time from one instant to another, or 0 if the
// second is not later.
func (ps Pauses) Between(from, to Time) Time {
	total := max(to-from, 0)
	for _, p := range ps {
		total -= max(min(p.Until, to)-max(p.From, from), 0)
	}
	return total
}

// PauseIndex is a form of Pauses for many calls of Add, each of which takes logarithmic time.
type PauseIndex []indexedPause

type indexedPause struct {
	Pause
	unpaused Time // microseconds from time 0 to the pause
}

// Index returns the index of valid pauses. A prefix of it is the index of that prefix of ps.
func (ps Pauses) Index() PauseIndex {
	index := make(PauseIndex, len(ps))
	var previous indexedPause
	for i, p := range ps {
		index[i] = indexedPause{p, previous.unpaused + p.From - previous.Until}
		previous = index[i]
	}
	return index
}

// Add is Pauses.Add.
func (x PauseIndex) Add(from Time, d time.Duration) Time {
	left := Time(d.Microseconds())
	later := x[sort.Search(len(x), func(i int) bool { return x[i].Until > from }):]

	// Continue from the end of the last pause that interrupts the timer.
	if len(later) > 0 {
		end := later[0].unpaused - max(later[0].From-from, 0) + left // in unpaused time
		if n := sort.Search(len(later), func(i int) bool { return later[i].unpaused >= end }); n > 0 {
			from = later[n-1].Until
			left = end - later[n-1].unpaused
		}
	}
	return min(from, Never-left) + left
}
