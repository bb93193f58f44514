//go:build full

package simulation

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/replica"
	"cairn/fsm/partition"
)

// unready returns the names of a node's failing checks.
func unready(n *Node) (names []string) {
	for _, c := range n.Ready() {
		if !c.OK {
			names = append(names, c.Name)
		}
	}
	return names
}

// TestReadyThroughElections checks that nodes stay ready during an election, and that a node
// without a leader for longer does not.
func TestReadyThroughElections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("all are ready", func() bool {
			return len(unready(s.live(0)))+len(unready(s.live(1)))+len(unready(s.live(2))) == 0
		})
		lead := s.controllerLeader()
		for i := range 3 {
			s.net.slow(s.nodes[i].name, 50*time.Millisecond) // prolongs the election
		}
		s.net.isolate(s.nodes[lead].name, true)
		leaderless := false
		for range 800 {
			for i := range 3 {
				if i == lead {
					continue
				}
				leaderless = leaderless || s.nodes[i].node.Meta.Raft().Leader().IsZero()
				if missing := unready(s.nodes[i].node); len(missing) > 0 {
					t.Fatalf("%s is not ready: %v", s.nodes[i].name, missing)
				}
			}
			time.Sleep(10 * time.Millisecond)
		}
		if !leaderless {
			t.Error("vacuous test: there always was a leader")
		}
		time.Sleep(2 * heartbeat.LeaderlessTimeout)
		if len(unready(s.nodes[lead].node)) == 0 {
			t.Error("an isolated node is ready")
		}
	})
}

// TestReadyWhenCaughtUp checks that a restarted node is ready only after its replicas have caught
// up. Otherwise a rolling restart would stop the next node too early.
func TestReadyWhenCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		s.crash(2)
		for i := range 12 * replica.MaxLag {
			if _, err := s.submit(0, h, team(0), "free", "no", string(rune('a'+i))); err != nil {
				t.Fatal(err)
			}
		}
		s.net.slow(s.nodes[2].name, 100*time.Millisecond) // prolongs catching up
		s.start(2)
		lagged := false
		s.until("the node is ready", func() bool {
			r := s.nodes[2].node.Replicas.Get(0)
			done := len(unready(s.nodes[2].node)) == 0
			lags := r == nil || r.Raft().Applied()+replica.MaxLag < s.live(0).Replicas.Get(0).Raft().Last()
			lagged = lagged || lags
			if done && lags {
				t.Fatal("the node is ready while it lags")
			}
			return done
		})
		if !lagged {
			t.Error("vacuous test: the node never lagged")
		}
	})
}

// TestReadyAfterReplay restarts all nodes with machines that apply slowly. No replica then knows a commit index.
func TestReadyAfterReplay(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, nodes, 1)
				defer s.close()
				s.whole(nodes)
				h := s.create(1)
				for i := range replica.MaxLag / 2 {
					if _, err := s.submit(0, h, team(0), "free", "no", fmt.Sprint(i)); err != nil {
						t.Fatal(err)
					}
				}
				time.Sleep(time.Second) // the followers receive the last entry
				applied := s.live(0).Replicas.Get(0).Raft().Applied()

				s.stopNodes()
				s.tune = func(_ *simNode, c *cluster.Config) {
					c.Events.Applied = func(_ []byte, result any) {
						if _, ok := result.([]partition.Result); ok {
							time.Sleep(500 * time.Millisecond)
						}
					}
				}
				startAll(s)

				s.until("all nodes are ready", func() bool {
					ready := 0
					for i := range nodes {
						if len(unready(s.live(i))) > 0 {
							continue
						}
						ready++
						if now := s.live(i).Replicas.Get(0).Raft().Applied(); now < applied {
							t.Fatalf("node %d is ready at entry %d of %d", i, now, applied)
						}
					}
					return ready == nodes
				})
			})
		})
	}
}

