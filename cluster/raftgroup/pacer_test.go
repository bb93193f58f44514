package raftgroup

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestPacer: who comes while a wave is away leaves with the next one, all
// together once the last of it is done, and an entry that takes too long is left
// behind so that a stuck group stalls nobody.
func TestPacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		stuck := p.Acquire()
		start := time.Now()
		wave := make(chan func(bool), 3)
		for range 3 {
			go func() { wave <- p.Acquire() }()
		}
		synctest.Wait()
		if len(wave) > 0 {
			t.Error("an entry left before the one before it was done")
		}
		var second []func(bool)
		for range 3 {
			second = append(second, <-wave)
		}
		if took := time.Since(start); took != maxHold {
			t.Errorf("an entry that was never done held the others up for %v, want %v", took, maxHold)
		}
		last := acquired(p)
		stuck(false) // late: must not end a wave that is not its own
		second[0](true)
		second[0](true) // twice: must not end another's part
		second[1](true)
		synctest.Wait()
		select {
		case <-last:
			t.Error("the next wave left before the last one was over")
		default:
		}
		second[2](true)
		synctest.Wait()
		select {
		case <-last:
		default:
			t.Error("the next wave did not leave when the last one was over")
		}
		time.Sleep(time.Second)
	})
}

// TestPacerLeavesBehind: a stuck entry holds the others up for a few times of what
// entries take, not for the longest that any may.
func TestPacerLeavesBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		for range 100 {
			release := p.Acquire()
			time.Sleep(time.Millisecond)
			release(true)
		}
		for range p.most() { // all waves that may be away are stuck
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

// TestPacerAdapts: entries that wait for distance raise the limit, entries that
// wait for each other lower it.
func TestPacerAdapts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPacer()
		load := func(took func(waves int) time.Duration) {
			var all sync.WaitGroup
			for range 5 {
				all.Go(func() {
					for range 2000 {
						release := p.Acquire()
						p.mu.Lock()
						waves := p.waves
						p.mu.Unlock()
						time.Sleep(took(waves))
						release(true)
					}
				})
			}
			all.Wait()
		}
		load(func(int) time.Duration { return 3 * time.Millisecond })
		if p.most() != maxWaves {
			t.Errorf("with a distant disk the limit is %d, want %d", p.most(), maxWaves)
		}
		load(func(waves int) time.Duration { return time.Duration(waves) * 3 * time.Millisecond / 2 })
		if p.most() > 2 {
			t.Errorf("with one disk for all the limit is %d, want at most 2", p.most())
		}
	})
}

// TestPacerGap: where entries wait for each other, a quick one does not let the next wave
// leave at once. Who is alone waits for nothing.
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
		for range judgeAfter / 2 { // the limit does not rise yet
			if waited := enter(time.Millisecond); waited > 0 {
				t.Fatalf("one that is alone waited %v", waited)
			}
		}
		for range 100 { // others' entries are in the way: 4 ms more than twice the fastest
			enter(6 * time.Millisecond)
		}
		if waited := enter(time.Millisecond); waited < time.Millisecond || waited > 2*time.Millisecond {
			t.Errorf("after a long entry the next one left %v later, want almost 2ms", waited)
		}
		if waited := enter(time.Millisecond); waited < 6*time.Millisecond || waited > 7*time.Millisecond {
			t.Errorf("after a quick entry the next one left %v later, want almost 7ms", waited)
		}
		time.Sleep(time.Second)
		if waited := enter(time.Millisecond); waited > 0 {
			t.Errorf("after a rest an entry waited %v", waited)
		}
		for range 3 { // together
			go enter(time.Millisecond)
		}
		synctest.Wait()
		if p.mu.Lock(); p.waves > 0 || len(p.queue) != 3 {
			t.Errorf("%d waves away and %d entries waiting in a gap, want none and 3", p.waves, len(p.queue))
		}
		p.mu.Unlock()
		time.Sleep(maxGap)
		if p.mu.Lock(); len(p.queue) != 0 {
			t.Errorf("%d entries wait after the gap", len(p.queue))
		}
		p.mu.Unlock()
		time.Sleep(time.Second)
	})
}

// most is how many waves may be on their way at present.
func (p *Pacer) most() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.limit
}
