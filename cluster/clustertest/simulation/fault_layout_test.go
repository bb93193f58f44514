//go:build full

package simulation

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Directed scenarios for small hunts, for their spreading, and for the reads that follow a hunt across nodes.

// layoutScenario is a cluster of three nodes with a hunt that began small.
type layoutScenario struct {
	*scenario
	ctx   context.Context
	teams []fsm.TeamID // all that were registered
	// control leads the controller, and lead all partitions. late leads nothing.
	control, lead, late int
}

func runLayoutScenario(t *testing.T, partitions, teams int, script func(t *testing.T, s *layoutScenario)) {
	synctest.Test(t, func(t *testing.T) {
		s := &layoutScenario{scenario: newScenarioOf(t, Config{Nodes: 3, Partitions: partitions}, teams)}
		defer s.Close()
		for i := range teams {
			s.teams = append(s.teams, team(i))
		}
		time.Sleep(20 * time.Second) // let placement converge
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		s.ctx = ctx
		s.control = s.controllerLeader()
		s.lead = (s.control + 1) % 3
		s.late = (s.control + 2) % 3
		s.MoveLeaders(s.lead)
		if !s.isSmall(s.control) {
			t.Fatal("precondition failed: the hunt has spread")
		}
		script(t, s)
	})
}

// isSmall reports whether the hunt is small in the catalog of node i.
func (s *layoutScenario) isSmall(i int) bool { return s.NodeAt(i).Meta.State().Layout(s.hunt).Small }

// holdCatalog keeps the controller's entries from the late node for two seconds.
func (s *layoutScenario) holdCatalog() {
	s.net.hold(s.nodes[s.control].name, s.nodes[s.late].name, true)
	time.AfterFunc(2*time.Second, s.net.repair)
}

func (s *layoutScenario) home() fsm.Slot { return s.NodeAt(s.control).Meta.State().Layout(s.hunt).Home }

// registerAway registers a team through node i. The team's hash is outside of the hunt's home partition.
func (s *layoutScenario) registerAway(i int) {
	s.t.Helper()
	st := s.NodeAt(s.control).Meta.State()
	id := team(len(s.teams))
	for st.PartitionOf(fsm.SlotOf(s.hunt.ID, id)) == st.PartitionOf(s.home()) {
		id += "x"
	}
	s.mustRegister(i, id)
}

func (s *layoutScenario) mustRegister(i int, id fsm.TeamID) {
	s.t.Helper()
	create := &game.CreateTeam{
		Envelope: partition.Envelope{Hunt: s.hunt.ID, Incarnation: s.hunt.Incarnation, Team: id, Key: "create"},
		Name:     "T",
	}
	if _, _, err := s.NodeAt(i).CreateTeam(s.ctx, create); err != nil {
		s.t.Fatalf("register %s through node %d: %v", id, i, err)
	}
	s.teams = append(s.teams, id)
}

// spread registers the team that must spread the hunt.
func (s *layoutScenario) spread() {
	s.t.Helper()
	s.mustRegister(s.lead, team(len(s.teams)))
	s.until("the hunt has spread", func() bool { return !s.isSmall(s.control) && !s.isSmall(s.lead) })
}

// installedLayout returns the hunt's layout on the leader of the first partition.
func (s *layoutScenario) installedLayout() (layout fsm.Layout) {
	s.NodeAt(s.lead).Replicas.Get(0).View(func(m *partition.Machine) { layout, _ = m.Layout(s.hunt) })
	return layout
}

// requireTeams checks that node i lists each team once, and can read it.
func (s *layoutScenario) requireTeams(i int) {
	s.t.Helper()
	list, _, err := s.NodeAt(i).Teams(s.ctx, s.hunt, "", maxPage, Default)
	if err != nil || len(list) != len(s.teams) {
		s.t.Fatalf("node %d lists %d of %d teams: %v", i, len(list), len(s.teams), err)
	}
	for _, team := range s.teams {
		if _, err := s.readTeam(s.ctx, i, team); err != nil {
			s.t.Fatalf("read %s through node %d: %v", team, i, err)
		}
	}
}

// splitOffHome moves the home slot to a new partition.
func (s *layoutScenario) splitOffHome() {
	s.t.Helper()
	row := s.Table()[0]
	s.until("the split is accepted", func() bool { // it is not until the heartbeats show the new leader
		return s.RequestSplit(s.lead, row, s.home()) == nil
	})
}

// requireDelivered waits until a stream has the last submission of its team.
func (s *layoutScenario) requireDelivered(r *recorder, last *view.Submission) {
	s.t.Helper()
	time.Sleep(5 * time.Second)
	r.update(func() {
		if r.err != nil || r.resets > 0 || !slices.ContainsFunc(r.entries, func(e view.Entry) bool {
			return e.At == last.At
		}) {
			s.t.Errorf("the stream lacks the submission at %v: %+v, %d resets, %v", last.At, r.entries, r.resets, r.err)
		}
	})
}

// TestListBehindTheSpread lists the teams through a node on which the hunt is still small, after one has been
// created outside of the home partition.
func TestListBehindTheSpread(t *testing.T) {
	runLayoutScenario(t, 2, fsm.HomeTeams-1, func(t *testing.T, s *layoutScenario) {
		s.holdCatalog()
		s.spread()
		s.registerAway(s.lead)
		if !s.isSmall(s.late) {
			t.Fatal("precondition failed: the catalog is not behind")
		}
		s.requireTeams(s.late)
	})
}

