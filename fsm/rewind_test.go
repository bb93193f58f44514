package fsm

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestPlanMoves(t *testing.T) {
	const now, second, year = Time(1.8e15), Time(1e6), Time(3.2e13)
	rapid.Check(t, func(t *rapid.T) {
		floor := now - Time(rapid.Int64Range(0, int64(year)).Draw(t, "room"))
		count := rapid.SampledFrom([]int{1, 2, 10, MaxMoves, 3 * MaxMoves}).Draw(t, "count")
		var future []Time
		last := now
		for _, gap := range rapid.SliceOfN(rapid.Int64Range(1, int64(year)), count, count).Draw(t, "gaps") {
			last += Time(gap)
			future = append(future, last)
		}
		r := Rewind{Number: 1, Moves: PlanMoves(future, floor, now)}
		if end := r.Apply(last); !r.Valid() || end < now || end > max(now, floor+second) {
			t.Fatalf("%v is invalid, or does not end at the present", r)
		}
		if r.Apply(floor) != floor || r.Apply(0) != 0 || r.Apply(Never) != Never {
			t.Fatalf("%v moves a time that is not wrong", r)
		}
		moved := []Time{floor}
		for _, at := range future {
			moved = append(moved, r.Apply(at))
			if last-future[0] < now-floor && r.Apply(at) != at-(last-now) {
				t.Fatalf("%v changes intervals that fit", r)
			}
		}
		if !slices.IsSorted(moved) || (count <= MaxMoves && len(slices.Compact(moved)) != count+1) {
			t.Fatalf("%v does not keep the order", r)
		}
	})
}

// A hunt whose time stands still has many events a microsecond apart, in each of its partitions.
func TestPlanMovesKeepsRunsDistinct(t *testing.T) {
	const now, hour = Time(1.8e15), Time(3.6e9)
	var future []Time
	for _, start := range []Time{now + 3*hour, now + 9000*hour} {
		for i := range Time(20_000) {
			future = append(future, start+i)
		}
	}
	r := Rewind{Number: 1, Moves: PlanMoves(future, now-1e6, now)}
	for i, at := range future[1:] {
		if r.Apply(at) <= r.Apply(future[i]) {
			t.Fatalf("times %d and %d become equal", i, i+1)
		}
	}
}
