package placement

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller"
)

// whole is a cluster in which everything works together that decides where replicas are:
// Plan and GiveBack, the controller's machine, Next for each group, and nodes that start what
// is wished and drop what is not. A turn is a few seconds.
type whole struct {
	t      *rapid.T
	m      *controller.Machine
	now    fsm.Time
	turns  int
	up     map[fsm.NodeID]bool
	downAt map[fsm.NodeID]int // the turn in which the log said so
	groups []*copies
	fill   int // turns that a new replica takes to be filled
	made   int // replicas
	story  []string
}

// copies is one partition's group, and what nodes have of it.
type copies struct {
	members map[fsm.Replica]bool // true: votes
	leader  fsm.Replica
	runs    map[fsm.NodeID]fsm.Replica
	filled  map[fsm.Replica]int
	used    map[fsm.NodeID]uint64 // highest incarnation that ran there
	damaged map[fsm.NodeID]fsm.Replica
}

func newWhole(t *rapid.T, partitions, fill int) *whole {
	w := &whole{t: t, m: controller.New(), up: map[fsm.NodeID]bool{}, downAt: map[fsm.NodeID]int{}, fill: fill}
	founder := w.member("")
	w.do(&controller.Bootstrap{
		Cluster: "C", Now: 1, Partitions: partitions, Settings: controller.Settings{NodeTimeout: 1, ReassignAfter: 1},
		Member: founder, Tokens: []controller.Token{{ID: "j", Role: "join", Hash: [32]byte{1}}},
	})
	founded := &controller.MarkBootstrapped{}
	for _, row := range w.m.State().Partitions() {
		founded.Partitions = append(founded.Partitions, row.ID)
		r := row.Target[0].Replica
		w.groups = append(w.groups, &copies{
			members: map[fsm.Replica]bool{r: true}, runs: map[fsm.NodeID]fsm.Replica{founder.ID: r}, filled: map[fsm.Replica]int{r: fill},
			used: map[fsm.NodeID]uint64{founder.ID: r.Incarnation}, damaged: map[fsm.NodeID]fsm.Replica{},
		})
	}
	w.do(founded)
	return w
}

// member is a new node.
func (w *whole) member(zone string) controller.Member {
	id := name(len(w.up))
	w.up[id] = true
	return controller.Member{ID: id, Name: string(id), Address: "a", Zone: zone, Level: controller.FeatureLevel}
}

// do applies a command, which must stand.
func (w *whole) do(c controller.Command) {
	w.now++
	res, err := w.m.Apply(controller.Encode(c))
	if err != nil || res.Err != nil {
		w.fail("%T: %v, %v", c, err, res.Err)
	}
}

func (w *whole) note(format string, args ...any) {
	w.story = append(w.story, fmt.Sprintf("%d: "+format, append([]any{w.turns}, args...)...))
}

func (w *whole) fail(format string, args ...any) {
	w.t.Helper()
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		w.note("partition %d: wished %v, preferred %s; is %v, led by %v", i, row.Target, row.Preferred, g.members, g.leader)
	}
	w.t.Fatalf("%s\n%s", fmt.Sprintf(format, args...), strings.Join(w.story, "\n"))
}

// present are the members that have not left.
func (w *whole) present() []controller.Member {
	return slices.DeleteFunc(w.m.State().Members(), func(m controller.Member) bool { return m.State == controller.Left })
}

// look is a group as its leader sees it.
func (w *whole) look(g *copies) (out []Member) {
	for r, votes := range g.members {
		alive := w.up[r.Node] && g.runs[r.Node] == r
		out = append(out, Member{Replica: r, Voter: votes, Alive: alive, Stable: alive, CaughtUp: alive && g.filled[r] >= w.fill})
	}
	slices.SortFunc(out, func(a, b Member) int { return int(a.Replica.Incarnation) - int(b.Replica.Incarnation) })
	return out
}

// majority reports whether a group has one without a node.
func (w *whole) majority(g *copies, without fsm.NodeID) bool {
	voters, live := 0, 0
	for _, m := range w.look(g) {
		if m.Voter {
			voters++
			if m.CaughtUp && m.Replica.Node != without {
				live++
			}
		}
	}
	return live > voters/2
}

// elect gives a group a leader if it can have one.
func (w *whole) elect(g *copies) bool {
	members := w.look(g)
	able := func(m Member) bool { return m.Voter && m.CaughtUp }
	switch i := slices.IndexFunc(members, able); {
	case !w.majority(g, ""):
		g.leader = fsm.Replica{}
	case !slices.ContainsFunc(members, func(m Member) bool { return m.Replica == g.leader && able(m) }):
		g.leader = members[i].Replica
	}
	return !g.leader.IsZero()
}

// reconcile has a group's leader take steps until it is to wait.
func (w *whole) reconcile(row controller.Partition, g *copies) {
	for steps := 0; w.elect(g); steps++ {
		if steps > 20 {
			w.fail("partition %d goes round in circles", row.ID)
		}
		v := Group{Self: g.leader, Members: w.look(g), Committed: true, Preferred: row.Preferred, KeepLiveVoters: true}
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
			w.fail("partition %d lost its majority by that", row.ID)
		}
	}
}

