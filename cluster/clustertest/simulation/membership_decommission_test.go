//go:build full

package simulation

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/membership"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// TestRemovedComesBack checks that a node removed while offline detects its removal, and that a
// node that is merely isolated keeps running.
func TestRemovedComesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		id := s.nodes[3].node.ID()
		s.crash(3)
		s.until("it is down", func() bool { return s.member(3).State == table.Down })
		s.do("remove", func(ctx context.Context) error { return s.live(0).Admin().Remove(ctx, noAct, id) })
		s.until("it is removed", func() bool { return s.member(3).State == table.Left })
		s.until("its heartbeat is dropped", func() bool {
			_, reported := s.nodes[s.controllerLeader()].node.Coordinator.Heartbeats()[id]
			return !reported
		})
		s.net.isolate(s.nodes[2].name, true)
		s.start(3)
		s.until("it ends", s.nodes[3].left.Load)
		if s.nodes[2].left.Load() {
			t.Error("an isolated node stopped as removed")
		}
		s.net.isolate(s.nodes[2].name, false)
		time.Sleep(2 * membership.RejectionTimeout)
		for i := range 3 {
			if s.nodes[i].left.Load() {
				t.Errorf("member %d stopped as removed", i)
			}
		}
	})
}

// TestLeaveBeforeCopied moves a cluster to another machine. The old node is briefly silent while
// it has the only replicas, and must not be removed as empty.
func TestLeaveBeforeCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 1, 2, func(_ *simNode, c *cluster.Config) { c.Trailing = 1 })
		defer s.close()
		h := s.create(8)
		s.played(h, 8)
		old := s.nodes[0]
		for _, r := range old.node.Replicas.All() {
			if err := r.Raft().Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
		for range cap(old.node.Replicas.Limits.SnapshotSends) { // delay the snapshot transfers
			old.node.Replicas.Limits.SnapshotSends <- struct{}{}
		}
		s.nodes = append(s.nodes, &simNode{name: "n1", data: filepath.Join(t.TempDir(), "data")})
		s.start(1)
		fresh := s.nodes[1].node
		time.Sleep(2 * time.Second)
		s.do("leave", func(ctx context.Context) error { return old.node.Admin().Leave(ctx, noAct, old.id) })
		s.until("the new node leads the controller, and the old one has no target", func() bool {
			return fresh.Meta.Raft().Leads() && !hasTarget(fresh.Meta.State(), old.id)
		})
		time.Sleep(5 * time.Second)
		s.net.silence("n0", true)
		time.Sleep(4 * time.Second)
		s.net.silence("n0", false)
		time.Sleep(5 * time.Second)
		if m, _ := fresh.Meta.State().Member(old.id); m.State == table.Left || old.left.Load() {
			t.Error("the node with the only replicas was removed")
		}
		for range cap(old.node.Replicas.Limits.SnapshotSends) {
			<-old.node.Replicas.Limits.SnapshotSends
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

// TestLeaveAndStopAll checks that a node that missed its removal entry still stops, although all
// other nodes are stopped a second later.
func TestLeaveAndStopAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		time.Sleep(10 * time.Second)
		leaves := s.nodes[2]
		s.do("leave", func(ctx context.Context) error { return s.live(0).Admin().Leave(ctx, noAct, leaves.id) })
		for len(leaves.node.Replicas.All()) > 0 {
			time.Sleep(time.Millisecond)
		}
		for i := range 2 {
			s.net.hold(s.nodes[i].name, leaves.name, true)
		}
		for s.member(2).State != table.Left {
			time.Sleep(10 * time.Millisecond)
		}
		s.net.repair()
		time.Sleep(time.Second)
		s.crash(0)
		s.crash(1)
		s.until("it ends", leaves.left.Load)
	})
}

// TestLeaveDuringTransfers checks that a decommission is not rejected because a partition briefly
// appears leaderless during a leadership transfer.
func TestLeaveDuringTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		// Stagger the heartbeats, so that no leader is known between the old leader's heartbeat
		// and the new one's.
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
				t.Fatal("no transfer was observed in progress: this test shows nothing")
			}
			s.do("leave", func(ctx context.Context) error { return s.live(0).Admin().Leave(ctx, noAct, id) })
			s.do("stay", func(ctx context.Context) error { return s.live(0).Admin().Drain(ctx, noAct, id, false) })
		}
	})
}

