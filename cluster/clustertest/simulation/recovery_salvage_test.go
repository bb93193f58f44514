//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// corrupt cuts the power of all nodes and corrupts some copies of a partition. If wholly is set,
// nothing of them is readable.
func (s *sim) corrupt(p fsm.PartitionID, copies int, wholly bool) {
	s.t.Helper()
	for i := range s.nodes {
		s.crash(i)
	}
	for i := range copies {
		err := s.offline(i, func(sn *simNode) error {
			logs, err := sn.dir.Logs()
			err = errors.Join(err, logs.Quarantine(rpc.GroupOf(p)))
			if wholly {
				err = errors.Join(err, sn.dir.DropSnapshots(replica.Name(p)))
			}
			return err
		})
		if err != nil {
			s.t.Fatal(err)
		}
	}
	for i := range s.nodes {
		s.start(i)
	}
}

// TestReadyWithCorruptPartition checks that nodes become ready although one partition is lost to
// corruption.
func TestReadyWithCorruptPartition(t *testing.T) {
	for _, copies := range []int{2, 3} {
		for _, wholly := range []bool{false, true} {
			t.Run(fmt.Sprint(copies, wholly), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { readyWhileRotten(t, copies, wholly) })
			})
		}
	}
}

func readyWhileRotten(t *testing.T, copies int, wholly bool) {
	s := newSim(t, 3)
	defer s.close()
	s.corrupt(1, copies, wholly)
	s.until("all are ready", func() bool {
		return len(unready(s.live(0)))+len(unready(s.live(1)))+len(unready(s.live(2))) == 0
	})
	s.crash(s.controllerLeader())
	for range 300 {
		for i, sn := range s.nodes {
			if sn.node == nil {
				continue
			}
			if missing := unready(sn.node); len(missing) > 0 {
				t.Fatalf("node %d is not ready any more: %v", i, missing)
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	if v := s.view(); v == nil || v.Partitions[1].State != admin.PartitionQuorumLost {
		t.Errorf("vacuous test: the partition is not lost")
	}
}

// TestSalvage corrupts every copy of a partition. The readable data must be kept, and the operator
// can recover the partition from the longest copy.
func TestSalvage(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { salvage(t, nodes) }) })
	}
}

func salvage(t *testing.T, nodes int) {
	s := newSim(t, nodes)
	defer s.close()
	const teams = 16
	h := s.create(teams)
	s.played(h, teams)
	corrupted := s.of(h, 0)
	term := s.nodes[0].node.Replicas.Get(corrupted).Raft().Term()
	s.corrupt(corrupted, nodes, false)
	for range 3 { // restarts must not discard anything
		time.Sleep(20 * time.Second)
		s.crash(0)
		s.start(0)
	}
	var plan []admin.Recovery
	s.until("the partition can be recovered from a damaged copy", func() bool {
		plan, _ = s.plan()
		return len(plan) == 1 && plan[0].Partition == corrupted && plan[0].Damaged && plan[0].RecreateOn == ""
	})
	s.do("recover", func(ctx context.Context) error { return s.live(0).Admin().Recover(ctx, noAct, plan) })
	s.settle()
	if now := s.nodes[0].node.Replicas.Get(corrupted).Raft().Term(); now <= term {
		t.Errorf("the partition continues in term %d after term %d, so new entries would appear older", now, term)
	}
	s.remembered(h, teams)
	s.crash(0)
	s.start(0)
	s.settle()
	s.remembered(h, teams)
}

// TestSalvageThroughCrashes crashes the node repeatedly during a salvage.
func TestSalvageThroughCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		const teams = 8
		h := s.create(teams)
		s.played(h, teams)
		corrupted := s.of(h, 0)
		s.corrupt(corrupted, 1, false)
		var row table.Partition
		s.until("a new incarnation is assigned", func() bool {
			var known bool // false until the node has read its log
			row, known = s.live(0).Meta.State().Partition(corrupted)
			return known && len(s.live(0).Replicas.Salvageable()) == 1 &&
				row.Target[0].Replica.Incarnation > s.live(0).Replicas.Damaged()[corrupted].Incarnation
		})
		s.do("decide", func(ctx context.Context) error {
			_, err := s.live(0).Meta.Propose(ctx, &table.Recover{Partitions: []table.Recovery{{
				Partition: corrupted, Epoch: row.Epoch, Survivor: s.live(0).Replicas.Damaged()[corrupted],
			}}})
			return err
		})
		for i := range 12 {
			time.Sleep(time.Duration(i) * time.Millisecond)
			s.crash(0)
			s.start(0)
		}
		s.settle()
		s.remembered(h, teams)
	})
}

// TestRecreateCorruptPartition makes every copy of a partition unreadable while its nodes stay up.
// The partition must be reported as lost, and recreated when the operator accepts that.
func TestRecreateCorruptPartition(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { refoundRotten(t, nodes) })
		})
	}
}

func refoundRotten(t *testing.T, nodes int) {
	s := newSim(t, nodes)
	defer s.close()
	const teams = 16
	h := s.create(teams)
	s.played(h, teams)
	corrupted := s.of(h, 0)
	s.corrupt(corrupted, nodes, true)
	s.until("the partition is reported as lost", func() bool {
		v := s.view()
		return v != nil && v.Partitions[corrupted].State == admin.PartitionQuorumLost
	})
	var plan []admin.Recovery
	s.until("the partition can be recreated", func() bool {
		plan, _ = s.plan()
		return len(plan) == 1 && plan[0].Partition == corrupted && plan[0].RecreateOn != ""
	})
	s.do("recover", func(ctx context.Context) error { return s.live(0).Admin().Recover(ctx, noAct, plan) })
	s.settle()
	for i := range teams {
		sub, err := s.submit(i, h, team(i), "a", "yes", "k")
		lost := s.of(h, i) == corrupted
		if (lost && fsm.KindOf(err) != fsm.NotFound) || (!lost && (err != nil || !sub.Replayed)) {
			t.Errorf("team %d, of partition %d: %+v, %v", i, s.of(h, i), sub, err)
		}
	}
	s.playAgain(map[fsm.PartitionID]bool{corrupted: true}, h, teams)
	s.crash(0)
	s.start(0)
	s.settle()
	if sub, err := s.submit(0, h, team(0), "a", "yes", "again"); err != nil || !sub.Replayed {
		t.Errorf("after a restart: %+v, %v", sub, err)
	}
}
