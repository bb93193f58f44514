package placement

import (
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// world is a cluster to which Plan's changes are applied, immediately or after some rounds.
type world struct {
	nodes     []Node
	table     []table.Partition
	rate      []float64
	replicas  int   // see View.Replicas
	slow      int   // rounds that a move takes
	left      []int // remaining rounds of each row's move
	next      uint64
	joined    int // total nodes ever
	index     map[fsm.NodeID]int
	made      int // replicas created
	transfers int // changes of a preferred leader that was eligible
}

// failer is implemented by testing.T and rapid.T.
type failer interface {
	Helper()
	Fatalf(string, ...any)
}

func name(i int) fsm.NodeID { return fsm.NodeID(fmt.Sprintf("n%04d", i)) }

// newWorld returns a cluster with one node, which holds all partitions.
func newWorld(partitions int) *world {
	w := &world{nodes: []Node{{ID: name(0)}}, joined: 1, left: make([]int, partitions)}
	for i := range partitions {
		w.next++
		w.table = append(w.table, table.Partition{
			ID: fsm.PartitionID(i), Preferred: name(0), Bootstrapped: true,
			Target: []table.TargetReplica{{Replica: fsm.Replica{Node: name(0), Incarnation: w.next}, Voter: true}},
		})
	}
	return w
}

// join adds n nodes in a zone.
func (w *world) join(n int, zone string) {
	for range n {
		w.nodes = append(w.nodes, Node{ID: name(w.joined), Zone: zone})
		w.joined++
	}
}

func (w *world) node(id fsm.NodeID) *Node {
	i, ok := w.index[id]
	if !ok || i >= len(w.nodes) || w.nodes[i].ID != id {
		w.index = map[fsm.NodeID]int{}
		for k := range w.nodes {
			w.index[w.nodes[k].ID] = k
		}
		if i, ok = w.index[id]; !ok {
			return nil
		}
	}
	return &w.nodes[i]
}

// depart removes the leaving nodes that hold no replicas.
func (w *world) depart() {
	load, _ := w.loads()
	w.nodes = slices.DeleteFunc(w.nodes, func(n Node) bool { return n.Leaving && load[n.ID] == 0 })
}

func (w *world) view() View {
	v := View{
		Nodes: w.nodes, Table: w.table, Lost: make([]bool, len(w.table)), Moving: make([]bool, len(w.table)),
		Rate: w.rate, LongTermRate: w.rate, Replicas: w.replicas,
	}
	dead := slices.ContainsFunc(w.nodes, func(n Node) bool { return n.Dead })
	for i, row := range w.table {
		v.Moving[i] = w.left[i] > 0
		v.Lost[i] = dead && !w.majority(row)
	}
	return v
}

// majority reports whether a majority of a row's voters is alive.
func (w *world) majority(row table.Partition) bool {
	voters, live := 0, 0
	for _, t := range row.Target {
		if t.Voter {
			voters++
			if n := w.node(t.Replica.Node); n != nil && !n.Dead {
				live++
			}
		}
	}
	return live > voters/2
}

// apply applies changes as the controller does: a node keeps its replica, and a new node gets a
// new one. It returns the number of replicas created.
func (w *world) apply(changes []Change) (made int) {
	for _, c := range changes {
		row := &w.table[c.Partition]
		old := row.Target
		if n := w.node(row.Preferred); n != nil && c.Preferred != row.Preferred && !n.Dead && !n.Leaving && !n.Barred {
			w.transfers++
		}
		row.Target, row.Preferred, row.Epoch = nil, c.Preferred, row.Epoch+1
		for _, target := range c.Target {
			i := slices.IndexFunc(old, func(t table.TargetReplica) bool { return t.Replica.Node == target.Node })
			if i < 0 {
				w.next++
				made++
				row.Target = append(row.Target, table.TargetReplica{
					Replica: fsm.Replica{Node: target.Node, Incarnation: w.next}, Voter: target.Voter,
				})
				continue
			}
			row.Target = append(row.Target, table.TargetReplica{Replica: old[i].Replica, Voter: target.Voter})
		}
		if c.Reason != ReasonLeader && c.Reason != ReasonLoad && !slices.Equal(old, row.Target) {
			w.left[c.Partition] = w.slow
		}
	}
	w.made += made
	return made
}

// round plans once, checks the changes and applies them. It returns the number of rows changed.
func (w *world) round(t failer) int {
	t.Helper()
	v := w.view()
	changes := Plan(v)
	if bad := w.unsafe(v, changes); bad != "" {
		t.Fatalf("%s", bad)
	}
	for i := range w.left {
		w.left[i] = max(0, w.left[i]-1)
	}
	w.apply(changes)
	return len(changes)
}

// settle plans until nothing changes or moves. It returns the number of replicas created.
func (w *world) settle(t failer) (made int) {
	t.Helper()
	before := w.made
	for range (10 + 5*len(w.table)) * (w.slow + 1) {
		moving := slices.Max(w.left) > 0
		if w.round(t) == 0 && !moving {
			return w.made - before
		}
	}
	t.Fatalf("the plan does not settle: %v", Plan(w.view()))
	return 0
}

// loads counts replicas and preferred leaderships.
func (w *world) loads() (load, leads map[fsm.NodeID]int) {
	load, leads = map[fsm.NodeID]int{}, map[fsm.NodeID]int{}
	for _, row := range w.table {
		leads[row.Preferred]++
		for _, r := range row.Target {
			load[r.Replica.Node]++
		}
	}
	return load, leads
}

// unsafe describes how the changes violate the contract of Plan, or returns "".
func (w *world) unsafe(v View, changes []Change) string {
	moving := 0
	for i := range v.Moving {
		if v.Moving[i] && !v.Lost[i] {
			moving++
		}
	}
	left, moved := moving, moving
	for k, c := range changes {
		if k > 0 && changes[k-1].Partition >= c.Partition {
			return "changes are out of order"
		}
		bad := w.unsafeChange(v, c)
		if bad != "" {
			return fmt.Sprintf("%s of partition %d: %s\nfrom %+v\nto %+v\nnodes %+v",
				c.Reason, c.Partition, bad, v.Table[c.Partition], c, w.nodes)
		}
		if w.sameSet(v.Table[c.Partition], c) {
			continue
		}
		switch c.Reason {
		case ReasonZone, ReasonBalance:
			moved++
		case ReasonLeave:
			if n := w.leaver(v.Table[c.Partition], c); n != nil && !n.Dead {
				left++
			}
		}
	}
	if left > max(moving, MaxLeaving) || moved > max(moving, MaxMoving) {
		return fmt.Sprintf("%d rows were moving: %d with leave, %d with balance", moving, left, moved)
	}
	return ""
}

// leaver returns the node that leaves a row.
func (w *world) leaver(row table.Partition, c Change) *Node {
	for _, t := range row.Target {
		if n := w.node(t.Replica.Node); n != nil && n.Leaving && !targets(c, n.ID) {
			return n
		}
	}
	return nil
}

func targets(c Change, id fsm.NodeID) bool {
	return slices.ContainsFunc(c.Target, func(w table.DesiredReplica) bool { return w.Node == id })
}

func (w *world) sameSet(row table.Partition, c Change) bool {
	return len(row.Target) == len(c.Target) && !slices.ContainsFunc(row.Target, func(t table.TargetReplica) bool {
		return !targets(c, t.Replica.Node)
	})
}

// unsafeChange checks one change.
func (w *world) unsafeChange(v View, c Change) string {
	row := v.Table[c.Partition]
	has := func(id fsm.NodeID) bool {
		return slices.ContainsFunc(row.Target, func(t table.TargetReplica) bool { return t.Replica.Node == id })
	}
	stay, usable := 0, 0
	for _, n := range w.nodes {
		if !n.Leaving {
			stay++
			if !n.Dead {
				usable++
			}
		}
	}
	voters, leads := 0, false
	for i, target := range c.Target {
		n := w.node(target.Node)
		switch {
		case n == nil:
			return "a replica on a non-member"
		case i > 0 && c.Target[i-1].Node >= target.Node:
			return "nodes are out of order or duplicated"
		case !has(target.Node) && (n.Dead || n.Leaving):
			return "a new replica on a dead or leaving node"
		}
		if target.Voter {
			voters++
			leads = leads || target.Node == c.Preferred
		}
	}
	dropped, live, kept := 0, 0, 0
	for _, t := range row.Target {
		n := w.node(t.Replica.Node)
		if n == nil || n.Dead {
			continue
		}
		if !targets(c, n.ID) {
			dropped++
		}
		if t.Voter && !n.Leaving {
			live++
			if targets(c, n.ID) {
				kept++
			}
		}
	}
	moving := v.Moving[c.Partition]
	switch {
	case v.Lost[c.Partition]:
		return "it is lost"
	case c.Epoch != row.Epoch:
		return "wrong epoch"
	case !leads:
		return "the preferred leader is not a voter"
	case voters != wantVoters(len(c.Target)) || voters > max(3, w.replicas, len(row.Target)):
		return fmt.Sprintf("%d voters", voters)
	case len(c.Target) < min(w.size(stay), usable) && len(c.Target) < len(row.Target):
		return fmt.Sprintf("%d replicas with %d usable nodes", len(c.Target), usable)
	case len(c.Target) < min(len(row.Target), w.size(stay)) && w.members(row) == len(row.Target):
		return fmt.Sprintf("shrinks to %d replicas with %d members", len(c.Target), stay)
	case dropped > 1:
		return "two live replicas are removed at once"
	case live > 0 && kept <= live/2:
		return "the remaining live voters are not a majority"
	case moving && c.Reason != ReasonRepair && c.Reason != ReasonJoin && w.leaver(row, c) == nil:
		return "the row is moving"
	}
	return ""
}

// members counts a row's replicas on members.
func (w *world) members(row table.Partition) (n int) {
	for _, t := range row.Target {
		if w.node(t.Replica.Node) != nil {
			n++
		}
	}
	return n
}

// size is the model of RowSize.
func (w *world) size(members int) int {
	if w.replicas == 5 && members >= 5 {
		return 5
	}
	return min(3, members)
}

// wantVoters returns the number of voters among a row's replicas.
func wantVoters(replicas int) int {
	if replicas < 3 {
		return 1
	}
	return replicas
}
