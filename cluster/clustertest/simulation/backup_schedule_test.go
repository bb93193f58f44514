//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/cluster/internal/replica"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/store"
	"cairn/store/backup/repository"
)

// scheduledSim is a cluster of one partition with a hunt of one team, whose nodes share a directory for backups.
type scheduledSim struct {
	*sim
	dir     backup.Directory
	hunt    HuntRef
	guesses int
	// intercept, if it is set, runs before each of a node's writes to the directory, and can fail it.
	intercept atomic.Pointer[func(node string) error]
}

type interceptedDirectory struct {
	backup.Directory
	before func() error
}

func (d interceptedDirectory) Put(ctx context.Context, name string, content io.ReadSeeker, size int64) error {
	if err := d.before(); err != nil {
		return err
	}
	return d.Directory.Put(ctx, name, content, size)
}

func (d interceptedDirectory) Delete(ctx context.Context, name string) error {
	if err := d.before(); err != nil {
		return err
	}
	return d.Directory.Delete(ctx, name)
}

func newScheduledSim(t *testing.T, nodes int, schedule backup.Schedule, tune ...func(*cluster.Config)) *scheduledSim {
	s := &scheduledSim{dir: backup.Directory(t.TempDir())}
	s.sim = newSimTuned(t, nodes, 1, func(sn *simNode, c *cluster.Config) {
		c.Attach = attachDefault
		c.Backups = schedule
		c.Backups.To = interceptedDirectory{s.dir, func() error {
			if intercept := s.intercept.Load(); intercept != nil {
				return (*intercept)(sn.name)
			}
			return nil
		}}
		for _, f := range tune {
			f(c)
		}
	})
	s.hunt = s.create(1)
	return s
}

func (s *scheduledSim) guess(node int) {
	s.t.Helper()
	s.guesses++
	key := fmt.Sprint("guess-", s.guesses)
	if _, err := s.submit(node, s.hunt, team(0), "free", key, key); err != nil {
		s.t.Fatal(err)
	}
}

// storedBackups returns the backups of the one cluster that writes to a destination, the oldest first.
func (s *sim) storedBackups(d backup.Destination) backup.Lineage {
	s.t.Helper()
	synctest.Wait() // the leader must not prune meanwhile
	listing, err := backup.List(s.t.Context(), d, time.Now())
	if err != nil || len(listing.Lineages) != 1 {
		s.t.Fatalf("the backups are %v: %v", listing, err)
	}
	return listing.Lineages[0]
}

func (s *scheduledSim) source(stored backup.Stored) restore.Source {
	s.t.Helper()
	name, _ := repository.ParseName(stored.Name)
	b, err := repository.Open(s.t.Context(), s.dir, name, uint32(feature.Latest))
	if err != nil {
		s.t.Fatal(err)
	}
	return restore.Source{Incremental: b, Game: game.NewHunt}
}

func (s *scheduledSim) restoreOne(stored backup.Stored) (*restore.Result, error) {
	options := store.Options{Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf}
	target := restore.Target{Path: s.t.TempDir(), Now: time.Now(), Store: options}
	return restore.Restore(s.t.Context(), s.source(stored), target)
}

// restoreAll restores every listed backup, and returns the number of guesses in the newest.
func (s *scheduledSim) restoreAll() (guesses int) {
	s.t.Helper()
	for _, stored := range s.storedBackups(s.dir) {
		r, err := s.restoreOne(stored)
		if err != nil || !r.Backup.Complete() || len(r.Backup.MissingFiles) > 0 {
			s.t.Fatalf("restore %s: %+v, %v", stored.Name, r, err)
		}
		if hunts := r.Backup.Hunts; len(hunts) > 0 {
			guesses = hunts[0].Events - 1 // the first event is the team's creation
		}
	}
	return guesses
}

func (s *scheduledSim) requireAllGuesses(when string) {
	s.t.Helper()
	if got := s.restoreAll(); got != s.guesses {
		s.t.Fatalf("%s, the newest backup has %d of %d guesses", when, got, s.guesses)
	}
}

// objectsWith returns the paths of the stored objects that contain some bytes.
func (s *scheduledSim) objectsWith(content []byte) []string {
	synctest.Wait()
	all, _ := filepath.Glob(filepath.Join(string(s.dir), "objects-*", "*", "*"))
	return slices.DeleteFunc(all, func(path string) bool {
		stored, _ := os.ReadFile(path)
		return !bytes.Contains(stored, content)
	})
}

func TestBackupsFollowPlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScheduledSim(t, 3, backup.Schedule{Keep: 24})
		defer s.close()
		const interval = time.Minute + 5*time.Second

		for i := range 3 {
			s.guess(i)
			time.Sleep(interval)
			s.requireAllGuesses("during play")
		}

		// Reads are no change, and a backup that is not needed is not overdue.
		time.Sleep(interval)
		taken := len(s.backupHistory().Entries)
		for range 12 {
			time.Sleep(time.Minute)
			if _, _, err := s.live(0).Board(t.Context(), s.hunt, BoardQuery{Consistency: Strong}); err != nil {
				t.Fatal(err)
			}
		}
		if now := len(s.backupHistory().Entries); now != taken || s.warns(0, "backup_overdue") {
			t.Errorf("without a change, %d backups were taken, or one is overdue", now-taken)
		}

		s.guess(0)
		time.Sleep(interval)
		s.requireAllGuesses("after a pause")
	})
}

func TestErasedDataLeavesBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every, keep = 20 * time.Second, 3
		s := newScheduledSim(t, 1, backup.Schedule{Every: every, Keep: keep})
		defer s.close()
		s.guess(0)
		photo := s.photos(10, 0)[0]
		time.Sleep(3 * keep * every)

		s.do("delete", func(ctx context.Context) error { return s.live(0).DeleteHunt(ctx, s.hunt.ID) })
		time.Sleep(every + 5*time.Second)
		if len(s.objectsWith(photo)) != 1 || len(s.objectsWith([]byte("guess-1"))) != 1 {
			t.Error("the last backup with the hunt was not kept, because it was old")
		}

		time.Sleep((keep - 1) * every)
		if left := slices.Concat(s.objectsWith(photo), s.objectsWith([]byte("guess-1"))); len(left) > 0 {
			t.Errorf("these objects still have the hunt's data: %q", left)
		}
		s.restoreAll()
	})
}

// TestShortRunsEmptyTrashAndPruneBackups starts a laptop for lessons of 35 minutes, each of which ends with a crash.
func TestShortRunsEmptyTrashAndPruneBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		var ahead atomic.Int64
		now := func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		s := newScheduledSim(t, 1, backup.Schedule{Keep: 24}, func(c *cluster.Config) { c.Now = now })
		defer s.close()
		lessons := func(dates ...time.Duration) (inTrash bool) {
			for _, date := range dates {
				s.crash(0)
				ahead.Store(int64(date))
				s.start(0)
				time.Sleep(35 * time.Minute)
			}
			_, inTrash = s.live(0).Meta.State().Hunt(s.hunt.ID)
			return inTrash
		}

		photo := s.photos(10, 0)[0]
		organizer := s.organize(s.hunt)
		if _, err := organizer.game.Hunts.Trash(t.Context(), organizer.Session); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		first := s.storedBackups(s.dir).Newest()

		// In the second lesson, the clock is wrong.
		if inTrash := lessons(5*time.Hour, 500*day, 10*time.Hour); !inTrash {
			t.Fatal("a wrong clock has emptied the trash")
		}
		if !slices.Contains(s.storedBackups(s.dir), first) {
			t.Fatal("a wrong clock has pruned a backup")
		}

		if inTrash := lessons(365 * day); !inTrash || !s.warns(0, "erasure_overdue") {
			t.Fatal("the first lesson after a year must only warn that the trash is overdue")
		}
		if inTrash := lessons(372 * day); inTrash || s.warns(0, "erasure_overdue") {
			t.Fatal("the second lesson must empty the trash")
		}

		// The backups age from that deletion on, and their dates need a confirmation too.
		lessons(379*day, 386*day)
		if left := s.objectsWith(photo); len(left) > 0 {
			t.Errorf("these objects still have the photo: %q", left)
		}
		s.restoreAll()
	})
}

// countingDirectory counts the reads of each name.
type countingDirectory struct {
	backup.Directory
	mu    sync.Mutex
	reads map[string]int
}

