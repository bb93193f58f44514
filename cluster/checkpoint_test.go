package cluster

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/replica"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
)

// compared compares all partitions through node i.
func (s *sim) compared(i int) []admin.Comparison {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	began := time.Now()
	out, err := s.live(i).admin.CheckConsistency(ctx, nil)
	if err != nil || len(out) != s.partitions {
		s.t.Fatalf("a checkpoint of %d partitions: %+v, %v", s.partitions, out, err)
	}
	if ctx.Err() != nil {
		s.t.Errorf("it took %v, and nobody waits any more", time.Since(began))
	}
	return out
}

// agreed is compared, and expects that all replicas agree but for those of the
// nodes named, which are missing. It returns the hashes by partition.
func (s *sim) agreed(i int, missing ...int) []string {
	s.t.Helper()
	var hashes []string
	for _, c := range s.compared(i) {
		if !c.Agree() || c.Index == 0 || len(c.Replicas) != min(3, len(s.nodes)) {
			s.t.Errorf("partition %d: %+v", c.Partition, c)
		}
		hash := ""
		for _, r := range c.Replicas {
			gone := slices.ContainsFunc(missing, func(i int) bool { return s.nodes[i].id == r.Node })
			if gone != (r.Hash == "") || gone != (r.Missing != "") || r.Differs {
				s.t.Errorf("partition %d: %+v", c.Partition, r)
			}
			hash = max(hash, r.Hash)
		}
		hashes = append(hashes, hash)
	}
	return hashes
}

// TestReplicasAgree: through load, crashes, restarts from snapshots and from the
// log, the replicas have equal hashes at every checkpoint, and a replica that
// cannot tell is missing, not different.
func TestReplicasAgree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(12)
		first := s.agreed(0)
		s.atRest(first)
		var load sync.WaitGroup
		for i := range 12 {
			load.Go(func() {
				for n := range 10 {
					if _, err := s.submit(i, h, team(i), "free", fmt.Sprint("guess ", n), fmt.Sprint("load", n)); err != nil {
						t.Error(err)
					}
				}
			})
		}
		s.agreed(1)
		load.Wait()
		if second := s.agreed(2); slices.ContainsFunc(second, func(h string) bool { return slices.Contains(first, h) }) {
			t.Errorf("120 answers left the hash of a partition as it was: %v, then %v", first, second)
		}

		s.crash(2)
		s.played(h, 12)
		s.agreed(0, 2)
		s.start(2)
		s.settle()
		s.agreed(1)

		// One restarts from a snapshot and the log behind it, one from its log.
		s.crash(2)
		for _, r := range s.nodes[1].node.replicas.All() {
			s.until("a snapshot is taken", func() bool { return r.Raft().Snapshot() == nil })
		}
		for i := range 12 {
			if _, err := s.submit(i, h, team(i), "b", "yes", "after"); err != nil {
				t.Fatal(err)
			}
		}
		s.crash(1)
		s.start(1)
		s.start(2)
		s.settle()
		s.atRest(s.agreed(2))

		s.net.silence(s.nodes[0].name, true)
		time.Sleep(10 * time.Second)
		s.agreed(1, 0)
		s.net.silence(s.nodes[0].name, false)
	})
}

// atRest has every replica's state hash to what was told, in a cluster in which
// nothing happens.
func (s *sim) atRest(told []string) {
	s.t.Helper()
	for _, sn := range s.nodes {
		for _, r := range sn.node.replicas.All() {
			r.View(func(m *partition.Machine) {
				if hash := m.Hash(); hex.EncodeToString(hash[:]) != told[r.ID()] {
					s.t.Errorf("%s has %x in partition %d, told was %s", sn.name, hash, r.ID(), told[r.ID()])
				}
			})
		}
	}
}

