//go:build full

package simulation

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"cairn/cluster"
	"cairn/cluster/backup"
)

// TestLocalBackupsYieldToPlay has a data directory that is a volume of its own, which fills and is then enlarged.
func TestLocalBackupsYieldToPlay(t *testing.T) {
	disk := t.TempDir()
	if err := unix.Mount("tmpfs", disk, "tmpfs", 0, "size=700m"); err != nil {
		t.Skipf("SKIPPED: the full-disk test needs permission to mount: %v", err)
	}
	t.Cleanup(func() { unix.Unmount(disk, unix.MNT_DETACH) })
	dir, err := backup.LocalDirectory(disk)
	if err != nil || filepath.Dir(string(dir)) != disk {
		t.Fatalf("the backups of the volume %s go to %s: %v", disk, dir, err)
	}

	synctest.Test(t, func(t *testing.T) {
		s := &sim{t: t, partitions: 1, net: newMemNet(), tune: func(_ *simNode, c *cluster.Config) {
			c.Backups = backup.Schedule{Keep: 24, Local: dir}
		}}
		s.nodes = []*simNode{{name: "n0", data: disk}}
		s.start(0)
		defer s.close()
		s.settle()
		s.create(1)

		for _, step := range []struct {
			size, warning string
			backups       bool
		}{{"700m", "backup_local", true}, {"350m", "backup_absent", false}, {"700m", "backup_local", true}} {
			if err := unix.Mount("tmpfs", disk, "tmpfs", unix.MS_REMOUNT, "size="+step.size); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * time.Minute)

			objects, _ := filepath.Glob(filepath.Join(string(dir), "objects-*", "*", "*"))
			if (len(manifestsIn(dir)) > 0) != step.backups || (len(objects) > 0) != step.backups {
				t.Errorf("a disk of %s has %q and %d objects", step.size, manifestsIn(dir), len(objects))
			}
			if w := s.backupCodes(); w != step.warning {
				t.Errorf("with a disk of %s, the warnings are %v", step.size, w)
			}
		}
	})
}
