//go:build full

package simulation

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// number returns the index of a node.
func (s *sim) number(id fsm.NodeID) int {
	return slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.id == id })
}

// loseWhole crashes the nodes of one partition of a seven-node cluster in turn, so that the
// controller keeps its quorum, and calls between in between. It returns the row once they are
// marked down.
func (s *sim) loseWhole(between func()) (gone table.Partition) {
	s.t.Helper()
	for _, sn := range s.nodes {
		sn.id = sn.node.ID()
	}
	var votes map[fsm.NodeID]bool
	s.until("five vote in the controller", func() bool {
		votes = map[fsm.NodeID]bool{}
		for i, sn := range s.nodes {
			if c := s.member(i).Controller; c == "leader" || c == "voter" {
				votes[sn.id] = true
			}
		}
		return len(votes) == 5
	})
	time.Sleep(time.Minute) // wait for all moves: a replica that is being removed may still exist
	rows := s.live(0).Meta.State().Partitions()
	i := slices.IndexFunc(rows, func(row table.Partition) bool {
		voters := 0
		for _, r := range row.Target {
			if votes[r.Replica.Node] {
				voters++
			}
		}
		return voters < 3
	})
	if i < 0 {
		s.t.Fatal("every partition has three voters of the controller")
	}
	gone = rows[i]
	for _, r := range gone.Target {
		s.crash(s.number(r.Replica.Node))
		between()
	}
	s.until("they are marked down, and all others vote in the controller", func() bool {
		for i, n := range s.nodes {
			m := s.member(i)
			if (n.node == nil && m.State != table.Down) || (n.node != nil && m.Controller == "non_voter") {
				return false
			}
		}
		return true
	})
	return gone
}

// bystander returns a live node that has no replica of a partition and does not lead the
// controller.
func (s *sim) bystander(gone table.Partition) int {
	lead := s.controllerLeader()
	return slices.IndexFunc(s.nodes, func(n *simNode) bool {
		return n.node != nil && n != s.nodes[lead] && !gone.HasTarget(n.id)
	})
}

// emptied returns the partitions whose target lies entirely on the nodes of gone.
func emptied(rows []table.Partition, gone table.Partition) map[fsm.PartitionID]bool {
	out := map[fsm.PartitionID]bool{}
	for _, row := range rows {
		out[row.ID] = !slices.ContainsFunc(row.Target, func(t table.TargetReplica) bool {
			return !gone.HasTarget(t.Replica.Node)
		})
	}
	return out
}

// of returns a team's partition.
func (s *sim) of(h HuntRef, i int) fsm.PartitionID {
	return s.live(0).Meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))
}

// TestRecreate loses every replica of a partition. It is recreated only on request, and only once
// all its nodes are down. Only its teams are lost, and its old state does not return with the old
// nodes.
func TestRecreate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 7, 16)
		defer s.close()
		const teams = 64
		h := s.create(teams)
		s.played(h, teams)
		time.Sleep(5 * time.Second)
		gone := s.loseWhole(func() {
			plan, err := s.plan()
			if slices.ContainsFunc(plan, func(r admin.Recovery) bool { return r.RecreateOn != "" }) {
				t.Errorf("got a plan before all of its nodes were down: %+v, %v", plan, err)
			}
		})
		plan, err := s.plan()
		at := slices.IndexFunc(plan, func(r admin.Recovery) bool { return r.Partition == gone.ID })
		if err != nil || at < 0 || plan[at].RecreateOn == "" || len(plan[at].Fenced) != 3 ||
			gone.HasTarget(plan[at].RecreateOn) {
			t.Fatalf("nothing of partition %d is left, and the plan is %+v, %v", gone.ID, plan, err)
		}
		empty := emptied(s.live(0).Meta.State().Partitions(), gone)
		for _, r := range plan {
			if empty[r.Partition] != (r.RecreateOn != "") || empty[r.Partition] != r.Survivor.IsZero() {
				t.Errorf("the plan has %+v", r)
			}
		}
		s.do("recover", func(ctx context.Context) error { return s.live(0).Admin().Recover(ctx, noAct, plan) })
		lost := 0
		check := func() {
			t.Helper()
			lost = 0
			for i := range teams {
				sub, err := s.submit(i, h, team(i), "a", "yes", "k")
				switch {
				case !empty[s.of(h, i)]:
					if err != nil || !sub.Replayed {
						t.Errorf("team %d of another partition: %+v, %v", i, sub, err)
					}
				case fsm.KindOf(err) != fsm.NotFound:
					t.Errorf("team %d is still known: %+v, %v", i, sub, err)
				default:
					lost++
				}
			}
		}
		check()
		if lost == 0 {
			t.Fatal("no team was in the partition: this test shows nothing")
		}
		var dead []int
		for _, r := range gone.Target {
			dead = append(dead, s.number(r.Replica.Node))
		}
		s.whole(3, dead...)
		for _, i := range dead {
			s.start(i)
		}
		s.until("the old nodes are back", func() bool {
			return !slices.ContainsFunc(dead, func(i int) bool {
				return s.member(i).Status != "alive" || !s.nodes[i].node.Meta.Synced()
			})
		})
		s.whole(3)
		check()
		s.playAgain(empty, h, teams)
	})
}

