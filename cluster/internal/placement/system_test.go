package placement

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

// system combines everything that places replicas: Plan, ReusableReplicas, the controller's state
// machine, Next for each group, and nodes that start and drop replicas. One turn represents a few
// seconds.
type system struct {
	t      *rapid.T
	m      *controller.Machine
	now    fsm.Time
	turns  int
	up     map[fsm.NodeID]bool
	downAt map[fsm.NodeID]int // turn in which the node was recorded as down
	groups []*groupState
	fill   int // turns that a new replica needs to catch up
	made   int // replicas created
	trace  []string
}

// groupState is a partition's configuration and its replicas on the nodes.
type groupState struct {
	members map[fsm.Replica]bool // true for voters
	leader  fsm.Replica
	runs    map[fsm.NodeID]fsm.Replica
	filled  map[fsm.Replica]int
	used    map[fsm.NodeID]uint64 // highest incarnation that ran on the node
	damaged map[fsm.NodeID]fsm.Replica
}

func newSystem(t *rapid.T, partitions, fill int) *system {
	w := &system{t: t, m: controller.New(), up: map[fsm.NodeID]bool{}, downAt: map[fsm.NodeID]int{}, fill: fill}
	first := w.member("")
	w.do(&controller.Bootstrap{
		Cluster: "C", Now: 1, Partitions: partitions, Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
		Member: first, Tokens: []catalog.Token{{ID: "j", Role: "join", Hash: [32]byte{1}}},
	})
	bootstrapped := &table.MarkBootstrapped{}
	for _, row := range w.m.State().Partitions() {
		bootstrapped.Partitions = append(bootstrapped.Partitions, row.ID)
		r := row.Target[0].Replica
		w.groups = append(w.groups, &groupState{
			members: map[fsm.Replica]bool{r: true}, runs: map[fsm.NodeID]fsm.Replica{first.ID: r},
			filled: map[fsm.Replica]int{r: fill},
			used:   map[fsm.NodeID]uint64{first.ID: r.Incarnation}, damaged: map[fsm.NodeID]fsm.Replica{},
		})
	}
	w.do(bootstrapped)
	return w
}

// member creates a node.
func (w *system) member(zone string) table.Member {
	id := name(len(w.up))
	w.up[id] = true
	return table.Member{ID: id, Name: string(id), Address: "a", Zone: zone, Level: feature.Latest}
}

// do applies a command that must succeed.
func (w *system) do(c controller.Command) {
	w.now++
	res, err := w.m.Apply(controller.Encode(c))
	if err != nil || res.Err != nil {
		w.fail("%T: %v, %v", c, err, res.Err)
	}
}

func (w *system) note(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%d: "+format, append([]any{w.turns}, args...)...))
}

func (w *system) fail(format string, args ...any) {
	w.t.Helper()
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		w.note("partition %d: want %v, preferred %s; have %v, leader %v",
			i, row.Target, row.Preferred, g.members, g.leader)
	}
	w.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(w.trace, "\n"))
}

// present returns the members that have not left.
func (w *system) present() []table.Member {
	return slices.DeleteFunc(w.m.State().Members(), func(m table.Member) bool {
		return m.State == table.Left
	})
}

// leaderView returns the leader's view of a group.
func (w *system) leaderView(g *groupState) (out []Member) {
	for r, votes := range g.members {
		alive := w.up[r.Node] && g.runs[r.Node] == r
		out = append(out, Member{
			Replica: r, Voter: votes, Alive: alive, Stable: alive, CaughtUp: alive && g.filled[r] >= w.fill,
		})
	}
	slices.SortFunc(out, func(a, b Member) int { return int(a.Replica.Incarnation) - int(b.Replica.Incarnation) })
	return out
}

// majority reports whether a group has a live majority without a node.
func (w *system) majority(g *groupState, without fsm.NodeID) bool {
	voters, live := 0, 0
	for _, m := range w.leaderView(g) {
		if m.Voter {
			voters++
			if m.CaughtUp && m.Replica.Node != without {
				live++
			}
		}
	}
	return live > voters/2
}

// elect gives a group a leader if it has a majority.
func (w *system) elect(g *groupState) bool {
	members := w.leaderView(g)
	able := func(m Member) bool { return m.Voter && m.CaughtUp }
	switch i := slices.IndexFunc(members, able); {
	case !w.majority(g, ""):
		g.leader = fsm.Replica{}
	case !slices.ContainsFunc(members, func(m Member) bool { return m.Replica == g.leader && able(m) }):
		g.leader = members[i].Replica
	}
	return !g.leader.IsZero()
}

// reconcile applies Next until it returns Wait.
func (w *system) reconcile(row table.Partition, g *groupState) {
	for steps := 0; w.elect(g); steps++ {
		if steps > 20 {
			w.fail("partition %d does not converge", row.ID)
		}
		v := Group{
			Self: g.leader, Members: w.leaderView(g), Committed: true, Preferred: row.Preferred, KeepLiveVoters: true,
		}
		for _, t := range row.Target {
			v.Desired = append(v.Desired, DesiredReplica{t.Replica, t.Voter})
		}
		s := Next(v)
		switch s.Action {
		case Wait:
			return
		case AddNonvoter, Demote:
			g.members[s.Replica] = false
		case Promote:
			g.members[s.Replica] = true
		case Remove:
			delete(g.members, s.Replica)
		case Transfer:
			g.leader = s.Replica
		}
		w.note("partition %d: %v %v, %s", row.ID, s.Action, s.Replica, s.Reason)
		if !w.majority(g, "") {
			w.fail("partition %d lost its majority in that step", row.ID)
		}
	}
}

