//go:build full

package simulation

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/raftgroup"
	"cairn/fsm/controller/table"
)

// leadsAnything reports whether node i leads a partition or the controller.
func (s *sim) leadsAnything(i int) bool {
	return slices.ContainsFunc(s.nodes[i].node.Replicas.Groups(), (*raftgroup.Group).Leads)
}

// requireNoneBarred fails if any node other than those in except is barred from leading within span.
func (s *sim) requireNoneBarred(span time.Duration, except ...int) {
	s.t.Helper()
	for end := time.Now().Add(span); time.Now().Before(end); time.Sleep(time.Second) {
		for i, sn := range s.nodes {
			if !slices.Contains(except, i) && sn.node.Leadership.Barred() {
				s.t.Fatalf("%s is barred", sn.name)
			}
		}
	}
}

// TestSlowLink checks that only the node behind a slow link loses its leaderships, even if it leads the
// controller, and that it regains them only after the link has recovered.
func TestSlowLink(t *testing.T) {
	for _, tt := range []struct {
		nodes      int
		controller bool
		delay      time.Duration
		within     int // seconds
	}{
		{3, true, 40 * time.Millisecond, 10},
		{5, false, 40 * time.Millisecond, 10},
		{5, true, 150 * time.Millisecond, 10},
		{5, false, 300 * time.Millisecond, 15}, // a round trip exceeds the interval of heartbeats
	} {
		t.Run(fmt.Sprint(tt), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, tt.nodes, tt.nodes)
				defer s.close()
				time.Sleep(10 * time.Second)
				slow := s.controllerLeader()
				if !tt.controller {
					slow = (slow + 1) % tt.nodes
				}
				s.until("it leads something", func() bool { return s.leadsAnything(slow) })
				s.net.slow(s.nodes[slow].name, tt.delay)
				s.requireNoneBarred(time.Duration(tt.within)*time.Second, slow)
				for second := tt.within; second < 50; second++ {
					if s.leadsAnything(slow) {
						t.Fatalf("it leads after %d s", second)
					}
					s.requireNoneBarred(time.Second, slow)
				}
				s.net.slow(s.nodes[slow].name, 0)
				s.until("it leads again", func() bool { return s.leadsAnything(slow) })
			})
		})
	}
}

// TestEvenlySlowLinks checks that no node is barred and no leader changes if all nodes, or all zones,
// are equally far apart.
func TestEvenlySlowLinks(t *testing.T) {
	for name, zones := range map[string]string{"nodes": "abcde", "zones": "aaabbb"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimTuned(t, len(zones), len(zones), func(sn *simNode, c *cluster.Config) {
					c.Zone = string(zones[sn.name[1]-'0'])
				})
				defer s.close()
				time.Sleep(20 * time.Second)
				before := s.sumOfTerms()
				s.net.mu.Lock()
				for i, from := range s.nodes {
					for j, to := range s.nodes {
						if zones[i] != zones[j] {
							s.net.linkDelay[[2]string{from.name, to.name}] = 60 * time.Millisecond
						}
					}
				}
				s.net.mu.Unlock()
				s.requireNoneBarred(30 * time.Second)
				if after := s.sumOfTerms(); after != before {
					t.Errorf("the sum of all terms rose from %d to %d", before, after)
				}
			})
		})
	}
}

// TestSaturatedCluster has all nodes wait so long for a CPU that a call takes more than the timeouts of an idle node.
// No node may take another for dead or stop serving, and one that really dies must still be noticed.
func TestSaturatedCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nodes, wait = 7, 400 * time.Millisecond
		s := newSimOf(t, nodes, nodes)
		defer s.close()
		time.Sleep(20 * time.Second)
		before := s.sumOfTerms()

		s.net.mu.Lock()
		for _, from := range s.nodes {
			for _, to := range s.nodes {
				s.net.linkDelay[[2]string{from.name, to.name}] = wait
			}
		}
		s.net.mu.Unlock()
		second := func() {
			for _, sn := range s.nodes {
				sn.node.Clock.Patience.Record(wait)
			}
			time.Sleep(time.Second)
		}

		leader := s.nodes[s.controllerLeader()].node
		follower := s.nodes[(s.controllerLeader()+1)%nodes]
		sentBefore, _ := follower.node.Heartbeats.Counts()
		const seconds = 60
		for i := range seconds {
			second()
			for _, sn := range s.nodes {
				if missing, open := unready(sn.node), sn.node.Router.Breakers().Count(); len(missing)+open > 0 {
					t.Fatalf("after %d s, %s fails the checks %v and has %d open breakers", i, sn.name, missing, open)
				}
			}
		}
		if after := s.sumOfTerms(); after != before {
			t.Errorf("the sum of all terms rose from %d to %d", before, after)
		}
		if sent, _ := follower.node.Heartbeats.Counts(); sent-sentBefore > seconds*3/4 {
			t.Errorf("an overloaded leader got %d heartbeats from a node in %d s", sent-sentBefore, seconds)
		}

		s.net.isolate(follower.name, true)
		for range 12 {
			second()
		}
		if m, _ := leader.Meta.State().Member(follower.node.Router.Self()); m.State != table.Down {
			t.Errorf("a dead node is %v", m.State)
		}
	})
}

func (s *sim) sumOfTerms() (sum uint64) {
	for _, sn := range s.nodes {
		for _, g := range sn.node.Replicas.Groups() {
			sum += g.Term()
		}
	}
	return sum
}
