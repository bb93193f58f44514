package placement

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

func rep(name string) fsm.Replica { return fsm.Replica{Node: fsm.NodeID(name), Incarnation: 1} }

// members parses members such as "a*", "b" and "c-": * is a voter, ! dead, - not caught up, +
// keeping pace, and ~ not yet stable. The first is the leader.
func members(spec ...string) []Member {
	var out []Member
	for _, s := range spec {
		m := Member{Replica: rep(s[:1]), Alive: true, Stable: true, CaughtUp: true, Match: 10}
		for _, c := range s[1:] {
			switch c {
			case '*':
				m.Voter = true
			case '!':
				m.Alive, m.Stable, m.CaughtUp = false, false, false
			case '-':
				m.CaughtUp, m.Match = false, 5
			case '+':
				m.KeepsPace = true
			case '~':
				m.Stable = false
			}
		}
		out = append(out, m)
	}
	return out
}

func wants(spec ...string) []DesiredReplica {
	var out []DesiredReplica
	for _, s := range spec {
		out = append(out, DesiredReplica{rep(s[:1]), len(s) > 1})
	}
	return out
}

func TestNext(t *testing.T) {
	type list = []string
	for _, tt := range []struct {
		name    string
		members list
		want    list
		prefer  string
		step    string
	}{
		{"converged", list{"a*"}, list{"a*"}, "a", "wait "},
		{"a second node gets a replica", list{"a*"}, list{"a*", "b"}, "a", "add_nonvoter b"},
		{"the second replica does not vote", list{"a*", "b"}, list{"a*", "b"}, "a", "wait "},
		{"a third node is added", list{"a*", "b"}, list{"a*", "b*", "c*"}, "a", "add_nonvoter c"},
		{"two new replicas wait for each other", list{"a*", "b", "c-"}, list{"a*", "b*", "c*"}, "a", "wait "},
		{"the first of two is promoted", list{"a*", "b", "c"}, list{"a*", "b*", "c*"}, "a", "promote b"},
		{"the second of two is promoted", list{"a*", "b*", "c"}, list{"a*", "b*", "c*"}, "a", "promote c"},
		{"a lagging second replica is not promoted", list{"a*", "b*", "c-"}, list{"a*", "b*", "c*"}, "a", "wait "},
		{"replace a live replica: add", list{"a*", "b*", "c*"}, list{"a*", "b*", "d*"}, "a", "add_nonvoter d"},
		{
			"replace a live replica: wait for catch-up",
			list{"a*", "b*", "c*", "d-"},
			list{"a*", "b*", "d*"},
			"a", "wait ",
		},
		{"replace a live replica: promote", list{"a*", "b*", "c*", "d"}, list{"a*", "b*", "d*"}, "a", "promote d"},
		{
			"replace a live replica: promote one that keeps pace",
			list{"a*", "b*", "c*", "d-+"},
			list{"a*", "b*", "d*"},
			"a", "promote d",
		},
		{"replace a live replica: remove", list{"a*", "b*", "c*", "d*"}, list{"a*", "b*", "d*"}, "a", "remove c"},
		{"replace a dead replica: add first", list{"a*", "b*", "c*!"}, list{"a*", "b*", "d*"}, "a", "add_nonvoter d"},
		{
			"replace a dead replica: keep it during catch-up",
			list{"a*", "b*", "c*!", "d-"},
			list{"a*", "b*", "d*"},
			"a", "wait ",
		},
		{
			"two dead voters are removed first",
			list{"a*", "b*", "c*", "d*!", "e*!"},
			list{"a*", "b*", "c*", "f*", "g*"},
			"a", "remove d",
		},
		{
			"replace a dead replica: remove before promoting",
			list{"a*", "b*", "c*!", "d"},
			list{"a*", "b*", "d*"},
			"a", "remove c",
		},
		{
			"a dead voter is demoted before a promotion",
			list{"a*", "b*", "c*!", "d"},
			list{"a*", "b*", "c", "d*"},
			"a", "demote c",
		},
		{
			"a dead voter is not demoted during catch-up",
			list{"a*", "b*", "c*!", "d-"},
			list{"a*", "b*", "c", "d*"},
			"a", "wait ",
		},
		{"no removal without a live majority", list{"a*", "b*!", "c*!"}, list{"a*", "b*", "d*"}, "a", "add_nonvoter d"},
		{"a leader that is to be removed transfers", list{"a*", "b*", "c*"}, list{"b*", "c*"}, "c", "transfer c"},
		{"the transfer target must be caught up", list{"a*", "b*", "c*-+"}, list{"b*", "c*"}, "c", "transfer b"},
		{
			"a live voter stays while a desired one is dead",
			list{"a*", "b*", "c*", "d*!"},
			list{"a*", "b*", "d*"},
			"a", "wait ",
		},
		{
			"the desired voter need not be stable",
			list{"a*", "b*", "c*", "d*~"},
			list{"a*", "b*", "d*"},
			"a", "remove c",
		},
		{"no transfer without a target", list{"a*", "b*-", "c*-"}, list{"b*", "c*"}, "c", "wait "},
		{"preferred leader", list{"a*", "b*", "c*"}, list{"a*", "b*", "c*"}, "b", "transfer b"},
		{"the preferred leader must be stable", list{"a*", "b*~", "c*"}, list{"a*", "b*", "c*"}, "b", "wait "},
		{"an extra voter is demoted", list{"a*", "b*"}, list{"a*", "b"}, "a", "demote b"},
		{"removal precedes demotion", list{"a*", "b*", "c*"}, list{"a*", "b"}, "a", "remove c"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := Next(Group{
				Self: rep(tt.members[0][:1]), Members: members(tt.members...), ConfigIndex: 5, Committed: true,
				Desired: wants(tt.want...), Preferred: fsm.NodeID(tt.prefer), KeepLiveVoters: true,
			})
			if got := fmt.Sprintf("%s %s", s.Action, s.Replica.Node); got != tt.step {
				t.Errorf("got %q (%s), want %q", got, s.Reason, tt.step)
			}
		})
	}
}

