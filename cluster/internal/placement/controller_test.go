package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// controllersOf parses members such as "a* b/x c*! d-", oldest first: * is a voter, ! dead, ?
// unfit, ~ draining, - leaving, and /x in zone x.
func controllersOf(spec string) (members []ControllerNode, voters map[fsm.Replica]bool) {
	voters = map[fsm.Replica]bool{}
	for at, s := range strings.Fields(spec) {
		m := ControllerNode{Replica: rep(s[:1]), Joined: fsm.Time(at), Alive: true}
		for i, c := range s[1:] {
			switch c {
			case '*':
				voters[m.Replica] = true
			case '!':
				m.Alive = false
			case '?':
				m.Unfit = true
			case '-':
				m.Leaving = true
			case '~':
				m.Draining = true
			case '/':
				m.Zone = s[i+2 : i+3]
			}
		}
		members = append(members, m)
	}
	return members, voters
}

// wantedVoters returns the names of the desired voters, in input order.
func wantedVoters(want []DesiredReplica) string {
	s := ""
	for _, w := range want {
		if w.Voter {
			s += string(w.Replica.Node)
		}
	}
	return s
}

func TestControllerPreferred(t *testing.T) {
	for _, tt := range []struct{ why, members, want string }{
		{"a healthy leader stays", "a* b* c*", ""},
		{"regardless of the others", "a* b*~ c*? d*!", ""},
		{"a drained leader", "a*~ b* c*", "b"},
		{"a slow leader", "a*? b* c*", "b"},
		{"a leaving leader", "a*- b* c*", "b"},
		{"skips draining, slow, dead and leaving voters", "a*~ b*~ c*! d*- e*? f*", "f"},
		{"skips non-voters", "a*~ b c*", "c"},
		{"no candidate", "a*~ b*~ c", ""},
	} {
		members, voters := controllersOf(tt.members)
		got := ControllerPreferred(members, func(r fsm.Replica) bool { return voters[r] }, members[0].Replica)
		if string(got) != tt.want {
			t.Errorf("%s: %s prefers %q, want %q", tt.why, tt.members, got, tt.want)
		}
	}
}

func TestDesiredControllerMembers(t *testing.T) {
	for _, tt := range []struct{ why, members, want string }{
		{"no members", "", ""},
		{"alone", "a*", "a"},
		{"two members have one voter", "a* b", "a"},
		{"three members promote two at once", "a* b c", "abc"},
		{"three members with two voters", "a* b* c", "abc"},
		{"four", "a* b* c* d", "abc"},
		{"five members promote the fourth first", "a* b* c* d e", "abcd"},
		{"five members promote the fifth", "a* b* c* d* e", "abcde"},
		{"more", "a* b* c* d* e* f g", "abcde"},

		{"a dead voter stays without a replacement", "a* b* c*!", "abc"},
		{"a dead member is not promoted", "a* b!", "a"},
		{"no promotion without three live members", "a* b c!", "a"},
		{"a dead voter is replaced", "a* b* c*! d", "abd"},
		{"the oldest voter is replaced if dead", "a*! b* c* d", "bcd"},
		{"one at a time", "a*! b*! c* d* e* f g", "acdef"},
		{"a recovered member does not replace a healthy voter", "a b* c* d*", "bcd"},
		{"of four voters the dead one is demoted", "a*! b* c* d*", "bcd"},
		{"first grow, then replace", "a*! b* c* d e f", "abcd"},

		{"an unfit member is better than no voter", "a* b* c?", "abc"},
		{"an unfit member replaces a leaving voter", "a* b* c*- d?", "abd"},
		{"an unfit member replaces a dead voter", "a* b* c*! d?", "abd"},
		{"an unfit member does not replace an unfit voter", "a* b* c*? d?", "abc"},
		{"an unfit member does not replace a healthy voter", "a? b* c* d*", "bcd"},
		{"a healthy member replaces an unfit voter", "a* b* c*? d", "abd"},

		{"a leaving voter is replaced", "a*- b* c* d", "bcd"},
		{"a leaving voter is demoted without a replacement", "a* b* c*-", "ab"},
		{"two remaining members have one voter", "a* b* c-", "a"},
		{"a leaving voter stays if no other can vote", "a*- b!", "a"},
		{"all members leave", "a*- b*- c*-", "abc"},
		{"all live members leave", "a*- b*- c*- d!", "abc"},
		{"a dead voter is demoted before a leaving one", "a* b* c*- d*! e*!", "abcd"},

		{"new voters prefer new zones", "a*/x b/x c/y d/z", "acd"},
		{"a zone without a voter gets one", "a*/x b*/x c*/x d/y e!/y", "abd"},
		{"a zone keeps its voter", "a*/x b*/x c/x d*/y e!/y", "abd"},
		{"a zone keeps its only voter if that is unfit", "a*/x b/x c*/y d*?/z", "acd"},
		{"an unfit voter is replaced within its zone", "a*/x b*/y c*?/z d/z", "abd"},
		{"voters are spread evenly over zones", "a*/x b*/x c*/x d*/y e*/y f/z g/z", "abdef"},
		{"a healthy voter is not replaced within its zone", "a/x b*/x c*/y d*/z", "bcd"},
		{"zones decide which member is promoted", "a*/x b*/y c*!/z d/x e!/x f/z", "abcf"},
		{"zones decide which voter is demoted", "a*/x b*/x c*/y d*/z", "acd"},
	} {
		t.Run(tt.why, func(t *testing.T) {
			members, voters := controllersOf(tt.members)
			want := DesiredControllerMembers(members, func(r fsm.Replica) bool { return voters[r] })
			if got := wantedVoters(want); got != tt.want {
				t.Errorf("%s: voters %s, want %s", tt.members, got, tt.want)
			}
			for i, w := range want {
				if w.Replica != members[i].Replica {
					t.Errorf("%s: the input order is not preserved: %v", tt.members, want)
				}
			}
		})
	}
}

