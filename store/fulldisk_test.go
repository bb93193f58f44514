//go:build linux

package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

// fullDisk returns a directory on a file system of the given size, and a function that fills it.
func fullDisk(t *testing.T, size string) (path string, fill func(ballast string)) {
	path = t.TempDir()
	if err := unix.Mount("tmpfs", path, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("SKIPPED: the full-disk test needs permission to mount: %v", err)
	}
	t.Cleanup(func() { must(t, unix.Unmount(path, unix.MNT_DETACH)) })
	return path, func(ballast string) {
		f, err := os.Create(ballast)
		must(t, err)
		defer f.Close()
		for err == nil {
			_, err = f.Write(make([]byte, 4096))
		}
		if !IsDiskFull(err) {
			t.Fatal(err)
		}
	}
}

// onSmallDisk opens a store with one group on a small file system. A fatal store error fails the
// test.
func onSmallDisk(t *testing.T) (d *Dir, l *Logs, g *GroupLog, fill func() (ballast string)) {
	t.Helper()
	path, write := fullDisk(t, "128m")
	d, err := Open(filepath.Join(path, "data"), Options{
		OnFatal: func(err error) { t.Errorf("the process ends: %v", err); runtime.Goexit() },
	})
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	l, err = d.Logs()
	must(t, err)
	g, err = l.Create(1, "node.1")
	must(t, err)
	return d, l, g, func() string {
		ballast := filepath.Join(path, "ballast")
		write(ballast)
		return ballast
	}
}

// TestFullDisk checks that on a full disk snapshots and small files fail without a fatal error,
// the logs continue in their preallocated space, and everything works again once space is freed.
func TestFullDisk(t *testing.T) {
	d, _, g, fill := onSmallDisk(t)
	s, err := d.Snapshots("p0000")
	must(t, err)
	snapshot := func(megabytes int) error {
		sink, err := s.Create(raft.SnapshotVersionMax, 1, 1, raft.Configuration{}, 0, nil)
		if err != nil {
			return err
		}
		for i := 0; i < megabytes && err == nil; i++ {
			_, err = sink.Write(make([]byte, 1<<20))
		}
		if err != nil {
			return errors.Join(err, sink.Cancel())
		}
		return sink.Close()
	}
	next := uint64(1)
	appends := func(megabytes int) {
		for range megabytes {
			must(t, g.StoreLog(&raft.Log{Index: next, Term: 1, Data: make([]byte, 1<<20)}))
			next++
		}
	}
	done := make(chan bool)
	go func() { // a fatal error would end this goroutine
		defer close(done)
		must(t, d.WriteFile("probe", []byte("old")))
		if err := snapshot(1000); !IsDiskFull(err) {
			t.Errorf("a snapshot larger than the disk: %v", err)
		}
		appends(20) // into the next segment
		ballast := fill()
		if err := d.WriteFile("probe", []byte("new")); !IsDiskFull(err) {
			t.Errorf("a file on a full disk: %v", err)
		}
		if err := snapshot(1); !IsDiskFull(err) {
			t.Errorf("a snapshot on a full disk: %v", err)
		}
		if b, err := d.ReadFile("probe"); string(b) != "old" {
			t.Errorf("a file that could not be written has %q, %v", b, err)
		}
		appends(2)
		must(t, os.Remove(ballast))
		must(t, d.WriteFile("probe", []byte("new")))
		must(t, snapshot(1))
	}()
	<-done
}

// TestRollsOnFullDisk checks that with no free block the log rolls into its spare segment, and
// that a replica can be dropped to free space.
func TestRollsOnFullDisk(t *testing.T) {
	_, l, g, fill := onSmallDisk(t)
	l.compaction.Wait() // the spare segment exists
	fill()
	done := make(chan bool)
	go func() { // a fatal error would end this goroutine
		defer close(done)
		for i := range uint64(20) {
			must(t, g.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: make([]byte, 1<<20)}))
		}
		if n := len(l.wal.Segments()); n < 2 {
			t.Errorf("only %d segments: the test is vacuous", n)
		}
		must(t, l.Drop(1))
	}()
	<-done
}

// TestStartsAfterFullDisk checks that a partial snapshot left by a killed process does not prevent
// a start on a full disk.
func TestStartsAfterFullDisk(t *testing.T) {
	path, fill := fullDisk(t, "128m")
	d, err := Open(path, Options{})
	must(t, err)
	l, err := d.Logs()
	must(t, err)
	g, err := l.Create(1, "node.1")
	must(t, err)
	must(t, g.StoreLog(&raft.Log{Index: 1, Term: 1}))
	_, err = d.Snapshots("p0000")
	must(t, err)
	must(t, d.Close())
	fill(filepath.Join(path, snapshotsDir, "p0000", snapshotID(1, 1, 1)+snapshotSuffix+tempSuffix))
	for start := range 3 {
		d, err := Open(path, Options{})
		must(t, err)
		_, err = d.Logs()
		if err == nil {
			must(t, d.Close())
			return
		}
		var fs unix.Statfs_t
		must(t, unix.Statfs(path, &fs))
		t.Logf("start %d: %v (%d MiB free)", start+1, err, fs.Bfree*uint64(fs.Bsize)>>20)
		must(t, d.Close())
	}
	t.Error("the node does not start any more")
}

