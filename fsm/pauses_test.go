package fsm

import (
	"slices"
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
		if got := ps.Index().Add(from, time.Duration(d)*time.Microsecond); got != due {
			t.Fatalf("%d: with the index, Add(%d, %d) = %d, want %d", ps, from, d, got, due)
		}
		if ps.Add(Never, time.Hour) != Never || ps.Index().Add(Never, time.Hour) != Never ||
			ps.Between(from+1, from) != 0 {
			t.Fatalf("%d: a timer that never starts ends, or time runs backward", ps)
		}
	})
}

// drawPauses returns valid pauses, some of which are empty, touch, or have not ended.
func drawPauses(t *rapid.T, ps Pauses) Pauses {
	var at Time
	for range rapid.IntRange(0, 8).Draw(t, "changes") {
		at += Time(rapid.IntRange(0, 8).Draw(t, "wait"))
		if ps.Paused() {
			ps = ps.End(at)
		} else {
			ps = ps.Begin(at)
		}
	}
	return ps
}

// TestEditedPauses compares With and Without with a set of instants.
func TestEditedPauses(t *testing.T) {
	covers := func(ps Pauses, at Time) bool {
		return slices.ContainsFunc(ps, func(p Pause) bool { return p.From <= at && at < p.Until })
	}
	rapid.Check(t, func(t *rapid.T) {
		ps := drawPauses(t, nil)
		original := slices.Clone(ps)
		edit := Pause{From: Time(rapid.IntRange(0, 40).Draw(t, "from"))}
		edit.Until = edit.From + Time(rapid.IntRange(1, 30).Draw(t, "length"))
		with := ps.With(edit)
		without := ps.Without(edit)
		if !with.Valid() || !without.Valid() || !slices.Equal(ps, original) ||
			!slices.Equal(with.With(edit), with) || !slices.Equal(without.Without(edit), without) {
			t.Fatalf("%d with %d: %d, and without: %d", original, edit, with, without)
		}
		for at := range Time(100) {
			was := covers(ps, at)
			edited := covers(Pauses{edit}, at)
			if covers(with, at) != (was || edited) || covers(without, at) != (was && !edited) {
				t.Fatalf("at %d: %d with %d: %d, and without: %d", at, ps, edit, with, without)
			}
		}
	})
}

// TestContinues compares Continues with repeating the calls of Begin and End that the later pauses imply.
func TestContinues(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		earlier := drawPauses(t, nil)
		later := drawPauses(t, earlier)
		if !later.Continues(earlier) {
			t.Fatalf("%d do not continue %d", later, earlier)
		}
		from := Time(rapid.IntRange(0, 30).Draw(t, "from"))
		edit := Pause{from, from + 5}
		for _, edited := range []Pauses{later.With(edit), later.Without(edit)} {
			repeated := earlier
			for i, p := range edited {
				if i >= len(earlier) {
					repeated = repeated.Begin(p.From)
				}
				if i >= len(earlier)-1 && p.Until != Never {
					repeated = repeated.End(p.Until)
				}
			}
			if want := slices.Equal(repeated, edited); edited.Continues(earlier) != want {
				t.Fatalf("%d continue %d: want %v", edited, earlier, want)
			}
		}
	})
}
