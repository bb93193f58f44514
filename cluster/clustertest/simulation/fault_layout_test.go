//go:build full

package simulation

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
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
		size := faultSize{
			nodes: 3, partitions: partitions, reassign: cluster.DefaultReassignAfter,
			play: clustertest.Workload{Clients: teams, PerTeam: 1, Rounds: 1, Layout: clustertest.Small},
		}
		w := newFaultWorldOf(t, size, rand.New(rand.NewPCG(1, 1)))
		defer w.close()
		time.Sleep(20 * time.Second) // let placement converge
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		s := &layoutScenario{scenario: &scenario{faultWorld: w}, ctx: ctx, teams: size.play.InitialTeams()}
		s.control = s.controllerLeader()
		s.lead = (s.control + 1) % 3
		s.late = (s.control + 2) % 3
		s.moveAll(s.lead)
		if !s.isSmall(s.control) {
			t.Fatal("precondition failed: the hunt has spread")
		}
		script(t, s)
	})
}

// moveAll transfers the leadership of all partitions to a node.
func (s *layoutScenario) moveAll(to int) {
	for _, row := range s.table() {
		s.group = s.replicasOf(row.ID)
		s.move(to)
	}
}

func (s *layoutScenario) replicasOf(p fsm.PartitionID) func(int) *raftgroup.Group {
	return func(i int) *raftgroup.Group { return s.nodeAt(i).Replicas.Group(rpc.GroupOf(p)) }
}

// holdCatalog keeps the controller's entries from the late node for two seconds.
func (s *layoutScenario) holdCatalog() {
	s.net.hold(s.nodes[s.control].name, s.nodes[s.late].name, true)
	time.AfterFunc(2*time.Second, s.net.repair)
}

func (s *layoutScenario) home() fsm.Slot { return s.nodeAt(s.control).Meta.State().Layout(s.hunt).Home }

// registerAway registers a team through node i, whose hash is not in the home partition.
func (s *layoutScenario) registerAway(i int) {
	s.t.Helper()
	st := s.nodeAt(s.control).Meta.State()
	team := clustertest.TeamID(len(s.teams))
	for st.PartitionOf(fsm.SlotOf(s.hunt.ID, team)) == st.PartitionOf(s.home()) {
		team += "x"
	}
	s.mustRegister(i, team)
}

func (s *layoutScenario) mustRegister(i int, team fsm.TeamID) {
	s.t.Helper()
	if _, err := s.Register(s.ctx, i, team); err != nil {
		s.t.Fatalf("register %s through node %d: %v", team, i, err)
	}
	s.teams = append(s.teams, team)
}

// spread registers the team that must spread the hunt.
func (s *layoutScenario) spread() {
	s.t.Helper()
	s.mustRegister(s.lead, clustertest.TeamID(len(s.teams)))
	s.until("the hunt has spread", func() bool { return !s.isSmall(s.control) && !s.isSmall(s.lead) })
}

// installedLayout returns the hunt's layout on the leader of the first partition.
func (s *layoutScenario) installedLayout() (layout fsm.Layout) {
	s.nodeAt(s.lead).Replicas.Get(0).View(func(m *partition.Machine) { layout, _ = m.Layout(s.hunt) })
	return layout
}

// requireTeams checks that node i lists each team once, and can read it.
func (s *layoutScenario) requireTeams(i int) {
	s.t.Helper()
	list, _, err := s.nodeAt(i).Teams(s.ctx, s.hunt, "", maxPage, Default)
	if err != nil || len(list) != len(s.teams) {
		s.t.Fatalf("node %d lists %d of %d teams: %v", i, len(list), len(s.teams), err)
	}
	for _, team := range s.teams {
		if _, err := s.Team(s.ctx, i, team); err != nil {
			s.t.Fatalf("read %s through node %d: %v", team, i, err)
		}
	}
}

// splitOffHome moves the home slot to a new partition.
func (s *layoutScenario) splitOffHome() {
	s.t.Helper()
	row := s.table()[0]
	s.until("the split is accepted", func() bool { // it is not until the heartbeats show the new leader
		return s.requestSplit(s.lead, row, s.home()) == nil
	})
}

// requireDelivered waits until a stream has the last submission of its team.
func (s *layoutScenario) requireDelivered(r *recorder, last clustertest.Result) {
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
// that of a restarted node does until it has replayed its log.
func TestReadBehindTheCreation(t *testing.T) {
	runLayoutScenario(t, 2, 1, func(t *testing.T, s *layoutScenario) {
		s.holdCatalog()
		info, _, err := s.nodeAt(s.control).CreateHunt(s.ctx, []byte(`{"id": "later", "clues": []}`))
		if err != nil {
			t.Fatal(err)
		}
		s.hunt = info.Ref()
		s.teams = nil
		s.registerAway(s.lead)
		if !s.nodeAt(s.late).Meta.State().Predates(s.hunt.Incarnation) {
			t.Fatal("precondition failed: the catalog is not behind")
		}
		if _, err := s.Team(s.ctx, s.late, s.teams[0]); err != nil {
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
	for _, row := range s.table() {
		for i := range s.nodes {
			g := s.replicasOf(row.ID)(i)
			applied := g.Applied()
			s.until("a snapshot is taken", func() bool {
				_ = g.Snapshot() // fails if there is nothing new
				return g.LastSnapshot() != nil && g.LastSnapshot().Index >= applied
			})
		}
	}
	s.die(s.rng, s.running(), false)
	for i := range s.nodes {
		if !s.start(i) {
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
			rows, err := s.DefaultBoard(s.ctx, i)
			if err != nil {
				t.Fatal(err)
			}
			return len(rows)
		}
		listed(s.control)
		s.mustSubmit(s.lead, "the right one", "k")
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
		r := record(s.ctx, t, s.nodeAt(s.late), s.hunt, s.teams[0])
		time.Sleep(time.Second)
		s.net.hold(s.nodes[s.late].name, s.nodes[s.control].name, true)
		s.moveAll(s.control)
		missed := s.mustSubmit(s.control, "wrong one", "k")
		s.net.repair()
		s.requireDelivered(r, missed)
	})
}

// TestStreamGapOnMove writes to the child of a split before a stream's node has the new table.
func TestStreamGapOnMove(t *testing.T) {
	runLayoutScenario(t, 1, 1, func(t *testing.T, s *layoutScenario) {
		r := record(s.ctx, t, s.nodeAt(s.late), s.hunt, s.teams[0])
		time.Sleep(time.Second)
		s.holdCatalog()
		s.splitOffHome()
		missed := s.mustSubmit(s.lead, "wrong one", "k")
		if len(s.nodeAt(s.late).Meta.State().Partitions()) != 1 {
			t.Fatal("precondition failed: the table is not behind")
		}
		s.requireDelivered(r, missed)
	})
}