// TestReadyAfterRestartWithLostPartition restarts a node with a replica that can never replay its log.
func TestReadyAfterRestartWithLostPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 6, 20)
		defer s.close()
		s.whole(3)
		time.Sleep(30 * time.Second)
		var holders []int
		for i := range 6 {
			if s.live(i).Replicas.Get(0) != nil {
				holders = append(holders, i)
			}
		}

		s.crash(holders[0])
		s.crash(holders[1])
		time.Sleep(time.Minute)
		survivor := holders[2]
		s.crash(survivor)
		s.start(survivor)

		s.until("the node is ready", func() bool { return len(unready(s.nodes[survivor].node)) == 0 })
		if s.nodes[survivor].node.Replicas.Get(0).Raft().Replayed() {
			t.Error("vacuous test: the replica has replayed its log")
		}
	})
}

// TestKeepsPace checks that a slow replica with a constant lag can be promoted. Otherwise a busy
// partition could never move to it.
func TestKeepsPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.whole(3)
		h := s.create(1)
		lead, _ := s.leading(0)
		late := s.nodes[(lead+1)%3]

		// An idle leader sends few appends, so its evidence of the pace could expire during the first slow round trip.
		s.until("the replica has just caught up", func() bool {
			peer := s.nodes[lead].node.Replicas.Get(0).Raft().Peer(late.node.Replicas.Get(0).Raft().Replica())
			return time.Since(peer.CaughtUpAt) <= 100*time.Millisecond
		})
		s.net.slow(late.name, 100*time.Millisecond)
		behind := false
		for i := range 2000 {
			if _, err := s.submit(lead, h, team(0), "free", "no", fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Millisecond)
			g := s.nodes[lead].node.Replicas.Get(0).Raft()
			view, err := replica.Observe(g)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range view.Members {
				if m.Replica.Node != late.node.Identity.Node {
					continue
				}
				behind = behind || m.Match+replica.MaxLag < g.Last()
				if !m.CaughtUp && !m.KeepsPace {
					t.Fatalf("after %d submissions it cannot be promoted: %+v", i, view.Members)
				}
			}
		}
		if state := s.view().Partitions[0].State; state != "ok" {
			t.Errorf("the reported state is %s", state)
		}
		if !behind {
			t.Error("vacuous test: the node never lagged")
		}
	})
}

// TestReadyWhileOthersFail checks that failures of other nodes do not make a node unready.
func TestReadyWhileOthersFail(t *testing.T) {
	for _, tt := range []struct {
		name string
		dead []int
	}{
		{"the controller's leader and another one", []int{0, 5}},
		{"one node, whose replicas are replaced", []int{4}},
		{"two nodes, so that partitions lose their quorum", []int{3, 4}},
		{"the controller's majority", []int{0, 1, 2}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 6, 20)
				defer s.close()
				s.whole(3)
				time.Sleep(30 * time.Second)
				for _, i := range tt.dead {
					s.net.silence(s.nodes[i].name, true) // as in a power failure
				}
				for range 600 {
					for i := range 6 {
						if slices.Contains(tt.dead, i) {
							continue
						}
						if missing := unready(s.nodes[i].node); len(missing) > 0 {
							t.Fatalf("%s is not ready: %v", s.nodes[i].name, missing)
						}
					}
					time.Sleep(100 * time.Millisecond)
				}
			})
		})
	}
}

// TestUnreadyAwayFromTheController checks that the only node that cannot reach the controller's
// leader becomes unready, although its partitions still work.
func TestUnreadyAwayFromTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 8)
		defer s.close()
		s.whole(3)
		lead := s.controllerLeader()
		away, third := (lead+1)%3, (lead+2)%3
		for _, on := range [][2]int{{lead, away}, {away, lead}} {
			s.net.hold(s.nodes[on[0]].name, s.nodes[on[1]].name, true)
		}
		time.Sleep(heartbeat.LeaderlessTimeout + 5*time.Second)
		for range 300 {
			if missing := unready(s.nodes[away].node); !slices.Contains(missing, "controller") {
				t.Fatalf("the only failing checks are %v", missing)
			}
			if missing := unready(s.nodes[third].node); len(missing) > 0 {
				t.Fatalf("the third is not ready either: %v", missing)
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
}

// TestReadyOnFullDisk checks that nodes stay ready when their disks fill up, which happens to
// identical nodes at the same time.
func TestReadyOnFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		full := s.onFillingDisk(0)
		s.settle()
		full.Store(true)
		time.Sleep(2 * time.Second)
		if missing := unready(s.nodes[0].node); len(missing) > 0 {
			t.Errorf("not ready: %v", missing)
		}
	})
}
