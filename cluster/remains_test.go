package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// TestSurvivor: which copy a partition goes on from when some are damaged.
func TestSurvivor(t *testing.T) {
	whole := func(last, term uint64) heartbeat.Replica {
		return heartbeat.Replica{Last: last, LastTerm: term, Term: term}
	}
	left := func(until, covered, last, term uint64) heartbeat.Replica {
		return heartbeat.Replica{Applied: until, Covered: covered, Last: last, LastTerm: term}
	}
	for name, test := range map[string]struct {
		whole, left []heartbeat.Replica
		want        string // the node
	}{
		"only whole ones":                      {[]heartbeat.Replica{whole(10, 1), whole(12, 1)}, nil, "w1"},
		"a whole one and one with a gap":       {[]heartbeat.Replica{whole(98, 1)}, []heartbeat.Replica{left(49, 99, 100, 1)}, "w0"},
		"a damaged one that has all, and more": {[]heartbeat.Replica{whole(40, 1)}, []heartbeat.Replica{left(49, 99, 100, 1)}, "d0"},
		"one of them is of the past":           {[]heartbeat.Replica{whole(40, 2)}, []heartbeat.Replica{left(49, 99, 100, 1)}, "w0"},
		"a gap hides nobody who has none":      {[]heartbeat.Replica{whole(100, 1)}, []heartbeat.Replica{left(49, 199, 200, 1), left(198, 198, 198, 1)}, "d1"},
		"only damaged ones":                    {nil, []heartbeat.Replica{left(0, 60, 100, 1), left(20, 99, 100, 1)}, "d1"},
		"the first entry is missing":           {nil, []heartbeat.Replica{left(0, 60, 100, 1)}, "d0"},
	} {
		all := heartbeat.Table{}
		add := func(kind string, i int, r heartbeat.Replica) (fsm.NodeID, heartbeat.Replica) {
			id := fsm.NodeID(kind + string(rune('0'+i)))
			r.Replica = fsm.Replica{Node: id, Incarnation: uint64(len(all) + 1)}
			return id, r
		}
		for i, r := range test.whole {
			id, r := add("w", i, r)
			all[id] = heartbeat.Received{Message: heartbeat.Message{Node: id, Replicas: []heartbeat.Replica{r}}}
		}
		for i, r := range test.left {
			id, r := add("d", i, r)
			all[id] = heartbeat.Received{Message: heartbeat.Message{Node: id, Salvageable: []heartbeat.Replica{r}}}
		}
		got, err := planRecovery(controller.Partition{}, all)
		if err != nil || string(got.Survivor.Node) != test.want || got.Damaged != (test.want[0] == 'd') {
			t.Errorf("%s: it goes on from %+v, %v; want %s", name, got, err, test.want)
		}
	}
}

// TestUnheardMayBeWhole: a partition goes on from no damaged copy while a node has yet to say what it has.
func TestUnheardMayBeWhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		st, row := s.live(0).meta.State(), controller.Partition{}
		all := heartbeat.Table{}
		for i, sn := range s.nodes {
			if err := allHeard(row, st, all); fsm.KindOf(err) != fsm.Conflict {
				t.Errorf("%d of %d nodes are heard: %v, want a conflict", i, len(s.nodes), err)
			}
			all[sn.id] = heartbeat.Received{Message: heartbeat.Message{Node: sn.id}}
		}
		if err := allHeard(row, st, all); err != nil {
			t.Error(err)
		}
		all[s.nodes[0].id] = heartbeat.Received{Message: heartbeat.Message{Node: s.nodes[0].id}, Age: time.Minute}
		if err := allHeard(row, st, all); err == nil {
			t.Error("one was heard a minute ago")
		}
	})
}
