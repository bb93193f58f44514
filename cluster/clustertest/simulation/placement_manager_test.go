//go:build full

package simulation

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
)

// TestDeposedLeaderReportsNoConfiguration checks that a leader that is unaware of its successor
// does not return its configuration, since the caller could delete data based on it.
func TestDeposedLeaderReportsNoConfiguration(t *testing.T) {
	runScenario(t, 4, func(t *testing.T, s *scenario) {
		lead, others := s.leader()
		free := slices.IndexFunc(s.nodes, func(sn *simNode) bool {
			return sn.node.Replicas.Group(rpc.GroupOf(0)) == nil
		})
		for _, i := range others {
			s.net.hold(s.nodes[i].name, s.nodes[lead].name, true) // drops only the followers' messages to the leader
		}
		next := s.group(others[0])
		if !next.Campaign(next.Term(), s.group(lead).Replica()) {
			t.Fatal("vacuous test: the successor does not campaign")
		}
		time.Sleep(50 * time.Millisecond)
		name := fsm.Replica{Node: s.NodeAt(free).ID(), Incarnation: 1000}
		if _, err := s.NodeAt(free).Replicas.Create(0, name); err != nil {
			t.Fatal(err)
		}
		for _, change := range []func(fsm.Replica, uint64) error{next.AddNonvoter, next.AddVoter} {
			conf, err := next.Configuration()
			if err != nil {
				t.Fatal(err)
			}
			if err := change(name, conf.Index); err != nil {
				t.Fatal(err)
			}
		}
		s.net.hold(s.nodes[others[0]].name, s.nodes[free].name, true) // so that it asks the old leader
		body, err := s.NodeAt(free).Link.Call(t.Context(), s.NodeAt(lead).ID(), uint8(rpc.IDConfig),
			rpc.GroupOf(0), nil)
		if err == nil {
			t.Errorf("%s is a voter, and the deposed leader returned %s", name, body)
		}
		s.net.repair()
	})
}

// TestReaddedReplicaIsKept delivers a replica's exclusion after it was added again and has
// acknowledged entries. Its data must be kept.
func TestReaddedReplicaIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(4)
		lead := s.leads(rpc.GroupOf(0))
		g, late := s.nodes[lead].node.Replicas.Get(0).Raft(), s.nodes[(lead+1)%3].node
		name := late.Replicas.Get(0).Raft().Replica()
		row, _ := late.Meta.State().Partition(0)
		excluded := late.Manager.Excluded(t.Context(), row, name)
		for excluded == nil { // the leader soon adds the replica again
			conf, err := g.Configuration()
			if err != nil {
				t.Fatal(err)
			}
			if _, in := conf.Has(name); in {
				if err := g.Remove(name, conf.Index); err != nil {
					t.Fatal(err)
				}
			}
			excluded = late.Manager.Excluded(t.Context(), row, name)
		}
		s.until("it votes again", func() bool {
			conf, err := g.Configuration()
			m, _ := conf.Has(name)
			return err == nil && conf.Committed && m.Voter
		})
		s.played(h, 4)
		time.Sleep(time.Second) // until the replica has those entries
		before := late.Replicas.Get(0).Raft().Last()
		late.Manager.DropExcluded(t.Context(), late.Replicas.Get(0), *excluded)
		if r := late.Replicas.Get(0); r == nil || r.Raft().Last() < before {
			t.Errorf("the replica had %d entries, and is now %+v", before, r)
		}
		s.remembered(h, 4)
	})
}
