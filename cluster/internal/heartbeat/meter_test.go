package heartbeat

import (
	"testing"
	"time"

	"cairn/cluster/internal/health"
	"cairn/fsm"
)

// TestClockFilter checks that the consistent sample with the shortest round trip is used for a
// minute, and that a step in either direction takes effect at once.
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
		{"a", time.Second, 400 * ms, 190 * ms, 3 * ms}, // delayed in one direction
		{"a", 2 * time.Second, 2 * ms, 1 * ms, 1 * ms},
		{"a", 50 * time.Second, 4 * ms, 25 * ms, 1 * ms}, // slewed
		{"a", 63 * time.Second, 5 * ms, 31 * ms, 25 * ms},
		{"a", 64 * time.Second, 500 * ms, 2 * time.Second, 2 * time.Second}, // stepped
		{"a", 65 * time.Second, 3 * ms, 1800 * ms, 1800 * ms},
		{"a", 66 * time.Second, 90 * ms, 0, 0}, // stepped back
		{"b", 67 * time.Second, 500 * ms, 20 * ms, 20 * ms},
	} {
		f.add(fsm.NodeID(c.from), clockSample{at: start.Add(c.at), trip: c.trip, offset: c.offset})
		if got := f.offset(); got != c.want {
			t.Errorf("after sample %d the clock is ahead by %v, want %v", i, got, c.want)
		}
	}
}

// TestStarvationIsDetected feeds the detector with what the stall meter measures in a process that runs
// only at the start of each period.
func TestStarvationIsDetected(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		runs, period time.Duration
		slow         bool
	}{
		{20 * ms, 200 * ms, true},
		{10 * ms, 100 * ms, true},
		{250 * ms, 500 * ms, true},
		{80 * ms, 100 * ms, false},
		{1800 * ms, 2000 * ms, false},
	} {
		start := time.Now()
		d := health.New(health.Default(DefaultInterval, 5*time.Second), start)
		samples := map[fsm.NodeID]health.Sample{"a": {MeanStall: ms}, "b": {MeanStall: ms}}
		var m stallMeter
		var slow []fsm.NodeID
		var now, sent time.Duration
		for now < 5*time.Second {
			due := now.Truncate(stallInterval) + stallInterval
			now = due
			if due%tt.period >= tt.runs {
				now = due.Truncate(tt.period) + tt.period
			}
			m.add(now - due)
			if now.Truncate(DefaultInterval) > sent {
				sent = now
				worst, mean := m.take()
				samples["c"] = health.Sample{Stall: worst, MeanStall: mean}
				slow, _ = d.Classify(samples, []fsm.NodeID{"a", "b", "c"}, start.Add(now))
			}
		}
		if len(slow) > 0 != tt.slow {
			t.Errorf("running for %v of every %v: %v are slow after 5 s", tt.runs, tt.period, slow)
		}
	}
}

// TestSustainedMeter has one character per minute: the cores in use.
func TestSustainedMeter(t *testing.T) {
	for minutes, want := range map[string]float64{
		"4444": 0, "44444": 4, "1119111": 1, "11144445": 4, "4444441": 1, "1191919": 1,
	} {
		var m sustainedMeter
		now := time.Unix(1, 0)
		got := m.add(0, now)
		for _, cores := range minutes {
			for range 60 {
				now = now.Add(time.Second)
				got = m.add(float64(cores-'0'), now)
			}
		}
		if got != want {
			t.Errorf("%s: got %v, want %v", minutes, got, want)
		}
	}
}
