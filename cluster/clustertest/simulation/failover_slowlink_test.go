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
		{5, false, 300 * time.Millisecond, 15}, // a round trip exceeds the timeout of a heartbeat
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
				terms := func() (sum uint64) {
					for _, sn := range s.nodes {
						for _, g := range sn.node.Replicas.Groups() {
							sum += g.Term()
						}
					}
					return sum
				}
				before := terms()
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
				if after := terms(); after != before {
					t.Errorf("the sum of all terms rose from %d to %d", before, after)
				}
			})
		})
	}
}
