//go:build full

package simulated

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest/simulation"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

// Directed faults during a split. Each test runs under the workload and the checkers of the random seeds. The partition
// that splits is the parent, and has the id 0. The new partition is the child, and has the id 1. Seeding is the step in
// which each of the parent's nodes writes the child's first snapshot.

const (
	halfway    = fsm.Slots / 2
	splitTeams = 6
)

// splitRun is a cluster whose only partition is about to be split in the middle.
type splitRun struct {
	*rig
	leader       int
	followers    []int
	outsiders    []int      // the nodes without a replica of the partition
	lower, upper fsm.TeamID // a team of each half
}

// runSplit runs script, heals all faults, and requires that the split has completed.
func runSplit(t *testing.T, nodes int, script func(t *testing.T, s *splitRun)) {
	t.Helper()
	p := plan{seed: rand.Uint64() >> 32, checkInterval: 200 * time.Millisecond}
	p.cluster = simulation.Config{Nodes: nodes, Partitions: 1, ReassignAfter: 20 * time.Second, FrequentSnapshots: true}
	p.workload = jepsen.Workload{
		Seed:      p.seed,
		Clients:   splitTeams,
		PerTeam:   1,
		Rounds:    1,
		Round:     time.Minute,
		Pause:     500 * time.Millisecond,
		Timeout:   callTimeout,
		Editors:   1,
		Edits:     time.Second,
		TablePoll: time.Second,
		BoardPoll: 500 * time.Millisecond,
	}

	p.script = func(r *rig) {
		time.Sleep(6 * time.Second) // the teams score, and the controller's voters are promoted
		s := newSplitRun(r)
		script(r.t, s)

		for i := range nodes {
			r.WatchDisk(i, nil)
			r.Revive(i)
		}
		r.RepairNetwork()
		s.awaitFinished()
	}
	runPlan(t, p)
}

func newSplitRun(r *rig) *splitRun {
	s := &splitRun{rig: r, leader: r.LeaderOf(0)}
	for i := range r.Nodes() {
		if r.Replica(i, 0) == nil {
			s.outsiders = append(s.outsiders, i)
		} else if i != s.leader {
			s.followers = append(s.followers, i)
		}
	}
	for i := range splitTeams {
		if team := jepsen.TeamID(i); fsm.SlotOf(jepsen.HuntID, team) < halfway {
			s.lower = team
		} else {
			s.upper = team
		}
	}
	if s.leader < 0 || len(s.followers) != 2 || s.lower == "" || s.upper == "" {
		r.t.Fatalf("precondition failed: %+v", *s)
	}
	return s
}

func (s *splitRun) voters() []int { return append([]int{s.leader}, s.followers...) }

// request sends the split through node i. The request may have an unknown outcome, because of a fault, but must not
// be rejected.
func (s *splitRun) request(i int) {
	if err := s.RequestSplit(i, s.Table()[0], halfway); err != nil && fsm.KindOf(err) != fsm.OutcomeUnknown {
		s.t.Errorf("the split returned %v", err)
	}
}

func (s *splitRun) awaitFinished() {
	s.t.Helper()
	s.Await("the split has finished", func() bool { return len(s.Table()) == 2 && s.UnfinishedSplit() == "" })
}

// blockSeeding makes the disks of some nodes full for the child's files, until the returned function is called.
func (s *splitRun) blockSeeding(nodes ...int) (unblock func()) {
	full := func(path string, allocates bool) error {
		if allocates && strings.Contains(path, "p0001") {
			return syscall.ENOSPC
		}
		return nil
	}
	for _, i := range nodes {
		s.WatchDisk(i, full)
	}
	return func() {
		for _, i := range nodes {
			s.WatchDisk(i, nil)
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
		if i := s.LeaderOf(1); i >= 0 {
			return []int{i}
		}
		return s.followers[1:]
	}},
	{"the controller's leader", func(s *splitRun) []int { return []int{max(0, s.LeaderOfController())} }},
	{"the requester", func(s *splitRun) []int { return s.outsiders[:1] }},
	{"all nodes", func(s *splitRun) []int { return s.Running() }},
}

