package cluster

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/cores"
	"cairn/cluster/placement"
	"cairn/fsm"
)

// rateMeter tells how many events a second there were of late. Events are counted
// from any goroutine; what is read is smoothed over about rateOver. A rate that is at
// least stepRatio times another for stepAfter replaces it at once: a partition that
// becomes hot is not to wait until the mean of a minute says so. Beside it there is a
// steady rate, smoothed over steadyOver.
type rateMeter struct {
	events atomic.Int64

	mu   sync.Mutex
	at   time.Time
	seen int64
	rate eventRate

	stepAt   time.Time // since when it was so; zero: it is not
	stepSeen int64     // events until then
	stepUp   bool      // more than before, not less
}

// eventRate is how many events a second there are.
type eventRate struct{ now, steady float64 }

const (
	// rateOver is the time over which a rate is smoothed: balance follows trends, not
	// bursts.
	rateOver   = time.Minute
	steadyOver = 10 * time.Minute
	// stepRatio: what differs by less the planner takes for noise.
	stepRatio = 1 + placement.Noise
	stepAfter = 5 * time.Second
	// stepEvents is by how many events a step differs from what was expected, at least, and
	// stepSigmas by how many standard deviations (Poisson's). With fewer, chance makes steps.
	stepEvents = 30
	stepSigmas = 5
)

func (m *rateMeter) read(now time.Time) eventRate {
	m.mu.Lock()
	defer m.mu.Unlock()
	span := now.Sub(m.at)
	if m.at.IsZero() || span <= 0 {
		m.at, m.seen = now, m.events.Load()
		return m.rate
	}
	events := m.events.Load()
	present := float64(events-m.seen) / span.Seconds()
	m.step(now, events, present)
	m.rate.now += min(1, float64(span)/float64(rateOver)) * (present - m.rate.now)
	m.rate.steady += min(1, float64(span)/float64(steadyOver)) * (present - m.rate.steady)
	m.at, m.seen = now, events
	return m.rate
}

// step looks for a step. Present is the rate since the last reading.
func (m *rateMeter) step(now time.Time, events int64, present float64) {
	was := m.rate.now
	if max(present, was) < stepRatio*min(present, was) || present == was {
		m.stepAt = time.Time{}
		return
	}
	if up := present > was; m.stepAt.IsZero() || up != m.stepUp { // a burst and the silence after it are no step
		m.stepAt, m.stepSeen, m.stepUp = m.at, m.seen, up
	}
	lasts := now.Sub(m.stepAt).Seconds()
	differs := math.Abs(float64(events-m.stepSeen) - was*lasts)
	if lasts >= stepAfter.Seconds() && differs >= max(stepEvents, stepSigmas*math.Sqrt(was*lasts)) {
		m.rate.now, m.stepAt = float64(events-m.stepSeen)/lasts, time.Time{}
	}
}

// loadMeter smooths the CPU in use over about rateOver.
type loadMeter struct {
	began, at time.Time
	load      float64
}

// add takes what was in use since the last call, and returns the mean; 0 until it is one
// of half of rateOver, for a node that has just started does more or less than usual.
func (m *loadMeter) add(cpu float64, now time.Time) float64 {
	if m.began.IsZero() {
		m.began, m.at = now, now
		return 0
	}
	age := now.Sub(m.began)
	m.load += min(1, float64(now.Sub(m.at))/float64(min(age, rateOver))) * (cpu - m.load)
	m.at = now
	if age < rateOver/2 {
		return 0
	}
	return m.load
}

// stallMeter notices when this process does not get to run: its goroutine wants to
// every stallEvery, and measures how much later it does.
type stallMeter struct {
	mu    sync.Mutex
	worst time.Duration
}

// stallEvery is small beside the stalls that matter, and large beside what looking
// costs.
const stallEvery = 125 * time.Millisecond

func (m *stallMeter) run(ctx context.Context) {
	for {
		wait := cores.Next(stallEvery, 0)
		due := time.Now().Add(wait)
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		late := time.Since(due)
		m.mu.Lock()
		m.worst = max(m.worst, late)
		m.mu.Unlock()
	}
}

// take returns the longest delay since it was taken last.
func (m *stallMeter) take() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	worst := m.worst
	m.worst = 0
	return worst
}

// clockFilter keeps the samples of clock offsets of the last minute.
type clockFilter struct {
	from    fsm.NodeID // whose clock they compare with
	samples []clockSample
}

type clockSample struct {
	at           time.Time
	trip, offset time.Duration
}

const (
	// clockMemory is how long a sample counts.
	clockMemory = time.Minute
	// clockDrift is about what a clock gains on another within clockMemory when both are
	// corrected by and by, at ntpd's 500 parts in a million. One that gains more counts as
	// set, again and again, which only makes the newest samples count.
	clockDrift = 50 * time.Millisecond
)

// add takes a sample and forgets those that count no more: what is old, of another's
// clock, or of before one of the two clocks was set.
func (f *clockFilter) add(from fsm.NodeID, s clockSample) {
	if f.from != from {
		f.from, f.samples = from, nil
	}
	f.samples = slices.DeleteFunc(f.samples, func(old clockSample) bool {
		return s.at.Sub(old.at) > clockMemory || !s.agrees(old)
	})
	f.samples = append(f.samples, s)
}

// agrees reports whether two samples may be of clocks that only went on between them:
// each is right to half its round trip.
func (s clockSample) agrees(old clockSample) bool {
	return (s.offset - old.offset).Abs() <= (s.trip+old.trip)/2+clockDrift
}

// offset is that of the sample with the shortest round trip: the one that waited
// least, on either way.
func (f *clockFilter) offset() time.Duration {
	best := f.samples[0]
	for _, s := range f.samples[1:] {
		if s.trip < best.trip {
			best = s
		}
	}
	return best.offset
}
