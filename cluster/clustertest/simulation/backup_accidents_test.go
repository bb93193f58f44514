//go:build full

package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/backup"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/store"
	format "cairn/store/backup"
	"cairn/store/backup/repository"
)

// mountPoint is a node's path for backups. It leads to the shared disk, unless the node has a directory of its own.
type mountPoint struct {
	backup.Directory // the shared disk
	sim              *accidentSim
	node             string
}

func (m mountPoint) resolve() backup.Directory {
	m.sim.requests.Add(1)
	if local, ok := m.sim.local.Load(m.node); ok {
		return local.(backup.Directory)
	}
	return m.Directory
}

func (m mountPoint) Put(ctx context.Context, name string, content io.ReadSeeker, size int64) error {
	err := m.resolve().Put(ctx, name, content, size)
	if strings.HasSuffix(name, repository.Extension) && m.sim.stallAfterManifest.CompareAndSwap(true, false) {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func (m mountPoint) Get(ctx context.Context, name string, to io.Writer) error {
	return m.resolve().Get(ctx, name, to)
}

func (m mountPoint) List(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return m.resolve().List(ctx, prefix)
}

func (m mountPoint) Delete(ctx context.Context, name string) error {
	return m.resolve().Delete(ctx, name)
}

// accidentSim is a cluster with scheduled backups, and the record of what it has acknowledged.
type accidentSim struct {
	scheduledSim
	checkTime    time.Duration        // in which the leader checks the destination, and takes a backup
	acknowledged map[string]time.Time // by the text of each guess

	local              sync.Map // the backup.Directory of each node that lacks the shared disk
	stallAfterManifest atomic.Bool
	requests           atomic.Int64
}

// briefSchedule lets backups expire within a test.
var briefSchedule = backup.Schedule{Every: 3 * time.Second, Keep: 3}

func newAccidentSim(t *testing.T, nodes int, schedule backup.Schedule, withOwnDirectory ...string) *accidentSim {
	s := &accidentSim{checkTime: 3 * schedule.Every, acknowledged: map[string]time.Time{}}
	if schedule.Every == 0 {
		s.checkTime = time.Minute + 5*time.Second
	}
	s.dir = backup.Directory(scratch(t))
	for _, name := range withOwnDirectory {
		s.local.Store(name, backup.Directory(scratch(t)))
	}

	s.sim = newSimTuned(t, nodes, 1, func(sn *simNode, c *cluster.Config) {
		c.Attach = attachDefault
		c.Backups = schedule
		c.Backups.To = mountPoint{s.dir, s, sn.name}
	})
	s.hunt = s.create(1)
	s.play()
	s.play() // the backups from before the hunt expire
	return s
}

func (s *accidentSim) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// guessOn sends a guess whose text is unique to the cluster or to a copy of it.
func (s *accidentSim) guessOn(server *sim) {
	s.guesses++
	text := fmt.Sprintf("guess-%04d", s.guesses)
	_, err := server.submit(0, s.hunt, team(0), "free", text, text)
	s.must(err)
	if server == s.sim {
		s.acknowledged[text] = time.Now()
	}
}

// play makes a guess, and waits for its backup.
func (s *accidentSim) play() {
	s.guessOn(s.sim)
	time.Sleep(s.checkTime)
}

func startAll(server *sim) {
	for i := range server.nodes {
		server.start(i)
	}
	server.settle()
}

// takeImages restarts the cluster, and returns a stopped copy of it on another network.
func (s *accidentSim) takeImages() *sim {
	s.stopNodes()
	clone := &sim{t: s.t, net: newMemNet(), tune: s.tune, partitions: 1, tokens: s.tokens}
	for i, sn := range s.nodes {
		clone.nodes = append(clone.nodes, &simNode{name: sn.name, data: s.imageOf(i)})
	}
	startAll(s.sim)
	return clone
}

// restoredFrom returns a stopped cluster with the same size and settings.
func (s *accidentSim) restoredFrom(stored backup.Stored) *sim {
	restored := &sim{t: s.t, net: newMemNet(), tune: s.tune, partitions: 1}
	for _, sn := range s.nodes {
		restored.nodes = append(restored.nodes, &simNode{name: sn.name, data: filepath.Join(scratch(s.t), "data")})
	}

	options := store.Options{Segment: 64 << 10, SnapshotsOf: replica.SnapshotsOf, NoSync: true}
	target := restore.Target{Path: restored.nodes[0].data, Now: time.Now(), Store: options}
	_, err := restore.Restore(s.t.Context(), s.source(stored), target)
	s.must(err)
	return restored
}

func (s *accidentSim) replaceBy(next *sim) {
	s.close()
	s.sim = next
	startAll(next)
}

func (s *accidentSim) lineages() []backup.Lineage {
	synctest.Wait()
	listing, err := backup.List(s.t.Context(), s.dir, time.Now())
	s.must(err)
	return listing.Lineages
}

// lacks returns an error unless a backup can be restored, and has each guess that was acknowledged before a time.
func (s *accidentSim) lacks(stored backup.Stored, before time.Time) error {
	source := s.source(stored)
	if summary, err := restore.Verify(s.t.Context(), source); err != nil || !summary.Complete() {
		return errors.Join(fmt.Errorf("%s cannot be restored in full", stored.Name), err)
	}

	var content bytes.Buffer
	r := source.Incremental.Read(s.t.Context(), func(format.Section) bool { return true })
	for _, err := r.Next(); err == nil; _, err = r.Next() {
		_, _ = content.ReadFrom(r) // Verify has read the same
	}
	for text, at := range s.acknowledged {
		if at.Before(before) && !bytes.Contains(content.Bytes(), []byte(text)) {
			return fmt.Errorf("%s lacks %s", stored.Name, text)
		}
	}
	return nil
}

// backupWarnings returns the codes by which the status says that the backups are not good.
func (s *accidentSim) backupWarnings() (codes []string) {
	// A warning excuses a cluster from the invariant, and these must not.
	notAboutLoss := []string{"backup_unencrypted", "backup_unshared", "backup_foreign", "backup_restored"}
	for _, w := range s.view().Warnings {
		if strings.HasPrefix(w.Code, "backup_") && !slices.Contains(notAboutLoss, w.Code) {
			codes = append(codes, w.Code)
		}
	}
	return codes
}

// check waits for a check of the destination, and verifies the invariant: if the status calls the backups good, a
// restore gives everything that was acknowledged before the time that it names. It then requires one of some warnings,
// or none.
func (s *accidentSim) check(anyOf ...string) {
	s.t.Helper()
	time.Sleep(s.checkTime)
	warnings := s.backupWarnings()

	if len(warnings) == 0 {
		named := s.live(0).Gauges().Backups.Last.Started.Std()
		if lineages := s.lineages(); len(lineages) != 1 {
			s.t.Fatalf("the invariant fails: the backups are called good, but a restore finds %v", lineages)
		} else if err := s.lacks(lineages[0].Newest(), named); err != nil {
			s.t.Fatalf("the invariant fails: the backups are called good until %v, but %v", named, err)
		}
	}

	unexpected := slices.ContainsFunc(warnings, func(code string) bool { return !slices.Contains(anyOf, code) })
	if unexpected || (len(warnings) == 0 && len(anyOf) > 0) {
		s.t.Fatalf("the status warns of %q, want any of %q", warnings, anyOf)
	}
}

func (s *accidentSim) accept() {
	_, err := s.live(0).Backups().Accept(s.t.Context(), audit.Act{})
	s.must(err)
}

// requireChoice requires that a restore finds two histories, of which only one has all guesses. It returns that backup.
func (s *accidentSim) requireChoice() backup.Stored {
	s.t.Helper()
	lineages := s.lineages()
	if len(lineages) != 2 {
		s.t.Fatalf("a restore finds %d histories: %v", len(lineages), lineages)
	}
	for _, stored := range slices.Concat(lineages...) {
		s.must(s.lacks(stored, time.Time{}))
	}

	complete := slices.DeleteFunc(lineages, func(l backup.Lineage) bool {
		return s.lacks(l.Newest(), time.Now()) != nil
	})
	if len(complete) != 1 {
		s.t.Fatalf("%d histories have all guesses", len(complete))
	}
	return complete[0].Newest()
}

func (s *accidentSim) remove(pattern string) {
	synctest.Wait()
	paths, _ := filepath.Glob(filepath.Join(string(s.dir), pattern))
	for _, path := range paths {
		s.must(os.RemoveAll(path))
	}
}

// removeForks deletes the histories that have continued from the cluster's branch. Each keeps the backups that it
// shares from expiring, also damaged ones.
func (s *accidentSim) removeForks() {
	own := s.live(0).Meta.State().BackupBranch()
	records, _ := filepath.Glob(filepath.Join(string(s.dir), "cairn-*-fork"))
	for _, path := range records {
		record, err := os.ReadFile(path)
		s.must(err)
		if bytes.Contains(record, []byte("cairn-"+own+"-")) {
			branch := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(path), "cairn-"), "-fork")
			s.remove("cairn-" + branch + "-*")
			s.remove("objects-" + branch)
		}
	}
}

