package placement

import (
	"testing"

	"cairn/fsm"
)

// TestLeftWithAVote covers a node that has left the cluster but is still a controller voter, and
// may stop at any time. For every such group of up to six, the next step must preserve a live
// majority without it.
func TestLeftWithAVote(t *testing.T) {
	left, seen := rep("z"), 0
	for n, all := 1, states; n <= 5; n, all = n+1, all*states {
		for code := range all {
			nodes, votes := controllersIn(code, n)
			votes[left] = true
			g := Group{Self: nodes[0].Replica, ConfigIndex: 1, Committed: true}
			for _, m := range append(nodes, ControllerNode{Replica: left, Alive: true}) {
				g.Members = append(g.Members, Member{
					Replica: m.Replica, Voter: votes[m.Replica], Alive: m.Alive, Stable: m.Alive,
					CaughtUp: m.Alive, Match: 1,
				})
			}
			if !hasQuorumWithout(g, left) {
				continue
			}
			seen++
			g.Desired = DesiredControllerMembers(nodes, func(r fsm.Replica) bool { return votes[r] })
			s := Next(g)
			if after := applyStep(g, s); !hasQuorumWithout(after, left) {
				t.Errorf("%v: %v %s leaves no majority once %s is gone", g.Members, s.Action, s.Replica.Node, left.Node)
			}
		}
	}
	if seen == 0 {
		t.Error("no group met the precondition")
	}
}

// states is the number of states of a remaining member: healthy, unfit or dead, as a voter or not.
const states = 6

// controllersIn decodes n members from code. The first is the leader.
func controllersIn(code, n int) (nodes []ControllerNode, votes map[fsm.Replica]bool) {
	votes = map[fsm.Replica]bool{}
	for i := range n {
		state := code % states
		code /= states
		if i == 0 {
			state = 0
		}
		m := ControllerNode{
			Replica: rep(string(rune('a' + i))), Joined: fsm.Time(i), Alive: state < 4, Unfit: state == 2 || state == 3,
		}
		votes[m.Replica] = state%2 == 0
		nodes = append(nodes, m)
	}
	return nodes, votes
}

// hasQuorumWithout reports whether a group has a live majority if one voter stops responding.
func hasQuorumWithout(g Group, without fsm.Replica) bool {
	voters, live := 0, 0
	for _, m := range g.Members {
		if m.Voter {
			voters++
			if m.Alive && m.Replica != without {
				live++
			}
		}
	}
	return live > voters/2
}

// applyStep returns the group after a step.
func applyStep(g Group, s Step) Group {
	var members []Member
	for _, m := range g.Members {
		if m.Replica == s.Replica {
			switch s.Action {
			case Remove:
				continue
			case Promote:
				m.Voter = true
			case Demote:
				m.Voter = false
			}
		}
		members = append(members, m)
	}
	g.Members = members
	return g
}
