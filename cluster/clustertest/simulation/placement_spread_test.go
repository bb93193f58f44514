//go:build full

package simulation

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// TestZones checks that each partition has a replica in each of three zones, and that no zone has
// a majority of the controller's voters.
func TestZones(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		zones := map[string]string{"n0": "x", "n1": "x", "n2": "x", "n3": "y", "n4": "y", "n5": "z"}
		s := newSimTuned(t, 6, 12, func(sn *simNode, c *cluster.Config) { c.Zone = zones[sn.name] })
		defer s.close()
		zone := func(id fsm.NodeID) string { return zones[s.nodes[s.number(id)].name] }
		s.until("every partition covers three zones", func() bool {
			v := s.view()
			if v == nil {
				return false
			}
			for _, p := range v.Partitions {
				in := map[string]bool{}
				for _, m := range p.Members {
					in[zone(m.Node)] = true
				}
				if len(in) != 3 || len(p.Members) != 3 || p.State != "ok" {
					return false
				}
			}
			return true
		})
		s.until("the controller's votes are spread", func() bool {
			votes, all := map[string]int{}, 0
			for _, m := range s.view().Nodes {
				if m.Controller != "non_voter" {
					votes[m.Zone]++
					all++
				}
			}
			return all == 5 && votes["x"] == 2 && votes["y"] == 2 && votes["z"] == 1
		})
	})
}

// TestHotPartitions puts write or read load on two partitions with the same leader. They must soon
// have different leaders.
func TestHotPartitions(t *testing.T) {
	t.Run("submissions", func(t *testing.T) {
		hotPartitions(t, func(_ context.Context, s *sim, h HuntRef, team fsm.TeamID, n int) error {
			_, err := s.submit(0, h, team, "free", "no", fmt.Sprint(n))
			return err
		})
	})
	t.Run("reads", func(t *testing.T) {
		hotPartitions(t, func(ctx context.Context, s *sim, h HuntRef, team fsm.TeamID, _ int) error {
			_, _, err := s.live(0).Team(ctx, h, team, Default)
			return err
		})
	})
}

// ledByOne returns two partitions that have teams and the same leader.
func (s *sim) ledByOne(of map[fsm.PartitionID]fsm.TeamID) []fsm.PartitionID {
	s.t.Helper()
	led := map[int][]fsm.PartitionID{}
	for _, p := range slices.Sorted(maps.Keys(of)) {
		i := s.leads(rpc.GroupOf(p))
		if led[i] = append(led[i], p); len(led[i]) == 2 {
			return led[i]
		}
	}
	s.t.Fatalf("no node leads two partitions that have teams: %v", led)
	return nil
}

func hotPartitions(t *testing.T, ask func(ctx context.Context, s *sim, h HuntRef, team fsm.TeamID, n int) error) {
	synctest.Test(t, func(t *testing.T) {
		var moved atomic.Int64
		s := newSimTuned(t, 3, 12, func(_ *simNode, c *cluster.Config) {
			c.Events.Reassigned = func(reason string) {
				if reason == placement.ReasonLoad {
					moved.Add(1)
				}
			}
		})
		defer s.close()
		time.Sleep(time.Minute) // until placement is stable
		h := s.create(64)
		of := map[fsm.PartitionID]fsm.TeamID{}
		for i := range 64 {
			of[s.live(0).Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))] = team(i)
		}
		n := 0
		play := func(ps ...fsm.PartitionID) {
			for _, p := range ps {
				if err := ask(t.Context(), s, h, of[p], n); err != nil {
					t.Fatal(err)
				}
				n++
			}
		}
		all := slices.Collect(maps.Keys(of))
		for range 1200 { // two minutes
			play(all...)
			time.Sleep(100 * time.Millisecond)
		}
		hot := s.ledByOne(of)
		start, before := time.Now(), moved.Load()
		for s.leads(rpc.GroupOf(hot[0])) == s.leads(rpc.GroupOf(hot[1])) {
			if time.Since(start) > 15*time.Second {
				t.Fatalf("after %v one node leads both", time.Since(start))
			}
			play(all...)
			for range 4 {
				play(hot...)
			}
			time.Sleep(100 * time.Millisecond)
		}
		if moved.Load() == before {
			t.Error("no move by load was counted")
		}
		t.Logf("after %v", time.Since(start))
	})
}

