//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/rpc/breaker"
	"cairn/fsm"
)

// TestStoppedNode freezes a node with its connections open. Requests in flight must complete as
// soon as there is a new leader, before their attempt times out, and the node must be called again
// once it resumes.
func TestStoppedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(16)
		stopped := s.spread()
		from := (stopped + 1) % 3
		name := s.nodes[stopped].name
		s.net.silence(name, true)
		start := time.Now()
		var all sync.WaitGroup
		for i := range 16 {
			all.Go(func() {
				if _, err := s.submit(from, h, team(i), "a", "yes", "k"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		// The breaker's silence and probe timeouts run concurrently with the failover.
		if took := time.Since(start); took >= rpc.AttemptTimeout-500*time.Millisecond {
			t.Errorf("it took %v, hardly less than an attempt's %v", took, rpc.AttemptTimeout)
		}
		if open := s.nodes[from].node.Gauges().CutOff; open != 1 {
			t.Errorf("%d breakers are open, want 1", open)
		}
		s.net.silence(name, false)
		s.until("its breaker closes", func() bool { return s.nodes[from].node.Gauges().CutOff == 0 })
	})
}

// TestStaleReads checks that a node without a replica spreads stale reads over all replicas,
// prefers the faster ones, and tolerates the loss of one.
func TestStaleReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 1)
		defer s.close()
		h := s.create(1)
		var have []int
		from := -1
		s.until("one partition has three replicas", func() bool {
			have = nil
			for i, n := range s.nodes {
				if n.node.Replicas.Serving(0) != nil {
					have = append(have, i)
				} else {
					from = i
				}
			}
			return len(have) == 3
		})
		time.Sleep(10 * time.Second)
		slow := have[0]
		s.net.slow(s.nodes[slow].name, 20*time.Millisecond)
		read := func(n int) map[int]uint64 {
			t.Helper()
			before := map[int]uint64{}
			for _, i := range have {
				if s.nodes[i].node != nil {
					before[i], _ = s.nodes[i].node.Link.Sent()
				}
			}
			var all sync.WaitGroup
			for range 8 {
				all.Go(func() {
					for range n / 8 {
						if _, _, err := s.nodes[from].node.Team(t.Context(), h, team(0), Stale); err != nil {
							t.Error(err)
						}
						time.Sleep(time.Millisecond)
					}
				})
			}
			all.Wait()
			sent := map[int]uint64{}
			for i, b := range before {
				now, _ := s.nodes[i].node.Link.Sent()
				sent[i] = now - b
			}
			return sent
		}
		sent := read(4000)
		for _, i := range have[1:] {
			if sent[i] < 1200 || sent[slow] > sent[i]/2 {
				t.Errorf("responses by replica: %v; %d is slow", sent, slow)
			}
		}
		s.net.slow(s.nodes[slow].name, 0)
		s.crash(have[1])
		read(400)
	})
}

// TestStaleReadsDoNotRaiseLimit checks that the low latency of stale reads does not affect the
// concurrency limit.
func TestStaleReadsDoNotRaiseLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 4, 1)
		defer s.close()
		h := s.create(1)
		from := s.nodes[slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.node.Replicas.Serving(0) == nil })]
		s.net.slow(from.name, time.Millisecond)
		before := from.node.Gauges().Admission.Limit
		var all sync.WaitGroup
		for range 2 * before {
			all.Go(func() {
				for range 200 {
					if _, _, err := from.node.Team(t.Context(), h, team(0), Stale); err != nil {
						t.Error(err)
					}
				}
			})
		}
		all.Wait()
		if after := from.node.Gauges().Admission.Limit; after > before {
			t.Errorf("the concurrency limit is %d, and was %d before the stale reads", after, before)
		}
	})
}

// TestStoppedNodeWithManyCalls checks that calls rejected by a local limit do not count as
// responses, which would delay the opening of the breaker.
func TestStoppedNodeWithManyCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, simPartitions)
		defer s.close()
		h := s.create(16)
		stopped := s.spread()
		from := s.nodes[(stopped+1)%3].node
		s.net.silence(s.nodes[stopped].name, true)
		start := time.Now()
		var all sync.WaitGroup
		led := func(i int) bool {
			p := from.Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))
			return from.Replicas.Group(rpc.GroupOf(p)).Leader().Node == s.nodes[stopped].id
		}
		asked := 0
		for !led(asked) {
			asked++
		}
		// The calls bypass admission, which would keep them below the transport's limit.
		call := rpc.Call{
			Method: rpc.IDConfig, Local: func(context.Context) error { return nil },
			Decode: func([]byte) error { return nil },
		}
		p := from.Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(asked)))
		for range 5000 {
			all.Go(func() {
				if err := from.Router.Route(t.Context(), rpc.GroupOf(p), call); err != nil {
					t.Error(err)
				}
			})
		}
		s.until("its breaker opens", func() bool { return from.Gauges().CutOff == 1 })
		if took := time.Since(start); took > breaker.SuspectAfter+breaker.ProbeTimeout+200*time.Millisecond {
			t.Errorf("calls to a stopped node went on for %v", took)
		}
		all.Wait()
	})
}

// TestSilentLeader checks that submissions to a leader that falls silent under load wait for its
// successor instead of being rejected.
func TestSilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(16)
		stopped := s.spread()
		from := (stopped + 1) % 3
		var all sync.WaitGroup
		for i := range 3000 {
			if i == 500 {
				s.net.silence(s.nodes[stopped].name, true)
			}
			all.Go(func() {
				if _, err := s.submit(from, h, team(i%16), "free", "no", fmt.Sprint(i)); err != nil {
					t.Error(err)
				}
			})
			time.Sleep(time.Millisecond)
		}
		all.Wait()
	})
}