// TestRoomForTwoSnapshots checks that space for two snapshots suffices, because the older one is
// deleted first.
func TestRoomForTwoSnapshots(t *testing.T) {
	path, _ := fullDisk(t, "100m")
	index := uint64(1)
	for start := range 4 {
		var fatalErr error
		d, err := Open(path, Options{Segment: 1 << 20, OnFatal: func(err error) { fatalErr = err; runtime.Goexit() }})
		must(t, err)
		s, err := d.Snapshots("p0000")
		must(t, err)
		done := make(chan bool)
		go func() {
			defer close(done)
			sink, err := s.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 0, nil)
			must(t, err)
			for range 40 {
				_, err := sink.Write(make([]byte, 1<<20))
				must(t, err)
			}
			must(t, sink.Close())
			index++
		}()
		<-done
		must(t, d.Close())
		if fatalErr != nil {
			t.Errorf("start %d: %v", start+1, fatalErr)
		}
	}
}

// TestControllerOnFullDisk checks that the controller's log accepts entries on a full disk.
// Otherwise one membership change could stop all nodes at once.
func TestControllerOnFullDisk(t *testing.T) {
	path, fill := fullDisk(t, "64m")
	d, err := Open(filepath.Join(path, "data"), Options{
		OnFatal: func(err error) { t.Errorf("the process ends: %v", err); runtime.Goexit() },
	})
	must(t, err)
	defer func() { must(t, d.Close()) }()
	c, err := d.OpenController("node.1")
	must(t, err)
	fill(filepath.Join(path, "ballast"))
	done := make(chan bool)
	go func() { // a fatal error would end this goroutine
		defer close(done)
		for i := range uint64(1000) {
			must(t, c.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: make([]byte, 300)}))
		}
	}()
	<-done
	if last, _ := c.LastIndex(); last != 1000 {
		t.Errorf("%d entries had room", last)
	}
}

// TestBallast restarts, writes and takes snapshots while another program takes every free byte.
func TestBallast(t *testing.T) {
	path, fill := fullDisk(t, "32m")
	const segment = 1 << 20
	for i := uint64(1); i <= 10; i++ {
		d, err := Open(filepath.Join(path, "data"), Options{Segment: segment, Ballast: 4 * segment})
		must(t, err)
		l, err := d.Logs()
		must(t, err)
		if i == 1 {
			_, err = l.Create(1, "node.1")
			must(t, err)
		}
		d.Preallocate()
		l.compaction.Wait()
		fill(filepath.Join(path, fmt.Sprint("other", i)))
		must(t, l.group(1).StoreLog(&raft.Log{Index: i, Term: 1}))
		s, err := d.Snapshots("p0000")
		must(t, err)
		sink, err := s.Create(raft.SnapshotVersionMax, i, 1, raft.Configuration{}, 0, nil)
		must(t, err)
		must(t, sink.Close())
		must(t, d.Close())
	}
}

// TestDownloadsOnNearlyFullDisk checks that the cache works, but stays small, after uploads have stopped.
func TestDownloadsOnNearlyFullDisk(t *testing.T) {
	d, _, _, _ := onSmallDisk(t)
	_, cache, err := d.OpenBlobs(1<<30, nil)
	must(t, err)
	if _, err := cache.CreateWith(d.CheckUploadSpace); !IsDiskFull(err) {
		t.Errorf("an upload: %v", err)
	}
	for i := range 20 { // more than the disk holds
		w, err := cache.Create()
		must(t, err)
		_, err = w.Write(make([]byte, 6<<20+i))
		must(t, err)
		must(t, w.Commit())
		w.Close()
	}
}

func TestControllerPurgeOnFullDisk(t *testing.T) {
	path, fill := fullDisk(t, "40m")
	d := open(t, filepath.Join(path, "data"), Options{Ballast: 16 << 20})
	c, err := d.OpenController("node.1")
	must(t, err)
	must(t, c.StoreLog(logEntry(1, 1)))
	d.Preallocate()
	fill(filepath.Join(path, "other"))
	must(t, c.Purge())
	must(t, c.StoreLog(logEntry(2, 1)))
}

// TestNoInodes lets another program take all inodes of a disk that has plenty of free bytes.
func TestNoInodes(t *testing.T) {
	path, _ := fullDisk(t, "1g,nr_inodes=2000")
	taken := 0
	take := func(n int) {
		for ; n > 0 && os.WriteFile(filepath.Join(path, fmt.Sprint("other", taken)), nil, 0o600) == nil; n-- {
			taken++
		}
	}
	start := func() (*Dir, *Logs) {
		d, err := Open(filepath.Join(path, "data"), Options{Ballast: 1 << 20})
		must(t, err)
		l, err := d.Logs()
		must(t, err)
		d.Preallocate()
		return d, l
	}
	d, l := start()
	_, err := l.Create(1, "node.1")
	must(t, err)

	for _, want := range []Space{SpaceOK, SpaceLow, SpaceFull} {
		if got, upload := d.Space(), d.CheckUploadSpace(); got != want || IsDiskFull(upload) != (want != SpaceOK) {
			t.Errorf("with %d inodes taken, the space is %v, want %v; an upload gets %v", taken, got, want, upload)
		}
		take(1000)
	}
	must(t, d.Close())

	// Each start needs new files.
	for i := range uint64(3) {
		take(1000)
		d, l = start()
		must(t, l.group(1).StoreLog(&raft.Log{Index: i + 1, Term: 1}))
		must(t, d.Close())
	}
}
