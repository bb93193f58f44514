//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// Directed faults during a split. Each runs under the workload and the checkers of the random seeds.

const (
	halfway    = fsm.Slots / 2
	splitTeams = 6
)

// splitRun is a cluster whose only partition is about to be split in the middle.
type splitRun struct {
	*faultWorld
	leader       int
	followers    []int
	outsiders    []int      // have no replica of the partition
	lower, upper fsm.TeamID // a team of each half
	second       HuntRef    // a hunt that the workload does not use, if the script has created one
}

// runSplit runs script, heals all faults, and requires that the split has completed.
func runSplit(t *testing.T, nodes int, script func(t *testing.T, s *splitRun)) {
	t.Helper()
	size := faultSize{
		seed: rand.Uint64() >> 32, nodes: nodes, most: nodes, partitions: 1, look: 200 * time.Millisecond,
		reassign: 20 * time.Second, trailing: shortTrailing,
	}
	size.play = clustertest.Workload{
		Seed: size.seed, Clients: splitTeams, PerTeam: 1, Rounds: 1, Round: time.Minute, Pause: 500 * time.Millisecond,
		Timeout: 8 * time.Second, Editors: 1, Edits: time.Second, TablePoll: time.Second,
		BoardPoll: 500 * time.Millisecond,
	}
	size.script = func(w *faultWorld) {
		time.Sleep(6 * time.Second) // the teams score, and the controller's voters are promoted
		s := newSplitRun(w)
		script(w.t, s)
		for i, sn := range w.nodes {
			sn.onDisk.Store(nil)
			w.revive(i)
		}
		w.net.repair()
		s.awaitFinished()
	}
	runFaults(t, size)
}

func newSplitRun(w *faultWorld) *splitRun {
	s := &splitRun{faultWorld: w, leader: w.leaderOf(rpc.GroupOf(0))}
	for i := range w.nodes {
		if w.nodeAt(i).Replicas.Get(0) == nil {
			s.outsiders = append(s.outsiders, i)
		} else if i != s.leader {
			s.followers = append(s.followers, i)
		}
	}
	for i := range splitTeams {
		if team := clustertest.TeamID(i); fsm.SlotOf(clustertest.HuntID, team) < halfway {
			s.lower = team
		} else {
			s.upper = team
		}
	}
	if s.leader < 0 || len(s.followers) != 2 || s.lower == "" || s.upper == "" {
		w.t.Fatalf("precondition failed: %+v", *s)
	}
	return s
}

// leaderOf returns a node that leads a group, or -1.
func (w *faultWorld) leaderOf(group uint32) int {
	for _, i := range w.running() {
		if n := w.nodeAt(i); n != nil {
			if g := n.Replicas.Group(group); g != nil && g.Leads() {
				return i
			}
		}
	}
	return -1
}

func (s *splitRun) voters() []int { return append([]int{s.leader}, s.followers...) }

// request sends the split through node i. Only a fault may keep it from being confirmed.
func (s *splitRun) request(i int) {
	if err := s.requestSplit(i, s.table()[0], halfway); err != nil && fsm.KindOf(err) != fsm.OutcomeUnknown {
		s.t.Errorf("the split returned %v", err)
	}
}

func (s *splitRun) awaitFinished() {
	s.t.Helper()
	s.until("the split has finished", func() bool { return len(s.table()) == 2 && s.unfinishedSplit() == "" })
}

// blockSeeding fills the disks of nodes for the child's snapshots, until the returned function is called.
func (s *splitRun) blockSeeding(nodes ...int) (unblock func()) {
	full := func(path string, allocates bool) error {
		if allocates && strings.Contains(path, "p0001") {
			return syscall.ENOSPC
		}
		return nil
	}
	for _, i := range nodes {
		s.nodes[i].onDisk.Store(&full)
	}
	return func() {
		for _, i := range nodes {
			s.nodes[i].onDisk.Store(nil)
		}
	}
}

// splitParties choose the nodes to crash. The requester is the first outsider.
var splitParties = []struct {
	name   string
	choose func(s *splitRun) []int
}{
	{"the parent's leader", func(s *splitRun) []int { return []int{s.leader} }},
	{"a follower", func(s *splitRun) []int { return s.followers[:1] }},
	{"the child's leader", func(s *splitRun) []int {
		if i := s.leaderOf(rpc.GroupOf(1)); i >= 0 {
			return []int{i}
		}
		return s.followers[1:]
	}},
	{"the controller's leader", func(s *splitRun) []int { return []int{max(0, s.leaderOf(rpc.ControllerGroup))} }},
	{"the requester", func(s *splitRun) []int { return s.outsiders[:1] }},
	{"all nodes", func(s *splitRun) []int { return s.running() }},
}

