package heartbeat

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/clock"
	"cairn/fsm"
)

// loadMeter averages CPU use over about recentWindow.
type loadMeter struct {
	started, at time.Time
	load        float64
}

// add records the CPU use since the last call and returns the average. It returns 0 for the
// first half window, because the load of a starting node is not representative.
func (m *loadMeter) add(cpu float64, now time.Time) float64 {
	if m.started.IsZero() {
		m.started = now
		m.at = now
		return 0
	}

	// An exponentially weighted moving average. Until a whole window has passed, it is the plain mean
	// since the start, because the initial 0 is not a measurement.
	age := now.Sub(m.started)
	weight := min(1, float64(now.Sub(m.at))/float64(min(age, recentWindow)))
	m.load += weight * (cpu - m.load)
	m.at = now

	if age < recentWindow/2 {
		return 0
	}
	return m.load
}

// recentMeter averages CPU use over about workWindow, so that it covers the same time as a WorkMeter.
type recentMeter struct {
	at   time.Time
	mean float64
}

// add records the CPU use since the last call and returns the average.
func (m *recentMeter) add(cpu float64, now time.Time) float64 {
	m.mean += min(1, float64(now.Sub(m.at))/float64(workWindow)) * (cpu - m.mean)
	m.at = now
	return m.mean
}

// SustainedWindow is how long a load must last to count in Message.SustainedCPU. It is longer than the peak at the
// start of a hunt, and than an import, a backup or a repair.
const SustainedWindow = sustainedMinutes * time.Minute

const sustainedMinutes = 5

// sustainedMeter finds the CPU use that has lasted for the whole SustainedWindow.
type sustainedMeter struct {
	minutes [sustainedMinutes]float64 // the means of the last complete minutes, oldest first

	began, at time.Time // of the current minute, and of its last sample
	used      float64   // seconds of CPU time in the current minute
}

// add records the CPU use since the last call, and returns the lowest mean of the last complete minutes.
func (m *sustainedMeter) add(cpu float64, now time.Time) float64 {
	if m.began.IsZero() {
		m.began = now
		m.at = now
	}
	m.used += cpu * now.Sub(m.at).Seconds()
	m.at = now

	if span := now.Sub(m.began); span >= time.Minute {
		copy(m.minutes[:], m.minutes[1:])
		m.minutes[sustainedMinutes-1] = m.used / span.Seconds()
		m.began = now
		m.used = 0
	}
	return slices.Min(m.minutes[:])
}

// stallMeter measures scheduling delay as the lateness of a periodic timer.
type stallMeter struct {
	mu           sync.Mutex
	worst, total time.Duration
	count        int
}

// minMeasured is reported in place of a shorter duration, because 0 means unknown.
const minMeasured = time.Microsecond

// stallInterval is short compared with the stalls that matter, and long enough to be cheap.
const stallInterval = 125 * time.Millisecond

// run also measures patience, which saves that a timer of its own.
func (m *stallMeter) run(ctx context.Context, patience *clock.Patience) {
	for {
		wait := clock.Next(stallInterval, 0)
		due := time.Now().Add(wait)
		if !delay.Sleep(ctx, wait) {
			return
		}
		m.add(time.Since(due))
		patience.Measure()
	}
}

func (m *stallMeter) add(late time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.worst = max(m.worst, late)
	m.total += late
	m.count++
}

// take returns the longest and the mean delay since the last call, or zeros if the timer has not fired.
func (m *stallMeter) take() (worst, mean time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.count == 0 {
		return 0, 0
	}

	worst = m.worst
	mean = max(m.total/time.Duration(m.count), minMeasured)
	m.worst = 0
	m.total = 0
	m.count = 0
	return worst, mean
}

// clockFilter estimates the offset to another node's clock from the recent sample with the
// shortest round trip, like NTP's clock filter (RFC 5905, section 10).
type clockFilter struct {
	from    fsm.NodeID // the reference clock
	samples []clockSample
}

type clockSample struct {
	at     time.Time     // when the response arrived
	trip   time.Duration // round trip
	offset time.Duration // how far this node's clock is ahead
}

const (
	// clockWindow is how long a sample is kept.
	clockWindow = time.Minute
	// clockDrift is about how far two clocks diverge within clockWindow when ntpd slews both at
	// 500 ppm. A larger change counts as a step, which only discards the older samples.
	clockDrift = 50 * time.Millisecond
)

// add records a sample that was measured against the clock of the node from. It discards the older samples that have
// expired, were measured against another node, or precede a step of either clock.
func (f *clockFilter) add(from fsm.NodeID, s clockSample) {
	if f.from != from {
		f.from = from
		f.samples = nil
	}
	f.samples = slices.DeleteFunc(f.samples, func(old clockSample) bool {
		return s.at.Sub(old.at) > clockWindow || !s.consistent(old)
	})
	f.samples = append(f.samples, s)
}

// consistent reports whether the offsets of two samples differ by no more than drift and measurement error explain. The
// error of a sample is half of its round trip. If they differ by more, a clock has stepped between them.
func (s clockSample) consistent(old clockSample) bool {
	return (s.offset - old.offset).Abs() <= (s.trip+old.trip)/2+clockDrift
}

// offset returns how far this node's clock is ahead of the reference clock, or 0 if there is no sample.
func (f *clockFilter) offset() time.Duration {
	if len(f.samples) == 0 {
		return 0
	}
	return slices.MinFunc(f.samples, func(a, b clockSample) int { return cmp.Compare(a.trip, b.trip) }).offset
}