// TestCatchingUpIsNotLoad checks that old entries applied by a new replica do not count as load.
// Otherwise each move would trigger the next, even in an idle cluster.
func TestCatchingUpIsNotLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 10)
		defer s.close()
		time.Sleep(time.Minute) // until placement is stable
		h := s.create(64)
		for k := range 100 { // round robin over the teams, and so over all partitions
			for i := range 64 {
				if _, err := s.submit(0, h, team(i), "free", "no", fmt.Sprint(i, "-", k)); err != nil {
					t.Fatal(err)
				}
			}
		}
		time.Sleep(10 * time.Minute) // until the rates have decayed
		s.nodes = append(s.nodes, &simNode{name: "new", data: filepath.Join(t.TempDir(), "data")})
		s.start(len(s.nodes) - 1)
		lead := s.nodes[s.controllerLeader()].node
		version := lead.Meta.State().TableVersion()
		for range 60 {
			time.Sleep(time.Second)
			busy := slices.Max(lead.Coordinator.PlacementView(lead.Meta.State(), lead.Coordinator.Heartbeats(),
				time.Now()).Rate)
			if busy > 1 {
				t.Fatalf("an idle partition reports %.0f events per second", busy)
			}
		}
		if now := lead.Meta.State().TableVersion(); now == version {
			t.Error("no replica moved to the new node")
		}
	})
}

// TestLostPartition checks that a partition without a quorum is reported with its known voters and
// is never changed automatically. A node with one of its replicas cannot leave, and the error says
// why.
func TestLostPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 6, 20)
		defer s.close()
		time.Sleep(time.Minute)
		before := s.live(0).Meta.State().Partitions()
		one, two := before[0].Target[0].Replica.Node, before[0].Target[1].Replica.Node
		s.crash(s.number(one))
		s.crash(s.number(two))
		dead := func(r table.TargetReplica) bool { return r.Replica.Node == one || r.Replica.Node == two }
		var lost []table.Partition
		for _, row := range before {
			if n := len(slices.DeleteFunc(slices.Clone(row.Target), dead)); n == 1 {
				lost = append(lost, row)
			}
		}
		time.Sleep(2 * cluster.DefaultReassignAfter)
		v := s.view()
		holds := map[fsm.NodeID]bool{}
		for _, old := range lost {
			now := v.Partitions[old.ID]
			if now.State != admin.PartitionQuorumLost || len(now.Members) != 3 {
				t.Errorf("partition %d is %s, with the members %+v", old.ID, now.State, now.Members)
			}
			if now.Epoch != old.Epoch {
				t.Errorf("partition %d was touched: %+v became %+v", old.ID, old.Target, now.Target)
			}
			for _, r := range old.Target {
				holds[r.Replica.Node] = true
			}
		}
		for i, sn := range s.nodes {
			if sn.node == nil {
				continue
			}
			err := sn.node.Admin().Leave(t.Context(), noAct, sn.id)
			if holds[s.nodes[i].id] &&
				(fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "partitions recover")) {
				t.Errorf("leaving with the last copy of a partition: %v", err)
			}
			if !holds[s.nodes[i].id] && err == nil {
				s.until("it has left", s.nodes[i].left.Load)
				return
			}
		}
	})
}

// TestNoOtherLeader checks that a node cannot be drained if no other can lead, and that nothing is
// transferred to a drained node.
func TestNoOtherLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 2)
		defer s.close()
		lead := 0
		if s.member(1).Leading > 0 {
			lead = 1
		}
		drain := func(i int) error { return s.live(0).Admin().Drain(t.Context(), noAct, s.nodes[i].id, true) }
		if err := drain(lead); fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "only voter") {
			t.Errorf("draining the only voter: %v", err)
		}
		s.nodes = append(s.nodes, &simNode{name: "n2", data: t.TempDir() + "/data"})
		s.start(2)
		s.whole(3)
		for i := range 2 {
			s.do("drain", func(context.Context) error { return drain(i) })
		}
		if err := drain(2); fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "no other node") {
			t.Errorf("draining the last one that serves: %v", err)
		}
		err := s.live(2).Admin().Transfer(t.Context(), noAct, 0, s.nodes[0].id)
		if fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "draining") {
			t.Errorf("a drained node takes over: %v", err)
		}
	})
}
