//go:build full

package simulation

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/delay"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
)

// TestBeginShutdown checks that a stopping node leads nothing and still routes requests.
func TestBeginShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(4)
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		n.BeginShutdown()
		for _, r := range n.Replicas.All() {
			if r.Raft().Leads() {
				t.Errorf("it leads %s", r.Raft().Name())
			}
		}
		if !slices.ContainsFunc(n.Ready(), func(c cluster.Check) bool { return c.Name == "stopping" && !c.OK }) {
			t.Error("the stopping node is ready")
		}
		start := time.Now()
		for i := range 4 {
			if _, err := s.submit(1, h, team(i), "a", "yes", "k"); err != nil {
				t.Error(err)
			}
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("clients waited %v", took)
		}
	})
}

// TestConcurrentShutdown checks that nodes that stop at the same time do not wait for each other.
func TestConcurrentShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(4)
		for _, stop := range [][]int{{0, 1}, {0, 1, 2}} {
			start := time.Now()
			var all sync.WaitGroup
			for _, i := range stop {
				all.Go(s.nodes[i].node.BeginShutdown)
			}
			all.Wait()
			if took := time.Since(start); took > time.Second {
				t.Errorf("%d nodes took %v to transfer leadership", len(stop), took)
			}
			if len(stop) < 3 {
				led := s.view().Nodes
				if !slices.ContainsFunc(led, func(m admin.NodeView) bool {
					return m.ID == s.nodes[2].id && m.Leading == s.partitions
				}) {
					time.Sleep(time.Second) // until it has sent a heartbeat
				}
				if m := s.member(2); m.Leading != s.partitions {
					t.Errorf("the remaining node leads %d of %d partitions", m.Leading, s.partitions)
				}
			}
			if _, err := s.submit(0, h, team(0), "a", "no", "k"); err != nil {
				t.Errorf("clients are not served meanwhile: %v", err)
			}
		}
	})
}

// TestStoppingNodeDeclinesLeadership checks that leadership does not return to a stopping node,
// although the table prefers it.
func TestStoppingNodeDeclinesLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		n.BeginShutdown()
		for range 60 {
			time.Sleep(time.Second)
			for _, g := range n.Replicas.Groups() {
				if g.Leads() {
					t.Fatalf("it leads %s again", g.Name())
				}
			}
		}
	})
}

// TestStoppingNodeTransfersLateGroups checks that a stopping node gives up a group that it receives
// after BeginShutdown has returned, from a leader that had found it fit just before.
func TestStoppingNodeTransfersLateGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		n.BeginShutdown()
		time.Sleep(time.Second)
		for _, r := range n.Replicas.All() {
			g := r.Raft()
			leader := s.nodes[s.number(g.Leader().Node)].node.Replicas.Get(r.ID()).Raft()
			if err := leader.TransferTo(g.Replica()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			if g.Leads() {
				t.Errorf("it still leads %s", g.Name())
			}
		}
	})
}

// TestSlowNodeTransfers checks that a node reported as slow transfers its groups at once, and
// leads again after the bar expires.
func TestSlowNodeTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		leads := func() bool {
			return slices.ContainsFunc(n.Replicas.Groups(), func(g *raftgroup.Group) bool { return g.Leads() })
		}
		now := time.Now()
		n.Heartbeats.HandleResponse(heartbeat.Response{
			Node: s.nodes[0].id, Clock: n.Clock.Time(), Slow: true,
		}, now, now)
		time.Sleep(time.Second)
		for time.Since(now) < replica.BarDuration {
			if leads() {
				t.Fatalf("it leads something after %v", time.Since(now))
			}
			time.Sleep(100 * time.Millisecond)
		}
		s.until("it leads again", leads)
	})
}

// TestLeaveToSlowNode checks that a leaving node transfers leadership to a slow node if there is
// no other.
func TestLeaveToSlowNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		defer s.close()
		slow := s.nodes[1].node
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() {
			for delay.Backoff(ctx, 0) {
				slow.Leadership.Bar("test")
			}
		}()
		s.do("leave", func(ctx context.Context) error { return slow.Admin().Leave(ctx, noAct, s.nodes[0].id) })
		s.until("it has left", s.nodes[0].left.Load)
	})
}

// TestBarredAgain checks that a node that stays barred also transfers groups that it gains later.
func TestBarredAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		time.Sleep(time.Minute)
		n := s.nodes[1].node
		leads := func() bool {
			return slices.ContainsFunc(n.Replicas.Groups(), func(g *raftgroup.Group) bool { return g.Leads() })
		}
		for since := time.Now(); time.Since(since) < 2*replica.BarDuration; time.Sleep(200 * time.Millisecond) {
			n.Leadership.Bar("test")
			if time.Since(since) > 5*time.Second && time.Since(since) < 6*time.Second && !leads() {
				for _, r := range n.Replicas.All() {
					if l := s.nodes[s.number(r.Raft().Leader().Node)].node.Replicas.Get(r.ID()); l != nil {
						_ = l.Raft().TransferTo(r.Raft().Replica()) // best effort
					}
				}
				if !leads() {
					t.Error("vacuous test: nothing was transferred to the node")
				}
			}
		}
		if leads() {
			t.Error("the barred node still leads a transferred group")
		}
	})
}
