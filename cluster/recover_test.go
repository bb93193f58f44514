package cluster

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/replica"
	"cairn/fsm"
	"cairn/fsm/controller"
	fsmgame "cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/journal"
)

// lose crashes two nodes that hold replicas of one partition, never the first
// node, and returns them and the partitions that have lost their majority.
func (s *sim) lose() (gone []int, lost []fsm.PartitionID) {
	s.t.Helper()
	table := s.live(0).meta.State().Partitions()
	holds := func(row controller.Partition, i int) bool {
		id := s.nodes[i].node.ID()
		return slices.ContainsFunc(row.Target, func(t controller.TargetReplica) bool { return t.Replica.Node == id })
	}
	for i := 1; i < len(s.nodes) && gone == nil; i++ {
		for j := i + 1; j < len(s.nodes) && gone == nil; j++ {
			if holds(table[0], i) && holds(table[0], j) {
				gone = []int{i, j}
			}
		}
	}
	for _, row := range table {
		if holds(row, gone[0]) && holds(row, gone[1]) {
			lost = append(lost, row.ID)
		}
	}
	for _, i := range gone {
		s.crash(i)
	}
	return gone, lost
}

// losePlanned is lose, and the plan of the recovery once the log says that they are down.
func (s *sim) losePlanned() (gone []int, lost []fsm.PartitionID, plan []admin.Recovery) {
	s.t.Helper()
	gone, lost = s.lose()
	s.until("the log says that they are down", func() bool {
		return s.member(gone[0]).State == controller.Down && s.member(gone[1]).State == controller.Down
	})
	plan, err := s.plan()
	if err != nil || len(plan) != len(lost) {
		s.t.Fatalf("partitions %v are lost, the plan is %+v, %v", lost, plan, err)
	}
	return gone, lost, plan
}

func (s *sim) plan(ids ...fsm.PartitionID) ([]admin.Recovery, error) { return s.planBy(0, ids...) }

// planBy is plan by a node, or the next that is live.
func (s *sim) planBy(i int, ids ...fsm.PartitionID) ([]admin.Recovery, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	return s.live(i).admin.PlanRecovery(ctx, ids)
}

// TestRecover: partitions that lost two of three replicas go on from the third
// once an operator says so, with everything that one has; those who come back
// with the old history delete it and never answer from it.
func TestRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		if plan, err := s.plan(); err != nil || len(plan) > 0 {
			t.Errorf("a healthy cluster is to be recovered: %+v, %v", plan, err)
		}
		time.Sleep(5 * time.Second) // the followers have it too
		gone, lost := s.lose()
		if _, err := s.plan(lost...); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("it may be recovered before the nodes count as down: %v", err)
		}
		s.until("the log says that they are down", func() bool {
			return s.member(gone[0]).State == controller.Down && s.member(gone[1]).State == controller.Down
		})
		plan, err := s.plan()
		if err != nil || len(plan) != len(lost) {
			t.Fatalf("partitions %v are lost, the plan is %+v, %v", lost, plan, err)
		}
		for _, r := range plan {
			if !slices.Contains(lost, r.Partition) || len(r.Fenced) != 2 || r.Last == 0 {
				t.Errorf("the plan has %+v", r)
			}
		}
		s.do("recover", func(ctx context.Context) error { return s.live(0).admin.Recover(ctx, plan) })
		s.remembered(h, 12)
		s.whole(3, gone...)
		if _, err := s.plan(lost...); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("it may be recovered twice: %v", err)
		}
		for i := range 12 {
			if _, err := s.submit(i, h, team(i), "b", "yes", "after"); err != nil {
				t.Fatal(err)
			}
		}
		// They come back, and hear of nobody but each other: they hold the old
		// history, and have a majority of it, and must not answer from it.
		away := []string{s.nodes[gone[0]].name, s.nodes[gone[1]].name}
		s.net.divide(away, true)
		for _, i := range gone {
			s.start(i)
		}
		time.Sleep(10 * time.Second)
		for i := range 12 {
			if sub, err := s.submit(gone[i%2], h, team(i), "b", "yes", "after"); err == nil {
				t.Errorf("the old history gives team %d %+v", i, sub)
			}
		}
		s.net.divide(away, false)
		s.until("they hear of the recovery", func() bool {
			return s.nodes[gone[0]].node.meta.Synced() && s.nodes[gone[1]].node.meta.Synced()
		})
		for range 50 {
			for i := range 12 {
				if sub, err := s.submit(gone[i%2], h, team(i), "b", "yes", "after"); err != nil || !sub.Replayed {
					t.Fatalf("after the return team %d gets %+v, %v", i, sub, err)
				}
			}
			time.Sleep(200 * time.Millisecond)
		}
		s.whole(3)
		s.remembered(h, 12)
		s.keptAside(h, 12, gone, lost)
	})
}