// TestCrashAtEverySplitStep crashes each party after each step of a split. The party then has one of four fates: it
// restarts after a crash, after a power cut or with an empty disk, or it never returns. The long form runs every
// combination. The short form runs a random third of the pairs of a step and a party, with one fate each. That third
// has every step, every party and every fate.
func TestCrashAtEverySplitStep(t *testing.T) {
	third, runs := rand.IntN(3), 0
	for n, step := range simulation.SplitSteps {
		for m, party := range splitParties {
			fates := []string{"crash", "power cut", "empty disk", "permanent"}
			if party.name == "all nodes" {
				fates = fates[:2]
			}
			if !long() {
				if (n+m)%3 != third {
					continue
				}
				fates = fates[runs%len(fates):][:1]
				runs++
			}
			for _, fate := range fates {
				t.Run(fmt.Sprintf("%s/%s/%s", step, party.name, fate), func(t *testing.T) {
					runSplit(t, 5, func(_ *testing.T, s *splitRun) {
						if party.name == "the child's leader" { // or else the parent's leader would lead it
							s.blockSeeding(s.leader)
						}
						s.crashAfter(step, fate, party.choose)
					})
				})
			}
		}
	}
}

// crashAfter requests the split, crashes the chosen nodes after a step, and lets them meet their fate.
func (s *splitRun) crashAfter(step simulation.SplitStep, fate string, choose func(*splitRun) []int) {
	var ids []fsm.NodeID
	for i := range s.Nodes() {
		ids = append(ids, s.NodeAt(i).ID())
	}

	var requester sync.WaitGroup
	defer requester.Wait()
	begin := func() { requester.Go(func() { s.request(s.outsiders[0]) }) }
	victims := s.CrashAtStep(step, fate != "crash", time.Minute, begin, func(int) []int { return choose(s) })
	if victims == nil {
		s.t.Fatalf("precondition failed: the step %q was not logged", step)
	}
	s.WatchDisk(s.leader, nil)

	if fate == "empty disk" {
		s.ReplaceDisk(victims[0])
	}
	if fate != "permanent" {
		time.Sleep(3 * time.Second)
		s.Revive(victims...)
		return
	}

	// The split must finish without the node. An operator then decommissions the node, so that the cluster can
	// become healthy.
	s.Abandon(victims[0])
	s.awaitFinished()
	s.Await("the lost node is decommissioned", func() bool {
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()
		return s.NodeAt(s.Running()[0]).Admin().Remove(ctx, audit.Act{}, ids[victims[0]]) == nil
	})
}

