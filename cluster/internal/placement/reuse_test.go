package placement

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// rows models a group and its table row. A node runs one replica at a time, and starts the desired
// one only after the previous one has left the configuration.
type rows struct {
	row     table.Partition
	next    uint64
	members map[fsm.Replica]bool // true for voters
	runs    map[fsm.NodeID]fsm.Replica
	dead    map[fsm.NodeID]bool
	leader  fsm.Replica
}

func newRows(nodes []fsm.NodeID) *rows {
	m := &rows{
		members: map[fsm.Replica]bool{}, runs: map[fsm.NodeID]fsm.Replica{}, dead: map[fsm.NodeID]bool{}, next: 1,
	}
	for _, n := range nodes {
		r := m.fresh(n)
		m.row.Target = append(m.row.Target, table.TargetReplica{Replica: r, Voter: true})
		m.members[r], m.runs[n] = true, r
	}
	m.leader, m.row.Preferred = m.row.Target[0].Replica, nodes[0]
	return m
}

func (m *rows) fresh(n fsm.NodeID) fsm.Replica {
	m.next++
	return fsm.Replica{Node: n, Incarnation: m.next - 1}
}

// view returns the leader's view of the configuration.
func (m *rows) view() (out []Member) {
	for r, votes := range m.members {
		alive := !m.dead[r.Node] && m.runs[r.Node] == r
		out = append(out, Member{Replica: r, Voter: votes, Alive: alive, Stable: alive, CaughtUp: alive})
	}
	slices.SortFunc(out, func(a, b Member) int { return int(a.Replica.Incarnation) - int(b.Replica.Incarnation) })
	return out
}

func (m *rows) live() (voters, live int) {
	for _, v := range m.view() {
		if v.Voter {
			voters++
			if v.Alive {
				live++
			}
		}
	}
	return voters, live
}

// setDesired changes the row as the controller does.
func (m *rows) setDesired(nodes []fsm.NodeID) {
	c := table.TargetChange{Preferred: nodes[0]}
	for _, n := range nodes {
		c.Target = append(c.Target, table.DesiredReplica{Node: n, Voter: true})
	}
	reusable := ReusableReplicas(m.row, c, m.view())
	var target []table.TargetReplica
	for _, n := range nodes {
		r := fsm.Replica{}
		for _, t := range m.row.Target {
			if t.Replica.Node == n {
				r = t.Replica
			}
		}
		for _, b := range reusable {
			if b.Node == n {
				r = b
			}
		}
		if r.IsZero() {
			r = m.fresh(n)
		}
		target = append(target, table.TargetReplica{Replica: r, Voter: true})
	}
	m.row.Target, m.row.Preferred = target, nodes[0]
}

// start makes nodes drop removed replicas and start desired ones.
func (m *rows) start() {
	for _, t := range m.row.Target {
		old, running := m.runs[t.Replica.Node]
		if _, in := m.members[old]; !running || (!in && old != t.Replica) {
			m.runs[t.Replica.Node] = t.Replica
		}
	}
}

func (m *rows) step(t *rapid.T) {
	m.start()
	g := Group{Self: m.leader, Members: m.view(), Committed: true, Preferred: m.row.Preferred, KeepLiveVoters: true}
	for _, w := range m.row.Target {
		g.Desired = append(g.Desired, DesiredReplica{w.Replica, w.Voter})
	}
	_, before := m.live()
	s := Next(g)
	switch s.Action {
	case AddNonvoter, Demote:
		m.members[s.Replica] = false
	case Promote:
		m.members[s.Replica] = true
	case Remove:
		delete(m.members, s.Replica)
	case Transfer:
		m.leader = s.Replica
	}
	voters, live := m.live()
	if live < before && live < 3 {
		t.Fatalf("%v leaves %d of %d live voters; desired %v", s, live, before, m.row.Target)
	}
	if live <= voters/2 {
		t.Fatalf("%v: %d of %d voters alive", s, live, voters)
	}
}

// TestNextKeepsThree reassigns a row back and forth while nodes fail and recover. No step may
// reduce three live voters to fewer, and the group must converge.
func TestNextKeepsThree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []fsm.NodeID{"a", "b", "c", "d", "e"}
		m := newRows(names[:3])
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			switch rapid.IntRange(0, 4).Draw(t, "event") {
			case 0: // only live nodes are added
				var able []fsm.NodeID
				for _, n := range rapid.Permutation(names).Draw(t, "desired") {
					if !m.dead[n] || slices.ContainsFunc(m.row.Target, func(r table.TargetReplica) bool {
						return r.Replica.Node == n
					}) {
						able = append(able, n)
					}
				}
				m.setDesired(able[:3])
			case 1:
				n := rapid.SampledFrom(names).Draw(t, "node")
				was := m.dead[n]
				m.dead[n] = !was && n != m.leader.Node
				if voters, live := m.live(); live <= voters/2 {
					m.dead[n] = was
				}
			default:
				m.step(t)
			}
		}
		clear(m.dead)
		for i := 0; !m.done(); i++ {
			if i > 40 {
				t.Fatalf("no convergence: want %v, have %v, leader %v", m.row.Target, m.members, m.leader)
			}
			m.step(t)
		}
	})
}

func (m *rows) done() bool {
	for _, t := range m.row.Target {
		if !m.members[t.Replica] {
			return false
		}
	}
	return len(m.members) == len(m.row.Target) && m.leader.Node == m.row.Preferred
}
