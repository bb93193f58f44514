//go:build full && linux

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/rest"
	"cairn/store/storetest/lazyfs"
)

// slowSync is the added latency of each fsync: far above the threshold for a slow disk, and far
// below that for a fatal error.
const slowSync = 250 * time.Millisecond

// TestSlowDisk slows down the fsyncs of one node under load, while it still sends heartbeats. It
// must lose its leaderships, must not delay the others as a follower, and must lead again after
// its disk has recovered.
func TestSlowDisk(t *testing.T) {
	onlyLongForm(t, "it takes a minute")
	for _, leader := range []bool{false, true} {
		name := "a follower of the controller"
		if leader {
			name = "the leader of the controller"
		}
		t.Run(name, func(t *testing.T) { slowDisk(t, leader) })
	}
}

func slowDisk(t *testing.T, leader bool) {
	c := start(t, 3)
	var disks []*lazyfs.FS
	for i := range c.Nodes() {
		disks = append(disks, c.diskOf(i))
	}
	victim := c.controller(leader)
	disk := disks[victim]
	doc := quiz("slowdisk", 1)
	teams, tokens := c.open(doc, 64)
	eventually(t, settleWithin, "it leads something", func() error { return c.slowAndLeads(victim, false, true) })

	p := &workload{c: c, ledger: newLedger(doc.id()), tokens: tokens, hunt: doc.id()}
	stop := p.play(teams)
	defer stop()
	delay.Sleep(t.Context(), 5*time.Second)
	p.lap("before")
	disk.DelaySyncs(slowSync)
	began := time.Now()
	eventually(t, settleWithin, "it is slow and leads nothing", func() error {
		return c.slowAndLeads(victim, true, false)
	})
	// It transfers each group on its own, and the controller may be the last.
	eventually(t, settleWithin, "it does not lead the controller", func() error {
		if c.controller(true) == victim {
			return errors.New("it leads the controller")
		}
		return nil
	})
	t.Logf("with syncs of %v it leads nothing after %v", slowSync, time.Since(began).Round(100*time.Millisecond))
	p.lap("while it led with a slow disk")
	delay.Sleep(t.Context(), 5*time.Second)
	p.lap("while it followed with a slow disk")
	if err := c.slowAndLeads(victim, true, false); err != nil {
		t.Errorf("its disk is still slow: %v", err)
	}
	disk.DelaySyncs(0)
	well := time.Now()
	eventually(t, settleWithin, "it recovers and leads again", func() error {
		return c.slowAndLeads(victim, false, true)
	})
	t.Logf("it leads again %v after its disk recovered", time.Since(well).Round(100*time.Millisecond))
	p.lap("until it led again")

	stop()
	if n := p.failed.Load(); n > 0 {
		t.Errorf("%d of %d submissions failed, the first: %v", n, p.done.Load(), *p.first.Load())
	}
	p.ledger.audit(t, c.admin(), rest.Default)
}

// diskOf moves a node's data to a file system whose syncs can be made slow.
func (c *cluster) diskOf(i int) *lazyfs.FS {
	c.t.Helper()
	c.Kill(i)
	data := c.Data(i)
	backing := filepath.Join(filepath.Dir(data), filepath.Base(data)+".disk")
	if err := os.Rename(data, backing); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Mkdir(data, 0o700); err != nil {
		c.t.Fatal(err)
	}
	disk, err := lazyfs.Mount(backing, data, 1)
	if err != nil {
		c.t.Skipf("SKIPPED: a slow disk needs /dev/fuse and the right to mount: %v", err)
	}
	c.t.Cleanup(func() {
		c.Kill(i)
		if err := disk.Unmount(); err != nil {
			c.t.Error(err)
		}
	})
	c.restart(i)
	c.settle()
	return disk
}