// TestSeedingFailsAtEveryOperation stops seeding at each of its disk operations in turn, on all nodes alike. At that
// operation the nodes either lose power, or run out of space for a while.
//
// The short form stops at every third operation, and a random offset decides at which of them.
func TestSeedingFailsAtEveryOperation(t *testing.T) {
	stride := int32(3)
	if long() {
		stride = 1
	}

	for fault, least := range map[string]int32{"power cut": 12, "full disk": 5} {
		for at, reached := 1+rand.N(stride), true; reached && !t.Failed(); at += stride {
			reached = false
			t.Run(fmt.Sprintf("%s/%d", fault, at), func(t *testing.T) {
				runSplit(t, 3, func(t *testing.T, s *splitRun) {
					if reached = s.failSeeding(at, fault == "power cut"); !reached && at <= least {
						t.Errorf("precondition failed: seeding has fewer than %d operations", at)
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
	for i := range s.Nodes() {
		var operations atomic.Int32
		s.WatchDisk(i, func(path string, allocates bool) error {
			// Seeding begins in the child's directory. It then syncs the parent directories, and adds the child to
			// the registry of replicas.
			registry := path == "." || strings.HasPrefix(path, "replicas")
			later := path == "snapshots" || strings.HasPrefix(path, "files") || registry
			seeding := strings.Contains(path, "p0001") || (operations.Load() > 0 && later)

			// A full disk must not fail a sync or a write of the registry, because that ends the process.
			mayFail := power || (allocates && !registry)
			if !seeding || !mayFail || operations.Add(1) < at {
				return nil
			}

			reached.Store(true)
			if !power {
				return syscall.ENOSPC
			}
			s.WatchDisk(i, nil)
			s.Sever([]int{i}, true)
			return nil
		})
	}
	time.Sleep(2 * cluster.SyncInterval)
	if power {
		s.Kill(s.Running(), true)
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

		s.Kill(s.Running(), true)
		s.Revive(s.followers...)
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
		before := s.Table()[1].Target
		s.awaitFinished()
		time.Sleep(5 * cluster.SyncInterval) // its attempts to start empty fail too
		if now := s.Table()[1].Target; !slices.Equal(now, before) {
			t.Fatalf("the child's target changed from %v to %v", before, now)
		}

		s.Kill([]int{s.LeaderOf(1)}, true)
		unblock()
		s.Await("the child has a leader", func() bool { return s.LeaderOf(1) >= 0 })
	})
}

func (s *splitRun) snapshotParent(nodes ...int) {
	for _, i := range nodes {
		s.Snapshot(i, 0)
	}
}

// TestSeedingAwaitsTheParent restarts the nodes before any is seeded, such that they know the new
// table before their parents have reapplied the split.
func TestSeedingAwaitsTheParent(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		unblock := s.blockSeeding(s.voters()...)
		s.request(s.leader)
		s.Kill(s.voters(), false)
		unblock()

		// With the two outsiders, each restarted voter gives the controller a quorum, but not the parent.
		for _, i := range s.voters() {
			s.Revive(i)
			s.Await("the node has a current table", s.NodeAt(i).Meta.Synced)
			time.Sleep(2 * time.Second)
			s.Kill([]int{i}, false)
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
				if late == s.LeaderOfController() {
					late, other = other, late
				}
				if when == "during" {
					s.blockSeeding(other)
				}

				// The follower misses the split, and the parent's log no longer has the split's entry when it returns.
				// The leader retries its first unanswered append until then, so that append must precede the split.
				s.Kill([]int{late}, true)
				time.Sleep(time.Second)
				s.request(s.leader)
				if when == "after" {
					s.awaitFinished()
				}
				s.compactParent(s.leader, other)

				var installed atomic.Bool
				defer s.WatchLogs(func(node int, message string) {
					if node == late && strings.Contains(message, "remote snapshot") {
						installed.Store(true)
					}
				})()
				s.Revive(late)
				s.awaitFinished()
				s.Await("the follower has the child", func() bool { return s.NodeAt(late).Replicas.Get(1) != nil })
				if !installed.Load() {
					t.Error("precondition failed: the follower received no snapshot")
				}
			})
		})
	}
}

// compactParent removes all current entries from the parent's log on some nodes.
func (s *splitRun) compactParent(nodes ...int) {
	for range 2 * simulation.TrailingEntries {
		if err := s.NodeAt(s.leader).Replicas.Get(0).Queue().Read(s.t.Context()); err != nil {
			s.t.Fatalf("precondition failed: %v", err)
		}
	}
	time.Sleep(time.Second) // the followers apply them
	s.snapshotParent(nodes...)
}

// TestSplitWithoutController removes the controller's quorum after the parent has given up its upper slots, and before
// the new table is published. The teams of the lower slots must play on. The teams of the upper slots must be
// unavailable, and never be reported as missing.
func TestSplitWithoutController(t *testing.T) {
	runSplit(t, 5, func(t *testing.T, s *splitRun) {
		begin := func() { s.request(s.leader) }
		s.CrashAtStep(simulation.SplitSteps[0], false, time.Minute, begin, func(int) []int {
			return slices.Concat(s.outsiders, s.followers[:1])
		})
		if len(s.Table()) != 1 || s.UnfinishedSplit() == "" {
			t.Fatal("precondition failed: the split has not stopped between steps 1 and 2")
		}

		for team, want := range map[fsm.TeamID]jepsen.Outcome{
			s.lower: jepsen.OK, s.upper: jepsen.NotApplied,
		} {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			_, err := s.client.Team(ctx, s.followers[1], team)
			if got, _ := jepsen.OutcomeOf(err); got != want {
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
		n := s.NodeAt(s.leader)
		change := table.TargetChange{Epoch: s.Table()[0].Epoch, Preferred: n.ID()}
		for _, i := range append(s.outsiders, s.leader) {
			change.Target = append(change.Target, table.DesiredReplica{Node: s.NodeAt(i).ID(), Voter: true})
		}
		_, err := n.Meta.Propose(t.Context(), &table.SetTargets{Changes: []table.TargetChange{change}})
		if err != nil {
			t.Fatalf("precondition failed: %v", err)
		}
		time.Sleep(15 * time.Second)
	})
}

// TestRequestsBeforePublication sends requests to a parent that has given up its upper slots, while the table still
// routes those slots to the parent. Each request must wait for the child.
func TestRequestsBeforePublication(t *testing.T) {
	for name, check := range map[string]func(*splitRun, context.Context) error{
		"write":     (*splitRun).checkWrite,
		"read":      (*splitRun).checkRead,
		"scatter":   (*splitRun).checkScatter,
		"retry":     (*splitRun).checkRetry,
		"broadcast": (*splitRun).checkBroadcast,
	} {
		t.Run(name, func(t *testing.T) {
			runSplit(t, 3, func(t *testing.T, s *splitRun) {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				s.openSecondHunt(ctx)

				// Proposing the split's first step directly leaves the publication to the parent's background work.
				parent := s.NodeAt(s.leader).Replicas.Get(0)
				res, err := parent.Propose(ctx, partition.Split(1, s.Table()[0].Range, halfway))
				if err != nil || res.Err != nil || len(s.Table()) != 1 {
					t.Fatalf("precondition failed: %v, %v", err, res.Err)
				}

				if err := check(s, ctx); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// secondHunt is a hunt that the workload does not use, so that a test can change it without confusing the checkers.
const secondHunt fsm.HuntID = "second"

// upperTeam returns the id of a new team whose slot in a hunt moves to the child.
func upperTeam(hunt fsm.HuntID) fsm.TeamID {
	id := jepsen.TeamID(splitTeams)
	for fsm.SlotOf(hunt, id) < halfway {
		id += "x"
	}
	return id
}

// openSecondHunt creates the secondHunt, with one team in the upper slots that has made one guess.
func (s *splitRun) openSecondHunt(ctx context.Context) {
	document := fmt.Appendf(nil, `{"id": %q, "clues": [{"id": "a", "answers": ["yes"]}]}`, secondHunt)
	s.check(s.client.CreateHunt(ctx, s.leader, document))

	team := rest.NewTeam{ID: upperTeam(secondHunt), Name: "T"}
	_, err := client.Call(ctx, s.admin(s.leader), rest.CreateTeam, rest.HuntPath{Hunt: secondHunt}, team)
	s.check(err)
	_, err = s.guessInSecondHunt(ctx)
	s.check(err)
}

// once returns a client of the parent's leader that does not retry, so that the node itself must wait for the child.
func (s *splitRun) once() *client.Client {
	c := s.admin(s.leader)
	c.Attempts = 1
	return c
}

// guessInSecondHunt always sends the same guess, with the same idempotency key.
func (s *splitRun) guessInSecondHunt(ctx context.Context) (*rest.Submission, error) {
	team := rest.TeamPath{Hunt: secondHunt, Team: upperTeam(secondHunt)}
	guess := rest.NewSubmission{Clue: "a", Answer: "yes"}
	return client.Call(ctx, s.once(), rest.SubmitGuess, team, guess, client.WithKey("k"))
}

// checkWrite creates a team in the upper slots, and reads it.
func (s *splitRun) checkWrite(ctx context.Context) error {
	id := upperTeam(jepsen.HuntID)
	if _, err := s.client.Register(ctx, s.leader, id); err != nil {
		return err
	}
	_, err := s.client.Team(ctx, s.leader, id)
	return err
}

// checkRead reads a team of the upper slots.
func (s *splitRun) checkRead(ctx context.Context) error {
	_, err := s.client.Team(ctx, s.leader, s.upper)
	return err
}

// checkScatter lists the teams of both halves.
func (s *splitRun) checkScatter(ctx context.Context) error {
	list, err := client.Call(ctx, s.once(), rest.ListTeams, rest.TeamsParams{Hunt: jepsen.HuntID}, nil)
	if err == nil && len(list.Teams) != splitTeams {
		return fmt.Errorf("%d teams are listed, want %d", len(list.Teams), splitTeams)
	}
	return err
}

// checkRetry repeats a guess from before the split. The child must know the guess's idempotency key.
func (s *splitRun) checkRetry(ctx context.Context) error {
	result, err := s.guessInSecondHunt(ctx)
	if err == nil && (!result.Replayed || result.Submission != "1") {
		return fmt.Errorf("the retry was not replayed: %+v", *result)
	}
	return err
}

// checkBroadcast pauses a hunt. The pause must be in effect on the child's leader when the call returns.
func (s *splitRun) checkBroadcast(ctx context.Context) error {
	paused, err := s.NodeAt(s.leader).SetHuntState(ctx, secondHunt, "paused", "the weather")
	if err != nil {
		return err
	}

	var installed partition.Installed
	if i := s.LeaderOf(1); i >= 0 {
		s.NodeAt(i).Replicas.Get(1).View(func(m *partition.Machine) { installed, _ = m.Installed(secondHunt) })
	}
	if installed.Version != paused.Version {
		return fmt.Errorf("version %d of a hunt was acknowledged, but the child has version %d",
			paused.Version, installed.Version)
	}
	return nil
}