// TestCrashAtEverySplitStep crashes each party after each step of a split. The party restarts after a
// crash, after a power cut or with an empty disk, or it never returns. The long form covers all four; the short
// form one for every second pair of a step and a party.
func TestCrashAtEverySplitStep(t *testing.T) {
	for n, step := range splitSteps {
		for m, party := range splitParties {
			fates := []string{"crash", "power cut", "empty disk", "permanent"}
			if party.name == "all nodes" {
				fates = fates[:2]
			}
			if os.Getenv("CAIRN_LONG") != "1" {
				if (n+m)%2 == 1 {
					continue
				}
				fates = fates[(n+m)/2%len(fates):][:1]
			}
			for _, fate := range fates {
				t.Run(fmt.Sprintf("%s/%s/%s", step, party.name, fate), func(t *testing.T) {
					runSplit(t, 5, func(_ *testing.T, s *splitRun) {
						if party.name == "the child's leader" { // which otherwise is the parent's
							s.blockSeeding(s.leader)
						}
						s.crashAfter(step, fate, party.choose)
					})
				})
			}
		}
	}
}

func (s *splitRun) crashAfter(step splitStep, fate string, choose func(*splitRun) []int) {
	var ids []fsm.NodeID
	for i := range s.nodes {
		ids = append(ids, s.nodeAt(i).ID())
	}
	var requester sync.WaitGroup
	defer requester.Wait()
	begin := func() { requester.Go(func() { s.request(s.outsiders[0]) }) }
	victims := s.crashAtStep(step, fate != "crash", time.Minute, begin, func(*simNode) []int { return choose(s) })
	if victims == nil {
		s.t.Fatalf("precondition failed: the step %q was not logged", step)
	}
	s.nodes[s.leader].onDisk.Store(nil)
	sn := s.nodes[victims[0]]
	if fate == "empty disk" {
		sn.data, sn.replaced = sn.data+".new", true
	}
	if fate != "permanent" {
		time.Sleep(3 * time.Second)
		for _, i := range victims {
			s.revive(i)
		}
		return
	}
	s.nodes[victims[0]].left.Store(true) // so that it is not restarted
	s.awaitFinished()
	s.until("the lost node is decommissioned", func() bool {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()
		return s.live(0).Admin().Leave(ctx, noAct, ids[victims[0]]) == nil
	})
}

// TestSeedingFailsAtEveryOperation stops seeding at each of its disk operations in turn, on all nodes
// alike. They either lose power there, or lack space for a while.
func TestSeedingFailsAtEveryOperation(t *testing.T) {
	for fault, least := range map[string]int32{"power cut": 12, "full disk": 5} {
		for at, reached := int32(1), true; reached && !t.Failed(); at++ {
			reached = false
			t.Run(fmt.Sprintf("%s/%d", fault, at), func(t *testing.T) {
				runSplit(t, 3, func(t *testing.T, s *splitRun) {
					if reached = s.failSeeding(at, fault == "power cut"); !reached && at <= least {
						t.Errorf("precondition failed: seeding has only %d operations", at-1)
					}
				})
			})
		}
	}
}

// failSeeding injects the fault at an operation, and reports whether seeding has that many.
func (s *splitRun) failSeeding(at int32, power bool) bool {
	s.blockSeeding(s.voters()...)
	s.request(s.leader)
	time.Sleep(time.Second) // from now on, each node can seed without the others
	var reached atomic.Bool
	for i, sn := range s.nodes {
		var ops atomic.Int32
		fail := func(path string, allocates bool) error {
			name, _ := filepath.Rel(sn.data, path)
			registry := name == "." || strings.HasPrefix(name, "replicas")
			seeding := strings.Contains(name, "p0001") ||
				ops.Load() > 0 && (name == "snapshots" || strings.HasPrefix(name, "files") || registry)
			// A failure to sync, or to write the registry, ends the process.
			if !seeding || !power && (!allocates || registry) || ops.Add(1) < at {
				return nil
			}
			reached.Store(true)
			if !power {
				return syscall.ENOSPC
			}
			sn.onDisk.Store(nil)
			s.mu.Lock()
			defer s.mu.Unlock()
			s.sever([]int{i}, true)
			return nil
		}
		sn.onDisk.Store(&fail)
	}
	time.Sleep(2 * cluster.SyncInterval)
	if power {
		s.die(s.rng, s.running(), true)
	}
	return reached.Load()
}

