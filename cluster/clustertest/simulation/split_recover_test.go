//go:build full

package simulation

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// TestRecoverFromReplicaThatMissedSplit loses the two replicas that took part in a split. The third
// still has the teams of both halves, and the recovery must lose neither. The remaining nodes are
// drained, because balancing would give them a copy of the child.
func TestRecoverFromReplicaThatMissedSplit(t *testing.T) {
	for _, tt := range []struct {
		name     string
		lasts    time.Duration       // from the split to the failure
		recovery [][]fsm.PartitionID // one command each
	}{
		{"finished, together", 10 * time.Second, [][]fsm.PartitionID{{0, 1}}},
		{"finished, parent first", 10 * time.Second, [][]fsm.PartitionID{{0}, {1}}},
		{"finished, child first", 10 * time.Second, [][]fsm.PartitionID{{1}, {0}}},
		{"unfinished, parent first", 100 * time.Millisecond, [][]fsm.PartitionID{{0}, {1}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const teams = 12
				s := newSimOf(t, 5, 1)
				defer s.close()
				h := s.create(teams)
				s.played(h, teams)
				for _, sn := range s.nodes {
					if sn.node.Replicas.Get(0) == nil {
						s.do("drain", func(ctx context.Context) error {
							return sn.node.Admin().Drain(ctx, noAct, sn.id, true)
						})
					}
				}
				time.Sleep(20 * time.Second) // let placement converge
				survivor, gone := s.followerAndOthers(0)
				s.net.isolate(s.nodes[survivor].name, true)
				if err := s.trySplit(gone[0], 0); err != nil {
					t.Fatal(err)
				}
				time.Sleep(tt.lasts)
				for _, i := range gone {
					s.crash(i)
				}
				s.net.isolate(s.nodes[survivor].name, false)
				for _, ids := range tt.recovery {
					var plan []admin.Recovery
					s.until(fmt.Sprint(ids, " can be recovered"), func() (ok bool) {
						plan, _ = s.plan(ids...)
						return len(plan) == len(ids) && s.member(survivor).State == table.Alive
					})
					for _, r := range plan {
						if r.Partition == 1 && !r.Survivor.IsZero() {
							t.Fatalf("precondition failed: the child has a copy of its own: %+v", r)
						}
					}
					s.do("recover", func(ctx context.Context) error {
						return s.live(0).Admin().Recover(ctx, noAct, plan)
					})
					time.Sleep(10 * time.Second)
				}
				s.remembered(h, teams)
				s.whole(3, gone...)
				s.splitsFinished()
			})
		})
	}
}

// followerAndOthers returns a follower of a partition that does not lead the controller, and the
// nodes of the other replicas.
func (s *sim) followerAndOthers(p fsm.PartitionID) (follower int, others []int) {
	follower = -1
	row, _ := s.live(0).Meta.State().Partition(p)
	for _, target := range row.Target {
		i := s.number(target.Replica.Node)
		if n := s.nodes[i].node; follower < 0 && !n.Replicas.Get(p).Leads() && !n.Meta.Raft().Leads() {
			follower = i
		} else {
			others = append(others, i)
		}
	}
	return follower, others
}

// TestRecoverControllerThatMissedSplit recovers the controller from a copy whose table lacks a
// partition. That partition keeps its teams and their writes.
func TestRecoverControllerThatMissedSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 12
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(teams)
		time.Sleep(time.Minute)
		survivor, others := s.followerAndOthers(0)
		s.crash(survivor)
		if err := s.trySplit(others[0], 0); err != nil {
			t.Fatal(err)
		}
		s.played(h, teams)
		s.splitsFinished()
		s.stopNodes()
		if c, err := s.inherit(survivor); err != nil || c.Partitions != 1 {
			t.Fatalf("recovered %+v, %v", c, err)
		}
		for i := range s.nodes {
			s.start(i)
		}
		s.until("every node has both partitions in the new history", func() bool {
			s.again()
			for _, sn := range s.nodes {
				n := sn.node
				if n.Identity.Incarnation <= admin.MinSkip || !n.Meta.Synced() ||
					len(n.Meta.State().Partitions()) != 2 {
					return false
				}
			}
			return true
		})
		s.whole(3)
		s.splitsFinished()
		s.remembered(h, teams)
	})
}
