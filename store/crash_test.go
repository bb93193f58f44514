//go:build linux

package store

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"cairn/store/storetest/lazyfs"
)

// Crash tests. A child process works on lazyfs and reports each acknowledged write on a pipe. The
// test kills it, simulates a power loss, and checks that every reported write survived.

const (
	childDir    = "CAIRN_STORE_TEST_DIR"    // set in the child process
	childNoSync = "CAIRN_STORE_TEST_NOSYNC" // disables syncing in the child
	childFatal  = 70                        // the child's exit code after OnFatal
	childHung   = 2 * time.Second           // generous, for busy machines

	childGroups = 3
	// childSegment is small so that every run creates, drops and compacts segments.
	childSegment = 64 << 10
)

func init() {
	child = func() bool {
		dir := os.Getenv(childDir)
		if dir != "" {
			childMain(dir)
		}
		return dir != ""
	}
}

// childMain runs until it is killed. It prints one line per acknowledged write: "log GROUP INDEX",
// "term GROUP TERM", "snapshot INDEX" or "file N". Group "c" is the controller.
func childMain(dir string) {
	fatal := func(err error) {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(childFatal)
	}
	check := func(err error) {
		if err != nil {
			fmt.Fprintln(os.Stderr, "child:", err)
			os.Exit(1)
		}
	}
	d, err := Open(dir, Options{
		OnFatal: fatal, HungAfter: childHung, Segment: childSegment, NoSync: os.Getenv(childNoSync) != "",
	})
	check(err)
	l, err := d.Logs()
	check(err)
	c, err := d.OpenController("node.1")
	check(err)
	s, err := d.Snapshots("p0001")
	check(err)
	var out sync.Mutex
	say := func(format string, args ...any) {
		out.Lock()
		defer out.Unlock()
		fmt.Printf(format+"\n", args...)
	}
	var wg sync.WaitGroup
	wg.Go(func() { childWork("c", c, say, check) })
	for group := range uint32(childGroups) {
		g, err := l.Open(group, "node.1")
		if err != nil {
			g, err = l.Create(group, "node.1")
		}
		check(err)
		wg.Go(func() { childWork(fmt.Sprint(group), g, say, check) })
	}
	wg.Go(func() {
		if err := childSnapshots(d, s, say); !IsDiskFull(err) { // the logs will hit it too, and there it is fatal
			check(err)
		}
	})
	wg.Wait()
}

// childSnapshots writes snapshots and a small file, continuing the previous child's numbering.
func childSnapshots(d *Dir, s *Snapshots, say func(string, ...any)) error {
	var done uint64
	if data, err := d.ReadFile("counter"); err == nil {
		if _, err = fmt.Sscan(string(data), &done); err != nil {
			return err
		}
	}
	for i := done + 1; ; i++ {
		sink, err := s.Create(1, i, 1, raft.Configuration{}, 0, nil)
		if err != nil {
			return err
		}
		if _, err = io.WriteString(sink, strings.Repeat(fmt.Sprint("state ", i), 5000)); err != nil {
			return err
		}
		if err := sink.Close(); err != nil {
			return err
		}
		say("snapshot %d", i)
		if err := d.WriteFile("counter", fmt.Append(nil, i)); err != nil {
			return err
		}
		say("file %d", i)
	}
}

// childWork appends, votes, compacts and overwrites.
func childWork(name string, s logStore, say func(string, ...any), check func(error)) {
	for {
		first, err := s.FirstIndex()
		check(err)
		last, err := s.LastIndex()
		check(err)
		n := 1 + last%5
		check(s.StoreLogs(logEntries(last+1, last+n, 1)))
		say("log %s %d", name, last+n)
		if last%4 == 0 {
			check(s.SetUint64([]byte("CurrentTerm"), last+1))
			say("term %s %d", name, last+1)
		}
		if last > first+600 {
			check(s.DeleteRange(first, last-200))
		}
	}
}

// rig is a lazyfs mount on which child processes run.
type rig struct {
	t       *testing.T
	backing string
	mnt     string
	env     []string
	fs      *lazyfs.FS
}

// newRig mounts lazyfs, or skips the test if it cannot.
func newRig(t *testing.T, env ...string) *rig {
	t.Helper()
	root := t.TempDir()
	r := &rig{t: t, backing: filepath.Join(root, "backing"), mnt: filepath.Join(root, "mnt"), env: env}
	must(t, os.Mkdir(r.backing, 0o700))
	must(t, os.Mkdir(r.mnt, 0o700))
	if err := r.mount(1); err != nil {
		t.Skipf("SKIPPED: the crash test needs /dev/fuse and permission to mount: %v", err)
	}
	t.Cleanup(func() { must(t, r.fs.Unmount()) })
	return r
}

func (r *rig) mount(seed uint64) error {
	mounted, err := lazyfs.Mount(r.backing, r.mnt, seed)
	if err == nil {
		r.fs = mounted
	}
	return err
}

// acked holds the highest acknowledged number of each kind of write.
type acked map[string]uint64