func (s *accidentSim) crashLeader() {
	leader := s.leads(rpc.ControllerGroup)
	s.crash(leader)
	time.Sleep(4 * time.Second)
	s.start(leader)
	s.settle()
}

// runBeside lets a copy of the cluster write to the same destination, for longer than backups are kept.
func (s *accidentSim) runBeside(other *sim) {
	defer other.close()
	s.play()
	startAll(other)
	for range 2 {
		s.guessOn(other)
		s.check("backup_forked", "backup_ahead")
		s.play()
	}
	s.guessOn(other)
	time.Sleep(s.checkTime)
	s.requireChoice()

	// Accepting on the wrong server must not hide the backups of an original that is idle.
	_, err := other.live(0).Backups().Accept(s.t.Context(), audit.Act{})
	s.must(err)
	time.Sleep(s.checkTime)
	s.requireChoice()

	// The copy's last backup comes just before the admin accepts, and after the last check.
	s.guessOn(other)
	other.live(0).Backups().TakeLast(s.t.Context())
	other.stopNodes()
	s.accept()
}

// backupAccidents each end with what an admin would do about the warning. Those without a warning are no accidents, and
// must cause no false alarm.
var backupAccidents = map[string]func(s *accidentSim){
	"the disk is not mounted": func(s *accidentSim) {
		s.stopNodes()
		for _, sn := range s.nodes {
			s.local.Store(sn.name, backup.Directory(scratch(s.t)))
		}
		startAll(s.sim)
		s.play()
		s.check("backup_behind")

		s.local.Clear()
		s.accept()
	},
	"an old image": func(s *accidentSim) {
		image := s.takeImages()
		s.play()
		s.replaceBy(image)
		for range 3 { // for longer than backups are kept
			s.check("backup_ahead")
		}

		s.stopNodes()
		s.replaceBy(s.restoredFrom(s.requireChoice()))
	},
	"a move while play goes on": func(s *accidentSim) {
		moved := s.restoredFrom(s.lineages()[0].Newest())
		time.Sleep(2 * time.Second)
		s.play()
		s.replaceBy(moved)
		s.check("backup_ahead")

		s.stopNodes()
		s.replaceBy(s.restoredFrom(s.requireChoice()))
	},
	"an old copy of the partitions' logs": func(s *accidentSim) {
		if len(s.nodes) > 1 { // replicas notice that themselves
			return
		}
		image := s.takeImages()
		defer image.close()
		for range 10 {
			s.guessOn(s.sim)
		}
		s.play()
		s.stopNodes()
		logs := filepath.Join(s.nodes[0].data, "logs")
		s.must(errors.Join(os.RemoveAll(logs), os.CopyFS(logs, os.DirFS(filepath.Join(image.nodes[0].data, "logs")))))
		startAll(s.sim)
		s.check("backup_ahead")

		s.stopNodes()
		s.replaceBy(s.restoredFrom(s.requireChoice()))
	},
	"a clone":     func(s *accidentSim) { s.runBeside(s.takeImages()) },
	"a rehearsal": func(s *accidentSim) { s.runBeside(s.restoredFrom(s.lineages()[0][0])) },
	"the destination is emptied": func(s *accidentSim) {
		s.remove("*")
		s.check("backup_behind")
		s.must(s.lacks(s.lineages()[0].Newest(), time.Now()))
		s.accept()
	},
	"only the objects are deleted": func(s *accidentSim) {
		s.remove("objects-" + s.live(0).Meta.State().BackupBranch())
		s.check("backup_behind", "backup_damaged")
		s.must(s.lacks(s.lineages()[0].Newest(), time.Now()))

		time.Sleep(2 * s.checkTime) // the damaged backups expire
		if s.warns(0, "backup_damaged") {
			s.removeForks()
		}
		s.until("the damaged backups have expired", func() bool { return !s.warns(0, "backup_damaged") })
		s.accept()
	},
	"an old image of the destination": func(s *accidentSim) {
		image := scratch(s.t)
		synctest.Wait()
		s.must(os.CopyFS(image, os.DirFS(string(s.dir))))
		s.play()
		s.remove("*")
		s.must(os.CopyFS(string(s.dir), os.DirFS(image)))
		s.check("backup_behind")
		s.accept()
	},

	"a new leader": (*accidentSim).crashLeader,
	"a crash after the manifest": func(s *accidentSim) {
		s.stallAfterManifest.Store(true)
		s.guessOn(s.sim)
		s.until("the manifest is stored", func() bool { return !s.stallAfterManifest.Load() })
		s.crashLeader()
	},
	"a planned restore": func(s *accidentSim) {
		s.stopNodes()
		s.replaceBy(s.restoredFrom(s.lineages()[0].Newest()))
	},
}

