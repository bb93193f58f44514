package placement

import (
	"testing"

	"cairn/fsm"
)

// TestLeftWithAVote: a node that has left the cluster with its vote in the controller's group
// may answer now and never again. In every group of up to six with such a vote, the next step
// leaves a majority to those who stay, if they are one.
func TestLeftWithAVote(t *testing.T) {
	left, seen := rep("z"), 0
	for n, all := 1, states; n <= 5; n, all = n+1, all*states {
		for code := range all {
			nodes, votes := controllersIn(code, n)
			votes[left] = true
			g := Group{Self: nodes[0].Replica, ConfigIndex: 1, Committed: true}
			for _, m := range append(nodes, ControllerNode{Replica: left, Alive: true}) {
				g.Members = append(g.Members, Member{Replica: m.Replica, Voter: votes[m.Replica], Alive: m.Alive, Stable: m.Alive, CaughtUp: m.Alive, Match: 1})
			}
			if !stands(g, left) {
				continue
			}
			seen++
			g.Desired = DesiredControllerMembers(nodes, func(r fsm.Replica) bool { return votes[r] })
			s := Next(g)
			if after := taken(g, s); !stands(after, left) {
				t.Errorf("%v: %v %s leaves no majority once %s is gone", g.Members, s.Action, s.Replica.Node, left.Node)
			}
		}
	}
	if seen == 0 {
		t.Error("this test shows nothing")
	}
}

// states are those of a member that stays: well, unfit or dead, each with a vote or without.
const states = 6

// controllersIn reads a number as n members; the first one leads.
func controllersIn(code, n int) (nodes []ControllerNode, votes map[fsm.Replica]bool) {
	votes = map[fsm.Replica]bool{}
	for i := range n {
		state := code % states
		code /= states
		if i == 0 {
			state = 0
		}
		m := ControllerNode{Replica: rep(string(rune('a' + i))), Joined: fsm.Time(i), Alive: state < 4, Unfit: state == 2 || state == 3}
		votes[m.Replica] = state%2 == 0
		nodes = append(nodes, m)
	}
	return nodes, votes
}

// stands reports whether a group has a live majority without one of its voters' answers.
func stands(g Group, without fsm.Replica) bool {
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

// taken is the group after a step.
func taken(g Group, s Step) Group {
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