// keptAside: what nodes had of partitions that went on without them is kept for people to look at.
func (s *sim) keptAside(h HuntRef, teams int, gone []int, lost []fsm.PartitionID) {
	s.t.Helper()
	for i := range teams {
		p := s.live(0).meta.State().PartitionOf(fsm.SlotOf(h.ID, team(i)))
		if !slices.Contains(lost, p) {
			continue
		}
		if had, err := fsmgame.Query(keptState(s.t, s.nodes[gone[i%2]].data, p)).Team(h.ID, h.Incarnation, team(i)); err != nil || had.Submitted == 0 {
			s.t.Errorf("what was given up of team %d is %+v, %v", i, had, err)
		}
	}
}

// keptState reads what a node has set aside of a partition.
func keptState(t *testing.T, data string, p fsm.PartitionID) *partition.Machine {
	t.Helper()
	path := filepath.Join(t.TempDir(), "data")
	dir, err := store.Open(path, store.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	kept := os.DirFS(filepath.Join(data, "quarantine", replica.Name(p)))
	if err := os.CopyFS(filepath.Join(path, "snapshots", replica.Name(p)), kept); err != nil {
		t.Fatal(err)
	}
	snaps, err := dir.Snapshots(replica.Name(p))
	if err != nil {
		t.Fatal(err)
	}
	m := replica.NewMachine(fsmgame.NewHunt)
	if _, err := raftgroup.Replay(raftgroup.Config{Name: replica.Name(p), Machine: m, Snapshots: snaps}); err != nil {
		t.Fatal(err)
	}
	var state *partition.Machine
	m.View(func(m *partition.Machine) { state = m }) // nothing applies entries any more
	return state
}

// TestRecoverWhatCanBe: a partition of which nothing is left does not keep the
// others from being recovered.
func TestRecoverWhatCanBe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 7, 16)
		defer s.close()
		gone := s.loseWhole(func() {})
		// Nobody knows of one that is silent whether it has something.
		lead, silent := s.controllerLeader(), s.bystander(gone)
		s.net.isolate(s.nodes[silent].name, true)
		time.Sleep(heartbeat.MaxAge + heartbeat.DefaultInterval)
		if m, _ := s.nodes[lead].node.meta.State().Member(s.nodes[silent].id); m.State == controller.Down {
			t.Fatal("the silent node counts as down already: this test shows nothing")
		}
		if _, err := s.planBy(lead, gone.ID); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("nothing of partition %d is known to be left, and its recovery is planned: %v", gone.ID, err)
		}
		plan, err := s.planBy(lead)
		if err != nil || len(plan) == 0 || slices.ContainsFunc(plan, func(r admin.Recovery) bool { return r.Partition == gone.ID }) {
			t.Fatalf("without partition %d the plan is %+v, %v", gone.ID, plan, err)
		}
		s.net.isolate(s.nodes[silent].name, false)
		s.do("recover", func(ctx context.Context) error { return s.nodes[lead].node.admin.Recover(ctx, plan) })
	})
}