// TestNextRemovesThePredecessor checks that a replica is removed once a later incarnation is
// desired, even if it responded recently.
func TestNextRemovesThePredecessor(t *testing.T) {
	later := fsm.Replica{Node: "c", Incarnation: 2}
	g := Group{
		Self: rep("a"), Members: members("a*", "b*", "c*"), ConfigIndex: 5, Committed: true,
		Desired: append(wants("a*", "b*"), DesiredReplica{later, true}),
	}
	if s := Next(g); s.Action != Remove || s.Replica != rep("c") {
		t.Errorf("got %v of %v, want the old replica removed first", s.Action, s.Replica)
	}
}

// TestNextYieldsToSuccessor checks that a leader transfers leadership if a later incarnation is
// desired on its node.
func TestNextYieldsToSuccessor(t *testing.T) {
	later := fsm.Replica{Node: "a", Incarnation: 2}
	g := Group{
		Self: rep("a"), Members: members("a*", "b*", "c*"), ConfigIndex: 5, Committed: true,
		Desired: append(wants("b*", "c*"), DesiredReplica{later, true}),
	}
	if s := Next(g); s.Action != Transfer || s.Replica == rep("a") {
		t.Errorf("got %v of %v, want a leadership transfer", s.Action, s.Replica)
	}
	g.Self = rep("b")
	if s := Next(g); s.Action != Remove || s.Replica != rep("a") {
		t.Errorf("got %v of %v, want the old replica removed", s.Action, s.Replica)
	}
}

// TestNextDemotesLeavingVoter checks that a leaving controller voter is demoted even while another
// voter is dead, because it will stop soon.
func TestNextDemotesLeavingVoter(t *testing.T) {
	g := Group{
		Self: rep("a"), Members: members("a*", "b*", "c*!", "d*"), ConfigIndex: 5, Committed: true,
		Desired: wants("a*", "c*", "d*", "b"),
	}
	if s := Next(g); s.Action != Demote || s.Replica != rep("b") {
		t.Errorf("got %v of %v, want the leaving voter demoted", s.Action, s.Replica)
	}
}