// run starts a child and calls stop after enough acknowledgments. It returns the acknowledged
// writes and how the child exited.
func (r *rig) run(enough int, stop func(*os.Process)) (acked, *os.ProcessState, string) {
	r.t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^$")
	cmd.Env = append(append(os.Environ(), childDir+"="+filepath.Join(r.mnt, "data")), r.env...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.StdoutPipe()
	must(r.t, err)
	must(r.t, cmd.Start())
	deadline := time.AfterFunc(time.Minute, func() { _ = cmd.Process.Kill() })
	defer deadline.Stop()
	known := acked{}
	lines := bufio.NewScanner(out)
	for n := 1; lines.Scan(); n++ {
		what, number := lines.Text(), uint64(0)
		space := strings.LastIndexByte(what, ' ')
		if _, err := fmt.Sscan(what[space+1:], &number); err != nil {
			r.t.Fatalf("the child says %q", what)
		}
		known[what[:space]] = max(known[what[:space]], number)
		if n == enough {
			stop(cmd.Process)
		}
	}
	_ = cmd.Wait() // reported through ProcessState
	return known, cmd.ProcessState, stderr.String()
}

// lost opens the directory and returns an error if any write in known is missing.
func (r *rig) lost(known acked) error {
	d, err := Open(filepath.Join(r.backing, "data"), Options{Segment: childSegment})
	if err != nil {
		return err
	}
	defer d.Close()
	l, err := d.Logs()
	if err != nil {
		return err
	}
	c, err := d.OpenController("node.1")
	if err != nil {
		return err
	}
	errs := []error{lostOfLog("c", c, known)}
	for group := range uint32(childGroups) {
		g, err := l.Open(group, "node.1")
		if errors.Is(err, fs.ErrNotExist) && known[fmt.Sprint("log ", group)] == 0 {
			continue // power was lost before it was created
		}
		if err != nil {
			return err
		}
		errs = append(errs, lostOfLog(fmt.Sprint(group), g, known))
	}
	if want := known["snapshot"]; want > 0 {
		s, err := d.Snapshots("p0001")
		if err != nil {
			return err
		}
		metas, err := s.List()
		if err = errors.Join(err, s.Verify(0, 0)); err != nil || len(metas) == 0 || metas[0].Index < want {
			errs = append(errs, fmt.Errorf("snapshot %d: the newest is %v, %w", want, metas, err))
		}
	}
	if want := known["file"]; want > 0 {
		var got uint64
		data, err := d.ReadFile("counter")
		_, scanErr := fmt.Sscan(string(data), &got)
		if err = errors.Join(err, scanErr); err != nil || got < want {
			errs = append(errs, fmt.Errorf("file %d: it says %q, %w", want, data, err))
		}
	}
	return errors.Join(errs...)
}

func lostOfLog(name string, s logStore, known acked) error {
	first, err := s.FirstIndex()
	last, err2 := s.LastIndex()
	if err := errors.Join(err, err2); err != nil {
		return err
	}
	if want := known["log "+name]; last < want {
		return fmt.Errorf("log %s ends at %d, acknowledged was %d", name, last, want)
	}
	for i := first; i <= last && i > 0; i++ {
		var got raft.Log
		if err := s.GetLog(i, &got); err != nil || string(got.Data) != string(logEntry(i, 1).Data) {
			return fmt.Errorf("log %s: entry %d reads %q, %w", name, i, got.Data, err)
		}
	}
	if want := known["term "+name]; want > 0 {
		if term, err := s.GetUint64([]byte("CurrentTerm")); err != nil || term < want {
			return fmt.Errorf("log %s: term %d, acknowledged was %d, %w", name, term, want, err)
		}
	}
	return nil
}

func kill(p *os.Process) { _ = p.Kill() }

// cuts simulates n successive power losses on one directory and returns what each lost.
func cuts(t *testing.T, n int, tear bool, env ...string) (lost []error) {
	r := newRig(t, env...)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 1))
	total := 0
	for i := range n {
		known := acked{}
		// Without a power loss in between, a child sees the unsynced data of a killed predecessor
		// and relies on it.
		for range 1 + rng.IntN(2) {
			enough := 30 + rng.IntN(400)
			more, state, stderr := r.run(enough, kill)
			if state.ExitCode() != -1 {
				t.Fatalf("cut %d: the child ended by itself: %v\n%s", i, state, stderr)
			}
			for what, number := range more {
				known[what] = max(known[what], number)
			}
			total += enough
		}
		dropped, kept, err := r.fs.Crash(tear)
		must(t, err)
		if err := r.lost(known); err != nil {
			lost = append(lost, fmt.Errorf("cut %d (%d pages dropped, %d written): %w", i, dropped, kept, err))
			must(t, os.RemoveAll(filepath.Join(r.backing, "data")))
		}
		must(t, r.mount(seed+uint64(i)))
	}
	t.Logf("%d power cuts, %d acknowledgments, %d cuts lost something", n, total, len(lost))
	return lost
}

func cutsPerTest() int {
	if *long {
		return 50
	}
	return 3
}

// TestPowerCutControl is the negative control: without syncs, the rig must detect data loss.
func TestPowerCutControl(t *testing.T) {
	if lost := cuts(t, cutsPerTest(), true, childNoSync+"=1"); len(lost) == 0 {
		t.Fatal("a store that does not sync lost nothing: the rig proves nothing")
	}
}

// TestAfterAFailedSync restarts after a failed sync, with the unsynced data still visible as on
// Linux. Everything acknowledged before and after the restart must survive a power loss.
func TestAfterAFailedSync(t *testing.T) {
	r := newRig(t)
	known := acked{}
	for range cutsPerTest() {
		for _, stop := range []func(*os.Process){func(*os.Process) { r.fs.FailSyncs(syscall.EIO) }, kill} {
			more, state, stderr := r.run(200, stop)
			if code := state.ExitCode(); code != childFatal && code != -1 {
				t.Fatalf("the child ended with %v: %s", state, stderr)
			}
			r.fs.FailSyncs(0)
			for what, number := range more {
				known[what] = max(known[what], number)
			}
		}
		_, _, err := r.fs.Crash(false)
		must(t, err)
		must(t, r.lost(known))
		must(t, r.mount(1))
	}
}
