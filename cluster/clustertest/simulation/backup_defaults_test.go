//go:build full

package simulation

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/backup"
	"cairn/fsm/audit"
)

func manifestsIn(dir backup.Directory) []string {
	names, _ := filepath.Glob(filepath.Join(string(dir), "*.manifest"))
	return names
}

// backupCodes returns the codes of all warnings about backups, without a separator.
func (s *sim) backupCodes() (codes string) {
	for _, w := range s.view().Warnings {
		if strings.HasPrefix(w.Code, "backup_") {
			codes += w.Code
		}
	}
	return codes
}

// reconfigure restarts the nodes with another destination.
func (s *accidentSim) reconfigure(to backup.Destination) {
	tune := s.tune
	s.tune = func(sn *simNode, c *cluster.Config) {
		tune(sn, c)
		c.Backups.To = to
	}
	s.stopNodes()
	startAll(s.sim)
	s.play()
}

// TestBootWithoutVolume lets an empty cluster write to the destination, and then brings the real data back.
func TestBootWithoutVolume(t *testing.T) {
	for name, withHunt := range map[string]bool{"empty": false, "with a hunt": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newAccidentSim(t, 1, backup.Schedule{Every: time.Minute, Keep: 100})
				defer func() { s.close() }()
				want := s.live(0).Cluster()
				s.stopNodes()

				stray := newSimTuned(t, 1, 1, s.tune)
				if withHunt {
					stray.create(1)
				}
				time.Sleep(s.checkTime)
				stray.close()

				lineages := s.lineages()
				if !withHunt && (len(lineages) != 1 || lineages[0].Newest().Cluster != want) {
					t.Errorf("a restore chooses among %v", lineages)
				}
				startAll(s.sim)
				s.play()
				if s.warns(0, "backup_foreign") != withHunt {
					t.Errorf("the warnings are %v", s.view().Warnings)
				}
			})
		})
	}
}

func TestFormerDestination(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 1, briefSchedule)
		defer func() { s.close() }()
		want := func(when string, named bool) {
			t.Helper()
			time.Sleep(time.Minute)
			if s.warns(0, "backup_former") != named {
				t.Fatalf("%s, the warnings are %v", when, s.view().Warnings)
			}
		}
		want("at first", false)

		s.reconfigure(backup.Directory(scratch(t)))
		want("after a change", true)
		away := filepath.Join(scratch(t), "away")
		s.must(os.Rename(string(s.dir), away))
		want("without the directory", false)
		s.must(os.Rename(away, string(s.dir)))
		want("once it is back", true)

		_, err := s.live(0).Backups().Accept(t.Context(), audit.Act{})
		s.must(err)
		s.reconfigure(nil)
		want("without any destination", true)
		accepted, err := s.live(0).Backups().Accept(t.Context(), audit.Act{})
		if err != nil || len(accepted.Former) != 1 || len(manifestsIn(s.dir)) == 0 {
			t.Fatalf("dismissed %q: %v", accepted.Former, err)
		}
		want("after the dismissal", false)
	})
}

func TestLocalBackupsEndWithSecondNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := backup.Directory(filepath.Join(scratch(t), "local-backups"))
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *cluster.Config) {
			c.Backups = backup.Schedule{Every: time.Minute, Keep: 5, Local: dir}
		})
		defer s.close()

		time.Sleep(time.Minute)
		if _, err := os.Stat(string(dir)); err == nil {
			t.Error("a server without a hunt has created the directory")
		}
		s.create(1)
		time.Sleep(time.Minute)
		if len(manifestsIn(dir)) == 0 || s.backupCodes() != "backup_local" {
			t.Fatalf("a single server has %q, and warns of %s", manifestsIn(dir), s.backupCodes())
		}

		s.growTo(2)
		s.settle()
		before := len(manifestsIn(dir))
		if err := os.Chtimes(string(dir), time.Now(), time.Now()); err != nil { // the disk does not have virtual time
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		if len(manifestsIn(dir)) != before || s.backupCodes() != "backup_absent" {
			t.Fatalf("two nodes have %q, and warn of %s", manifestsIn(dir), s.backupCodes())
		}
		time.Sleep(15 * time.Minute)
		if names := manifestsIn(dir); len(names) > 0 {
			t.Errorf("%q have outlasted the retention", names)
		}
	})
}

// namedBucket is a directory with the URL of a bucket.
type namedBucket struct {
	backup.Directory
	url string
}

func (b namedBucket) URL() string { return b.url }

// TestFormerBucket clears a former bucket. An empty bucket of the same name in another store must not count as that.
func TestFormerBucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		former := namedBucket{backup.Directory(scratch(t)), "s3://bucket/former"}
		var reached atomic.Value
		reached.Store(namedBucket{backup.Directory(scratch(t)), former.url})
		schedule := briefSchedule
		schedule.OpenBucket = func(string) (backup.Destination, error) { return reached.Load().(namedBucket), nil }

		s := newAccidentSim(t, 1, schedule)
		defer func() { s.close() }()
		s.must(os.RemoveAll(string(s.dir)))
		s.reconfigure(former)
		s.dir = backup.Directory(scratch(t))
		s.reconfigure(namedBucket{s.dir, "s3://bucket/current"})
		want := func(when string, named bool) {
			t.Helper()
			time.Sleep(time.Minute)
			if s.warns(0, "backup_former") != named {
				t.Fatalf("%s, the warnings are %v", when, s.view().Warnings)
			}
		}

		want("in another store", true)
		reached.Store(former)
		want("with its backups", true)
		s.must(errors.Join(os.RemoveAll(string(former.Directory)), os.Mkdir(string(former.Directory), 0o700)))
		want("once it is cleared", false)
		s.stopNodes()
		startAll(s.sim)
		want("after a restart", false)
		s.must(s.lacks(s.lineages()[0].Newest(), time.Now()))
	})
}
