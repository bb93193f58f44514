package raftgroup

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestPacer checks that entries that arrive during a round form the next one, which starts when
// the previous round is complete or its stuck entry is detached.
func TestPacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		stuck := p.Acquire()
		start := time.Now()
		round := make(chan func(bool), 3)
		for range 3 {
			go func() { round <- p.Acquire() }()
		}
		synctest.Wait()
		if len(round) > 0 {
			t.Error("a round started before the previous one was complete")
		}
		var second []func(bool)
		for range 3 {
			second = append(second, <-round)
		}
		if took := time.Since(start); took != maxHold {
			t.Errorf("a stuck entry delayed the others by %v, want %v", took, maxHold)
		}
		last := acquired(p)
		stuck(false) // a detached entry must not affect a later round
		second[0](true)
		second[0](true) // a second release must not count for another entry
		second[1](true)
		synctest.Wait()
		select {
		case <-last:
			t.Error("the next round started early")
		default:
		}
		second[2](true)
		synctest.Wait()
		select {
		case <-last:
		default:
			t.Error("the next round did not start")
		}
		time.Sleep(time.Second)
	})
}

// TestPacerDetaches checks that a stuck entry delays others by a multiple of the mean latency, not
// by maxHold.
func TestPacerDetaches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		for range 100 {
			release := p.Acquire()
			time.Sleep(time.Millisecond)
			release(true)
		}
		for range p.currentLimit() { // every permitted round is stuck
			p.Acquire()
		}
		start := time.Now()
		<-acquired(p)
		if took := time.Since(start); took != holdTimes*time.Millisecond {
			t.Errorf("entries of 1ms waited %v for one that is stuck", took)
		}
		time.Sleep(time.Second)
	})
}

func acquired(p *Pacer) <-chan struct{} {
	got := make(chan struct{})
	go func() {
		p.Acquire()(true)
		close(got)
	}()
	return got
}

// TestPacerAdapts checks that constant latency raises the limit and contention lowers it.
func TestPacerAdapts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		load := func(took func(rounds int) time.Duration) {
			var all sync.WaitGroup
			for range 5 {
				all.Go(func() {
					for range 2000 {
						release := p.Acquire()
						p.mu.Lock()
						rounds := len(p.rounds)
						p.mu.Unlock()
						time.Sleep(took(rounds))
						release(true)
					}
				})
			}
			all.Wait()
		}
		load(func(int) time.Duration { return 3 * time.Millisecond })
		if p.currentLimit() != maxRounds {
			t.Errorf("with constant latency the limit is %d, want %d", p.currentLimit(), maxRounds)
		}
		load(func(rounds int) time.Duration { return time.Duration(rounds) * 3 * time.Millisecond / 2 })
		if p.currentLimit() > 2 {
			t.Errorf("under contention the limit is %d, want at most 2", p.currentLimit())
		}
	})
}

// TestPacerGap checks that rounds start a gap apart under contention, and that an uncontended
// entry never waits.
func TestPacerGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		enter := func(took time.Duration) (waited time.Duration) {
			start := time.Now()
			release := p.Acquire()
			waited = time.Since(start)
			time.Sleep(took)
			release(true)
			return waited
		}
		for range adjustAfter / 2 { // too few to raise the limit
			if waited := enter(time.Millisecond); waited > 0 {
				t.Fatalf("an uncontended entry waited %v", waited)
			}
		}
		for range 100 { // contention: 4 ms above twice the minimum
			enter(6 * time.Millisecond)
		}
		if waited := enter(time.Millisecond); waited < time.Millisecond || waited > 2*time.Millisecond {
			t.Errorf("after a long entry the next one started %v later, want almost 2ms", waited)
		}
		if waited := enter(time.Millisecond); waited < 6*time.Millisecond || waited > 7*time.Millisecond {
			t.Errorf("after a fast entry the next one started %v later, want almost 7ms", waited)
		}
		p.Acquire()(false)
		if waited := enter(time.Millisecond); waited > 0 {
			t.Errorf("after a round of reads an entry waited %v", waited)
		}
		time.Sleep(time.Second)
		if waited := enter(time.Millisecond); waited > 0 {
			t.Errorf("after an idle period an entry waited %v", waited)
		}
		for range 3 {
			go enter(time.Millisecond)
		}
		synctest.Wait()
		p.mu.Lock()
		if len(p.rounds) > 0 || len(p.queue) != 3 {
			t.Errorf("%d rounds in flight and %d entries waiting in a gap, want none and 3",
				len(p.rounds), len(p.queue))
		}
		p.mu.Unlock()
		time.Sleep(maxGap)
		p.mu.Lock()
		if len(p.queue) != 0 {
			t.Errorf("%d entries wait after the gap", len(p.queue))
		}
		p.mu.Unlock()
		time.Sleep(time.Second)
	})
}

// currentLimit returns the number of rounds that may be in flight.
func (p *Pacer) currentLimit() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.limit
}
