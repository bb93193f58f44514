//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/membership"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// member returns the view of node i.
func (s *sim) member(i int) admin.NodeView {
	if v := s.view(); v != nil {
		for _, m := range v.Nodes {
			if m.Name == s.nodes[i].name {
				return m
			}
		}
	}
	return admin.NodeView{}
}

// whole waits until every partition has a leader and n caught-up members, none of them on the
// given nodes.
func (s *sim) whole(n int, without ...int) {
	s.t.Helper()
	s.until(fmt.Sprintf("every partition has %d members without %v", n, without), func() bool {
		v := s.view()
		if v == nil {
			return false
		}
		bad := map[fsm.NodeID]bool{}
		voters := 0
		for _, m := range v.Nodes {
			for _, i := range without {
				bad[m.ID] = bad[m.ID] || m.Name == s.nodes[i].name
			}
			if m.Controller != "non_voter" && !bad[m.ID] {
				voters++
			}
		}
		if n >= 3 && voters < 3 { // the controller would not survive the test's next fault
			return false
		}
		for _, p := range v.Partitions {
			if p.State != "ok" || len(p.Members) != n {
				return false
			}
			for _, m := range p.Members {
				if bad[m.Node] {
					return false
				}
			}
		}
		return true
	})
}

func (s *sim) do(what string, f func(ctx context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	if err := f(ctx); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}

// played solves clue a for every team. remembered checks that it is still solved.
func (s *sim) played(h HuntRef, teams int) {
	s.t.Helper()
	for i := range teams {
		if _, err := s.submit(i, h, team(i), "a", "yes", "k"); err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *sim) remembered(h HuntRef, teams int) {
	s.t.Helper()
	for i := range teams {
		sub, err := s.submit(i, h, team(i), "a", "yes", "k")
		if err != nil || !sub.Replayed || sub.Number != 1 {
			s.t.Errorf("team %d: %+v, %v", i, sub, err)
		}
	}
}

// TestReassignment checks that a silent node is marked down, and that its replicas are replaced
// after the reassignment delay. When it returns, it deletes its obsolete replicas and gets its
// share again.
func TestReassignment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(8)
		s.played(h, 8)
		s.crash(4)
		down := time.Now()
		s.until("it is marked down", func() bool { return s.member(4).State == table.Down })
		silent := time.Since(down)
		if silent < cluster.DefaultNodeTimeout-heartbeat.DefaultInterval || silent > 3*cluster.DefaultNodeTimeout {
			t.Errorf("detection took %v", silent)
		}
		time.Sleep(cluster.DefaultReassignAfter - 10*time.Second)
		if v := s.view(); v == nil || !targets(v, s.member(4).ID) {
			t.Error("it was replaced before the reassignment delay")
		}
		s.whole(3, 4)
		s.remembered(h, 8)
		s.start(4)
		s.until("it is up again and holds its share", func() bool {
			m := s.member(4)
			return m.Status == "alive" && m.Replicas >= 2
		})
		s.whole(3)
		s.remembered(h, 8)
		s.until("it runs only its target replicas", func() bool {
			n, st := s.nodes[4].node, s.nodes[4].node.Meta.State()
			for _, r := range n.Replicas.All() {
				row, _ := st.Partition(r.ID())
				if !isTarget(row, r.Raft().Replica()) {
					return false
				}
			}
			return true
		})
	})
}

// targets is hasTarget for a view.
func targets(v *admin.View, id fsm.NodeID) bool { return hasTarget(v.State, id) }

// TestLeave decommissions all nodes but one in turn, including the controller's leader. Each stops
// by itself, and no data is lost.
func TestLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(8)
		s.played(h, 8)
		for left := 0; left < 4; left++ {
			if n := s.nodes[left].node; left == 0 && !n.Meta.Raft().Leads() {
				s.until("the initial node leads the controller", func() bool {
					_ = s.live(left + 1).Meta.Raft().TransferTo(n.Identity.Replica())
					time.Sleep(time.Second)
					return n.Meta.Raft().Leads()
				})
			}
			s.do("leave", func(ctx context.Context) error {
				return s.live(left+1).Admin().Leave(ctx, noAct, s.nodes[left].node.ID())
			})
			s.until(s.nodes[left].name+" detects that it has left", s.nodes[left].left.Load)
			if err := s.nodes[left].node.Close(); err != nil {
				t.Error(err)
			}
			s.nodes[left].dir.Close()
			s.nodes[left].node, s.nodes[left].dir = nil, nil
			s.whole(min(3, 4-left), left)
			s.remembered(h, 8)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := s.live(0).Admin().Leave(ctx, noAct, s.live(0).ID()); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("the last node may leave: %v", err)
		}
	})
}