// TestRecoverThroughCrashes: the survivor's node crashes over and over while it
// takes its data over; the partition goes on all the same.
func TestRecoverThroughCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		time.Sleep(5 * time.Second)
		gone, _, plan := s.losePlanned()
		cmd := &controller.Recover{}
		for _, r := range plan {
			cmd.Partitions = append(cmd.Partitions, controller.Recovery{Partition: r.Partition, Epoch: r.Epoch, Survivor: r.Survivor})
		}
		s.do("decide", func(ctx context.Context) error { _, err := s.live(0).meta.Propose(ctx, cmd); return err })
		survivor := slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.node != nil && n.node.ID() == plan[0].Survivor.Node })
		for i := range 8 {
			time.Sleep(time.Duration(i) * time.Millisecond)
			s.crash(survivor)
			s.start(survivor)
		}
		s.whole(3, gone...)
		s.remembered(h, 12)
	})
}

// TestAdopterNeverEmpty: the survivor's node closes its replica for the new history
// and fails before it has taken anything over; and another time its data is found
// to be damaged. The replica that begins the new history begins with what the
// survivor had or not at all: an empty one under its name would pass for a partition
// that goes on, and making it would delete what is to be adopted.
func TestAdopterNeverEmpty(t *testing.T) {
	for name, damaged := range map[string]bool{"the replica is not open": false, "its data is damaged": true} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { adopterNeverEmpty(t, damaged) }) })
	}
}

func adopterNeverEmpty(t *testing.T, damaged bool) {
	s := newSim(t, 1)
	defer s.close()
	h := s.create(12)
	s.played(h, 12)
	n := s.nodes[0].node
	st := n.meta.State()
	row := st.Partitions()[0]
	old := n.replicas.Get(row.ID)
	last := old.Raft().Last()
	// The keeper is stopped, so that nobody else carries the recovery out.
	n.leadership.SetDraining(true)
	s.do("decide", func(ctx context.Context) error {
		_, err := n.meta.Propose(ctx, &controller.Recover{Partitions: []controller.Recovery{{
			Partition: row.ID, Epoch: row.Epoch, Survivor: old.Raft().Replica(),
		}}})
		return err
	})
	if damaged {
		if err := n.replicas.Drop(row.ID); err != nil { // as the quarantine would
			t.Fatal(err)
		}
	} else {
		n.replicas.Stop(old)
	}
	n.manager.Sync(t.Context(), n.meta.State())
	row, _ = n.meta.State().Partition(row.ID)
	r := n.replicas.Get(row.ID)
	switch {
	case damaged && r != nil:
		t.Errorf("%s runs, with %d entries, and there is nothing that it could have", r.Raft().Replica(), r.Raft().Last())
	case damaged && n.replicas.Damaged()[row.ID] != row.Adopter():
		t.Errorf("it is not told that %s cannot be had: %v", row.Adopter(), n.replicas.Damaged())
	case !damaged && (r == nil || r.Raft().Replica() != row.Adopter() || r.Raft().Last() < last):
		t.Errorf("the new history does not begin with the %d entries of the old one: %v", last, r)
	}
	if !damaged {
		n.leadership.SetDraining(false)
		s.remembered(h, 12)
	}
}

// fullFor is a disk that has room for no snapshots of partitions and no small files while full is set.
type fullFor struct {
	store.OS
	full *atomic.Bool
}

func (f fullFor) OpenFile(name string, flag int, perm fs.FileMode) (journal.File, error) {
	if f.full.Load() && flag&os.O_CREATE != 0 && (strings.Contains(name, "snapshots/p") || strings.Contains(name, "/files/")) {
		return nil, syscall.ENOSPC
	}
	return f.OS.OpenFile(name, flag, perm)
}

