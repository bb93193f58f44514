package breaker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// peer simulates a node and records its breaker's transitions.
type peer struct {
	mu      sync.Mutex
	hung    bool // responds to neither calls nor probes
	stuck   bool // responds to probes only
	rejects bool // responds to calls with an error
	probes  int
	log     []string
	start   time.Time
}

var (
	errGone     = errors.New("connection refused")
	errRejected = errors.New("not the leader")
)

func (p *peer) set(change func(p *peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(p)
}

// seen returns the number of probes and the transitions so far.
func (p *peer) seen() (int, []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.probes, slices.Clone(p.log)
}

func (p *peer) note(what string) {
	p.set(func(p *peer) { p.log = append(p.log, fmt.Sprintf("%s at %v", what, time.Since(p.start))) })
}

func (p *peer) probe(ctx context.Context, _ fsm.NodeID) error {
	p.mu.Lock()
	hung := p.hung
	p.probes++
	p.mu.Unlock()
	if hung {
		<-ctx.Done()
		return ctx.Err()
	}
	time.Sleep(time.Millisecond)
	return nil
}

func (p *peer) call(ctx context.Context) error {
	p.mu.Lock()
	hung, rejects := p.hung || p.stuck, p.rejects
	p.mu.Unlock()
	switch {
	case hung:
		<-ctx.Done()
		return ctx.Err()
	case rejects:
		return errRejected
	}
	time.Sleep(time.Millisecond)
	return nil
}

// with runs test in virtual time, with a Set whose only node is p.
func with(t *testing.T, test func(t *testing.T, s *Set, p *peer)) {
	synctest.Test(t, func(t *testing.T) {
		p := &peer{start: time.Now()}
		ctx, cancel := context.WithCancel(t.Context())
		s := New(ctx, Config{
			Probe:  p.probe,
			Failed: func(err error) bool { return !errors.Is(err, errRejected) },
			Opened: func(fsm.NodeID) { p.note("open") },
			Closed: func(fsm.NodeID) { p.note("closed") },
		})
		test(t, s, p)
		cancel()
		s.Wait()
	})
}

const limit = 3 * time.Second

// TestPatience checks that a late caller waits longer for a response, and then for that to its probe.
func TestPatience(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		s.conf.Patience = func() time.Duration { return time.Second }
		p.set(func(p *peer) { p.hung = true })
		_ = s.Do(t.Context(), "n", time.Minute, p.call)
		synctest.Wait()
		if _, log := p.seen(); !slices.Equal(log, []string{"open at 3s"}) {
			t.Errorf("got %q", log)
		}
	})
}

// TestHang checks that calls to a hung node are canceled within a second, that later calls are not
// sent, and that the breaker closes when the node recovers.
func TestHang(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		p.set(func(p *peer) { p.hung = true })
		var all sync.WaitGroup
		for i := range 100 {
			all.Go(func() {
				time.Sleep(time.Duration(i) * time.Millisecond)
				begun := time.Now()
				err := s.Do(t.Context(), "n", limit, p.call)
				if took := time.Since(begun); !errors.Is(err, context.Canceled) || took > SuspectAfter+ProbeTimeout {
					t.Errorf("call %d: %v after %v", i, err, took)
				}
			})
		}
		all.Wait()
		begun := time.Now()
		if err := s.Do(t.Context(), "n", limit, p.call); !errors.Is(err, ErrOpen) || time.Since(begun) != 0 {
			t.Errorf("call through an open breaker: %v after %v", err, time.Since(begun))
		}
		time.Sleep(10 * time.Second)
		if n, _ := p.seen(); n < 4 || n > 10 {
			t.Errorf("%d probes in ten seconds", n)
		}
		p.set(func(p *peer) { p.hung = false })
		time.Sleep(maxProbeInterval + ProbeTimeout)
		if err := s.Do(t.Context(), "n", limit, p.call); err != nil {
			t.Errorf("call after recovery: %v", err)
		}
		if _, log := p.seen(); len(log) != 2 || log[0] != "open at 1s" || s.Count() != 0 {
			t.Errorf("%v, %d open; want open at 1s and closed", log, s.Count())
		}
	})
}

// TestRespondsToProbes checks that the breaker stays closed while probes succeed, however many
// calls time out.
func TestRespondsToProbes(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		p.set(func(p *peer) { p.stuck = true })
		var all sync.WaitGroup
		for i := range 50 {
			all.Go(func() {
				time.Sleep(time.Duration(i) * 100 * time.Millisecond)
				if err := s.Do(t.Context(), "n", limit, p.call); !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("call %d: %v, want a timeout", i, err)
				}
			})
		}
		all.Wait()
		if n, log := p.seen(); len(log) > 0 || n == 0 {
			t.Errorf("%v after %d probes, want none and some", log, n)
		}
	})
}

// TestLostProbe checks that a failed probe does not open the breaker while calls get responses.
func TestLostProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened := 0
		ctx, cancel := context.WithCancel(t.Context())
		s := New(ctx, Config{
			Probe:  func(ctx context.Context, _ fsm.NodeID) error { <-ctx.Done(); return ctx.Err() },
			Opened: func(fsm.NodeID) { opened++ },
		})
		_ = s.Do(t.Context(), "n", limit, func(context.Context) error { return errGone })
		for range 20 {
			time.Sleep(50 * time.Millisecond)
			if err := s.Do(t.Context(), "n", limit, func(context.Context) error { return nil }); err != nil {
				t.Fatal(err)
			}
		}
		if opened > 0 {
			t.Errorf("opened %d times", opened)
		}
		time.Sleep(time.Second) // the last probe is covered by a response
		_ = s.Do(t.Context(), "n", limit, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		cancel()
		s.Wait()
		if opened != 1 {
			t.Errorf("opened %d times after responses stopped, want once", opened)
		}
	})
}