// TestSplitAwaitsAMajority checks that the parent keeps the child's state, also across snapshots and
// restarts, for as long as only a minority can be seeded.
func TestSplitAwaitsAMajority(t *testing.T) {
	runSplit(t, 3, func(t *testing.T, s *splitRun) {
		unblock := s.blockSeeding(s.followers...)
		s.request(s.leader)
		time.Sleep(10 * time.Second)
		s.snapshotParent(s.voters()...)
		s.die(s.rng, s.running(), true)
		for _, i := range s.followers {
			s.revive(i)
		}
		unblock()
		s.awaitFinished() // without the only node that was seeded
	})
}

// TestLateVoterKeepsItsName fails a voter's writes until after the split. It must stay in the target
// under its name, so that it can start empty and complete the quorum when another voter fails.
func TestLateVoterKeepsItsName(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		unblock := s.blockSeeding(s.leader)
		s.request(s.leader)
		before := s.table()[1].Target
		s.awaitFinished()
		time.Sleep(5 * cluster.SyncInterval) // its attempts to start empty fail too
		if now := s.table()[1].Target; !slices.Equal(now, before) {
			t.Fatalf("the child's target changed from %v to %v", before, now)
		}
		s.die(s.rng, []int{s.leaderOf(rpc.GroupOf(1))}, true)
		unblock()
		s.until("the child has a leader", func() bool { return s.leaderOf(rpc.GroupOf(1)) >= 0 })
	})
}

func (s *splitRun) snapshotParent(nodes ...int) {
	for _, i := range nodes {
		g := s.nodeAt(i).Replicas.Group(rpc.GroupOf(0))
		applied := g.Applied()
		s.until("the parent has a snapshot", func() bool {
			_ = g.Snapshot() // fails if there is nothing new
			return g.LastSnapshot() != nil && g.LastSnapshot().Index >= applied
		})
	}
}

// TestSeedingAwaitsTheParent restarts the nodes before any is seeded, such that they know the new
// table before their parents have replayed the split.
func TestSeedingAwaitsTheParent(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		unblock := s.blockSeeding(s.voters()...)
		s.request(s.leader)
		s.die(s.rng, s.voters(), false)
		unblock()
		for _, i := range s.voters() { // the controller has a quorum, and the parent has none
			s.revive(i)
			s.until("the node has a current table", s.nodeAt(i).Meta.Synced)
			time.Sleep(2 * time.Second)
			s.die(s.rng, []int{i}, false)
		}
	})
}

// TestFollowerMissesTheSplit checks a follower that receives the parent as a snapshot: during the split,
// when the child needs it for a majority, and afterward.
func TestFollowerMissesTheSplit(t *testing.T) {
	for _, when := range []string{"during", "after"} {
		t.Run(when, func(t *testing.T) {
			runSplit(t, 3, func(t *testing.T, s *splitRun) {
				late, other := s.followers[0], s.followers[1]
				if late == s.leaderOf(rpc.ControllerGroup) {
					late, other = other, late
				}
				if when == "during" {
					s.blockSeeding(other)
				}
				s.die(s.rng, []int{late}, true)
				s.request(s.leader)
				if when == "after" {
					s.awaitFinished()
				}
				s.compactParent(s.leader, other)
				var installed atomic.Bool
				watch := func(sn *simNode, message string) {
					if sn == s.nodes[late] && strings.Contains(message, "remote snapshot") {
						installed.Store(true)
					}
				}
				s.onLog.Store(&watch)
				s.revive(late)
				s.awaitFinished()
				s.until("the follower has the child", func() bool { return s.nodeAt(late).Replicas.Get(1) != nil })
				if !installed.Load() {
					t.Error("precondition failed: the follower received no snapshot")
				}
			})
		})
	}
}

// compactParent removes all current entries from the parent's log on some nodes.
func (s *splitRun) compactParent(nodes ...int) {
	for range 2 * shortTrailing {
		if err := s.nodeAt(s.leader).Replicas.Get(0).Queue().Read(s.t.Context()); err != nil {
			s.t.Fatalf("precondition failed: %v", err)
		}
	}
	time.Sleep(time.Second) // the followers apply them
	s.snapshotParent(nodes...)
}