func (d *countingDirectory) Get(ctx context.Context, name string, to io.Writer) error {
	d.mu.Lock()
	d.reads[name]++
	d.mu.Unlock()
	return d.Directory.Get(ctx, name, to)
}

func TestRestoreReadsEachObjectOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScheduledSim(t, 1, backup.Schedule{Every: time.Second, Keep: 100})
		defer s.close()
		s.photos(10, 0)
		time.Sleep(5 * time.Second)

		dir := &countingDirectory{Directory: s.dir, reads: map[string]int{}}
		name, _ := repository.ParseName(s.storedBackups(s.dir).Newest().Name)
		b, err := repository.Open(t.Context(), dir, name, uint32(feature.Latest))
		if err != nil {
			t.Fatal(err)
		}
		options := store.Options{Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf}
		target := restore.Target{Path: t.TempDir(), Now: time.Now(), Store: options}
		r, err := restore.Restore(t.Context(), restore.Source{Incremental: b, Game: game.NewHunt}, target)
		if err != nil || r.Backup.Files == 0 {
			t.Fatalf("restore: %+v, %v", r, err)
		}

		for name, n := range dir.reads {
			if n > 1 {
				t.Errorf("%s was read %d times", name, n)
			}
		}
	})
}

func TestRottenBackupsAreRepaired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every, keep = 10 * time.Second, 6
		s := newScheduledSim(t, 1, backup.Schedule{Every: every, Keep: keep})
		defer s.close()
		photo := s.photos(10, 0)[0]
		time.Sleep(3 * keep * every)

		rotted := fsm.TimeOf(time.Now())
		if err := os.Truncate(s.objectsWith(photo)[0], 10); err != nil {
			t.Fatal(err)
		}
		summary, err := restore.Verify(t.Context(), s.source(s.storedBackups(s.dir).Newest()))
		if err != nil || summary.Complete() {
			t.Errorf("the damaged backup: %+v, %v", summary, err)
		}
		r, err := s.restoreOne(s.storedBackups(s.dir).Newest())
		if err != nil || r.Backup.DamagedFiles != 1 || len(r.Backup.MissingFiles) != 1 || len(r.Backup.Hunts) != 1 {
			t.Errorf("its restore must have the hunt, and report the photo as missing: %+v, %v", r, err)
		}

		// Nothing changes in the cluster, so only the verification can cause the repair.
		s.until("the backups are verified", func() bool {
			return s.live(0).Meta.State().Backups().Verification.Finished > rotted
		})
		s.restoreAll()
	})
}

// TestBackupsKeepLostHunt loses the only state file of an idle hunt, and takes more backups than are kept.
func TestBackupsKeepLostHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every = 5 * time.Second
		unload := func(c *cluster.Config) { c.UnloadAfter = 10 * time.Second }
		s := newScheduledSim(t, 1, backup.Schedule{Every: every, Keep: 2}, unload)
		defer s.close()
		s.guess(0)
		stub := s.awaitUnloaded(s.hunt)
		time.Sleep(3 * every)

		for range 4 {
			s.crash(0)
			os.Remove(s.statePath(0, stub))
			s.start(0)
			time.Sleep(4 * every)
		}

		newest := s.source(s.storedBackups(s.dir).Newest())
		if b, _, err := restore.ReadHunt(t.Context(), newest, s.hunt.ID); err != nil || len(b.States) != 1 {
			t.Errorf("the hunt in the newest scheduled backup: %v", err)
		}
		archive := restore.Source{Archive: bytes.NewReader(s.takeArchive()), Game: game.NewHunt}
		summary, err := restore.Verify(t.Context(), archive)
		if err != nil || !slices.Equal(summary.LostHunts, []fsm.HuntID{s.hunt.ID}) || len(summary.MissingFiles) > 0 {
			t.Errorf("a complete archive: %+v, %v", summary, err)
		}
	})
}

func TestClockAheadMisleadsNoRestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const every = 10 * time.Second
		var skew atomic.Int64
		s := newScheduledSim(t, 1, backup.Schedule{Every: every, Keep: 10}, func(c *cluster.Config) {
			c.Now = func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
		})
		defer s.close()
		time.Sleep(12 * every)
		s.guess(0)
		time.Sleep(2 * every)
		recent := s.storedBackups(s.dir).Newest()

		skew.Store(int64(365 * 24 * time.Hour))
		s.guess(0)
		time.Sleep(2 * every)
		skew.Store(0)
		if ahead := s.storedBackups(s.dir).Newest(); !ahead.Started.After(time.Now()) {
			t.Fatal("precondition failed: no backup is dated in the future")
		}
		s.guess(0)
		time.Sleep(2 * every)

		s.requireAllGuesses("after the correction")
		if !slices.Contains(s.storedBackups(s.dir), recent) {
			t.Error("a recent backup has expired by the wrong clock")
		}
	})
}