// TestBackupAccidents lets all accidents happen to one cluster, in a random order.
func TestBackupAccidents(t *testing.T) {
	seeds := uint64(4)
	if os.Getenv("CAIRN_LONG") == "1" {
		seeds = 60
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, 0))
				s := newAccidentSim(t, []int{1, 3}[seed%2], briefSchedule)
				defer func() { s.close() }() // accidents replace s.sim

				names := slices.Sorted(maps.Keys(backupAccidents))
				for _, i := range random.Perm(len(names)) {
					t.Log(names[i])
					backupAccidents[names[i]](s)
					if random.IntN(2) == 0 {
						s.guessOn(s.sim)
					}
					s.check()
					s.must(s.lacks(s.lineages()[0].Newest(), time.Now()))
					if s.warns(0, "backup_unshared") {
						t.Fatal("the shared directory causes a warning")
					}
				}
			})
		})
	}
}

// TestDamageThatAForkKeeps starts a clone before the backup from which it continues has expired.
func TestDamageThatAForkKeeps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, briefSchedule)
		defer s.close()

		clone := s.takeImages()
		s.guessOn(s.sim)
		time.Sleep(briefSchedule.Every)
		startAll(clone)
		s.guessOn(clone)
		time.Sleep(s.checkTime)
		clone.stopNodes()
		clone.close()
		s.accept()
		s.check()

		s.remove("objects-" + s.live(0).Meta.State().BackupBranch())
		time.Sleep(3 * s.checkTime)
		if !s.warns(0, "backup_damaged") {
			t.Fatal("the status does not warn of the damaged backup that the clone's history keeps")
		}
		s.removeForks()
		s.until("the damaged backup has expired", func() bool { return !s.warns(0, "backup_damaged") })
		s.accept()
		s.check()
	})
}

