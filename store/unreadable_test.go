//go:build linux

package store

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"cairn/store/internal/wal"
)

// worn is a disk that cannot read the 4 KiB page containing a given text.
type worn struct {
	OS
	text []byte
}

type wornFile struct {
	wal.File
	bad int64 // offset of the bad page; -1 if not in this file
}

func (w worn) OpenFile(name string, flag int, perm fs.FileMode) (wal.File, error) {
	f, err := w.OS.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err
	}
	b, _ := os.ReadFile(name)
	at := int64(bytes.Index(b, w.text))
	return wornFile{f, max(-1, at-at%4096)}, nil
}

func (f wornFile) ReadAt(b []byte, at int64) (int, error) {
	if f.bad >= 0 && at < f.bad+4096 && f.bad < at+int64(len(b)) {
		return 0, syscall.EIO
	}
	return f.File.ReadAt(b, at)
}

// TestUnreadableSector checks that a read error is corruption of only the groups stored there.
func TestUnreadableSector(t *testing.T) {
	path, text := ramDir(t), []byte("this is in the sector that wears out")
	d := open(t, path, Options{})
	l, err := d.Logs()
	must(t, err)
	for _, group := range []uint32{1, 0, 2} { // a lost batch header affects every group without a later record
		g, err := l.Create(group, "node.1")
		must(t, err)
		for i, data := range [][]byte{make([]byte, 8192), text, make([]byte, 8192)} {
			if group == 1 || i == 2 {
				must(t, g.StoreLog(&raft.Log{Index: uint64(i + 1), Term: 1, Data: data}))
			}
		}
	}
	must(t, d.Close())
	d = open(t, path, Options{FS: worn{text: text}})
	if l, err = d.Logs(); err != nil {
		t.Fatalf("one bad sector, and no partition can be opened: %v", err)
	}
	for group := range uint32(3) {
		_, err := l.Open(group, "node.1")
		if (err == nil) != (group != 1) || (err != nil && !errors.Is(err, ErrCorrupt)) {
			t.Errorf("the log of group %d: %v", group, err)
		}
	}
}

// flakyFS fails all reads for a while, as a network disk may after a site-wide power loss.
type flakyFS struct {
	OS
	reads *int // reads still to fail
}

type awayFile struct {
	wal.File
	reads *int
}

func (a flakyFS) OpenFile(name string, flag int, perm fs.FileMode) (wal.File, error) {
	f, err := a.OS.OpenFile(name, flag, perm)
	return awayFile{f, a.reads}, err
}

func (f awayFile) ReadAt(b []byte, at int64) (int, error) {
	if *f.reads > 0 {
		*f.reads--
		return 0, syscall.EIO
	}
	return f.File.ReadAt(b, at)
}

// TestTransientReadErrors checks that temporary read errors are not corruption. They can hit all
// nodes at once, which would discard every replica.
func TestTransientReadErrors(t *testing.T) {
	for _, reads := range []int{1, 5, 17} {
		path := ramDir(t)
		d := open(t, path, Options{})
		l, err := d.Logs()
		must(t, err)
		g, err := l.Create(1, "node.1")
		must(t, err)
		must(t, g.StoreLog(&raft.Log{Index: 1, Term: 1, Data: make([]byte, 8192)}))
		must(t, d.Close())
		for range 2 { // a failed start is retried
			d = open(t, path, Options{FS: flakyFS{reads: &reads}})
			if l, err = d.Logs(); err == nil || errors.Is(err, ErrCorrupt) {
				break
			}
			must(t, d.Close())
		}
		must(t, err)
		if _, err := l.Open(1, "node.1"); err != nil {
			t.Errorf("it is read again, and the log counts as lost: %v", err)
		}
	}
}

// TestRetryRead checks the same for snapshots and small files.
func TestRetryRead(t *testing.T) {
	for fails, tries := range []int{1, 2, 2} {
		n := 0
		err := retryRead(func() error {
			n++
			if n <= fails {
				return unreadable("it", syscall.EIO)
			}
			return nil
		})
		if n != tries || errors.Is(err, ErrCorrupt) != (fails >= tries) {
			t.Errorf("a disk that fails %d times was read %d times: %v", fails, n, err)
		}
	}
}

// TestUnreadableFile checks that a persistently unreadable file is corrupt.
func TestUnreadableFile(t *testing.T) {
	path := ramDir(t)
	d := open(t, path, Options{})
	s, err := d.Snapshots("p0001")
	must(t, err)
	writeSnapshot(t, s, 10, "content")
	must(t, d.WriteFile("identity", []byte("me")))
	const unreadable = "/proc/self/mem" // its first page is never mapped: reading it is an I/O error
	for _, name := range []string{
		filepath.Join(snapshotsDir, "p0001", snapshotID(10, 3, 1)+snapshotSuffix), filepath.Join(filesDir, "identity"),
	} {
		must(t, os.Remove(filepath.Join(path, name)))
		must(t, os.Symlink(unreadable, filepath.Join(path, name)))
	}
	if err := s.Verify(0, 0); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a snapshot: %v, want ErrCorrupt", err)
	}
	if _, err := readSealed(filepath.Join(path, filesDir, "identity")); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a small file: %v, want ErrCorrupt", err)
	}
}