// TestRejections checks that neither a rejection nor a canceled caller triggers a probe.
func TestRejections(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		p.set(func(p *peer) { p.rejects = true })
		for range 10 {
			if err := s.Do(t.Context(), "n", limit, p.call); !errors.Is(err, errRejected) {
				t.Error(err)
			}
		}
		p.set(func(p *peer) {
			p.rejects = false
			p.stuck = true
		})
		ctx, cancel := context.WithTimeout(t.Context(), SuspectAfter/2)
		defer cancel()
		if err := s.Do(ctx, "n", limit, p.call); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		if n, _ := p.seen(); n != 0 {
			t.Errorf("%d probes", n)
		}
	})
}

// TestFailure checks that one failed call triggers a probe and does not block other calls.
func TestFailure(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		if err := s.Do(t.Context(), "n", limit,
			func(context.Context) error { return errGone }); !errors.Is(err, errGone) {
			t.Error(err)
		}
		if err := s.Do(t.Context(), "n", limit, p.call); err != nil {
			t.Errorf("call to a suspect node: %v", err)
		}
		time.Sleep(time.Second)
		if n, log := p.seen(); n != 1 || len(log) > 0 {
			t.Errorf("%d probes, %v", n, log)
		}
	})
}

// TestIdle checks that a node without calls in flight is not probed.
func TestIdle(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		for range 1000 {
			if err := s.Do(t.Context(), "n", limit, p.call); err != nil {
				t.Fatal(err)
			}
		}
		p.set(func(p *peer) { p.hung = true })
		time.Sleep(time.Hour)
		if n, log := p.seen(); n != 0 || len(log) > 0 {
			t.Errorf("%d probes, %v", n, log)
		}
	})
}

// TestBusy checks that a node that always has calls in flight is not probed while it responds.
func TestBusy(t *testing.T) {
	with(t, func(t *testing.T, s *Set, p *peer) {
		var calls sync.WaitGroup
		for range 100 {
			calls.Go(func() {
				err := s.Do(t.Context(), "n", limit, func(context.Context) error {
					time.Sleep(SuspectAfter / 2)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			})
			time.Sleep(SuspectAfter / 10)
		}
		calls.Wait()
		if n, log := p.seen(); n != 0 || len(log) > 0 {
			t.Errorf("%d probes, %v", n, log)
		}
	})
}

// TestHighLatency checks that the breaker of a node slower than ProbeTimeout closes and stays
// closed.
func TestHighLatency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		respond := func(ctx context.Context) error {
			select {
			case <-time.After(ProbeTimeout + 100*time.Millisecond):
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		s := New(ctx, Config{Probe: func(ctx context.Context, _ fsm.NodeID) error { return respond(ctx) }})
		_ = s.Do(t.Context(), "n", limit, func(context.Context) error { return errGone })
		time.Sleep(3 * time.Second)
		for range 5 {
			if err := s.Do(t.Context(), "n", limit, respond); err != nil {
				t.Error(err)
			}
		}
		cancel()
		s.Wait()
	})
}

// TestFormerMember checks that a former member's breaker is deleted.
func TestFormerMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := New(ctx, Config{
			Probe:  func(context.Context, fsm.NodeID) error { return errGone },
			Member: func(fsm.NodeID) bool { return false },
		})
		_ = s.Do(t.Context(), "n", limit, func(context.Context) error { return errGone })
		synctest.Wait()
		if len(s.nodes) != 0 || s.Open("n") {
			t.Errorf("%d nodes are kept", len(s.nodes))
		}
		cancel()
		s.Wait()
	})
}

// TestLatencyDecays checks that old latency samples do not outweigh a new one.
func TestLatencyDecays(t *testing.T) {
	s := New(t.Context(), Config{Probe: func(context.Context, fsm.NodeID) error { return nil }})
	now := time.Now()
	n := &node{latency: time.Second, lastResponse: now.Add(-time.Minute), calls: map[*activeCall]struct{}{}}
	s.end(n, &activeCall{}, now, responded)
	if n.latency > 10*time.Millisecond {
		t.Errorf("average latency is %v after an immediate response", n.latency)
	}
}

func TestLess(t *testing.T) {
	now := time.Now()
	s := New(t.Context(), Config{Probe: func(context.Context, fsm.NodeID) error { return nil }})
	inFlight := func(n int) map[*activeCall]struct{} {
		out := map[*activeCall]struct{}{}
		for range n {
			out[&activeCall{}] = struct{}{}
		}
		return out
	}
	s.nodes = map[fsm.NodeID]*node{
		"once":    {latency: time.Second, lastResponse: now.Add(-time.Minute)},
		"idle":    {latency: 10 * time.Millisecond, lastResponse: now},
		"busy":    {latency: 10 * time.Millisecond, lastResponse: now, calls: inFlight(5)},
		"slow":    {latency: 40 * time.Millisecond, lastResponse: now},
		"suspect": {state: suspect},
		"open":    {state: open},
	}
	order := []fsm.NodeID{"unknown", "once", "idle", "slow", "busy", "suspect", "open"}
	for i, a := range order {
		for j, b := range order {
			if s.Less(a, b) != (i < j) {
				t.Errorf("Less(%s, %s) is %v", a, b, i >= j)
			}
		}
	}
	if !s.Open("open") || s.Open("suspect") || s.Open("unknown") || s.Count() != 1 {
		t.Error("the wrong breakers are open")
	}
}