func TestNextWaitsForTheLastChange(t *testing.T) {
	g := Group{
		Self: rep("a"), Members: members("a*", "b*"), ConfigIndex: 11, Committed: true,
		Desired: wants("a*", "b*", "c*"),
	}
	if s := Next(g); s.Action != Wait {
		t.Errorf("got %v while a live voter lacks the last change", s)
	}
	g.ConfigIndex, g.Committed = 5, false
	if s := Next(g); s.Action != Wait {
		t.Errorf("got %v while the last change is uncommitted", s)
	}
}

// TestNextConverges applies steps to a model whose members fail and recover. No step may cost the
// live majority, and the group must reach the desired configuration soon after all members
// recover.
func TestNextConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []string{"a", "b", "c", "d", "e", "f"}
		m := newModel(rapid.SampledFrom([]int{1, 3}).Draw(t, "voters"), names)
		for range rapid.IntRange(0, 30).Draw(t, "steps") {
			switch rapid.IntRange(0, 3).Draw(t, "event") {
			case 0:
				m.setDesired(
					rapid.Permutation(names).Draw(t, "desired")[:rapid.SampledFrom([]int{1, 3, 5}).Draw(t, "size")],
				)
			case 1:
				n := rapid.SampledFrom(names).Draw(t, "node")
				m.dead[n] = !m.dead[n] && m.mayDie(n)
			default:
				m.step(t)
			}
		}
		clear(m.dead)
		for i := 0; !m.done(); i++ {
			if i > 40 {
				t.Fatalf("no convergence: want %v, have %v", m.desired, m.voters)
			}
			m.step(t)
		}
	})
}

// model is a group in which every step succeeds immediately.
type model struct {
	voters  map[string]bool // all members; true for voters
	dead    map[string]bool
	desired []string
	leader  string
}

func newModel(voters int, names []string) *model {
	m := &model{voters: map[string]bool{}, dead: map[string]bool{}, leader: "a"}
	for _, n := range names[:voters] {
		m.voters[n] = true
	}
	m.desired = names[:voters]
	return m
}

func (m *model) setDesired(names []string) { m.desired = names }

// mayDie reports whether a member can fail without costing the leader or the majority.
func (m *model) mayDie(name string) bool {
	if name == m.leader {
		return false
	}
	live, all := 0, 0
	for n, votes := range m.voters {
		if votes {
			all++
			if !m.dead[n] && n != name {
				live++
			}
		}
	}
	return !m.voters[name] || live > all/2
}

func (m *model) step(t *rapid.T) {
	g := Group{Self: rep(m.leader), Committed: true}
	for n, votes := range m.voters {
		g.Members = append(g.Members, Member{
			Replica: rep(n), Voter: votes, Alive: !m.dead[n], Stable: !m.dead[n], CaughtUp: !m.dead[n],
		})
	}
	for _, n := range m.desired {
		g.Desired = append(g.Desired, DesiredReplica{rep(n), true})
	}
	g.Preferred = fsm.NodeID(m.desired[0])
	s := Next(g)
	n := string(s.Replica.Node)
	switch s.Action {
	case AddNonvoter:
		m.voters[n] = false
	case Promote:
		m.voters[n] = true
	case Demote:
		m.voters[n] = false
	case Remove:
		delete(m.voters, n)
	case Transfer:
		m.leader = n
	}
	live, all := 0, 0
	for n, votes := range m.voters {
		if votes {
			all++
			if !m.dead[n] {
				live++
			}
		}
	}
	if live <= all/2 {
		t.Fatalf("%v: %d of %d voters alive", s, live, all)
	}
}

func (m *model) done() bool {
	if len(m.voters) != len(m.desired) || m.leader != m.desired[0] {
		return false
	}
	for _, n := range m.desired {
		if !m.voters[n] {
			return false
		}
	}
	return true
}