// TestLeaveWithAVote decommissions a controller voter when no live node can replace it. Its vote
// must be removed before any other configuration change, which could otherwise leave the group
// without a quorum.
func TestLeaveWithAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log syncBuffer
		s := newSimTuned(t, 6, 2, func(_ *simNode, c *cluster.Config) {
			c.Logger = slog.New(slog.NewTextHandler(&log, nil))
		})
		defer s.close()
		s.until("five vote", func() bool { return len(s.controllers()) == 5 })
		lead := s.controllerLeader()
		dead := slices.IndexFunc(s.nodes, func(sn *simNode) bool { return !slices.Contains(s.controllers(), sn.id) })
		s.crash(dead)
		s.until("it is down", func() bool { return s.member(dead).State == table.Down })
		s.whole(3, dead)
		leaves := s.nodes[slices.IndexFunc(s.nodes, func(sn *simNode) bool {
			return sn != s.nodes[lead] && sn != s.nodes[dead]
		})]
		if voters := s.controllers(); len(voters) != 5 || !slices.Contains(voters, leaves.id) {
			t.Fatalf("the voters are %v: this test shows nothing", voters)
		}
		before := len(log.String())
		s.do("leave", func(ctx context.Context) error { return s.live(lead).Admin().Leave(ctx, noAct, leaves.id) })
		s.until("it has left and has no vote", func() bool {
			return s.member(s.number(leaves.id)).State == table.Left &&
				!slices.Contains(s.controllers(), leaves.id)
		})
		synctest.Wait()
		// The steps may all happen at one virtual instant, so polling cannot observe their order.
		_, steps, _ := strings.Cut(log.String()[before:], "group=controller step=")
		if first, _, _ := strings.Cut(steps, "\n"); !strings.HasPrefix(first, "remove replica="+string(leaves.id)) {
			t.Errorf("the first configuration change is %q, want the removal of %s", first, leaves.id)
		}
		s.do("drain", func(ctx context.Context) error {
			return s.live(lead).Admin().Drain(ctx, noAct, s.nodes[lead].id, true)
		})
	})
}

// controllers returns the voters in the controller leader's configuration.
func (s *sim) controllers() (voters []fsm.NodeID) {
	conf, err := s.nodes[s.controllerLeader()].node.Meta.Raft().Configuration()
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

// handOver starts a transfer of a partition's leadership to any node except not.
func (s *sim) handOver(p fsm.PartitionID, not fsm.NodeID) {
	for i := range s.nodes {
		r := s.live(i).Replicas.Get(p)
		if r == nil || !r.Raft().Leads() {
			continue
		}
		conf, err := r.Raft().Configuration()
		if err != nil {
			return
		}
		for _, m := range conf.Servers {
			if m.Replica != r.Raft().Replica() && m.Replica.Node != not {
				_ = r.Raft().TransferTo(m.Replica) // best effort
				return
			}
		}
	}
}

// TestRevokedOnFormerMember revokes a token just after a node has left, whether or not that node has learned of it.
func TestRevokedOnFormerMember(t *testing.T) {
	for _, cutOff := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newSimOf(t, 4, 1)
			defer s.close()
			row, _ := s.live(0).Meta.State().Partition(0)
			leaver := s.nodes[slices.IndexFunc(s.nodes, func(sn *simNode) bool { return !row.HasTarget(sn.id) })]
			leader := s.live(s.controllerLeader())
			token, text, err := leader.Auth().CreateToken(t.Context(), noAct, auth.NewToken{Role: "admin"})
			if err != nil {
				t.Fatal(err)
			}
			use := func(ctx context.Context) error { return onlyErr(leaver.node.Auth().Authenticate(ctx, text)) }
			s.do("use the token", use)

			s.net.silence(leaver.name, cutOff)
			s.do("remove the member", func(ctx context.Context) error {
				return onlyErr(leader.Meta.Propose(ctx, &table.RemoveMember{Now: leader.Clock.Time(), Node: leaver.id}))
			})
			s.do("revoke", func(ctx context.Context) error { return leader.Auth().RevokeToken(ctx, noAct, token.ID) })

			if use(t.Context()) == nil {
				t.Errorf("the former member accepts the revoked token; cut off: %t", cutOff)
			}
			if since := leader.Meta.SinceLeft(leaver.id); since < auth.Lease {
				t.Errorf("later revocations would wait too: the member seems to have left only %v ago", since)
			}
		})
	}
}
