package store

import (
	"io/fs"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cairn/store/internal/wal"
)

// steady is a disk with a fixed write rate that does all its work during sync, like a kernel that
// caches gigabytes of dirty pages.
type steady struct {
	OS
	rate int
}

type steadyFile struct {
	wal.File
	rate, dirty int
}

func (s steady) OpenFile(name string, flag int, perm fs.FileMode) (wal.File, error) {
	f, err := s.OS.OpenFile(name, flag, perm)
	return &steadyFile{File: f, rate: s.rate}, err
}

func (f *steadyFile) Write(b []byte) (int, error) {
	f.dirty += len(b)
	return f.File.Write(b)
}

func (f *steadyFile) Sync() error {
	time.Sleep(time.Duration(f.dirty) * time.Second / time.Duration(f.rate))
	f.dirty = 0
	return f.File.Sync()
}

// TestLargeSnapshotIsNoHungDisk checks that a large snapshot on a slow but working disk does not
// trip the watchdog. Scaled up by ten in time and rate, it is a 2.4 GB snapshot at 160 MB/s with
// the default HungAfter.
func TestLargeSnapshotIsNoHungDisk(t *testing.T) {
	var fatalErr atomic.Value
	d := open(t, ramDir(t), Options{FS: steady{rate: 16 << 20}, HungAfter: time.Second, OnFatal: func(err error) {
		fatalErr.Store(err.Error())
		runtime.Goexit()
	}})
	s, err := d.Snapshots("p0000")
	must(t, err)
	sink, err := s.Create(raft.SnapshotVersionMax, 10, 1, raft.Configuration{}, 0, nil)
	must(t, err)
	for range 24 {
		_, err := sink.Write(make([]byte, 1<<20))
		must(t, err)
	}
	must(t, sink.Close())
	if err := fatalErr.Load(); err != nil {
		t.Errorf("the process was ended: %v", err)
	}
}