// playAgain registers the teams of the given partitions again and submits for them.
func (s *sim) playAgain(in map[fsm.PartitionID]bool, h HuntRef, teams int) {
	s.t.Helper()
	for i := range teams {
		if !in[s.of(h, i)] {
			continue
		}
		s.do("create it again", func(ctx context.Context) error {
			_, _, err := s.live(i).CreateTeam(ctx, &game.CreateTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create"},
				Name:     "T",
			})
			return err
		})
		sub, err := s.submit(i, h, team(i), "a", "yes", "again")
		if err != nil || sub.Replayed || sub.Verdict != view.VerdictCorrect {
			s.t.Errorf("team %d plays again: %+v, %v", i, sub, err)
		}
	}
}

// halfRecreated waits until a node runs a partition that its controller state does not list as
// bootstrapped, and checks that it does not serve it.
func (s *sim) halfRecreated(i int, p fsm.PartitionID) bool {
	s.t.Helper()
	for range 1000 {
		n := s.nodes[i].node
		known, _ := n.Meta.State().Partition(p)
		if n.Replicas.Get(p) != nil && n.Meta.Synced() && !known.Bootstrapped {
			if n.Replicas.Serving(p) != nil {
				s.t.Error("it serves before it is marked as bootstrapped")
			}
			return true
		}
		time.Sleep(5 * time.Millisecond)
	}
	return false
}

// TestRecreateThroughCrashes crashes the recreating node repeatedly and then for good. Another
// node takes over, and only its replica counts. No request is served before the partition is
// marked as bootstrapped.
func TestRecreateThroughCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 7, 16)
		defer s.close()
		gone := s.loseWhole(func() {})
		creator := s.bystander(gone)
		row := func() table.Partition {
			p, _ := s.live(creator + 1).Meta.State().Partition(gone.ID)
			return p
		}
		decide := func(i int) {
			s.do("decide", func(ctx context.Context) error {
				_, err := s.live(creator+1).Meta.Propose(ctx, &table.Recreate{
					Partitions: []table.Recreation{{Partition: gone.ID, Epoch: row().Epoch, Node: s.nodes[i].id}},
				})
				return err
			})
		}
		s.crash(creator)
		decide(creator) // its failure is not detected yet
		s.until("the recreating node is down", func() bool { return s.member(creator).State == table.Down })
		plan, err := s.plan(gone.ID)
		if err != nil || len(plan) != 1 || plan[0].RecreateOn == "" || plan[0].RecreateOn == s.nodes[creator].id {
			t.Fatalf("the recreating node is gone; the plan is %+v, %v", plan, err)
		}
		second := s.number(plan[0].RecreateOn)
		s.net.slow(s.nodes[second].name, 60*time.Millisecond)
		decide(second)
		if !s.halfRecreated(second, gone.ID) {
			t.Fatal("no recreation was observed in progress: this test shows nothing")
		}
		if _, err := s.plan(gone.ID); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("got a plan while the second node is recreating it: %v", err)
		}
		for i := range 8 {
			time.Sleep(time.Duration(i) * 150 * time.Millisecond)
			s.crash(second)
			s.start(second)
		}
		s.net.slow(s.nodes[second].name, 0)
		founded := func() bool {
			r := row()
			return r.Bootstrapped && r.Bootstrapper().Node == s.nodes[second].id
		}
		s.until("the second node has recreated it", founded)
		s.start(creator)
		s.until("the first node is back", func() bool { return s.nodes[creator].node.Meta.Synced() })
		s.until("it has a leader and three replicas", func() bool {
			v := s.view()
			return v != nil && v.Partitions[gone.ID].State == "ok" && len(v.Partitions[gone.ID].Members) == 3
		})
		if !founded() {
			t.Errorf("it is %+v now", row())
		}
	})
}
