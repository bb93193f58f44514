package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"cairn/fsm/controller/table"
)

func names(t *testing.T, d Directory) (all []string) {
	t.Helper()
	entries, err := os.ReadDir(string(d))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		all = append(all, e.Name())
	}
	return all
}

// TestListArchives checks which files count as archives, because those are deleted when they expire.
func TestListArchives(t *testing.T) {
	const id = "20260101T000000Z-abcdef"
	own := archiveName("C", id, true)
	d := Directory(t.TempDir())
	for _, name := range []string{
		own, own + ".copy", "old-" + own, archiveName("OTHER", id, false), "cairn-C-before-the-final.backup",
	} {
		if err := d.Upload(t.Context(), name, strings.NewReader("")); err != nil {
			t.Fatal(err)
		}
	}

	byCluster, err := listArchives(t.Context(), d, time.Now())
	if got := byCluster["C"]; err != nil || len(got) != 1 || got[0].Name != own {
		t.Errorf("the cluster's archives are %v (%v), want only %s", got, err, own)
	}
}

func TestInsertArchives(t *testing.T) {
	onDays := func(days string) (list []Stored) {
		for _, day := range days {
			list = append(list, newStored("", "C", "2026010"+string(day)+"T000000Z-abcdef", false))
		}
		return list
	}
	now := onDays("7")[0].Started

	for name, tt := range map[string]struct{ incremental, archives, want string }{
		"two upgrades":           {"135", "24", "12345"},
		"just after an upgrade":  {"12", "3", "123"},
		"no schedule":            {"", "12", "12"},
		"a clock that was ahead": {"13", "92", "9123"},
	} {
		got := insertArchives(onDays(tt.incremental), onDays(tt.archives), now)
		if !slices.Equal(got, onDays(tt.want)) {
			t.Errorf("%s: got %v, want the days %s", name, got, tt.want)
		}
	}
}

type unreadableDirectory struct{ Directory }

func (unreadableDirectory) Open(context.Context, string) (io.ReadSeekCloser, error) {
	return nil, errBroken
}

func TestOnlyDamagedArchivesAreDeleted(t *testing.T) {
	d := Directory(t.TempDir())
	written := table.Backup{Size: 4, Hash: sha256.Sum256([]byte("good"))}
	for _, step := range []struct {
		name, content string
		to            Destination
		ok            bool
		want          string
	}{
		{"1", "good", d, true, "1"},
		{"2", "good", unreadableDirectory{d}, false, "12"},
		{"3", "bad", d, false, "12"},
		{"4", "good", d, true, "124"},
	} {
		if err := d.Upload(t.Context(), step.name, strings.NewReader(step.content)); err != nil {
			t.Fatal(err)
		}
		err := verifyStored(t.Context(), step.to, step.name, written)
		if got := strings.Join(names(t, d), ""); got != step.want || (err == nil) != step.ok {
			t.Fatalf("archive %s: %v; the directory has %s, not %s", step.name, err, got, step.want)
		}
	}
}

func TestDirectory(t *testing.T) {
	d := Directory(filepath.Join(t.TempDir(), "new", "backups"))
	err := d.Check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for name, age := range map[string]time.Duration{"crashed": 2 * partialAge, "active": 0} {
		path, written := filepath.Join(string(d), partialPrefix+name), time.Now().Add(-age)
		if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Chtimes(path, written, written)); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Upload(t.Context(),
		"broken", io.MultiReader(strings.NewReader("half"), iotest.ErrReader(errBroken))); !errors.Is(err, errBroken) {
		t.Errorf("an upload of a broken stream: %v", err)
	}
	if err := d.Upload(t.Context(), "whole", strings.NewReader("content")); err != nil {
		t.Fatal(err)
	}
	if got := names(t, d); !slices.Equal(got, []string{partialPrefix + "active", "whole"}) {
		t.Errorf("the directory has %q", got)
	}
	file := filepath.Join(string(d), "whole")
	if info, err := os.Stat(file); err != nil || (runtime.GOOS != "windows" && info.Mode().Perm() != 0o600) {
		t.Errorf("the file: %v, %v", info, err)
	}
	if err := Directory(file).Check(t.Context()); err == nil {
		t.Error("a file was opened as a directory")
	}
}
