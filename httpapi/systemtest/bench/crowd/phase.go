package crowd

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Phase collects the traffic and errors of a period, and the latencies of the guesses that were due in it.
type Phase struct {
	Requests atomic.Int64 // HTTP requests, including the handshakes of sockets
	Received atomic.Int64 // bytes, with headers and TLS

	mu              sync.Mutex
	errors          map[string]int64
	guesses         []*guess
	verdicts, shown Latencies
}

// Errors counts the failures by kind. That of a rejection begins with its status.
func (p *Phase) Errors() map[string]int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.errors)
}

// Judged returns the number of guesses that have got their verdict so far.
func (p *Phase) Judged() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.verdicts.values)
}

// Guesses waits for the guesses of a phase that has ended. It returns the times from when each was due until its
// verdict, and until each teammate's phone had it.
func (p *Phase) Guesses(ctx context.Context) (verdicts, shown Latencies) {
	until(ctx, requestTimeout, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		verdicts = p.verdicts
		shown = p.shown
		return len(verdicts.values) >= verdicts.Expected && len(shown.values) >= shown.Expected
	})
	return verdicts, shown
}

// VerdictsOfConnected returns the times until the verdicts of some guesses: those that were due from a time on, of the
// phones that have had their socket since before an outage. Call it after Guesses.
func (p *Phase) VerdictsOfConnected(outage, from time.Time) (l Latencies) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, g := range p.guesses {
		if g.due.Before(from) || !g.by.connectedSince(outage) {
			continue
		}
		l.Expected++
		if at := g.judgedAt.Load(); at != nil {
			l.values = append(l.values, at.Sub(g.due))
		}
	}
	return l
}

func (p *Phase) fail(kind string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.errors[kind]++
}

func (p *Phase) expect(g *guess) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.guesses = append(p.guesses, g)
	p.verdicts.Expected++
	p.shown.Expected += len(g.by.team.phones) - 1
}

func (p *Phase) record(l *Latencies, due time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l.values = append(l.values, time.Since(due))
}

// Latencies are the times until some events. An event that has not happened counts as infinitely late.
type Latencies struct {
	Expected int // the number of events
	values   []time.Duration
}

// Percentile returns a percentile from 0 to 100, in milliseconds. It is NaN if no event was expected.
func (l Latencies) Percentile(percent float64) float64 {
	if l.Expected == 0 {
		return math.NaN()
	}
	i := max(0, int(math.Ceil(percent*float64(l.Expected)/100))-1)
	if i >= len(l.values) {
		return math.Inf(1)
	}
	return slices.Sorted(slices.Values(l.values))[i].Seconds() * 1000
}

// Peak returns the largest number of events in any period of the given length.
func (l Latencies) Peak(period time.Duration) (peak int) {
	sorted := slices.Sorted(slices.Values(l.values))
	for first, at := range sorted {
		end, _ := slices.BinarySearch(sorted, at+period)
		peak = max(peak, end-first)
	}
	return peak
}
