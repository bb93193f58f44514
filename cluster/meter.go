package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"cairn/cluster/clock"
	"cairn/fsm"
)

// loadMeter smooths the CPU in use over about time.Minute.
type loadMeter struct {
	began, at time.Time
	load      float64
}

// add takes what was in use since the last call, and returns the mean; 0 until it is one
// of half of time.Minute, for a node that has just started does more or less than usual.
func (m *loadMeter) add(cpu float64, now time.Time) float64 {
	if m.began.IsZero() {
		m.began, m.at = now, now
		return 0
	}
	age := now.Sub(m.began)
	m.load += min(1, float64(now.Sub(m.at))/float64(min(age, time.Minute))) * (cpu - m.load)
	m.at = now
	if age < time.Minute/2 {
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
		wait := clock.Next(stallEvery, 0)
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
