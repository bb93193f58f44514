//go:build full && linux

package lazyfs

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// TestTruncateAndGrow checks that a file that is truncated and extended has zeros in between, and
// keeps its old content on disk until it is synced.
func TestTruncateAndGrow(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	old := bytes.Repeat([]byte("old."), 3*pageSize/4)
	if err := os.WriteFile(path, old, 0o600); err != nil {
		t.Fatal(err)
	}
	backing, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer backing.Close()
	f := &file{backing: backing, image: bytes.Clone(old), dirty: map[int]bool{}}
	f.resize(5)
	f.resize(len(old))
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, old) {
		t.Errorf("before the sync the disk has changed (%v)", err)
	}
	if err := f.sync(); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil ||
		!bytes.Equal(got, append([]byte("old.o"), make([]byte, len(old)-5)...)) {
		t.Errorf("after the sync the disk has %q... of %d bytes (%v)", got[:16], len(got), err)
	}
}

// TestDirectorySyncs checks that injected sync errors apply to directories.
func TestDirectorySyncs(t *testing.T) {
	mnt := t.TempDir()
	l, err := Mount(t.TempDir(), mnt, 1)
	if err != nil {
		t.Skipf("SKIPPED: lazyfs needs /dev/fuse and permission to mount: %v", err)
	}
	defer l.Unmount()
	if err := os.WriteFile(filepath.Join(mnt, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	dir, err := os.Open(mnt)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	for _, want := range []syscall.Errno{0, syscall.EIO, 0} {
		l.FailSyncs(want)
		if err := dir.Sync(); (want == 0 && err != nil) || (want != 0 && !errors.Is(err, want)) {
			t.Errorf("a sync gives %v, want %v", err, want)
		}
	}
	if names, err := dir.Readdirnames(-1); err != nil || len(names) != 1 || names[0] != "file" {
		t.Errorf("the directory lists %q (%v)", names, err)
	}
}

func TestChildrenDoNotInheritConnection(t *testing.T) {
	l, err := Mount(t.TempDir(), t.TempDir(), 1)
	if err != nil {
		t.Skipf("SKIPPED: lazyfs needs /dev/fuse and permission to mount: %v", err)
	}
	defer l.Unmount()
	out, err := exec.CommandContext(t.Context(), "ls", "-l", "/proc/self/fd/").Output()
	if err != nil || bytes.Contains(out, []byte("/dev/fuse")) {
		t.Errorf("a child has these descriptors (%v):\n%s", err, out)
	}
}
