package cluster

import (
	"context"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/membership"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// TestRemovedComesBack: a node that was removed while it was away finds out by
// itself; one that merely reaches nobody stays.
func TestRemovedComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		id := s.nodes[3].node.ID()
		s.crash(3)
		s.until("it is down", func() bool { return s.member(3).State == controller.Down })
		s.do("remove", func(ctx context.Context) error { return s.live(0).admin.Remove(ctx, id) })
		s.until("it is removed", func() bool { return s.member(3).State == controller.Left })
		s.until("what it told is forgotten", func() bool {
			_, told := s.nodes[s.controllerLeader()].node.coordinator.Heartbeats()[id]
			return !told
		})
		s.net.isolate(s.nodes[2].name, true)
		s.start(3)
		s.until("it ends", s.nodes[3].left.Load)
		if s.nodes[2].left.Load() {
			t.Error("a node that reaches nobody thinks that it was removed")
		}
		s.net.isolate(s.nodes[2].name, false)
		time.Sleep(2 * membership.RejectionTimeout)
		for i := range 3 {
			if s.nodes[i].left.Load() {
				t.Errorf("member %d thinks that it was removed", i)
			}
		}
	})
}

// TestLeaveBeforeCopied: a cluster moves from one machine to another, and the old one is silent
// for a moment while the only copies are still there. It must not be taken for one that has
// nothing left.
func TestLeaveBeforeCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 1, 2, func(_ *simNode, c *Config) { c.Trailing = 1 })
		defer s.close()
		h := s.create(8)
		s.played(h, 8)
		old := s.nodes[0]
		for _, r := range old.node.replicas.All() {
			if err := r.Raft().Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		for range cap(old.node.replicas.Limits.SnapshotSends) { // the copies take long
			old.node.replicas.Limits.SnapshotSends <- struct{}{}
		}
		s.nodes = append(s.nodes, &simNode{name: "n1", data: filepath.Join(t.TempDir(), "data")})
		s.start(1)
		fresh := s.nodes[1].node
		time.Sleep(2 * time.Second)
		s.do("leave", func(ctx context.Context) error { return old.node.admin.Leave(ctx, old.id) })
		s.until("the new one leads the controller, and nothing is wished on the old one", func() bool {
			return fresh.meta.Raft().Leads() && !hasTarget(fresh.meta.State(), old.id)
		})
		time.Sleep(5 * time.Second)
		s.net.silence("n0", true)
		time.Sleep(4 * time.Second)
		s.net.silence("n0", false)
		time.Sleep(5 * time.Second)
		if m, _ := fresh.meta.State().Member(old.id); m.State == controller.Left || old.left.Load() {
			t.Error("the node with the only copies was made to leave")
		}
		for range cap(old.node.replicas.Limits.SnapshotSends) {
			<-old.node.replicas.Limits.SnapshotSends
		}
		s.until("it has left", old.left.Load)
		for i := range 8 {
			s.do("read", func(ctx context.Context) error {
				_, _, err := fresh.Team(ctx, h, team(i), Strong)
				return err
			})
		}
	})
}

// TestLeaveAndStopAll: a node ends that has left and was not told, though all others are
// stopped a second later.
func TestLeaveAndStopAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		time.Sleep(10 * time.Second)
		leaves := s.nodes[2]
		s.do("leave", func(ctx context.Context) error { return s.live(0).admin.Leave(ctx, leaves.id) })
		for len(leaves.node.replicas.All()) > 0 {
			time.Sleep(time.Millisecond)
		}
		for i := range 2 {
			s.net.hold(s.nodes[i].name, leaves.name, true)
		}
		for s.member(2).State != controller.Left {
			time.Sleep(10 * time.Millisecond)
		}
		s.net.repair()
		time.Sleep(time.Second)
		s.crash(0)
		s.crash(1)
		s.until("it ends", leaves.left.Load)
	})
}

