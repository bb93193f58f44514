package placement

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// required reports whether removing a node would cost a group its majority or leave too few nodes
// for all replicas.
func (w *system) required(id fsm.NodeID) bool {
	live, dead := 0, 0
	for _, m := range w.present() {
		switch {
		case m.ID == id || m.AdminState == table.Leaving:
		case w.up[m.ID]:
			live++
		default:
			dead++
		}
	}
	tooFew := dead > 0 && live < minVoters
	return live == 0 || tooFew || slices.ContainsFunc(w.groups, func(g *groupState) bool {
		return !w.majority(g, id) && (len(g.members) > 1 || g.leader.Node != id)
	})
}

// event applies a random fault or operator action.
func (w *system) event(zones []string) {
	members := w.present()
	m := members[rapid.IntRange(0, len(members)-1).Draw(w.t, "node")]
	what := rapid.SampledFrom([]string{
		"join", "join", "die", "die", "return", "return", "damage", "leave", "drain", "serve",
	}).Draw(w.t, "event")
	setState := func(d table.AdminState) { w.do(&table.SetAdminState{Now: w.now, Node: m.ID, AdminState: d}) }
	w.note("%s: %s", m.ID, what)
	switch {
	case what == "join" && len(members) < 9:
		w.do(&controller.AddMember{
			Now: w.now, Token: "j", Member: w.member(rapid.SampledFrom(zones).Draw(w.t, "zone")),
		})
	case what == "die" && !slices.ContainsFunc(w.groups, func(g *groupState) bool { return !w.majority(g, m.ID) }):
		w.up[m.ID] = false
	case what == "return":
		w.up[m.ID] = true
	case what == "damage" && !w.up[m.ID]: // the node returns without one of its replicas
		g := rapid.SampledFrom(w.groups).Draw(w.t, "partition")
		if r := g.runs[m.ID]; !r.IsZero() {
			g.damaged[m.ID] = r
			delete(g.runs, m.ID)
		}
		w.up[m.ID] = true
	case what == "leave" && w.up[m.ID] == (m.State == table.Alive) && !w.required(m.ID):
		setState(table.Leaving)
	case what == "drain" && m.AdminState == table.Serving:
		setState(table.Draining)
	case what == "serve":
		setState(table.Serving)
	}
}

// TestSystemConverges lets nodes join, fail, return with or without data, and leave, at any point
// of a move. No step may cost a group its majority. Afterwards, with dead nodes staying dead, all
// groups must converge within a bounded number of copies.
func TestSystemConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zones := []string{"", "x", "y"}[:rapid.IntRange(1, 3).Draw(t, "zones")]
		w := newSystem(t, rapid.IntRange(1, 24).Draw(t, "partitions"), rapid.IntRange(1, 3).Draw(t, "fill"))
		for range rapid.IntRange(0, 60).Draw(t, "events") {
			w.event(zones)
			for range rapid.IntRange(0, 5).Draw(t, "turns") {
				w.turn()
			}
		}
		w.note("no more events")
		made, most := w.made, 2*minVoters*len(w.groups)
		end := w.turns + 60 + 20*len(w.groups)
		for quiet := 0; quiet < 8; quiet++ {
			if w.turn() {
				quiet = 0
			}
			if w.made-made > most || w.turns > end {
				w.fail("no convergence after creating %d replicas", w.made-made)
			}
		}
		w.mustBeReplicated()
	})
}

// mustBeReplicated checks that every group is fully replicated and that no leaving node remains.
func (w *system) mustBeReplicated() {
	stay, live := 0, 0
	for _, m := range w.present() {
		if m.AdminState != table.Leaving {
			stay++
			if w.up[m.ID] {
				live++
			}
		}
	}
	if live < min(minVoters, stay) || live == 0 {
		return // too few live nodes
	}
	for i, g := range w.groups {
		row, _ := w.m.State().Partition(fsm.PartitionID(i))
		if !g.matches(row) || len(row.Target) != min(minVoters, stay) ||
			slices.ContainsFunc(w.leaderView(g), func(m Member) bool { return !m.CaughtUp }) {
			w.fail("partition %d is not fully replicated", i)
		}
	}
	if len(w.present()) != stay {
		w.fail("a leaving node remains")
	}
}