// keep is what a node makes of a row.
func (w *whole) keep(row controller.Partition, g *copies, id fsm.NodeID) {
	var wish fsm.Replica
	for _, t := range row.Target {
		if t.Replica.Node == id {
			wish = t.Replica
		}
	}
	if old, ok := g.damaged[id]; ok && wish != old {
		delete(g.damaged, id)
	}
	if _, in := g.members[g.runs[id]]; !in && g.runs[id] != wish && !g.leader.IsZero() {
		delete(g.runs, id)
	}
	if !g.runs[id].IsZero() {
		g.filled[g.runs[id]]++
		return
	}
	switch {
	case wish.IsZero() || !g.damaged[id].IsZero():
	case wish.Incarnation <= g.used[id]:
		g.damaged[id] = wish
	default:
		g.used[id], g.runs[id] = wish.Incarnation, wish
		w.made++
	}
}

// detect has the log say who is there.
func (w *whole) detect() {
	for _, m := range w.present() {
		switch {
		case m.State == controller.Alive && !w.up[m.ID]:
			w.downAt[m.ID] = w.turns
			w.do(&controller.NodeDown{Now: w.now, Nodes: []fsm.NodeID{m.ID}})
		case m.State == controller.Down && w.up[m.ID]:
			w.do(&controller.NodeUp{Now: w.now, Nodes: []fsm.NodeID{m.ID}})
		}
	}
}

// view is what Plan sees, and rows whose replicas are to be renewed.
func (w *whole) view() (v View, renew []controller.TargetChange) {
	v.Table = w.m.State().Partitions()
	for _, m := range w.present() {
		down := m.State == controller.Down
		v.Nodes = append(v.Nodes, Node{
			ID: m.ID, Zone: m.Zone, Leaving: m.AdminState == controller.Leaving, Barred: down || m.AdminState == controller.Draining,
			Dead: down && (m.AdminState == controller.Leaving || w.turns-w.downAt[m.ID] >= 3),
		})
	}
	for i, row := range v.Table {
		g := w.groups[i]
		c := controller.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: row.Preferred}
		for _, t := range row.Target {
			c.Target = append(c.Target, controller.DesiredReplica{Node: t.Replica.Node, Voter: t.Voter})
			if w.up[t.Replica.Node] && g.damaged[t.Replica.Node] == t.Replica {
				c.Renew = append(c.Renew, t.Replica.Node)
			}
		}
		if len(c.Renew) > 0 {
			renew = append(renew, c)
		}
		v.Lost = append(v.Lost, !w.majority(g, ""))
		v.Moving = append(v.Moving, !g.as(row))
	}
	return v, renew
}

// as reports whether a group is as its row wishes.
func (g *copies) as(row controller.Partition) bool {
	return len(g.members) == len(row.Target) && !slices.ContainsFunc(row.Target, func(t controller.TargetReplica) bool {
		votes, in := g.members[t.Replica]
		return !in || votes != t.Voter
	})
}

// place changes the table, and reports whether it did.
func (w *whole) place() bool {
	v, renew := w.view()
	if len(renew) > 0 {
		w.do(&controller.SetTargets{Changes: renew})
		return true
	}
	cmd := &controller.ReuseReplicas{}
	for _, c := range Plan(v) {
		w.note("partition %d: %s, %v led by %s", c.Partition, c.Reason, c.Target, c.Preferred)
		cmd.Changes = append(cmd.Changes, c.TargetChange)
		for _, r := range ReusableReplicas(v.Table[c.Partition], c.TargetChange, w.look(w.groups[c.Partition])) {
			cmd.Keep = append(cmd.Keep, controller.ReusedReplica{Partition: c.Partition, Replica: r})
		}
	}
	if len(cmd.Changes) > 0 {
		w.do(cmd)
	}
	return len(cmd.Changes) > 0
}

// holds reports whether a node has anything, by the table or in fact.
func (w *whole) holds(id fsm.NodeID) bool {
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		if row.HasTarget(id) || w.up[id] && !g.runs[id].IsZero() || slices.ContainsFunc(w.look(g), func(m Member) bool { return m.Replica.Node == id }) {
			return true
		}
	}
	return false
}

// turn lets everybody do what is to be done now. It reports whether the table changed.
func (w *whole) turn() bool {
	w.turns++
	w.detect()
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		for _, m := range w.present() {
			if w.up[m.ID] {
				w.keep(row, g, m.ID)
			}
		}
		w.reconcile(row, g)
	}
	changed := w.place()
	for _, m := range w.present() {
		if m.AdminState == controller.Leaving && !w.holds(m.ID) {
			w.do(&controller.RemoveMember{Now: w.now, Node: m.ID})
			w.up[m.ID] = false
		}
	}
	return changed
}
