package raftgroup

import (
	"slices"
	"sync"
	"time"
)

// Pacer groups the proposals of all Raft groups on a node into flush rounds. Entries in one round
// share an fsync and a network write on every replica, and the queues grow while a round is in
// flight, so the next round has larger entries. A request on an idle node starts a round at once.
//
// The number of concurrent rounds adapts. If entries take little longer than the fastest recent entry, latency
// dominates and another round is free, so the limit rises. If entries take much longer, they contend for the disk or
// the CPU, and the limit falls to one round.
//
// Under contention, rounds also start a minimum gap apart. A round that started right after a fast round would miss the
// clients that have just received their responses, and would still cost as much as a full round. No gap follows a round
// that has committed nothing.
//
// An entry that takes several times the mean latency is detached from its round, which no longer waits for it. So a
// group without a quorum delays the other groups only briefly.
type Pacer struct {
	now func() time.Time

	mu     sync.Mutex
	limit  int           // of concurrent rounds
	rounds []*round      // in flight
	queue  []chan *round // entries waiting for the next round
	began  time.Time     // start of the latest round
	timer  *time.Timer   // calls next; set only while entries wait, so an uncontended entry needs no timer

	mean                     time.Duration // moving average of entry latency; 0: unknown
	fastest, previousFastest time.Duration // minimum latency in this window and in the previous window
	window                   time.Time     // start of this window
	fast, slow               int           // samples since the last adjustment
	probing, resume          int           // samples left in the current probe, and the limit after it
}

// round is a set of entries that were proposed together.
type round struct {
	pending         int // entries still in flight
	committed       bool
	began, detachAt time.Time
}

const (
	// An entry is detached from its round after holdTimes the mean latency, clamped to the range
	// from minHold to maxHold.
	holdTimes = 4
	minHold   = 2 * time.Millisecond
	maxHold   = 20 * time.Millisecond
	// The gap between two rounds is gapTimes the amount by which the mean exceeds twice the
	// minimum latency, divided by the limit, and at most maxGap. A larger gap makes larger
	// entries, but lets one slow group delay the other groups for longer.
	gapTimes = 2
	maxGap   = 20 * time.Millisecond
	// meanOver is the approximate number of samples in the moving average.
	meanOver  = 16
	maxRounds = 8
	// fastestFor is the length of a window for the minimum latency.
	fastestFor = 10 * time.Second
	// adjustAfter is the number of samples between adjustments of the limit.
	adjustAfter = 64
	// probeFor is the number of samples in a probe. Once per window, a probe lowers the limit to one round. With
	// several rounds always in flight, the uncontended latency would never be measured.
	probeFor = 32
)

// NewPacer returns a pacer with a limit of one round.
func NewPacer() *Pacer { return &Pacer{now: time.Now, limit: 1} }

// Acquire blocks until the caller's round starts. The caller then proposes one entry and calls
// release, which is idempotent. done reports whether the entry was committed; only then is its
// latency sampled.
func (p *Pacer) Acquire() (release func(done bool)) {
	r := p.join()
	start := p.now()
	return func(done bool) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if r == nil {
			return
		}
		if done {
			p.observe(p.now().Sub(start))
		}
		r.pending--
		r.committed = r.committed || done
		if r.pending == 0 && !r.committed && r.began.Equal(p.began) {
			p.began = time.Time{} // reads lower no mean, so consecutive reads would wait for the gap indefinitely
		}
		r = nil
		p.next()
	}
}

func (p *Pacer) join() *round {
	p.mu.Lock()
	if len(p.queue) == 0 && p.delay() <= 0 {
		defer p.mu.Unlock()
		return p.begin(1)
	}

	ready := make(chan *round, 1)
	p.queue = append(p.queue, ready)
	p.next()
	p.mu.Unlock()
	return <-ready // bounded: a round ends within maxHold and a gap within maxGap
}

// delay returns the time until the next round may start, which is 0 or less if it may start now. If a round in flight
// ends early, the wait can be shorter. delay also forgets the rounds that are finished or detached. It requires p.mu.
func (p *Pacer) delay() time.Duration {
	now := p.now()
	p.rounds = slices.DeleteFunc(p.rounds, func(r *round) bool { return r.pending == 0 || !now.Before(r.detachAt) })
	if len(p.rounds) >= p.limit {
		first := slices.MinFunc(p.rounds, func(a, b *round) int { return a.detachAt.Compare(b.detachAt) })
		return first.detachAt.Sub(now)
	}
	return p.gap() - now.Sub(p.began)
}

// begin starts a round of n entries. It requires p.mu.
func (p *Pacer) begin(n int) *round {
	p.began = p.now()
	r := &round{pending: n, began: p.began, detachAt: p.began.Add(p.hold())}
	p.rounds = append(p.rounds, r)
	return r
}

// next starts a round of all waiting entries, or sets the timer if it is too early. It requires p.mu.
func (p *Pacer) next() {
	if len(p.queue) == 0 {
		return
	}

	if p.timer != nil {
		p.timer.Stop()
	}
	if delay := p.delay(); delay > 0 {
		p.timer = time.AfterFunc(delay, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.next()
		})
		return
	}

	r := p.begin(len(p.queue))
	for _, ready := range p.queue {
		ready <- r
	}
	p.queue = p.queue[:0]
}

// gap returns the minimum time between the starts of two rounds. It requires p.mu.
func (p *Pacer) gap() time.Duration {
	return min(gapTimes*max(p.mean-2*p.best(), 0)/time.Duration(p.limit), maxGap)
}

// best returns the minimum recent latency, or 0. It requires p.mu.
func (p *Pacer) best() time.Duration {
	if p.previousFastest > 0 {
		return min(p.fastest, p.previousFastest)
	}
	return p.fastest
}

// hold returns the time after which an entry is detached. It requires p.mu.
func (p *Pacer) hold() time.Duration {
	if p.mean == 0 {
		return maxHold
	}
	return min(max(holdTimes*p.mean, minHold), maxHold)
}

// observe records the latency of a committed entry, even if the entry was detached. It requires p.mu.
func (p *Pacer) observe(took time.Duration) {
	took = min(took, maxHold)
	if p.mean == 0 {
		p.mean = took
	}
	p.mean += (took - p.mean) / meanOver
	p.adjust(took)
}

// adjust classifies a latency sample as slow if it exceeds 1.5 times the minimum, and otherwise as fast. After every
// adjustAfter samples, it raises the limit by 1 if more than three quarters were fast, and lowers it by 1 if most were
// slow. It requires p.mu.
func (p *Pacer) adjust(took time.Duration) {
	// A new window needs a new minimum, so it begins with a probe at a limit of one round; see probeFor.
	if now := p.now(); now.Sub(p.window) > fastestFor {
		p.previousFastest = p.fastest
		p.fastest = took
		p.window = now
		if p.limit > 1 {
			p.probing = probeFor
			p.resume = p.limit
			p.limit = 1
		}
	}
	p.fastest = min(p.fastest, took)

	// The samples of a probe say nothing about the usual limit.
	if p.probing > 0 {
		p.probing--
		if p.probing == 0 {
			p.limit = p.resume
		}
		return
	}

	if best := p.best(); took <= best+best/2 {
		p.fast++
	} else {
		p.slow++
	}
	if p.fast+p.slow < adjustAfter {
		return
	}

	switch {
	case p.fast > 3*p.slow:
		p.limit = min(p.limit+1, maxRounds)
	case p.slow > p.fast:
		p.limit = max(p.limit-1, 1)
	}
	p.fast = 0
	p.slow = 0
}