// TestBackupFaultAtEachStep stops the controller's leader before each write of a backup and of the pruning after it.
func TestBackupFaultAtEachStep(t *testing.T) {
	const every = 3 * time.Second
	errDown := errors.New("the store is down")

	// Each fault calls resume to end the leader's pause, and then repairs what it has broken.
	for name, fault := range map[string]func(s *scheduledSim, leader int, resume func(error)){
		"the store fails": func(_ *scheduledSim, _ int, resume func(error)) {
			resume(errDown)
			time.Sleep(2 * every)
		},
		"the node crashes": func(s *scheduledSim, leader int, resume func(error)) {
			resume(errDown)
			s.crash(leader)
			s.restoreAll()
			s.start(leader)
		},
		"two leaders": func(s *scheduledSim, leader int, resume func(error)) {
			s.net.silence(s.nodes[leader].name, true)
			time.Sleep(3 * every)
			s.guess(leader + 1)
			other := s.live(leader + 1)
			guessed := other.Clock.Time()
			s.until("the next leader has taken a backup", func() bool {
				return other.Gauges().Backups.Last.Started > guessed
			})
			time.Sleep(every)

			s.net.silence(s.nodes[leader].name, false)
			resume(nil)
			s.restoreAll() // before the next pruning can remove a late manifest
			time.Sleep(time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newScheduledSim(t, 3, backup.Schedule{Every: every, Keep: 1})
				defer s.close()
				s.photos(10, 0)

				// A backup stores at least two states, a list and a manifest. Its pruning deletes as many.
				const steps = 8
				for step := range int64(steps) {
					s.settle()
					time.Sleep(2 * every)
					leader, resume := s.pauseAfter(step)
					s.restoreAll()

					fault(s, leader, resume)
					s.restoreAll()

					s.intercept.Store(nil)
					s.settle()
					time.Sleep(3 * every)
					s.requireAllGuesses(fmt.Sprint("after a fault at step ", step))
					if mismatches := s.backupHistory().Ledger.Mismatches; len(mismatches) > 0 {
						t.Fatalf("a false alarm after a fault at step %d: %+v", step, mismatches)
					}
				}
			})
		})
	}
}

// pauseAfter makes a change, and returns once a node has been paused after some writes to the directory. The paused
// writes, and that node's later writes, fail with the argument of resume unless that is nil.
func (s *scheduledSim) pauseAfter(writes int64) (node int, resume func(error)) {
	var count atomic.Int64
	var paused atomic.Pointer[string]
	var outcome error
	resumed := make(chan struct{})
	s.intercept.Store(new(func(name string) error {
		if count.Add(1) > writes {
			paused.CompareAndSwap(nil, &name)
		}
		if p := paused.Load(); p == nil || *p != name {
			return nil
		}
		select {
		case <-resumed:
			return outcome
		case <-time.After(5 * time.Minute): // the test has failed, and is closing the node
			return context.Canceled
		}
	}))

	s.guess(0)
	s.until("the step is reached", func() bool { return paused.Load() != nil })
	node = slices.IndexFunc(s.nodes, func(sn *simNode) bool { return sn.name == *paused.Load() })
	return node, func(err error) {
		outcome = err
		close(resumed)
	}
}

func TestUpgradeBackupExpiresByAConfirmedClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		path, err := s.live(0).Backups().SaveForUpgrade(t.Context())
		if err := errors.Join(err, os.Chtimes(path, time.Time{}, time.Now().AddDate(0, 0, -8))); err != nil {
			t.Fatal(err)
		}

		for _, wantKept := range []bool{true, false} {
			time.Sleep(32 * time.Minute)
			if _, err := os.Stat(path); (err == nil) != wantKept {
				t.Errorf("the backup should exist: %v; got %v", wantKept, err)
			}
		}
	})
}
