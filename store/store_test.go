package store

import (
	"errors"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
	"go.uber.org/goleak"

	"cairn/store/storetest"
)

// long enables the suites that take minutes.
var long = flag.Bool("long", false, "run the long suites too")

// child runs the crash tests' child process, on platforms that support them, and reports whether
// this process is one.
var child = func() bool { return false }

func TestMain(m *testing.M) {
	if child() {
		return
	}
	goleak.VerifyTestMain(m)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open opens a directory and closes it at the end of the test.
func open(t testing.TB, path string, o Options) *Dir {
	t.Helper()
	d, err := Open(path, o)
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

// ramDir returns a temporary directory, in memory if possible, because thousands of real syncs
// take minutes.
func ramDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "cairn-store-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return dir
}

// fatal is an OnFatal that records the error and ends the calling goroutine.
type fatal struct{ err atomic.Pointer[error] }

func (f *fatal) on(err error) {
	f.err.CompareAndSwap(nil, &err)
	runtime.Goexit()
}

func (f *fatal) get() error {
	if p := f.err.Load(); p != nil {
		return *p
	}
	return nil
}

// groupDisk opens group 7's log in a data directory.
type groupDisk struct {
	path    string
	options Options
	dir     *Dir
}

func (d *groupDisk) Open(t testing.TB) storetest.Store {
	t.Helper()
	if d.dir != nil {
		must(t, d.dir.Close())
	}
	d.dir = open(t, d.path, d.options)
	l, err := d.dir.Logs()
	must(t, err)
	g, err := l.Open(7, "node.1")
	if errors.Is(err, fs.ErrNotExist) {
		g, err = l.Create(7, "node.1")
	}
	must(t, err)
	return g
}

// controllerDisk opens the controller's log in a data directory.
type controllerDisk struct {
	path string
	dir  *Dir
}

func (d *controllerDisk) Open(t testing.TB) storetest.Store {
	t.Helper()
	if d.dir != nil {
		must(t, d.dir.Close())
	}
	d.dir = open(t, d.path, Options{})
	c, err := d.dir.OpenController("node.1")
	must(t, err)
	return c
}

// memory is Raft's in-memory store. Running the suite on it shows that the suite tests Raft's
// requirements, not quirks of this package.
type memory struct{}

func (memory) Open(testing.TB) storetest.Store { return raft.NewInmemStore() }

// newGroupDisk uses small segments, because preallocating large ones would dominate the run time.
func newGroupDisk(t testing.TB) storetest.Disk {
	return &groupDisk{path: filepath.Join(ramDir(t), "data"), options: Options{Segment: 1 << 20}}
}

// newTinyDisk uses tiny segments, so that the log constantly rolls and compacts.
func newTinyDisk(t testing.TB) storetest.Disk {
	return &groupDisk{path: filepath.Join(ramDir(t), "data"), options: Options{Segment: tinySegment}}
}

const tinySegment = 16 << 10

func newControllerDisk(t testing.TB) storetest.Disk {
	return &controllerDisk{path: filepath.Join(ramDir(t), "data")}
}

func TestGroupLog(t *testing.T) {
	storetest.RunLogStore(t, newGroupDisk, storetest.Options{})
}

func TestTinySegments(t *testing.T) {
	storetest.RunLogStore(t, newTinyDisk, storetest.Options{})
}

func TestControllerStore(t *testing.T) {
	storetest.RunLogStore(t, newControllerDisk, storetest.Options{})
}

func TestTinySegmentsModel(t *testing.T) { storetest.RunModel(t, newTinyDisk) }
