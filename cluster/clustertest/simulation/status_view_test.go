//go:build full

package simulation

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/heartbeat"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/store"
	"cairn/store/storetest/crashfs"
)

// TestViewAfterLeaderChange checks that a new controller leader reports no healthy node as
// suspect, and accepts transfers to it.
func TestViewAfterLeaderChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		for i := range 8 {
			old := s.controllerLeader()
			next := s.live(old + 1)
			if err := s.live(old).Meta.Raft().TransferTo(next.Identity.Replica()); err != nil {
				t.Fatal(err)
			}
			begin := time.Now()
			for _, n := range s.view().Nodes {
				if n.Status != "alive" {
					t.Errorf("change %d: after %v the new leader reports %s as %s",
						i, time.Since(begin), n.Name, n.Status)
				}
			}
			if err := s.live(old).Admin().CheckCanLead(t.Context(), next.ID()); err != nil {
				t.Errorf("change %d: %v", i, err)
			}
			time.Sleep(5*time.Second + time.Duration(i)*70*time.Millisecond)
		}
	})
}

// TestViewAfterBootstrap checks that a new cluster reports no lost partition, although heartbeats
// were sent while only some partitions existed.
func TestViewAfterBootstrap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &sim{
			t: t, partitions: simPartitions, net: newMemNet(),
			nodes: []*simNode{{name: "n0", data: scratch(t) + "/data"}},
		}
		defer s.close()
		s.stored = func(*simNode) store.Options {
			disk := crashfs.New(scratch(t))
			disk.Slow(heartbeat.DefaultInterval / 5) // makes the bootstrap take longer than a heartbeat interval
			return store.Options{FS: disk, OnFatal: func(err error) { t.Error(err) }}
		}
		s.start(0)
		for _, p := range s.view().Partitions {
			if p.State != "ok" {
				t.Errorf("partition %d is %s, led by %q", p.ID, p.State, p.Leader)
			}
		}
	})
}

// TestDamagedMajorityIsLost corrupts the logs of two of three nodes. The partitions must be
// reported as lost rather than repairing, and a node without replicas may still leave.
func TestDamagedMajorityIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.played(s.create(8), 8)
		for i := range 3 {
			s.crash(i)
		}
		for i := 1; i < 3; i++ {
			if smash(t, s.nodes[i].data, "logs") == 0 {
				t.Fatal("no file is called logs")
			}
		}
		for i := range 3 {
			s.start(i)
		}
		time.Sleep(time.Minute)
		for _, p := range s.view().Partitions {
			if p.Leader != "" || p.State != admin.PartitionQuorumLost {
				t.Errorf("partition %d is %s, led by %q, and two of three replicas are gone", p.ID, p.State, p.Leader)
			}
		}
		s.nodes = append(s.nodes, &simNode{name: "n3", data: scratch(t) + "/data"})
		s.start(3)
		time.Sleep(time.Minute)
		s.do("leave", func(ctx context.Context) error { return s.live(0).Admin().Leave(ctx, noAct, s.nodes[3].id) })
		s.until("a node without replicas leaves", func() bool { return s.nodes[3].left.Load() })
	})
}

// TestViewOfLargestCluster checks that a follower can fetch the heartbeats of a cluster with the
// maximum number of partitions.
func TestViewOfLargestCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		defer s.close()
		lead := s.controllerLeader()
		messages := map[fsm.NodeID]heartbeat.Message{}
		const nodes = 1000
		for p := range table.MaxPartitions {
			for i := range 3 {
				id := fsm.NodeID(fmt.Sprintf("01KCX3ABCDEFGHJKMNPQRS%04d", (p+i)%nodes))
				name := fsm.Replica{Node: id, Incarnation: uint64(3*p + i)}
				m := messages[id]
				m.Node = id
				m.Replicas = append(m.Replicas, heartbeat.Replica{
					Partition: fsm.PartitionID(p), Replica: name, Leader: name, Term: 3, Last: 1 << 20,
					Applied: 1 << 20, Rate: 100.0 / 7, Steady: 100.0 / 3,
					Snapshot: &table.Snapshot{
						Partition: fsm.PartitionID(p), Replica: name, Index: 1 << 20, Size: 1 << 20,
					},
				})
				messages[id] = m
			}
		}
		for _, m := range messages {
			if _, err := s.nodes[lead].node.Coordinator.Record(&m); err != nil {
				t.Fatal(err)
			}
		}
		all, err := s.nodes[1-lead].node.Admin().Heartbeats(t.Context())
		if err != nil || len(all) != nodes+2 {
			t.Errorf("got %d heartbeats, %v", len(all), err)
		}
	})
}
