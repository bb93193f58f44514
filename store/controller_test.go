package store

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

func TestControllerBelongsToOneReplica(t *testing.T) {
	path := ramDir(t)
	d := open(t, path, Options{})
	c, err := d.OpenController("node.1")
	must(t, err)
	must(t, c.StoreLogs(logEntries(1, 10, 1)))
	if retryRead, err := d.OpenController("node.1"); err != nil || retryRead != c {
		t.Fatalf("opened twice: %v", err)
	}
	for range 2 { // while it is open, and after a restart
		_, err := d.OpenController("node.2")
		if err == nil || errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "node.1") {
			t.Fatalf("another replica's log: %v", err)
		}
		must(t, d.Close())
		d = open(t, path, Options{})
	}
	must(t, d.DropController())
	must(t, d.DropController()) // idempotent
	c, err = d.OpenController("node.2")
	must(t, err)
	if last, err := c.LastIndex(); err != nil || last != 0 || c.Replica() != "node.2" {
		t.Fatalf("after the drop: a log of %s up to %d, %v", c.Replica(), last, err)
	}
}

// TestControllerLost checks that a missing file is corruption, not an empty log.
func TestControllerLost(t *testing.T) {
	for _, part := range []string{controllerReplica, controllerLog} {
		path := ramDir(t)
		d := open(t, path, Options{})
		_, err := d.OpenController("node.1")
		must(t, err)
		must(t, d.Close())
		must(t, os.Remove(filepath.Join(path, controllerDir, part)))
		d = open(t, path, Options{})
		if _, err := d.OpenController("node.1"); !errors.Is(err, ErrCorrupt) {
			t.Fatalf("without %s: %v, want ErrCorrupt", part, err)
		}
	}
}

// TestControllerCrashWithinCreate checks that a leftover temporary directory is replaced.
func TestControllerCrashWithinCreate(t *testing.T) {
	path := ramDir(t)
	d := open(t, path, Options{})
	must(t, d.Close())
	must(t, os.Mkdir(filepath.Join(path, controllerDir+tempSuffix), 0o700))
	must(t, os.WriteFile(filepath.Join(path, controllerDir+tempSuffix, controllerLog), []byte("half"), 0o600))
	d = open(t, path, Options{})
	_, err := d.OpenController("node.1")
	must(t, err)
}

// TestControllerCrashWithinDelete checks that opening completes a deletion whose record was
// already written.
func TestControllerCrashWithinDelete(t *testing.T) {
	for _, test := range []struct {
		name        string
		first, last uint64
	}{{"front", 6, 20}, {"back", 1, 12}, {"all", 0, 0}} {
		t.Run(test.name, func(t *testing.T) {
			path := ramDir(t)
			d := open(t, path, Options{})
			c, err := d.OpenController("node.1")
			must(t, err)
			must(t, c.StoreLogs(logEntries(1, 20, 1)))
			s := c.state.Load().clone()
			s.first, s.last = test.first, test.last
			s.tail = 0
			if s.last > 0 {
				_, s.tail, _, err = c.read(s.last)
				must(t, err)
			}
			must(t, c.store(s, nil)) // simulate a power loss here
			must(t, d.Close())

			d = open(t, path, Options{})
			c, err = d.OpenController("node.1")
			must(t, err)
			first, _ := c.bolt.FirstIndex()
			if (test.first > 0 && first != test.first) || (test.first == 0 && first != recordIndex) {
				t.Errorf("the file begins at %d", first)
			}
			if err := c.bolt.GetLog(test.last+1, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
				t.Errorf("entry %d is still in the file: %v", test.last+1, err)
			}
			next := max(test.last, 20) + 1
			if test.last > 0 {
				next = test.last + 1
			}
			must(t, c.StoreLogs(logEntries(next, next+5, 2)))
			must(t, d.Close())
			d = open(t, path, Options{})
			c, err = d.OpenController("node.1")
			must(t, err)
			if last, _ := c.LastIndex(); last != next+5 {
				t.Fatalf("the log ends at %d", last)
			}
		})
	}
}

// TestControllerRecordIsHidden checks that lost trailing entries or a lost record are detected,
// which raft-boltdb alone would not do.
func TestControllerRecordIsHidden(t *testing.T) {
	path := ramDir(t)
	d := open(t, path, Options{})
	c, err := d.OpenController("node.1")
	must(t, err)
	must(t, c.StoreLogs(logEntries(1, 20, 1)))
	must(t, c.bolt.DeleteRange(15, recordIndex-1)) // bypass the wrapper
	must(t, d.Close())
	d = open(t, path, Options{})
	if _, err := d.OpenController("node.1"); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("a log without its end: %v, want ErrCorrupt", err)
	}
	must(t, d.DropController())
	c, err = d.OpenController("node.1")
	must(t, err)
	must(t, c.bolt.DeleteRange(recordIndex, recordIndex))
	must(t, d.Close())
	d = open(t, path, Options{})
	if _, err := d.OpenController("node.1"); !errors.Is(err, ErrCorrupt) {
		t.Fatalf("a log without its record: %v, want ErrCorrupt", err)
	}
}

// TestControllerWritesDuringTruncation checks that a long truncation does not block appends and
// votes.
func TestControllerWritesDuringTruncation(t *testing.T) {
	d := open(t, t.TempDir(), Options{}) // on a real disk, if available
	c, err := d.OpenController("node.1")
	must(t, err)
	const many = 60 * deleteStep
	for at := 1; at <= many+1; at += deleteStep {
		must(t, c.StoreLogs(logEntries(uint64(at), uint64(at+deleteStep-1), 1)))
	}
	cut := make(chan error, 1)
	go func() { cut <- c.DeleteRange(1, many) }()
	for first, _ := c.FirstIndex(); first == 1; first, _ = c.FirstIndex() {
		runtime.Gosched()
	}
	must(t, c.SetUint64([]byte("CurrentTerm"), 2))
	select {
	case err := <-cut:
		t.Errorf("a vote waited for all of it: %v", err)
	default:
		must(t, <-cut)
	}
	if first, _ := c.bolt.FirstIndex(); first != many+1 {
		t.Errorf("the file begins at %d", first)
	}
	must(t, d.Close())
}
