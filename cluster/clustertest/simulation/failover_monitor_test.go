//go:build full

package simulation

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/fsm/controller/table"
)

// TestUnreachable checks that a node that sends heartbeats but accepts no connections is replaced
// like a dead one, reports the cause, and recovers.
func TestUnreachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		h := s.create(4)
		s.until("it leads something", func() bool { return s.member(3).Leading > 0 })
		s.net.shut(s.nodes[3].name, true)
		start := time.Now()
		s.until("it is marked down", func() bool { return s.member(3).State == table.Down })
		if took := time.Since(start); took > 10*time.Second {
			t.Errorf("that took %v", took)
		}
		if !slices.Contains(unready(s.nodes[3].node), "address") {
			t.Errorf("its failing checks are %v, want address among them", unready(s.nodes[3].node))
		}
		s.until("its replicas are elsewhere", func() bool { return !hasTarget(s.live(0).Meta.State(), s.nodes[3].id) })
		for i := range 4 {
			if _, err := s.submit(i%3, h, team(i), "a", "no", "k"); err != nil {
				t.Error(err)
			}
		}
		s.net.shut(s.nodes[3].name, false)
		s.until("it is up again", func() bool { return s.member(3).State == table.Alive })
		s.until("it has replicas again, and is ready", func() bool {
			return hasTarget(s.live(0).Meta.State(), s.nodes[3].id) && len(unready(s.nodes[3].node)) == 0
		})
	})
}

// TestUnreachableController checks that a controller leader that accepts no connections does not
// mark the others down, but steps down and is marked down itself.
func TestUnreachableController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		s.until("three vote in the controller", func() bool {
			votes := 0
			for i := range 4 {
				if c := s.member(i).Controller; c == "leader" || c == "voter" {
					votes++
				}
			}
			return votes == 3
		})
		time.Sleep(10 * time.Second)
		lead := s.controllerLeader()
		s.net.shut(s.nodes[lead].name, true)
		look := s.nodes[(lead+1)%4].node
		s.until("it is marked down", func() bool {
			for _, m := range look.Meta.State().Members() {
				if m.State == table.Down && m.ID != s.nodes[lead].id {
					t.Fatalf("%s is marked down", m.Name)
				}
				if m.State == table.Down {
					return true
				}
			}
			return false
		})
		s.net.shut(s.nodes[lead].name, false)
		s.whole(3)
	})
}

// TestDeadPeersAreNotUnreachability checks that a leader does not consider itself unreachable when
// half of its peers, or its only one, die at once.
func TestDeadPeersAreNotUnreachability(t *testing.T) {
	for _, tt := range []struct{ nodes, die int }{{2, 1}, {4, 2}, {7, 3}} {
		t.Run(fmt.Sprintf("%d of %d", tt.die, tt.nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, tt.nodes)
				defer s.close()
				time.Sleep(time.Minute)
				lead := s.controllerLeader()
				for i, left := 0, tt.die; left > 0; i++ {
					if c := s.member(i).Controller; i != lead && (c == "non_voter" || tt.nodes != 4 || left > 1) {
						s.net.silence(s.nodes[i].name, true) // as in a power failure, without closing connections
						left--
					}
				}
				for range 100 {
					if n := s.nodes[lead].node; n.Leadership.Barred() {
						t.Fatal("the leader barred itself")
					}
					time.Sleep(100 * time.Millisecond)
				}
			})
		})
	}
}

// TestRestartIsReachable checks that a restarted node is not reported as unreachable.
func TestRestartIsReachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		for away := range 20 {
			s.crash(2)
			time.Sleep(time.Duration(away) * time.Second)
			s.start(2)
			for range 40 {
				if s.nodes[2].node.Heartbeats.LastResponse().Unreachable {
					t.Fatalf("reported as unreachable after %d s offline", away)
				}
				time.Sleep(50 * time.Millisecond)
			}
		}
	})
}

// TestShortNodeTimeout checks that the heartbeat interval adapts to a short node timeout.
func TestShortNodeTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 3, 2, func(_ *simNode, c *cluster.Config) { c.NodeTimeout = 500 * time.Millisecond })
		defer s.close()
		time.Sleep(5 * time.Second) // the first leader's grace period
		for range 100 {
			for _, m := range s.view().Nodes {
				if m.Status != "alive" {
					t.Fatalf("%s is %s", m.Name, m.Status)
				}
			}
			time.Sleep(77 * time.Millisecond)
		}
		s.crash(2)
		start := time.Now()
		s.until("it is down", func() bool { return s.member(2).State == table.Down })
		if took := time.Since(start); took > time.Second {
			t.Errorf("it took %v to see that a node is down", took)
		}
	})
}

// TestLeaderlessIsLogged checks that the loss and the return of the controller's leader are each
// logged once.
func TestLeaderlessIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log syncBuffer
		s := newSimTuned(t, 3, 1, func(sn *simNode, c *cluster.Config) {
			if sn.name == "n0" {
				c.Logger = slog.New(slog.NewTextHandler(&log, nil))
			}
		})
		defer s.close()
		time.Sleep(time.Minute)
		requireLogged := func(what string, want int) {
			t.Helper()
			if n := strings.Count(log.String(), what); n != want {
				t.Errorf("%q was logged %d times, want %d", what, n, want)
			}
		}
		requireLogged("no controller leader", 0)
		s.crash(1)
		s.crash(2)
		time.Sleep(time.Minute)
		requireLogged("no controller leader", 1)
		s.start(1)
		s.start(2)
		time.Sleep(time.Minute)
		requireLogged("no controller leader", 1)
		requireLogged("the controller has a leader again", 1)
	})
}

// syncBuffer is a buffer that is safe for concurrent use.
type syncBuffer struct {
	mu sync.Mutex
	b  strings.Builder
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}