// TestLeaveDuringHandovers: while leaderships are handed over there are moments at
// which a partition seems not to do without a node. They are no reason to refuse.
func TestLeaveDuringHandovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		// Nodes that began at different times report at different times: between the
		// old leader's report and the new one's nobody is known to lead.
		for i := 1; i < 4; i++ {
			s.crash(i)
			time.Sleep(time.Duration(i) * 130 * time.Millisecond)
			s.start(i)
			time.Sleep(10 * time.Second)
			s.whole(3)
		}
		id := s.nodes[3].node.ID()
		moment := func() bool {
			for i := range 200 {
				s.handOver(fsm.PartitionID(i%s.partitions), id)
				for range 17 {
					if s.view().CheckQuorumsWithout(id) != nil {
						return true
					}
					time.Sleep(10 * time.Millisecond)
				}
			}
			return false
		}
		for range 3 {
			if !moment() {
				t.Fatal("no hand-over was ever seen half done: this test shows nothing")
			}
			s.do("leave", func(ctx context.Context) error { return s.live(0).admin.Leave(ctx, id) })
			s.do("stay", func(ctx context.Context) error { return s.live(0).admin.Drain(ctx, id, false) })
		}
	})
}

// TestLeaveWithAVote: a node leaves with its vote in the controller's group when nobody else
// lives who could take it. That vote goes first: nobody answers for it, so another change of the
// group before that could be its last.
func TestLeaveWithAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 6, 2)
		defer s.close()
		s.until("five vote", func() bool { return len(s.controllers()) == 5 })
		lead, dead := s.controllerLeader(), slices.IndexFunc(s.nodes, func(sn *simNode) bool { return !slices.Contains(s.controllers(), sn.id) })
		s.crash(dead)
		s.until("it is down", func() bool { return s.member(dead).State == controller.Down })
		s.whole(3, dead)
		leaves := s.nodes[slices.IndexFunc(s.nodes, func(sn *simNode) bool { return sn != s.nodes[lead] && sn != s.nodes[dead] })]
		s.do("leave", func(ctx context.Context) error { return s.live(lead).admin.Leave(ctx, leaves.id) })
		with := 0 // looks at which it had left, with its vote
		for gone := false; !gone; time.Sleep(5 * time.Millisecond) {
			m, _ := s.nodes[lead].node.meta.State().Member(leaves.id)
			voters := s.controllers()
			votes := slices.Contains(voters, leaves.id)
			if gone = m.State == controller.Left && !votes; gone || m.State != controller.Left {
				continue
			}
			if with++; len(voters) != 5 {
				t.Fatalf("another vote went first: %v", voters)
			}
		}
		if with == 0 {
			t.Error("it left without a vote: this test shows nothing")
		}
		s.do("drain", func(ctx context.Context) error { return s.live(lead).admin.Drain(ctx, s.nodes[lead].id, true) })
	})
}

// controllers are who votes in the controller's group, as its leader has it.
func (s *sim) controllers() (voters []fsm.NodeID) {
	conf, err := s.nodes[s.controllerLeader()].node.meta.Raft().Configuration()
	if err != nil {
		s.t.Fatal(err)
	}
	for _, m := range conf.Servers {
		if m.Voter {
			voters = append(voters, m.Replica.Node)
		}
	}
	return voters
}

// handOver has a partition's leader hand over to another node at this moment, not
// to the one named.
func (s *sim) handOver(p fsm.PartitionID, not fsm.NodeID) {
	for i := range s.nodes {
		r := s.live(i).replicas.Get(p)
		if r == nil || !r.Raft().Leads() {
			continue
		}
		conf, err := r.Raft().Configuration()
		if err != nil {
			return
		}
		for _, m := range conf.Servers {
			if m.Replica != r.Raft().Replica() && m.Replica.Node != not {
				_ = r.Raft().TransferTo(m.Replica) // as it goes
				return
			}
		}
	}
}