// TestCreateBehindTheSpread registers a team through a node on which the hunt is still small. The home
// partition must reject it, because no other node would look for it there.
func TestCreateBehindTheSpread(t *testing.T) {
	runLayoutScenario(t, 2, fsm.HomeTeams-1, func(t *testing.T, s *layoutScenario) {
		s.holdCatalog()
		s.spread()
		if !s.isSmall(s.late) {
			t.Fatal("precondition failed: the catalog is not behind")
		}
		s.registerAway(s.late)
		s.requireTeams(s.lead)
	})
}

// TestReadBehindTheCreation reads the teams of a small hunt through a node whose catalog lacks the hunt, as
// that of a restarted node does until it has reapplied its log.
func TestReadBehindTheCreation(t *testing.T) {
	runLayoutScenario(t, 2, 1, func(t *testing.T, s *layoutScenario) {
		s.holdCatalog()
		info, _, err := s.NodeAt(s.control).CreateHunt(s.ctx, []byte(`{"id": "later", "clues": []}`))
		if err != nil {
			t.Fatal(err)
		}
		s.hunt = info.Ref()
		s.teams = nil
		s.registerAway(s.lead)
		if !s.NodeAt(s.late).Meta.State().Predates(s.hunt.Incarnation) {
			t.Fatal("precondition failed: the catalog is not behind")
		}
		if _, err := s.readTeam(s.ctx, s.late, s.teams[0]); err != nil {
			t.Error(err)
		}
	})
}

// TestSplitKeepsPinnedTeams moves the home slot to a child, before and after the hunt has spread.
func TestSplitKeepsPinnedTeams(t *testing.T) {
	for _, when := range []string{"before", "after"} {
		t.Run(when, func(t *testing.T) {
			runLayoutScenario(t, 1, fsm.HomeTeams-1, func(t *testing.T, s *layoutScenario) {
				inParent := func(id fsm.TeamID) bool { return fsm.SlotOf(s.hunt.ID, id) < s.home() }
				if !slices.ContainsFunc(s.teams, inParent) {
					t.Fatal("precondition failed: all hashes belong to the child")
				}
				if when == "after" {
					s.spread()
					s.until("the partition has the final layout", func() bool { return !s.installedLayout().Small })
				}
				s.splitOffHome()
				s.requireTeams(s.late)
				if when == "before" {
					s.spread()
				}
				s.registerAway(s.late)
				s.requireTeams(s.late)
			})
		})
	}
}

// TestLayoutOutlivesRestarts restores all replicas from snapshots, before and after the hunt has spread.
func TestLayoutOutlivesRestarts(t *testing.T) {
	runLayoutScenario(t, 2, fsm.HomeTeams-1, func(_ *testing.T, s *layoutScenario) {
		s.restartFromSnapshots()
		s.spread()
		s.registerAway(s.late)
		s.restartFromSnapshots()
	})
}

func (s *layoutScenario) restartFromSnapshots() {
	time.Sleep(time.Second) // the followers catch up
	for _, row := range s.Table() {
		for i := range s.nodes {
			s.Snapshot(i, row.ID)
		}
	}
	s.Kill(s.Running(), false)
	for i := range s.nodes {
		if !s.Start(i) {
			s.t.Fatalf("node %d did not start from its snapshots", i)
		}
	}
	s.settle()
	s.requireTeams(s.late)
}

// TestBoardAgeAcrossNodes reads a board that is old when it leaves the aggregator. The reading node must not
// keep it for another second.
func TestBoardAgeAcrossNodes(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		listed := func(i int) int {
			public, err := s.NodeAt(i).authorize(s.ctx, access.Request{Level: permission.Read, Hunt: s.hunt.ID})
			if err != nil {
				t.Fatal(err)
			}
			page, err := public.game.Standings.Leaderboard(s.ctx, public.Session, BoardQuery{})
			if err != nil {
				t.Fatal(err)
			}
			return len(page.Rows)
		}

		listed(s.control)
		s.mustSubmit(s.lead, "yes", "k")
		time.Sleep(800 * time.Millisecond)
		if listed(s.late) != 0 {
			t.Fatal("precondition failed: the aggregator did not reuse its result")
		}
		time.Sleep(201 * time.Millisecond)
		if listed(s.late) != 1 {
			t.Error("a default board lacks a solve that is more than a second old")
		}
	})
}

// TestStreamGapOnFailover writes while a stream's node has no session, because it cannot reach the new leader.
func TestStreamGapOnFailover(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		r := record(s.ctx, t, s.NodeAt(s.late), s.hunt, s.teams[0])
		time.Sleep(time.Second)
		s.net.hold(s.nodes[s.late].name, s.nodes[s.control].name, true)
		s.MoveLeaders(s.control)
		missed := s.mustSubmit(s.control, "wrong one", "k")
		s.net.repair()
		s.requireDelivered(r, missed)
	})
}

// TestStreamGapOnMove writes to the child of a split before a stream's node has the new table.
func TestStreamGapOnMove(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		r := record(s.ctx, t, s.NodeAt(s.late), s.hunt, s.teams[0])
		time.Sleep(time.Second)
		s.holdCatalog()
		s.splitOffHome()
		missed := s.mustSubmit(s.lead, "wrong one", "k")
		if len(s.NodeAt(s.late).Meta.State().Partitions()) != 1 {
			t.Fatal("precondition failed: the table is not behind")
		}
		s.requireDelivered(r, missed)
	})
}
