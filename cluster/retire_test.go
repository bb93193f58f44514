package cluster

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/replica"
	"cairn/cluster/rpc"
)

// TestRetire: a node that is about to stop leads nothing, and still brings what
// clients ask of it to those who lead.
func TestRetire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(4)
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		n.BeginShutdown()
		for _, r := range n.replicas.All() {
			if r.Raft().Leads() {
				t.Errorf("it leads %s", r.Raft().Name())
			}
		}
		if !slices.ContainsFunc(n.Ready(), func(c Check) bool { return c.Name == "stopping" && !c.OK }) {
			t.Error("it says that it is ready")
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

// TestRetireTogether: nodes that stop at the same moment do not wait for each other,
// whether somebody stays or not.
func TestRetireTogether(t *testing.T) {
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
				t.Errorf("%d nodes took %v to retire", len(stop), took)
			}
			if len(stop) < 3 {
				if led := s.view().Nodes; !slices.ContainsFunc(led, func(m admin.NodeView) bool { return m.ID == s.nodes[2].id && m.Leading == s.partitions }) {
					time.Sleep(time.Second) // until it has reported
				}
				if m := s.member(2); m.Leading != s.partitions {
					t.Errorf("who stays leads %d of %d partitions", m.Leading, s.partitions)
				}
			}
			if _, err := s.submit(0, h, team(0), "a", "no", "k"); err != nil {
				t.Errorf("clients are not served meanwhile: %v", err)
			}
		}
	})
}

// TestRetiredStaysSo: what a node handed over does not come back while it is still
// there, although the table prefers it.
func TestRetiredStaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		n.BeginShutdown()
		for range 60 {
			time.Sleep(time.Second)
			for _, g := range n.replicas.Groups() {
				if g.Leads() {
					t.Fatalf("it leads %s again", g.Name())
				}
			}
		}
	})
}

// TestSlowHandsOver: a node that is told that it is slow waits for nobody's plan, and
// leads again when that was long ago.
func TestSlowHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		n := s.nodes[1].node
		leads := func() bool {
			return slices.ContainsFunc(n.replicas.Groups(), func(g *raftgroup.Group) bool { return g.Leads() })
		}
		now := time.Now()
		n.heartbeats.HandleResponse(heartbeat.Response{Node: s.nodes[0].id, Clock: n.clock.Time(), Slow: true}, now, now)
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

// TestLeaveToTheSlow: a node that leaves gives what it leads to one that is slow, if there is
// no other.
func TestLeaveToTheSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		defer s.close()
		slow := s.nodes[1].node
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() {
			for rpc.Backoff(ctx, 0) {
				slow.leadership.Bar("the test says so")
			}
		}()
		s.do("leave", func(ctx context.Context) error { return slow.admin.Leave(ctx, s.nodes[0].id) })
		s.until("it has left", s.nodes[0].left.Load)
	})
}

// TestShunnedAgain: a node that goes on being unfit gives away what it comes to lead later.
func TestShunnedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		time.Sleep(time.Minute)
		n := s.nodes[1].node
		leads := func() bool {
			return slices.ContainsFunc(n.replicas.Groups(), func(g *raftgroup.Group) bool { return g.Leads() })
		}
		for since := time.Now(); time.Since(since) < 2*replica.BarDuration; time.Sleep(200 * time.Millisecond) {
			n.leadership.Bar("the test says so")
			if time.Since(since) > 5*time.Second && time.Since(since) < 6*time.Second && !leads() {
				for _, r := range n.replicas.All() {
					if l := s.nodes[s.number(r.Raft().Leader().Node)].node.replicas.Get(r.ID()); l != nil {
						_ = l.Raft().TransferTo(r.Raft().Replica()) // as it goes
					}
				}
				if !leads() {
					t.Error("nothing was given to it: this test shows nothing")
				}
			}
		}
		if leads() {
			t.Error("it leads what it was given")
		}
	})
}