// TestDesiredControllerMembersConverges applies each result while members join, fail, recover and
// leave. With three or more voters a step changes at most one, and the configuration converges
// once the events stop.
func TestDesiredControllerMembersConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		members, voters := controllersOf("a*")
		step := func() bool {
			want := DesiredControllerMembers(members, func(r fsm.Replica) bool { return voters[r] })
			added, dropped := 0, 0
			for _, w := range want {
				switch {
				case w.Voter && !voters[w.Replica]:
					added++
					i := slices.IndexFunc(members, func(m ControllerNode) bool { return m.Replica == w.Replica })
					if !members[i].Alive || members[i].Leaving {
						t.Fatalf("%+v is to become a voter", members[i])
					}
				case !w.Voter && voters[w.Replica]:
					dropped++
				}
			}
			if dropped > 1 || (len(voters) >= 3 && added > 1) || added > 2 || len(want) != len(members) {
				t.Fatalf("%d voters: %d added, %d dropped of %+v: %v", len(voters), added, dropped, members, want)
			}
			clear(voters)
			for _, w := range want {
				if w.Voter {
					voters[w.Replica] = true
				}
			}
			if len(voters) == 0 {
				t.Fatalf("no voters")
			}
			return added+dropped > 0
		}
		for k := range rapid.IntRange(0, 40).Draw(t, "events") {
			i := rapid.IntRange(0, len(members)-1).Draw(t, "who")
			switch rapid.IntRange(0, 5).Draw(t, "event") {
			case 0, 1:
				members = append(members, ControllerNode{
					Replica: rep(fmt.Sprint("n", k)), Joined: fsm.Time(k + 1), Alive: true,
					Zone: rapid.SampledFrom([]string{"", "x", "y"}).Draw(t, "zone"),
				})
			case 2:
				members[i].Alive = !members[i].Alive
			case 3:
				members[i].Unfit = !members[i].Unfit
			case 5:
				members[i].Leaving = true
			case 4:
				if members[i].Leaving && !voters[members[i].Replica] {
					members = slices.Delete(members, i, i+1)
				}
			}
			step()
		}
		steps := 0
		for step() {
			steps++
			if steps > 2*MaxControllerVoters {
				t.Fatalf("no convergence: %+v, voters %v", members, voters)
			}
		}
		checkControllers(t, members, voters)
	})
}

// checkControllers checks a converged configuration against the contract of
// DesiredControllerMembers.
func checkControllers(t *rapid.T, members []ControllerNode, voters map[fsm.Replica]bool) {
	stay, live, fit, bad, gone := 0, 0, 0, 0, 0
	for _, m := range members {
		if !m.Leaving {
			stay++
		}
		if m.Alive && !m.Leaving {
			live++
		}
		if m.Alive && !m.Leaving && !m.Unfit {
			fit++
		}
		// Only a zone that has no healthy member may have an unfit voter, and only one.
		replaceable := slices.ContainsFunc(members, func(o ControllerNode) bool {
			return o != m && o.Zone == m.Zone && o.Alive && !o.Leaving && (!o.Unfit || voters[o.Replica])
		})
		if voters[m.Replica] && (!m.Alive || m.Leaving || (m.Unfit && replaceable)) {
			bad++
		}
		if voters[m.Replica] && (!m.Alive || m.Leaving) {
			gone++
		}
	}
	number := map[int]int{0: 1, 1: 1, 2: 1, 3: 3, 4: 3}[min(stay, 5)]
	if stay >= 5 {
		number = 5
	}
	switch {
	case len(voters)%2 == 0 || (len(voters) > number && fit > number/2):
		t.Fatalf("%d voters of %d members: %+v", len(voters), stay, members)
	case live >= number && (gone > 0 || len(voters) != number):
		t.Fatalf("%d voters, %d of them dead or leaving, with %d living members: %+v %v",
			len(voters), gone, live, members, voters)
	case bad > 0 && fit >= len(voters):
		t.Fatalf("%d bad voters with %d healthy members: %+v %v", bad, fit, members, voters)
	}
}
