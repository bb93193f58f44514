package placement

import (
	"cmp"
	"slices"

	"cairn/fsm"
)

// ControllerNode is one member of the cluster as a member of the controller's
// group.
type ControllerNode struct {
	Replica fsm.Replica
	Zone    string
	Joined  fsm.Time
	Alive   bool
	// Unfit: it is slow, or its clock is wrong. It is to lead nothing, and to vote only
	// while too few others can.
	Unfit bool
	// Draining: it is to lead nothing.
	Draining bool
	// Leaving: it is to go, and to vote only while too few others can.
	Leaving bool
}

// leads reports whether a member may lead.
func (m *ControllerNode) leads() bool { return !m.Unfit && !m.Draining && !m.Leaving }

// MaxControllerVoters is the most voters of the controller's group: each costs
// every entry a round trip, and five survive two deaths.
const MaxControllerVoters = 5

// ControllerWant returns the wished members of the controller's group, in order
// of input: everybody, with 1 voter for one or two members that do not leave, 3
// for three or four, 5 from five on; less if present voters and living members
// are too few, but always an odd number. It does not sink while more than half of
// those who would stay are dead or leave.
//
// The voters are those who do well, whoever votes already before the others; then
// unfit ones, likewise, for a slow vote is better than none; then the dead who
// vote, and last those who leave. Among equals the zone with the fewest comes
// first, then the longest-standing. So nobody who does well is replaced, and death
// alone never shrinks the group.
//
// The wish differs from the present voters by one step: it adds one voter, or
// drops one, or replaces one. Beside fewer than three voters it adds up to three
// at once, because Next promotes two newcomers together. So a majority of the
// present voters is wished whenever there are three or more.
func DesiredControllerMembers(members []ControllerNode, votes func(fsm.Replica) bool) []DesiredReplica {
	present, eligible, stay := 0, 0, 0
	rank, voter := make([]int, len(members)), make([]bool, len(members))
	for i, m := range members {
		voter[i] = votes(m.Replica)
		rank[i] = standing(m, voter[i])
		if voter[i] {
			present++
		}
		if rank[i] < noVoter {
			eligible++
		}
		if !m.Leaving {
			stay++
		}
	}
	number := odd(min(MaxControllerVoters, stay, eligible))
	best := elect(members, rank, number)
	if number < present && !mostly(best, rank) {
		number = odd(present)
		best = elect(members, rank, number)
	}
	in := slices.DeleteFunc(slices.Clone(best), func(i int) bool { return voter[i] })
	step := 1
	if present < Voters {
		step = max(1, min(number, Voters)-present)
	}
	if present >= number && (present > number || len(in) > 0) {
		if out := worst(members, rank, voter, best); out >= 0 {
			voter[out] = false
		}
	}
	if present <= number {
		for _, i := range in[:min(len(in), step)] {
			voter[i] = true
		}
	}
	out := make([]DesiredReplica, len(members))
	for i, m := range members {
		out[i] = DesiredReplica{m.Replica, voter[i]}
	}
	return out
}

// ControllerPreferred returns who is to lead the controller's group instead of its
// leader: the longest-standing voter that lives and may lead, if the leader
// may not; else nobody, for a leader that does well is not replaced.
func ControllerPreferred(members []ControllerNode, votes func(fsm.Replica) bool, leader fsm.Replica) fsm.NodeID {
	best := -1
	for i, m := range members {
		if m.Replica == leader && m.leads() {
			return ""
		}
		if m.leads() && m.Alive && votes(m.Replica) && (best < 0 || seniority(m, members[best]) < 0) {
			best = i
		}
	}
	if best < 0 {
		return ""
	}
	return members[best].Replica.Node
}

// The standing of a member that is to vote, the best first.
const (
	wellVoter = iota
	well
	unfitVoter
	unfit
	deadVoter
	leavingVoter
	noVoter // and is not to
)

// standing ranks who is to vote.
func standing(m ControllerNode, votes bool) int {
	switch {
	case m.Leaving && votes:
		return leavingVoter
	case m.Leaving, !m.Alive && !votes:
		return noVoter
	case !m.Alive:
		return deadVoter
	}
	rank := well
	if m.Unfit {
		rank = unfit
	}
	if votes {
		rank--
	}
	return rank
}

// mostly reports whether more than half of some members live and stay.
func mostly(some, rank []int) bool {
	live := 0
	for _, i := range some {
		if rank[i] <= unfit {
			live++
		}
	}
	return live > len(some)/2
}

// odd returns the highest odd number up to n, at least 1.
func odd(n int) int { return max(1, (n-1)/2*2+1) }

// elect returns the best number members, the best first: each is the best of the
// rest, given the zones of those before it. Of those who can vote, whoever does is
// replaced only for the sake of a zone with fewer: the loss of one must not be the
// loss of the controller.
func elect(members []ControllerNode, rank []int, number int) []int {
	var out []int
	zones := map[string]int{}
	for len(out) < number {
		best := -1
		for i, m := range members {
			if rank[i] >= noVoter || slices.Contains(out, i) {
				continue
			}
			if best < 0 || cmp.Or(max(rank[i], well)-max(rank[best], well), zones[m.Zone]-zones[members[best].Zone], rank[i]-rank[best], seniority(m, members[best])) < 0 {
				best = i
			}
		}
		if best < 0 {
			break
		}
		out = append(out, best)
		zones[members[best].Zone]++
	}
	return out
}

// seniority is negative if a has been a member for longer than b.
func seniority(a, b ControllerNode) int {
	return cmp.Or(cmp.Compare(a.Joined, b.Joined), cmp.Compare(a.Replica.Node, b.Replica.Node))
}

// worst returns the voter to drop: not among the best, dead rather than
// alive (it counts in the quorum and answers nothing), of the lowest standing,
// the youngest. -1: all are among the best.
func worst(members []ControllerNode, rank []int, voter []bool, best []int) int {
	out := -1
	for i, m := range members {
		if !voter[i] || slices.Contains(best, i) {
			continue
		}
		switch {
		case out < 0, members[out].Alive && !m.Alive:
			out = i
		case members[out].Alive == m.Alive && cmp.Or(rank[out]-rank[i], seniority(members[out], m)) < 0:
			out = i
		}
	}
	return out
}
