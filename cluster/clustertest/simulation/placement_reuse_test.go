//go:build full

package simulation

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// TestReplicaIsReused crashes the destination of a moving replica, so that the source becomes a
// target again. The source must reuse its existing replica, and the group must have three voters
// throughout.
func TestReplicaIsReused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		h := s.create(8)
		s.played(h, 8)
		lead := s.controllerLeader()
		for _, sn := range s.nodes {
			sn.id = sn.node.ID()
		}
		rows := func() []table.Partition { return s.nodes[lead].node.Meta.State().Partitions() }
		to := (lead + 1) % len(s.nodes)
		at := slices.IndexFunc(rows(), func(row table.Partition) bool { return !row.HasTarget(s.nodes[to].id) })
		if at < 0 {
			t.Fatal("every partition is on every node")
		}
		row := rows()[at]
		i := slices.IndexFunc(row.Target, func(r table.TargetReplica) bool {
			return r.Replica.Node != row.Preferred && r.Replica.Node != s.nodes[lead].id
		})
		old := row.Target[i].Replica
		c := table.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: row.Preferred}
		for _, r := range row.Target {
			node := r.Replica.Node
			if r.Replica == old {
				node = s.nodes[to].id
			}
			c.Target = append(c.Target, table.DesiredReplica{Node: node, Voter: true})
		}
		s.crash(to) // not detected yet
		s.do("move it", func(ctx context.Context) error {
			_, err := s.nodes[lead].node.Meta.Propose(ctx,
				&table.SetTargets{Changes: []table.TargetChange{c}})
			return err
		})
		fewest, gone := 3, false
		s.until("the first node is a target again", func() bool {
			fewest = min(fewest, s.votersOf(row.ID))
			gone = gone || !rows()[at].HasTarget(old.Node)
			return rows()[at].HasTarget(old.Node) && !rows()[at].HasTarget(s.nodes[to].id)
		})
		s.until("the group matches its target", func() bool {
			fewest = min(fewest, s.votersOf(row.ID))
			v := s.view()
			return v != nil && v.Partitions[row.ID].State == "ok"
		})
		if !gone {
			t.Error("vacuous test: the target never changed")
		}
		if !isTarget(rows()[at], old) || fewest < 3 {
			t.Errorf("%s had %s, and its new target is %+v; the minimum number of voters was %d",
				s.nodes[s.number(old.Node)].name, old, rows()[at].Target, fewest)
		}
		s.remembered(h, 8)
	})
}

// votersOf returns the number of voters in the configuration of a partition's leader, or 3 if it
// has no leader.
func (s *sim) votersOf(p fsm.PartitionID) int {
	for _, sn := range s.nodes {
		if sn.node == nil {
			continue
		}
		r := sn.node.Replicas.Get(p)
		if r == nil || !r.Raft().Leads() {
			continue
		}
		conf, err := r.Raft().Configuration()
		if err != nil {
			continue
		}
		voters := 0
		for _, m := range conf.Servers {
			if m.Voter {
				voters++
			}
		}
		return voters
	}
	return 3
}