// TestTamperedReplicaIsFound changes the state of one replica behind the log's
// back: that one is told, whether it follows or leads, and no other.
func TestTamperedReplicaIsFound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var diverged atomic.Int64
		s := newSimTuned(t, 3, simPartitions, func(_ *simNode, c *Config) { c.Events.Diverged = func() { diverged.Add(1) } })
		defer s.close()
		h := s.create(4)
		s.played(h, 4)
		p := s.live(0).meta.State().PartitionOf(fsm.SlotOf(h.ID, team(0)))
		lead, _ := s.leading(p)
		for round, i := range []int{(lead + 1) % 3, lead} {
			if round > 0 { // the copy that was changed by the last round goes on from its log
				s.crash((lead + 1) % 3)
				s.start((lead + 1) % 3)
				s.settle()
				i, _ = s.leading(p)
			}
			s.agreed(0) // so all have applied what was played
			s.tamper(i, p, h, team(0))
			for _, c := range s.compared(round) {
				want := c.Partition == p
				if c.Agree() == want {
					t.Errorf("partition %d, with partition %d changed: %+v", c.Partition, p, c)
				}
				for _, r := range c.Replicas {
					if r.Differs != (want && r.Node == s.nodes[i].id) || r.Hash == "" {
						t.Errorf("partition %d, with node %s changed: %+v", c.Partition, s.nodes[i].id, r)
					}
				}
			}
			if n := diverged.Load(); n != int64(round+1) {
				t.Errorf("%d divergences were told after %d", n, round+1)
			}
		}
	})
}

// leading is the number of the node that leads a partition.
func (s *sim) leading(p fsm.PartitionID) (int, bool) {
	i := slices.IndexFunc(s.nodes, func(sn *simNode) bool {
		r := sn.node.replicas.Get(p)
		return r != nil && r.Raft().Leads()
	})
	return max(i, 0), i >= 0
}

// tamper renames a team on one node alone.
func (s *sim) tamper(i int, p fsm.PartitionID, h HuntRef, id fsm.TeamID) {
	s.t.Helper()
	m := s.nodes[i].node.replicas.Get(p).Machine()
	var b partition.Batch
	b.Add(0, fsmgame.Encode(&fsmgame.PatchTeam{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id}, Name: new("Cheats")}))
	if res, err := m.Apply(0, b.Bytes()); err != nil || res.([]partition.Result)[0].Err != nil {
		s.t.Fatalf("%+v, %v", res, err)
	}
}

// TestNobodyKnowsWhoIsRight: of two replicas, one of them without a vote, that
// have different states, both are told.
func TestNobodyKnowsWhoIsRight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 2, 1)
		defer s.close()
		h := s.create(1)
		s.agreed(1)
		s.tamper(1, 0, h, team(0))
		c := s.compared(1)[0]
		if c.Agree() || len(c.Replicas) != 2 || !c.Replicas[0].Differs || !c.Replicas[1].Differs {
			t.Errorf("%+v", c)
		}
	})
}

// TestSlowHashIsMissing: a replica that has no time to hash is missing, and who
// asked is answered before they stop waiting. When it has time, it hashes what is
// newest.
func TestSlowHashIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.create(2)
		busy := s.nodes[1].node.replicas.Limits.Hashes
		busy <- struct{}{}
		for range replica.MaxPendingHashes + 1 {
			s.agreed(0, 1)
		}
		<-busy
		s.agreed(2)
	})
}

// TestLostPartitionIsNotCompared: a partition without a quorum is told as such,
// and the others are compared.
func TestLostPartitionIsNotCompared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		_, lost := s.lose()
		time.Sleep(20 * time.Second)
		for _, c := range s.compared(0) {
			gone := slices.Contains(lost, c.Partition)
			if c.Agree() == gone || (c.Err != nil) != gone || gone && fsm.KindOf(c.Err) != fsm.Unavailable {
				t.Errorf("partition %d, with %v lost: %+v", c.Partition, lost, c)
			}
		}
	})
}

func TestCheckpointOfUnknownPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		if _, err := s.live(0).admin.CheckConsistency(t.Context(), []fsm.PartitionID{7}); fsm.KindOf(err) != fsm.NotFound {
			t.Errorf("got %v, want NotFound", err)
		}
	})
}