// manageReplica starts or drops a node's replica according to its row.
func (w *system) manageReplica(row table.Partition, g *groupState, id fsm.NodeID) {
	var desired fsm.Replica
	for _, t := range row.Target {
		if t.Replica.Node == id {
			desired = t.Replica
		}
	}
	if old, ok := g.damaged[id]; ok && desired != old {
		delete(g.damaged, id)
	}
	if _, in := g.members[g.runs[id]]; !in && g.runs[id] != desired && !g.leader.IsZero() {
		delete(g.runs, id)
	}
	if !g.runs[id].IsZero() {
		g.filled[g.runs[id]]++
		return
	}
	switch {
	case desired.IsZero() || !g.damaged[id].IsZero():
	case desired.Incarnation <= g.used[id]:
		g.damaged[id] = desired
	default:
		g.used[id], g.runs[id] = desired.Incarnation, desired
		w.made++
	}
}

// detect records nodes as up or down in the controller.
func (w *system) detect() {
	for _, m := range w.present() {
		switch {
		case m.State == table.Alive && !w.up[m.ID]:
			w.downAt[m.ID] = w.turns
			w.do(&table.NodeDown{Now: w.now, Nodes: []fsm.NodeID{m.ID}})
		case m.State == table.Down && w.up[m.ID]:
			w.do(&table.NodeUp{Now: w.now, Nodes: []fsm.NodeID{m.ID}})
		}
	}
}

// view returns the input for Plan, and the rows with replicas to recreate.
func (w *system) view() (v View, renew []table.TargetChange) {
	v.Table = w.m.State().Partitions()
	for _, m := range w.present() {
		down := m.State == table.Down
		v.Nodes = append(v.Nodes, Node{
			ID: m.ID, Zone: m.Zone, Leaving: m.AdminState == table.Leaving,
			Barred: down || m.AdminState == table.Draining,
			Dead:   down && (m.AdminState == table.Leaving || w.turns-w.downAt[m.ID] >= 3),
		})
	}
	for i, row := range v.Table {
		g := w.groups[i]
		c := table.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: row.Preferred}
		for _, t := range row.Target {
			c.Target = append(c.Target, table.DesiredReplica{Node: t.Replica.Node, Voter: t.Voter})
			if w.up[t.Replica.Node] && g.damaged[t.Replica.Node] == t.Replica {
				c.Renew = append(c.Renew, t.Replica.Node)
			}
		}
		if len(c.Renew) > 0 {
			renew = append(renew, c)
		}
		v.Lost = append(v.Lost, !w.majority(g, ""))
		v.Moving = append(v.Moving, !g.matches(row))
	}
	return v, renew
}

// matches reports whether a group's configuration equals its row.
func (g *groupState) matches(row table.Partition) bool {
	return len(g.members) == len(row.Target) && !slices.ContainsFunc(row.Target, func(t table.TargetReplica) bool {
		votes, in := g.members[t.Replica]
		return !in || votes != t.Voter
	})
}

// place plans and applies changes to the table, and reports whether there were any.
func (w *system) place() bool {
	v, renew := w.view()
	if len(renew) > 0 {
		w.do(&table.SetTargets{Changes: renew})
		return true
	}
	cmd := &table.ReuseReplicas{}
	for _, c := range Plan(v) {
		w.note("partition %d: %s, %v led by %s", c.Partition, c.Reason, c.Target, c.Preferred)
		cmd.Changes = append(cmd.Changes, c.TargetChange)
		for _, r := range ReusableReplicas(v.Table[c.Partition], c.TargetChange, w.leaderView(w.groups[c.Partition])) {
			cmd.Keep = append(cmd.Keep, table.ReusedReplica{Partition: c.Partition, Replica: r})
		}
	}
	if len(cmd.Changes) > 0 {
		w.do(cmd)
	}
	return len(cmd.Changes) > 0
}

// holds reports whether a node has a replica in the table, in a configuration or running.
func (w *system) holds(id fsm.NodeID) bool {
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		if row.HasTarget(id) || (w.up[id] && !g.runs[id].IsZero()) ||
			slices.ContainsFunc(w.leaderView(g), func(m Member) bool { return m.Replica.Node == id }) {
			return true
		}
	}
	return false
}

// turn runs every component once and reports whether the table changed.
func (w *system) turn() bool {
	w.turns++
	w.detect()
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		for _, m := range w.present() {
			if w.up[m.ID] {
				w.manageReplica(row, g, m.ID)
			}
		}
		w.reconcile(row, g)
	}
	changed := w.place()
	for _, m := range w.present() {
		if m.AdminState == table.Leaving && !w.holds(m.ID) {
			w.do(&table.RemoveMember{Now: w.now, Node: m.ID})
			w.up[m.ID] = false
		}
	}
	return changed
}
