//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// newDefaultSim is newSimOf with hunts that begin small.
func newDefaultSim(t *testing.T, nodes, partitions int) *sim {
	return newSimTuned(t, nodes, partitions, func(_ *simNode, c *cluster.Config) { c.Attach = attachDefault })
}

// addTeams creates the teams from first to before end, through all nodes.
func (s *sim) addTeams(h HuntRef, first, end int) {
	s.t.Helper()
	for i := first; i < end; i++ {
		s.do("create a team", func(ctx context.Context) error {
			_, _, err := s.live(i).CreateTeam(ctx, &game.CreateTeam{
				Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create"},
				Name:     "T",
			})
			return err
		})
	}
}

// caughtUpLeader returns a replica that has applied every acknowledged command of a partition. A new
// leader has done so only once it has committed an entry.
func (s *sim) caughtUpLeader(id fsm.PartitionID) (r *replica.Replica) {
	s.until("a leader commits an entry", func() bool {
		r = s.nodes[s.leads(rpc.GroupOf(id))].node.Replicas.Get(id)
		return r != nil && onlyErr(r.Propose(s.t.Context(), partition.ConsistencyCheck())) == nil
	})
	return r
}

// partitionsWith returns the partitions in which a hunt is installed.
func (s *sim) partitionsWith(h HuntRef) (ids []fsm.PartitionID) {
	for _, row := range s.live(0).Meta.State().Partitions() {
		s.caughtUpLeader(row.ID).View(func(m *partition.Machine) {
			if _, ok := m.Layout(h); ok {
				ids = append(ids, row.ID)
			}
		})
	}
	return ids
}

func (s *sim) homeOf(h HuntRef) fsm.PartitionID {
	st := s.live(0).Meta.State()
	return st.PartitionOf(st.Layout(h).Home)
}

// wantTeams checks the list of teams through every node, and reads each team.
func (s *sim) wantTeams(h HuntRef, want int) {
	s.t.Helper()
	for i := range s.nodes {
		s.do("read the teams", func(ctx context.Context) error {
			list, _, err := s.live(i).Teams(ctx, h, "", 1000, Default)
			if err == nil && len(list) != want {
				return fmt.Errorf("node %d lists %d teams, want %d", i, len(list), want)
			}
			for j := i; j < len(list) && err == nil; j += len(s.nodes) {
				_, _, err = s.live(i).Team(ctx, h, list[j].ID, Default)
			}
			return err
		})
	}
}

// stopPartition crashes two replicas of a partition, and returns their nodes.
func (s *sim) stopPartition(p fsm.PartitionID) (crashed []int) {
	row, _ := s.live(0).Meta.State().Partition(p)
	for _, target := range row.Target[:2] {
		crashed = append(crashed, s.number(target.Replica.Node))
		s.crash(s.number(target.Replica.Node))
	}
	return crashed
}

// hasQuorum reports whether most of a partition's replicas are running.
func (s *sim) hasQuorum(p fsm.PartitionID) bool {
	running := 0
	for _, sn := range s.nodes {
		if sn.node != nil && sn.node.Replicas.Get(p) != nil {
			running++
		}
	}
	return running >= 2
}

