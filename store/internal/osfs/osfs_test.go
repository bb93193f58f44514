package osfs_test

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"cairn/store/internal/osfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create returns a new file that stays open until the end of the test.
func create(t *testing.T, path, content string) *os.File {
	t.Helper()
	f, err := osfs.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	must(t, err)
	t.Cleanup(func() { f.Close() })
	_, err = f.WriteString(content)
	must(t, errors.Join(err, f.Sync()))
	return f
}

func expect(t *testing.T, f *os.File, want string) {
	t.Helper()
	if got, err := io.ReadAll(io.NewSectionReader(f, 0, 100)); string(got) != want || err != nil {
		t.Errorf("read %q, %v; want %q", got, err, want)
	}
}

func TestRenameAndRemoveOpenFile(t *testing.T) {
	dir := t.TempDir()
	from, to := filepath.Join(dir, "a", "file"), filepath.Join(dir, "b", "file")
	must(t, errors.Join(os.Mkdir(filepath.Dir(from), 0o700), os.Mkdir(filepath.Dir(to), 0o700)))
	f := create(t, from, "content")
	must(t, osfs.Rename(from, to))
	must(t, osfs.SyncDir(filepath.Dir(to)))
	if _, err := osfs.Open(from); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("open the old name: %v", err)
	}
	must(t, osfs.Remove(to))
	expect(t, f, "content")
}

func TestReplaceOpenFile(t *testing.T) {
	t.Chdir(t.TempDir())
	old := create(t, "file", "old")
	create(t, "file.tmp", "new")
	must(t, osfs.Rename("file.tmp", "file"))
	current, err := osfs.Open("file")
	must(t, err)
	defer current.Close()
	expect(t, old, "old")
	expect(t, current, "new")
}

func TestLock(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "LOCK")
	lock, err := osfs.TryLock(dir, "LOCK")
	must(t, err)
	_, err = lock.File.WriteString("holder")
	must(t, err)
	if got, err := os.ReadFile(path); string(got) != "holder" {
		t.Errorf("read the lock file: %q, %v", got, err)
	}
	os.Remove(path) // fails on Windows
	if _, err := osfs.TryLock(dir, "LOCK"); !errors.Is(err, osfs.ErrLocked) {
		t.Fatalf("second lock: %v", err)
	}
	must(t, lock.Close())
	lock, err = osfs.TryLock(dir, "LOCK")
	must(t, err)
	must(t, lock.Close())
}

func TestPrivateDirectoryIsUsable(t *testing.T) {
	dir := t.TempDir()
	must(t, osfs.MakePrivate(dir))
	create(t, filepath.Join(dir, "file"), "content")
	if free, err := osfs.Free(dir); free == 0 || err != nil {
		t.Errorf("Free() = %d, %v", free, err)
	}
}
