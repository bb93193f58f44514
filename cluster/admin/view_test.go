package admin

import (
	"fmt"
	"testing"

	"cairn/cluster/internal/heartbeat"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

func TestCheckCPU(t *testing.T) {
	type node struct {
		used, cores float64
		status      string
	}
	alive := func(used, cores float64) node { return node{used, cores, StatusAlive} }
	for name, tt := range map[string]struct {
		nodes []node
		warns bool
	}{
		"idle":                       {[]node{alive(0, 2), alive(0, 2), alive(0, 2)}, false},
		"three at half":              {[]node{alive(1, 2), alive(1, 2), alive(1, 2)}, false},
		"three at two thirds":        {[]node{alive(2, 3), alive(2, 3), alive(2, 3)}, true},
		"five at two thirds":         {[]node{alive(2, 3), alive(2, 3), alive(2, 3), alive(2, 3), alive(2, 3)}, false},
		"one large node":             {[]node{alive(2, 16), alive(1, 2), alive(1, 2)}, true},
		"one hot node":               {[]node{alive(2, 2), alive(0.2, 2), alive(0.2, 2)}, false},
		"two left at half":           {[]node{alive(1, 2), alive(1, 2), {1, 2, StatusDown}}, true},
		"a heartbeat is yet to come": {[]node{alive(1, 2), alive(1, 2), {1, 2, StatusSuspect}}, false},
		"a single node with room":    {[]node{alive(1.5, 2)}, false},
		"a single node at its quota": {[]node{alive(0.5, 0.5)}, true},
	} {
		var v View
		heartbeats := heartbeat.Table{}
		for i, n := range tt.nodes {
			id := fsm.NodeID(fmt.Sprint(i))
			v.Nodes = append(v.Nodes, NodeView{Member: table.Member{ID: id}, Status: n.status})
			heartbeats[id] = heartbeat.Received{
				Message: heartbeat.Message{Node: id, SustainedCPU: n.used, Capacity: n.cores},
			}
		}

		v.checkCPU(heartbeats)

		if warns := len(v.Warnings) > 0; warns != tt.warns {
			t.Errorf("%s: got %v", name, v.Warnings)
		}
	}
}

// TestHasLostNoVoter has one character per member: a voter that is caught up (v) or behind (b), or a non-voter (n).
func TestHasLostNoVoter(t *testing.T) {
	row := table.Partition{Target: []table.TargetReplica{{Voter: true}, {Voter: true}, {Voter: true}}}
	for config, want := range map[string]bool{
		"v": true, "vnn": true, "vvvn": true, "vvvv": true, "vvb": false, "vvbn": false, "vvn": false,
	} {
		var members []heartbeat.Member
		for _, m := range config {
			members = append(members, heartbeat.Member{Voter: m != 'n', CaughtUp: m == 'v'})
		}
		if got := hasLostNoVoter(row, members); got != want {
			t.Errorf("%s: got %v", config, got)
		}
	}
}