// TestSmallHuntNeedsOnlyItsPartition plays, reads, edits and deletes hunts while another partition has no quorum.
func TestSmallHuntNeedsOnlyItsPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newDefaultSim(t, 5, 5)
		defer s.close()
		var hunts []HuntRef
		for i := range 5 {
			s.do("create a hunt", func(ctx context.Context) error {
				doc := fmt.Appendf(nil, `{"id":"h%d","public":true,"clues":[{"id":"a","answers":["yes"]}]}`, i)
				info, _, err := s.live(0).CreateHunt(ctx, doc)
				hunts = append(hunts, info.Ref())
				return err
			})
			time.Sleep(time.Second)
			s.addTeams(hunts[i], 0, 8)
			if got := s.partitionsWith(hunts[i]); !slices.Equal(got, []fsm.PartitionID{fsm.PartitionID(i)}) {
				t.Fatalf("hunt %d is in the partitions %v", i, got)
			}
		}
		time.Sleep(time.Minute) // until all five vote in the controller
		s.stopPartition(0)
		time.Sleep(10 * time.Second)
		unaffected := 0
		for _, h := range hunts {
			if !s.hasQuorum(s.homeOf(h)) {
				continue
			}
			unaffected++
			s.played(h, 8)
			s.wantTeams(h, 8)
			if rows, err := s.live(1).board(t.Context(), h); err != nil || len(rows) != 8 {
				t.Fatalf("the leaderboard has %d rows: %v", len(rows), err)
			}
			s.do("pause", func(ctx context.Context) error {
				return onlyErr(s.live(2).SetHuntState(ctx, h.ID, "paused", ""))
			})
			s.do("delete", func(ctx context.Context) error { return s.live(3).DeleteHunt(ctx, h.ID) })
		}
		if unaffected == 0 {
			t.Fatal("every partition has lost its quorum")
		}
		s.until("the deletions are confirmed", func() bool { return len(s.live(0).Meta.State().Deleted()) == 0 })
	})
}

// board returns the default leaderboard of a public hunt.
func (n *Node) board(ctx context.Context, h HuntRef) ([]standings.RankedRow, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	session, err := n.authorize(ctx, access.Request{Level: permission.Read, Hunt: h.ID})
	if err != nil {
		return nil, err
	}
	page, err := session.game.Standings.Leaderboard(ctx, session.Session, BoardQuery{})
	if err != nil {
		return nil, err
	}
	return page.Rows, nil
}

// TestRegistrationsAcrossSpread registers teams concurrently, repeats each through another node, and joins it.
func TestRegistrationsAcrossSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const total = 2 * fsm.HomeTeams
		s := newDefaultSim(t, 4, 4)
		defer s.close()
		h := s.create(0)
		time.Sleep(time.Second)
		register := func(node, i int) (team *teams.TeamWithToken) {
			s.do("register", func(ctx context.Context) error {
				admin, err := s.live(node).teams(ctx, "")
				if err == nil {
					team, err = admin.game.Teams.Register(ctx, admin.Session, teams.Registration{
						NewTeam: teams.NewTeam{Name: "T"}, Key: fmt.Sprint("key ", i),
					})
				}
				return err
			})
			return team
		}
		var all sync.WaitGroup
		for i := range total {
			all.Go(func() {
				first := register(i, i)
				again := register(i+1, i)
				if !first.New || again.New || again.ID != first.ID || again.JoinCode != first.JoinCode {
					t.Errorf("registered %+v, and then %+v", first, again)
				}
				if id, err := s.live(i+2).TeamByJoinCode(t.Context(), h, first.JoinCode); err != nil || id != first.ID {
					t.Errorf("the code of %s finds %q: %v", first.ID, id, err)
				}
			})
		}
		all.Wait()
		s.wantTeams(h, total)
		if got := s.partitionsWith(h); len(got) != 4 {
			t.Errorf("the hunt is in the partitions %v", got)
		}
	})
}

// TestPauseAcrossSpread pauses a hunt at several moments of its spread. No guess that starts later may count.
func TestPauseAcrossSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newDefaultSim(t, 4, 4)
		defer s.close()
		for _, sn := range s.nodes {
			s.net.slow(sn.name, time.Millisecond)
		}
		for after := time.Duration(0); after < 40*time.Millisecond; after += 5 * time.Millisecond {
			h := s.create(0)
			time.Sleep(time.Second)
			s.addTeams(h, 0, fsm.HomeTeams-1)
			var registrations sync.WaitGroup
			for i := fsm.HomeTeams - 1; i < fsm.HomeTeams+8; i++ {
				registrations.Go(func() { s.addTeams(h, i, i+1) })
			}
			time.Sleep(after)
			s.do("pause", func(ctx context.Context) error {
				return onlyErr(s.live(1).SetHuntState(ctx, h.ID, "paused", ""))
			})
			registrations.Wait()
			for i := fsm.HomeTeams - 4; i < fsm.HomeTeams+8; i++ {
				if _, err := s.submit(i, h, team(i), "a", "yes", "k"); fsm.KindOf(err) != fsm.HuntPaused {
					t.Fatalf("paused after %v: team %d: %v", after, i, err)
				}
			}
			s.do("delete", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, h.ID) })
			if left := s.partitionsWith(h); len(left) > 0 {
				t.Fatalf("the deleted hunt is in the partitions %v", left)
			}
		}
	})
}