// TestIdleClusterChecksItsDestination has the default schedule.
func TestIdleClusterChecksItsDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, backup.Schedule{Keep: 24})
		defer s.close()
		s.check()

		const minutes = 4
		s.requests.Store(0)
		time.Sleep(minutes * time.Minute)
		if n := s.requests.Load(); n > 2*minutes {
			t.Errorf("%d requests in %d minutes", n, minutes)
		}

		backupAccidents["the destination is emptied"](s)
		s.check()
	})
}

func TestDirectoryOnEachNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, briefSchedule, "n0", "n1", "n2")
		defer s.close()
		for range 5 {
			s.crashLeader()
			s.play()
			if warnings := s.backupWarnings(); len(warnings) > 0 {
				t.Fatalf("the status warns of %q", warnings)
			}
			s.until("the status warns of the directories", func() bool { return s.warns(0, "backup_unshared") })
		}

		s.local.Delete(s.nodes[s.leads(rpc.ControllerGroup)].name)
		s.check("backup_behind")
	})
}

// TestNextLeaderLacksTheMount elects a node that has never written a backup.
func TestNextLeaderLacksTheMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, briefSchedule)
		defer s.close()
		for i, sn := range s.nodes {
			if i != s.leads(rpc.ControllerGroup) {
				s.local.Store(sn.name, backup.Directory(scratch(t)))
			}
		}

		s.crashLeader()
		s.play()
		s.check("backup_behind")
	})
}

func TestLastBackupIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 1, backup.Schedule{Keep: 24})
		defer s.close()

		for _, stalls := range []bool{false, true} {
			s.guessOn(s.sim)
			time.Sleep(time.Millisecond)
			s.stallAfterManifest.Store(stalls)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			s.live(0).Backups().TakeLast(ctx)
			cancel()

			s.crash(0)
			s.must(s.lacks(s.lineages()[0].Newest(), time.Now()))
			startAll(s.sim)
		}
	})
}

// A node leads the controller a little earlier than it takes backups. About one in ten of these stops falls in
// between.
func TestLastBackupRightAfterStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 1, backup.Schedule{Keep: 24})
		defer s.close()

		for range 30 {
			s.guessOn(s.sim)
			s.crash(0)
			s.start(0)

			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			for !s.live(0).Meta.Raft().Leads() && ctx.Err() == nil {
				time.Sleep(100 * time.Microsecond)
			}
			s.live(0).BeginShutdown()
			s.must(s.live(0).Backups().TakeLast(ctx))
			cancel()

			s.stopNodes()
			s.must(s.lacks(s.lineages()[0].Newest(), time.Now().Add(time.Second)))
			startAll(s.sim)
		}
	})
}

func TestClusterTakesLastBackup(t *testing.T) {
	for _, together := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newAccidentSim(t, 3, backup.Schedule{Keep: 24})
			defer s.close()
			s.guessOn(s.sim)

			var stopping sync.WaitGroup
			for _, sn := range s.nodes {
				stopping.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
					defer cancel()
					sn.node.BeginShutdown()
					sn.node.Backups().TakeLast(ctx)
				})
				if !together {
					break
				}
			}
			stopping.Wait()

			s.stopNodes()
			s.must(s.lacks(s.lineages()[0].Newest(), time.Now().Add(time.Second)))
		})
	}
}

func TestWarningsAfterTotalLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 1, backup.Schedule{Every: time.Minute, Keep: 20})
		defer func() { s.close() }()
		want := func(when string, restored, foreign bool) {
			t.Helper()
			time.Sleep(s.checkTime)
			if s.warns(0, "backup_restored") != restored || s.warns(0, "backup_foreign") != foreign {
				t.Fatalf("%s, the warnings are %v", when, s.view().Warnings)
			}
		}
		want("at first", false, false)
		lost, last := s.live(0).Cluster(), s.lineages()[0].Newest()

		// The node returns without its disk.
		s.close()
		s.sim = newSimTuned(t, 1, 1, s.tune)
		want("in an empty cluster", false, true)
		empty := s.live(0).Cluster()

		s.replaceBy(s.restoredFrom(last))
		want("after the restore", true, false)
		time.Sleep(20 * time.Minute)
		want("after the retention", true, true)

		s.remove("*-" + lost + "*")
		s.remove("*-" + empty + "*")
		want("without the old backups", true, false)
	})
}

func TestControllerChangeBecomesOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScheduledSim(t, 1, briefSchedule)
		defer s.close()
		time.Sleep(10 * briefSchedule.Every)
		s.intercept.Store(new(func(string) error { return errors.New("the disk is full") }))

		act := auth.NewAct(fsm.TimeOf(time.Now()), audit.Actor{Role: "admin"}).Describe("site.update", "", "")
		if _, err := s.live(0).Meta.Propose(t.Context(), &controller.Audited{Act: act}); err != nil {
			t.Fatal(err)
		}
		s.until("a backup is overdue", func() bool { return s.warns(0, "backup_overdue") })

		s.intercept.Store(nil)
		s.until("the backup is taken", func() bool { return !s.warns(0, "backup_overdue") })
	})
}
