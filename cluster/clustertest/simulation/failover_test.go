//go:build full

package simulation

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
)

// TestFrozenNode checks that the partitions of a frozen node accept submissions again
// equally soon whether or not the node leads the controller.
func TestFrozenNode(t *testing.T) {
	// 1.5 s of silence, one tick of the monitor, and up to three backoffs of the router.
	const limit = 1750*time.Millisecond + 3*(delay.MaxBackoff+delay.MinBackoff)
	for _, tt := range []struct {
		name       string
		nodes      int
		controller bool
		busy       bool
	}{
		{"another node", 3, false, false},
		{"another node under load", 3, false, true},
		{"controller leader", 3, true, false},
		{"controller leader under load", 3, true, true},
		{"controller leader of seven", 7, true, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, tt.nodes, 2*tt.nodes)
				defer s.close()
				const teams = 48
				h := s.create(teams)
				time.Sleep(30 * time.Second)
				frozen := s.controllerLeader()
				if !tt.controller {
					frozen = (frozen + 1) % tt.nodes
				}
				s.until("it leads partitions", func() bool { return s.member(frozen).Leading > 0 })
				from := (frozen + 1) % tt.nodes
				var all sync.WaitGroup
				var stop atomic.Bool
				submit := func(i int, key string) {
					if _, err := s.submit(from, h, team(i), "free", "no", key); err != nil {
						t.Error(err)
					}
				}
				if tt.busy { // with unequal latencies, so that the followers' logs differ
					s.net.slow(s.nodes[(frozen+2)%tt.nodes].name, 20*time.Millisecond)
					all.Go(func() {
						for i := 0; !stop.Load(); i++ {
							all.Go(func() { submit(i%teams, fmt.Sprint(i)) })
							time.Sleep(10 * time.Millisecond)
						}
					})
				}
				time.Sleep(time.Second)
				stop.Store(true)
				s.net.silence(s.nodes[frozen].name, true)
				start := time.Now()
				for i := range teams {
					all.Go(func() { submit(i, "after") })
				}
				all.Go(func() {
					if err := s.nodes[from].node.Meta.ReadIndex(t.Context()); err != nil {
						t.Error(err)
					}
				})
				all.Wait()
				want := limit
				if tt.busy {
					want += 200 * time.Millisecond // round trips over the slow link
				}
				if took := time.Since(start); took > want {
					t.Errorf("all groups were available after %v, want at most %v", took, want)
				}
			})
		})
	}
}

// TestElectionsAfterRestart checks that a restarted follower causes no election, although it hears nothing from
// its leader, and that a restart of all nodes does not wait for Raft's heartbeat timeout.
func TestElectionsAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		s.awaitTolerance(1)
		lead := s.controllerLeader()
		follower := (lead + 1) % 3
		g := s.nodes[lead].node.Meta.Raft()
		term := g.Term()
		s.crash(follower)
		s.net.hold(s.nodes[lead].name, s.nodes[follower].name, true)
		s.start(follower)
		time.Sleep(2 * time.Second)
		s.net.hold(s.nodes[lead].name, s.nodes[follower].name, false)
		time.Sleep(5 * time.Second)
		if !g.Leads() || g.Term() != term {
			t.Errorf("leads: %v, in term %d; want the same leader in term %d", g.Leads(), g.Term(), term)
		}

		s.stopNodes()
		start := time.Now()
		for i := range s.nodes {
			s.start(i)
		}
		s.until("the controller has a leader", func() bool { return !s.live(0).Meta.Raft().Leader().IsZero() })
		elected := time.Since(start)
		s.played(h, 1)
		if took := time.Since(start); elected >= 2*time.Second || took > 4*time.Second {
			t.Errorf("the controller had a leader after %v, and writes resumed after %v", elected, took)
		}
	})
}

// TestLongestLogCampaignsFirst checks that a leader that exits is replaced in the first turn,
// whichever follower lags.
func TestLongestLogCampaignsFirst(t *testing.T) {
	for behind := 1; behind <= 2; behind++ {
		synctest.Test(t, func(t *testing.T) {
			s := newSimOf(t, 3, 1)
			defer s.close()
			h := s.create(1)
			time.Sleep(20 * time.Second)
			lead := s.leads(rpc.GroupOf(0))
			s.net.hold(s.nodes[lead].name, s.nodes[(lead+behind)%3].name, true)
			if _, err := s.submit(lead, h, team(0), "free", "no", "k"); err != nil {
				t.Fatal(err)
			}
			ahead := s.nodes[(lead+3-behind)%3].node.Replicas.Get(0)
			s.crash(lead)
			time.Sleep(240 * time.Millisecond) // the second turn is later
			if !ahead.Leads() {
				t.Errorf("follower %d lags, and the other has not been elected", behind)
			}
		})
	}
}

// TestBrokenLinkKeepsControllerLeader checks that one voter that cannot reach the
// controller's leader does not depose it.
func TestBrokenLinkKeepsControllerLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.spread()
		lead := s.controllerLeader()
		g := s.nodes[lead].node.Meta.Raft()
		term := g.Term()
		for _, other := range []int{(lead + 1) % 3, (lead + 2) % 3} {
			for _, broken := range []bool{true, false} {
				s.net.hold(s.nodes[lead].name, s.nodes[other].name, broken)
				s.net.hold(s.nodes[other].name, s.nodes[lead].name, broken)
				time.Sleep(20 * time.Second)
			}
		}
		if !g.Leads() || g.Term() != term {
			t.Errorf("leads: %v, in term %d; want the same leader in term %d", g.Leads(), g.Term(), term)
		}
	})
}