// TestSpreadWithoutController spreads a hunt while the catalog cannot record that. The hunt's teams go on, and
// further ones wait for the controller.
func TestSpreadWithoutController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newDefaultSim(t, 3, 3)
		defer s.close()
		h := s.create(fsm.HomeTeams - 1)
		time.Sleep(20 * time.Second)
		for _, sn := range s.nodes {
			sn.node.Meta.Raft().Close()
		}
		s.addTeams(h, fsm.HomeTeams-1, fsm.HomeTeams)
		s.played(h, fsm.HomeTeams)
		s.wantTeams(h, fsm.HomeTeams)
		if !s.live(0).Meta.State().Layout(h).Small {
			t.Fatal("the controller was running")
		}
		s.stopNodes()
		for i := range s.nodes {
			s.start(i)
		}
		s.settle()
		s.addTeams(h, fsm.HomeTeams, fsm.HomeTeams+10)
		s.wantTeams(h, fsm.HomeTeams+10)
	})
}

// TestBackupAcrossSpread restores partitions from before a spread with the catalog from after it, as a backup
// has them that the spread overtakes.
func TestBackupAcrossSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const before = fsm.HomeTeams - 10
		old := newDefaultSim(t, 1, 4)
		defer old.close()
		h := old.create(before)
		old.played(h, before)
		earlier := old.takeArchive()
		old.addTeams(h, before, fsm.HomeTeams+20)
		later := old.takeArchive()
		for want, archive := range map[int][]byte{before: splice(t, earlier, later), fsm.HomeTeams + 20: later} {
			s := old.restored(archive, 1)
			s.wantTeams(h, want)
			s.remembered(h, before)
			s.addTeams(h, before, 2*fsm.HomeTeams)
			s.split(s.homeOf(h))
			s.wantTeams(h, 2*fsm.HomeTeams)
			s.stopNodes()
		}
	})
}

// TestStreamsFollowSpread opens streams of a small hunt, whose partition then splits and which then spreads.
func TestStreamsFollowSpread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const total = fsm.HomeTeams + 16
		s := newDefaultSim(t, 4, 2)
		defer s.close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		h := s.create(1)
		first := record(ctx, t, s.live(3), h, team(0))
		staff := watch(ctx, t, s.live(2), h, &access.Principal{Role: access.RoleAdmin})
		home := s.live(0).Meta.State().Layout(h).Home
		s.do("split", func(ctx context.Context) error {
			return s.live(0).Client.Split(ctx, s.live(0).Client.Locate(home), home)
		})
		s.addTeams(h, 1, total)
		last := record(ctx, t, s.live(3), h, team(total-1))
		time.Sleep(20 * time.Second) // staff get a reset in place of the events during a change of leaders
		s.played(h, total)
		time.Sleep(2 * time.Second)
		for _, r := range []*recorder{first, last} {
			r.update(func() {
				if len(r.entries) != 2 || r.entries[1].Type != "submission" || r.resets > 0 || r.err != nil {
					t.Errorf("a team got %+v and %d resets: %v", r.entries, r.resets, r.err)
				}
			})
		}
		if got := staff.state(); got.submissions != total || got.solves != 10 {
			t.Errorf("the staff got %+v", got)
		}
	})
}
