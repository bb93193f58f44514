//go:build full

package simulation

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admission"
	"cairn/cluster/internal/rpc"
)

// TestShortDeadlineIsNotUnresponsive checks that a timeout counts against a node only if it had
// time to respond.
func TestShortDeadlineIsNotUnresponsive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var silent atomic.Int64
		s := newSimTuned(t, 3, simPartitions, func(_ *simNode, c *cluster.Config) {
			c.Events.Unresponsive = func() { silent.Add(1) }
		})
		defer s.close()
		h := s.create(8)
		for _, other := range s.nodes[1:] { // silent, with its connections open
			s.net.hold(s.nodes[0].name, other.name, true)
			s.net.hold(other.name, s.nodes[0].name, true)
		}
		ask := func(timeout time.Duration) {
			for i := range 8 {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				_, _, _ = s.nodes[2].node.Team(ctx, h, team(i), Default) // the result does not matter
				cancel()
			}
		}
		silent.Store(0)
		ask(10 * time.Millisecond)
		if silent.Load() > 0 {
			t.Errorf("counted %d times although the caller allowed no time", silent.Load())
		}
		ask(10 * time.Second)
		if silent.Load() == 0 {
			t.Error("an unresponsive node was not counted")
		}
	})
}

// TestLostCallCountsOnce checks that a lost batch counts once, however many commands it has.
func TestLostCallCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var silent atomic.Int64
		s := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
			c.Events.Unresponsive = func() { silent.Add(1) }
		})
		defer s.close()
		h := s.create(1)
		lead := s.leads(rpc.GroupOf(0))
		s.net.slow(s.nodes[lead].name, 100*time.Millisecond) // so that most commands queue for the next batch
		const many = 500
		silent.Store(0)
		var all sync.WaitGroup
		for i := range many {
			all.Go(func() {
				in := Submission{
					Hunt: h, Team: team(0), Clue: "a", Answer: "no", Key: fmt.Sprint(i), Class: admission.Bulk,
				}
				if _, err := s.live((lead+1)%3).Submit(t.Context(), in); err != nil {
					t.Error(err)
				}
			})
		}
		time.Sleep(500 * time.Millisecond)
		s.net.silence(s.nodes[lead].name, true)
		all.Wait()
		if n := silent.Load(); n == 0 || n > many/10 {
			t.Errorf("counted %d lost calls for %d batched submissions", n, many)
		}
	})
}