// TestSplitWithoutController removes the controller's quorum between steps 1 and 2. The parent's
// remaining teams play on, and no request sees the others as missing.
func TestSplitWithoutController(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		begin := func() { s.request(s.leader) }
		s.crashAtStep(splitSteps[0], false, time.Minute, begin, func(*simNode) []int {
			return slices.Concat(s.outsiders, s.followers[:1])
		})
		if len(s.table()) != 1 || s.unfinishedSplit() == "" {
			t.Fatal("precondition failed: the split has not stopped between steps 1 and 2")
		}
		for team, want := range map[fsm.TeamID]clustertest.Outcome{
			s.lower: clustertest.OK, s.upper: clustertest.NotApplied,
		} {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			_, err := s.Team(ctx, s.followers[1], team)
			if got, _ := clustertest.OutcomeOf(err); got != want {
				t.Errorf("a read of %s returned %v, want %s", team, err, want)
			}
			cancel()
		}
	})
}

// TestVotersStayDuringSplit reassigns a majority of the parent's replicas while the child cannot be
// seeded. Only their nodes can seed it.
func TestVotersStayDuringSplit(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		s.blockSeeding(s.voters()...)
		s.request(s.leader)
		n := s.nodeAt(s.leader)
		change := controller.TargetChange{Epoch: s.table()[0].Epoch, Preferred: n.ID()}
		for _, i := range append(s.outsiders, s.leader) {
			change.Target = append(change.Target, controller.DesiredReplica{Node: s.nodeAt(i).ID(), Voter: true})
		}
		_, err := n.Meta.Propose(t.Context(), &controller.SetTargets{Changes: []controller.TargetChange{change}})
		if err != nil {
			t.Fatalf("precondition failed: %v", err)
		}
		time.Sleep(15 * time.Second)
	})
}

// TestRequestsBeforePublication sends requests by the old table to a parent that has given up its
// upper slots. Each must wait for the child.
func TestRequestsBeforePublication(t *testing.T) {
	for name, check := range map[string]func(*splitRun, context.Context) error{
		"write": (*splitRun).checkWrite,
		"read": func(s *splitRun, ctx context.Context) error {
			_, err := s.Team(ctx, s.leader, s.upper)
			return err
		},
		"scatter": func(s *splitRun, ctx context.Context) error {
			teams, _, err := s.nodeAt(s.leader).Teams(ctx, s.hunt, "", 100, Default)
			if err == nil && len(teams) != splitTeams {
				return fmt.Errorf("%d teams are listed, want %d", len(teams), splitTeams)
			}
			return err
		},
		"retry": func(s *splitRun, _ context.Context) error {
			s.remembered(s.second, splitTeams)
			return nil
		},
		"broadcast": (*splitRun).checkBroadcast,
	} {
		t.Run(name, func(t *testing.T) {
			runSplit(t, 3, func(t *testing.T, s *splitRun) {
				s.second = s.create(splitTeams)
				s.played(s.second, splitTeams)
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				res, err := s.nodeAt(s.leader).Replicas.Get(0).Propose(ctx,
					partition.Split(1, s.table()[0].Range, halfway))
				if err != nil || res.Err != nil || len(s.table()) != 1 {
					t.Fatalf("precondition failed: %v, %v", err, res.Err)
				}
				if err := check(s, ctx); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// checkWrite creates a team in the upper slots, and reads it.
func (s *splitRun) checkWrite(ctx context.Context) error {
	id := clustertest.TeamID(splitTeams)
	for fsm.SlotOf(s.hunt.ID, id) < halfway {
		id += "x"
	}
	create := &game.CreateTeam{
		Envelope: partition.Envelope{Hunt: s.hunt.ID, Incarnation: s.hunt.Incarnation, Team: id, Key: "create"},
		Name:     "T",
	}
	if _, _, err := s.nodeAt(s.leader).CreateTeam(ctx, create); err != nil {
		return err
	}
	_, err := s.Team(ctx, s.leader, id)
	return err
}

// checkBroadcast pauses a hunt, which must be in effect on the child's leader when the call returns.
func (s *splitRun) checkBroadcast(ctx context.Context) error {
	info, err := s.nodeAt(s.leader).SetHuntState(ctx, s.second.ID, "paused", "the weather")
	if err != nil {
		return err
	}
	var installed partition.Installed
	if i := s.leaderOf(rpc.GroupOf(1)); i >= 0 {
		s.nodeAt(i).Replicas.Get(1).View(func(m *partition.Machine) { installed, _ = m.Installed(info.ID) })
	}
	if installed.Version != info.Version {
		return fmt.Errorf("version %d of a hunt was acknowledged, but the child has version %d",
			info.Version, installed.Version)
	}
	return nil
}