// onFillingDisk starts node i again, on a disk that is full (see fullFor) while what it returns is set.
func (s *sim) onFillingDisk(i int) *atomic.Bool {
	full := &atomic.Bool{}
	s.crash(i)
	s.stored = func(*simNode) store.Options {
		return store.Options{OnFatal: func(err error) { s.t.Error(err) }, NoSync: true, Segment: 1 << 20, FS: fullFor{full: full}}
	}
	s.start(i)
	return full
}

// TestRecoverOntoFullDisk: the survivor's disk has no room for the new history yet. Nobody is
// told meanwhile to stop its node, as if nothing were left: that would give everything up. Nor
// is anything lost if the newest snapshot has rotted, and memory alone has what was in it.
func TestRecoverOntoFullDisk(t *testing.T) {
	for name, rotten := range map[string]bool{"whole": false, "rotten": true} {
		t.Run(name, func(t *testing.T) { recoverOntoFullDisk(t, rotten) })
	}
}

func recoverOntoFullDisk(t *testing.T, rotten bool) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		h := s.create(1)
		s.played(h, 1)
		full := s.onFillingDisk(0)
		s.settle()
		n := s.nodes[0].node
		row := n.meta.State().Partitions()[0]
		if rotten {
			s.until("a snapshot is taken", func() bool {
				g := n.replicas.Get(row.ID).Raft()
				return g.Snapshot() == nil && g.LastSnapshot() != nil
			})
			if _, err := s.submit(0, h, team(0), "b", "yes", "behind it"); err != nil {
				t.Fatal(err)
			}
			if smash(t, s.nodes[0].data, replica.Name(row.ID)) == 0 {
				t.Fatal("there is no snapshot to damage")
			}
		}
		full.Store(true)
		s.do("decide", func(ctx context.Context) error {
			_, err := n.meta.Propose(ctx, &controller.Recover{Partitions: []controller.Recovery{{
				Partition: row.ID, Epoch: row.Epoch, Survivor: n.replicas.Get(row.ID).Raft().Replica(),
			}}})
			return err
		})
		time.Sleep(10 * time.Second)
		if _, err := s.plan(row.ID); fsm.KindOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "is being recovered") {
			t.Errorf("who asks again is told: %v", err)
		}
		full.Store(false)
		s.settle()
		s.remembered(h, 1)
		if sub, err := s.submit(0, h, team(0), "b", "yes", "behind it"); err != nil || sub.Replayed != rotten {
			t.Errorf("the newest answer is now %+v, %v", sub, err)
		}
	})
}

// TestGivenUpOntoFullDisk: a node comes back with a history that was given up, and has no room to
// set it aside. It deletes nothing until it has, and does not count as damaged meanwhile.
func TestGivenUpOntoFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 5, 4)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		time.Sleep(5 * time.Second)
		gone, lost, plan := s.losePlanned()
		s.do("recover", func(ctx context.Context) error { return s.live(0).admin.Recover(ctx, plan) })
		s.whole(3, gone...)
		s.net.divide([]string{s.nodes[gone[0]].name, s.nodes[gone[1]].name}, true)
		for _, i := range gone {
			s.start(i)
			full := s.onFillingDisk(i)
			full.Store(true)
			defer full.Store(false)
			time.AfterFunc(3*replica.QuarantineRetry, func() { full.Store(false) })
		}
		s.net.divide([]string{s.nodes[gone[0]].name, s.nodes[gone[1]].name}, false)
		time.Sleep(2 * replica.QuarantineRetry)
		for _, i := range gone {
			if len(s.nodes[i].node.replicas.Damaged()) == 0 {
				t.Errorf("node %d has nothing more of what was given up", i)
			}
			if ready := s.nodes[i].node.checkReplicas(false); strings.Contains(ready.Detail, "damaged") {
				t.Errorf("node %d is not ready for it: %s", i, ready.Detail)
			}
		}
		time.Sleep(replica.QuarantineRetry)
		s.whole(3)
		s.remembered(h, 12)
		s.keptAside(h, 12, gone, lost)
	})
}
