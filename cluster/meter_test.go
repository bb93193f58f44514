package cluster

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"cairn/fsm"
)

// TestRateMeter: a step is believed after a few seconds, a burst and chance are not.
func TestRateMeter(t *testing.T) {
	var m rateMeter
	now, rng := time.Unix(0, 0), rand.New(rand.NewPCG(1, 2))
	m.read(now)
	run := func(rate float64, lasts time.Duration) (lowest, highest float64) {
		lowest = math.Inf(1)
		next := now.Add(time.Duration(rng.ExpFloat64() / rate * float64(time.Second)))
		for end := now.Add(lasts); now.Before(end); {
			now = now.Add(500 * time.Millisecond)
			for ; next.Before(now); next = next.Add(time.Duration(rng.ExpFloat64() / rate * float64(time.Second))) {
				m.events.Add(1)
			}
			got := m.read(now).now
			lowest, highest = min(lowest, got), max(highest, got)
		}
		return lowest, highest
	}
	run(100, time.Minute)
	if low, high := run(100, time.Hour); low < 85 || high > 115 {
		t.Errorf("at 100 a second it reads %.0f to %.0f", low, high)
	}
	if _, high := run(1000, 3*time.Second); high > 150 {
		t.Errorf("after a burst of 3 s it reads %.0f", high)
	}
	run(100, 5*time.Minute)
	if _, high := run(170, 8*time.Second); high < 155 || high > 185 {
		t.Errorf("8 s after a step from 100 to 170 it reads %.0f", high)
	}
	run(1000, 7*time.Second)
	if _, high := run(1000, time.Second); high < 900 || high > 1100 {
		t.Errorf("8 s after a step to 1000 it reads %.0f", high)
	}
	run(1, 15*time.Second)
	if low, high := run(1, time.Hour); low < 0.5 || high > 3 {
		t.Errorf("at 1 a second it reads %.1f to %.1f", low, high)
	}
	m.events.Add(1000) // all at once
	highest := 0.0
	for end := now.Add(time.Minute); now.Before(end); {
		now = now.Add(500 * time.Millisecond)
		highest = max(highest, m.read(now).now)
	}
	if left := m.read(now).now; highest > 25 || left > 0.5 {
		t.Errorf("after 1000 events at once it read up to %.0f, and %.1f a minute later", highest, left)
	}
}

// TestClockFilter: of samples that may all be true the quickest counts, for a minute; a
// clock that was set is believed at once, and so is one that was set back.
func TestClockFilter(t *testing.T) {
	const ms = time.Millisecond
	var f clockFilter
	start := time.Now()
	for i, c := range []struct {
		from         string
		at           time.Duration
		trip, offset time.Duration
		want         time.Duration
	}{
		{"a", 0, 10 * ms, 3 * ms, 3 * ms},
		{"a", time.Second, 400 * ms, 190 * ms, 3 * ms}, // waited on one way
		{"a", 2 * time.Second, 2 * ms, 1 * ms, 1 * ms},
		{"a", 50 * time.Second, 4 * ms, 25 * ms, 1 * ms}, // corrected by and by
		{"a", 63 * time.Second, 5 * ms, 31 * ms, 25 * ms},
		{"a", 64 * time.Second, 500 * ms, 2 * time.Second, 2 * time.Second}, // set
		{"a", 65 * time.Second, 3 * ms, 1800 * ms, 1800 * ms},
		{"a", 66 * time.Second, 90 * ms, 0, 0}, // and back
		{"b", 67 * time.Second, 500 * ms, 20 * ms, 20 * ms},
	} {
		f.add(fsm.NodeID(c.from), clockSample{at: start.Add(c.at), trip: c.trip, offset: c.offset})
		if got := f.offset(); got != c.want {
			t.Errorf("after sample %d the clock is ahead by %v, want %v", i, got, c.want)
		}
	}
}
