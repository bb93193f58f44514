package fsm

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestPauses compares Add and Between with a clock that ticks one microsecond at a time.
func TestPauses(t *testing.T) {
	const horizon = 200 // after every pause that ends, and every timer that runs
	instant := rapid.Map(rapid.IntRange(0, 60), func(n int) Time { return Time(n) })
	rapid.Check(t, func(t *rapid.T) {
		var ps Pauses
		for range rapid.IntRange(0, 8).Draw(t, "changes") { // in any order, as from skewed clocks
			at := instant.Draw(t, "at")
			if rapid.Bool().Draw(t, "begin") {
				ps = ps.Begin(at)
			} else {
				ps = ps.End(at)
			}
		}
		if !ps.Valid() {
			t.Fatalf("%v are not valid", ps)
		}
		from, d := instant.Draw(t, "from"), instant.Draw(t, "d")
		ticks, due := Time(0), Never
		for at := from; at < horizon; at++ {
			if got := ps.Between(from, at); got != ticks {
				t.Fatalf("%d: Between(%d, %d) = %d, want %d", ps, from, at, got, ticks)
			}
			if ticks == d {
				due = min(due, at)
			}
			ticks++
			for _, p := range ps {
				if p.From <= at && at < p.Until {
					ticks--
				}
			}
		}
		if got := ps.Add(from, time.Duration(d)*time.Microsecond); got != due {
			t.Fatalf("%d: Add(%d, %d) = %d, want %d", ps, from, d, got, due)
		}
		if ps.Add(Never, time.Hour) != Never || ps.Between(from+1, from) != 0 {
			t.Fatalf("%d: a timer that never starts ends, or time runs backward", ps)
		}
	})
}
