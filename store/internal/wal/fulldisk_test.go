package wal

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// small is a disk with a fixed number of free bytes.
type small struct {
	OS
	left *int
}

type smallFile struct {
	File
	left *int
}

func (s small) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := s.OS.OpenFile(name, flag, perm)
	if err != nil || flag&os.O_CREATE == 0 {
		return f, err // a segment, which is already allocated
	}
	return smallFile{f, s.left}, nil
}

func (f smallFile) WriteAt(b []byte, at int64) (int, error) {
	n := min(len(b), *f.left)
	*f.left -= n
	n, err := f.File.WriteAt(b[:n], at)
	if err == nil && n < len(b) {
		err = syscall.ENOSPC
	}
	return n, err
}

// TestPrepareLeavesNothing checks that a failed Prepare frees the space it used.
func TestPrepareLeavesNothing(t *testing.T) {
	dir, left := t.TempDir(), DefaultSize+10<<20
	l, err := Open(dir, nil, Options{
		FS: small{left: &left}, Save: func([]Segment) error { return nil },
	}, func(*Batch) {})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.Roll([]byte("first"), 0, nil); err != nil {
		t.Fatal(err)
	}
	if err := l.Prepare(); err == nil {
		t.Fatal("there was room")
	}
	if info, err := os.Stat(filepath.Join(dir, spareFile+temporary)); err == nil {
		t.Errorf(
			"the disk had 10 MiB left; half a spare file has taken %d MiB of them, and nothing removes it before "+
				"the next start", info.Size()>>20,
		)
	}
}
