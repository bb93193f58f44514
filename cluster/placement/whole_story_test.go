package placement

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller"
)

// missed reports whether the cluster cannot do without a node: a group would lose its
// majority, or too few would be left for all copies.
func (w *whole) missed(id fsm.NodeID) bool {
	live, dead := 0, 0
	for _, m := range w.present() {
		switch {
		case m.ID == id || m.AdminState == controller.Leaving:
		case w.up[m.ID]:
			live++
		default:
			dead++
		}
	}
	return live == 0 || dead > 0 && live < Voters || slices.ContainsFunc(w.groups, func(g *copies) bool {
		return !w.majority(g, id) && (len(g.members) > 1 || g.leader.Node != id)
	})
}

// event is something that happens to a member, or that an operator does.
func (w *whole) event(zones []string) {
	members := w.present()
	m := members[rapid.IntRange(0, len(members)-1).Draw(w.t, "who")]
	what := rapid.SampledFrom([]string{"join", "join", "die", "die", "return", "return", "damage", "leave", "drain", "serve"}).Draw(w.t, "event")
	duty := func(d controller.AdminState) { w.do(&controller.SetAdminState{Now: w.now, Node: m.ID, AdminState: d}) }
	w.note("%s: %s", m.ID, what)
	switch {
	case what == "join" && len(members) < 9:
		w.do(&controller.AddMember{Now: w.now, Token: "j", Member: w.member(rapid.SampledFrom(zones).Draw(w.t, "zone"))})
	case what == "die" && !slices.ContainsFunc(w.groups, func(g *copies) bool { return !w.majority(g, m.ID) }):
		w.up[m.ID] = false
	case what == "return":
		w.up[m.ID] = true
	case what == "damage" && !w.up[m.ID]: // it comes back, without one of its replicas
		g := rapid.SampledFrom(w.groups).Draw(w.t, "partition")
		if r := g.runs[m.ID]; !r.IsZero() {
			g.damaged[m.ID] = r
			delete(g.runs, m.ID)
		}
		w.up[m.ID] = true
	case what == "leave" && w.up[m.ID] == (m.State == controller.Alive) && !w.missed(m.ID):
		duty(controller.Leaving)
	case what == "drain" && m.AdminState == controller.Serving:
		duty(controller.Draining)
	case what == "serve":
		duty(controller.Serving)
	}
}

// TestWholeComesToRest: nodes come, die, return with or without all of their data, leave, and
// are removed, at any moment of a move. No step costs a group its majority; and once that ends,
// the dead staying dead, everything becomes what is wished within a bounded number of copies.
func TestWholeComesToRest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zones := []string{"", "x", "y"}[:rapid.IntRange(1, 3).Draw(t, "zones")]
		w := newWhole(t, rapid.IntRange(1, 24).Draw(t, "partitions"), rapid.IntRange(1, 3).Draw(t, "fill"))
		for range rapid.IntRange(0, 60).Draw(t, "events") {
			w.event(zones)
			for range rapid.IntRange(0, 5).Draw(t, "turns") {
				w.turn()
			}
		}
		w.note("from now on nothing happens")
		made, most := w.made, 2*Voters*len(w.groups)
		end := w.turns + 60 + 20*len(w.groups)
		for quiet := 0; quiet < 8; quiet++ {
			if w.turn() {
				quiet = 0
			}
			if w.made-made > most || w.turns > end {
				w.fail("%d replicas were made, and there is no rest", w.made-made)
			}
		}
		w.mustBeWhole()
	})
}

// mustBeWhole checks that every group has all copies that it can, and that nobody is kept
// who is to leave.
func (w *whole) mustBeWhole() {
	stay, live := 0, 0
	for _, m := range w.present() {
		if m.AdminState != controller.Leaving {
			stay++
			if w.up[m.ID] {
				live++
			}
		}
	}
	if live < min(Voters, stay) || live == 0 {
		return // there is no room for all
	}
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		if !g.as(row) || len(row.Target) != min(Voters, stay) || slices.ContainsFunc(w.look(g), func(m Member) bool { return !m.CaughtUp }) {
			w.fail("partition %d is not whole", i)
		}
	}
	if len(w.present()) != stay {
		w.fail("a node does not leave")
	}
}