// TestDrain checks that a drained node keeps its replicas but leads nothing until it is undrained.
func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		id := s.nodes[1].node.ID()
		s.until("it leads something", func() bool { return s.member(1).Leading > 0 })
		s.do("drain", func(ctx context.Context) error { return s.live(0).Admin().Drain(ctx, noAct, id, true) })
		s.until("it leads nothing", func() bool {
			m := s.member(1)
			return m.HasHeartbeat && m.Leading == 0 && m.Replicas == simPartitions && m.Status == "draining"
		})
		time.Sleep(time.Minute)
		if m := s.member(1); m.Leading > 0 {
			t.Errorf("a drained node leads %d partitions", m.Leading)
		}
		for _, c := range s.nodes[1].node.Ready() {
			if c.OK != (c.Name != "admin_state") {
				t.Errorf("check %s: %v", c.Name, c)
			}
		}
		s.do("undrain", func(ctx context.Context) error { return s.live(0).Admin().Drain(ctx, noAct, id, false) })
		s.until("it leads again", func() bool { return s.member(1).Leading > 0 })
	})
}

// TestDrainController checks that a drained node also gives up the controller's leadership.
func TestDrainController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		leads := func() int {
			return slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.node.Meta.Raft().Leads() })
		}
		old := leads()
		s.do("drain", func(ctx context.Context) error {
			return s.live(0).Admin().Drain(ctx, noAct, s.nodes[old].node.ID(), true)
		})
		s.until("another one leads the controller", func() bool { i := leads(); return i >= 0 && i != old })
		time.Sleep(time.Minute)
		if leads() == old {
			t.Error("it leads the controller again")
		}
	})
}

// TestQuorumChecks checks that a request that would cost a quorum is rejected, and that the error
// names the partitions.
func TestQuorumChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		id := func(i int) fsm.NodeID { return s.nodes[i].node.ID() }
		ctx := t.Context()
		if err := s.live(0).Admin().Remove(ctx, noAct, id(1)); fsm.KindOf(err) != fsm.Conflict ||
			!strings.Contains(err.Error(), "leave") {
			t.Errorf("removing a live node: %v", err)
		}
		dead := id(2)
		s.crash(2)
		s.until("it is down", func() bool { return s.member(2).State == table.Down })
		if err := s.live(0).Admin().Leave(ctx, noAct, dead); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("a dead node leaves: %v", err)
		}
		err := s.live(0).Admin().Leave(ctx, noAct, id(1))
		if fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "partitions 0, 1, 2 and 3") {
			t.Errorf("leaving while another node is down: %v", err)
		}
		if err := s.live(0).Admin().Remove(ctx, noAct, dead); err != nil {
			t.Errorf("removing the dead node: %v", err)
		}
		s.until("it is gone", func() bool { return s.member(2).State == table.Left })
		s.whole(2, 2)
	})
}

// TestRemoveSkipsDelay checks that removing a dead node does not wait for the reassignment delay.
func TestRemoveSkipsDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		dead := s.nodes[3].node.ID()
		s.crash(3)
		s.until("it is down", func() bool { return s.member(3).State == table.Down })
		start := time.Now()
		s.do("remove", func(ctx context.Context) error { return s.live(0).Admin().Remove(ctx, noAct, dead) })
		s.whole(3, 3)
		s.until("it is gone", func() bool { return s.member(3).State == table.Left })
		if took := time.Since(start); took > cluster.DefaultReassignAfter {
			t.Errorf("it took %v", took)
		}
	})
}

// TestControllerVoters checks that the controller has five voters among seven nodes, and replaces
// one that dies.
func TestControllerVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 7)
		defer s.close()
		voters := func() (names []string) {
			if v := s.view(); v != nil {
				for _, m := range v.Nodes {
					if m.Controller != "non_voter" {
						names = append(names, m.Name)
					}
				}
			}
			return names
		}
		s.until("five vote", func() bool { return len(voters()) == 5 })
		victim := -1
		for i, sn := range s.nodes {
			if victim < 0 && strings.Contains(strings.Join(voters(), " "), sn.name) && !sn.node.Meta.Raft().Leads() {
				victim = i
			}
		}
		s.crash(victim)
		s.until("five others vote", func() bool {
			v := voters()
			return len(v) == 5 && !strings.Contains(strings.Join(v, " "), s.nodes[victim].name)
		})
	})
}

