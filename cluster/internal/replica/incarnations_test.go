package replica

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/store"
)

// TestNamesAreUsedOnce checks that claims survive a restart, and that nothing can be claimed between
// the corruption of the file and its rebuild.
func TestNamesAreUsedOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "data")
	name := func(inc uint64) fsm.Replica { return fsm.Replica{Node: "n", Incarnation: inc} }
	reopen := func() (*incarnations, func()) {
		dir, err := store.Open(path, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		u, err := openIncarnations(dir)
		if err != nil {
			t.Fatal(err)
		}
		return u, func() { dir.Close() }
	}
	u, done := reopen()
	for _, inc := range []uint64{3, 7} {
		if err := u.claim(1, name(inc)); err != nil {
			t.Errorf("incarnation %d: %v", inc, err)
		}
	}
	if err := u.claim(2, name(5)); err != nil {
		t.Errorf("another partition: %v", err)
	}
	done()
	u, done = reopen()
	for _, inc := range []uint64{3, 6, 7} {
		if err := u.claim(1, name(inc)); !errors.Is(err, errUsed) {
			t.Errorf("incarnation %d after a restart: %v", inc, err)
		}
	}
	done()
	file := filepath.Join(path, "files", incarnationsFile)
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)/2] ^= 0xff
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	u, done = reopen()
	defer done()
	if err := u.claim(1, name(9)); !errors.Is(err, errUsed) {
		t.Errorf("with a corrupt file: %v", err)
	}
	u.rebuild(controller.New().State())
	if err := u.claim(1, name(9)); err != nil {
		t.Errorf("after a rebuild from an empty table: %v", err)
	}
}