// TestNominate checks that a silent node's groups get new leaders well before an election timeout,
// and those of a crashed process even before the node is suspect.
func TestNominate(t *testing.T) {
	t.Run("silent", func(t *testing.T) {
		testTakeover(t, 3*time.Second, func(s *sim, i int) { s.net.isolate(s.nodes[i].name, true) })
	})
	t.Run("crashed", func(t *testing.T) {
		testTakeover(t, 1400*time.Millisecond, func(s *sim, i int) { s.crash(i) })
	})
}

// spread waits until each of three nodes leads partitions and the cluster is stable. It returns a
// node that does not lead the controller.
func (s *sim) spread() int {
	s.t.Helper()
	s.until("leaderships are spread", func() bool {
		return s.member(0).Leading > 0 && s.member(1).Leading > 0 && s.member(2).Leading > 0
	})
	time.Sleep(10 * time.Second)
	if s.nodes[1].node.Meta.Raft().Leads() {
		return 2
	}
	return 1
}

// testTakeover fails a node and bounds the virtual time until every group accepts writes.
func testTakeover(t *testing.T, within time.Duration, lose func(s *sim, i int)) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(16)
		silent := s.spread()
		start := time.Now()
		lose(s, silent)
		for i := range 16 {
			from := (silent + 1) % 3
			if _, err := s.submit(from, h, team(i), "a", "yes", "k"); err != nil {
				t.Error(err)
			}
		}
		if took := time.Since(start); took > within {
			t.Errorf("it took %v until all groups accepted, want at most %v: an election timeout is 2 to 4 s",
				took, within)
		}
	})
}

// isTarget reports whether a replica is in a row's target.
func isTarget(row table.Partition, name fsm.Replica) bool {
	for _, t := range row.Target {
		if t.Replica == name {
			return true
		}
	}
	return false
}

// TestCheckJoiner checks that a joining node with an unusable address or a wrong clock is rejected
// with the reason, and is not added as a member.
func TestCheckJoiner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		left := s.nodes[2].node.Config.Advertise
		s.crash(2)
		squatter := s.net.listen(left) // the address has been reused
		defer squatter.Close()
		n := s.nodes[0].node
		l := s.net.listen("here")
		defer l.Close()
		for _, tt := range []struct {
			address string
			clock   time.Duration
			says    string
		}{
			{"here", 0, ""},
			{"here", 50 * time.Second, ""},
			{"here", -2 * time.Minute, "NTP"},
			{"here", 2 * time.Minute, "NTP"},
			{"nowhere", 0, "--advertise"},
			{n.Config.Advertise, 0, "the address of member"},
			{s.nodes[1].node.Config.Advertise, 0, "the address of member"},
			{left, 0, ""},
		} {
			err := n.Membership.CheckJoiner(t.Context(), "pipe", &membership.JoinRequest{
				Member: table.Member{Address: tt.address}, Clock: fsm.TimeOf(time.Now().Add(tt.clock)),
			})
			if (tt.says == "" && err != nil) ||
				(tt.says != "" && (fsm.KindOf(err) != fsm.Invalid || !strings.Contains(err.Error(), tt.says))) {
				t.Errorf("%s, %v: got %v, want an error with %q", tt.address, tt.clock, err, tt.says)
			}
		}
		if members := n.Meta.State().Members(); len(members) != 3 {
			t.Errorf("%d members", len(members))
		}
	})
}

// controllerLeader waits for a controller leader and returns its index.
func (s *sim) controllerLeader() (lead int) {
	s.t.Helper()
	s.until("the controller has a leader", func() bool {
		for i, sn := range s.nodes {
			if sn.node != nil && sn.node.Meta.Raft().Leads() {
				lead = i
				return true
			}
		}
		return false
	})
	return lead
}

// held returns the partitions that the table assigns to a node.
func (s *sim) held(id fsm.NodeID) map[fsm.PartitionID]bool {
	out := map[fsm.PartitionID]bool{}
	for _, row := range s.live(0).Meta.State().Partitions() {
		for _, target := range row.Target {
			out[row.ID] = out[row.ID] || target.Replica.Node == id
		}
	}
	return out
}

// hasTarget reports whether the partition table assigns any replica to a node.
func hasTarget(st *controller.State, id fsm.NodeID) bool {
	return slices.ContainsFunc(st.Partitions(), func(p table.Partition) bool { return p.HasTarget(id) })
}
