//go:build full

package e2e

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cairn/httpapi/cli/demo/local"
)

// fixturesOf1x were written by the last 1.x release.
const fixturesOf1x = fixturesDir + "/1.2.0"

// TestMovingKeepsResults imports an archive of 1.2.0, and expects the responses that 1.2.0 gave: the leaderboard, the
// statistics, and the teams with their timelines.
func TestMovingKeepsResults(t *testing.T) {
	parallel(t)
	readFixture(t, fixturesOf1x).importArchive(t, fixturesOf1x, local.Config{Nodes: 1, Binary: binary})
}

// TestMovingKeepsHuntFiles creates a hunt from the hunt file of that archive, and expects the document that 1.2.0 had.
func TestMovingKeepsHuntFiles(t *testing.T) {
	parallel(t)
	dir := t.TempDir()
	unzipDirectory(t, fixturesOf1x+"/hunt.zip", dir)

	c := start(t, 1)
	c.mustCLI("hunt", "create", "-f", filepath.Join(dir, "hunt.yaml"))

	const path = "/v1/hunts/log"
	document := func(hunt any) any { return hunt.(map[string]any)["document"].(map[string]any) }
	want := readFixture(t, fixturesOf1x).Responses[path]
	failOn(t, compareJSON("document", document(c.response(path)), document(want), nil))
}

// TestMovingRejectsOldData gives the data of 1.2.0 to the commands that read a data directory or a backup.
func TestMovingRejectsOldData(t *testing.T) {
	parallel(t)
	f := readFixture(t, fixturesOf1x)
	key := f.keyFlag(t)
	c := start(t, 1)

	dir := t.TempDir()
	data, scheduled := filepath.Join(dir, "data"), filepath.Join(dir, "scheduled")
	unzipDirectory(t, fixturesOf1x+"/data.zip", data)
	unzipDirectory(t, fixturesOf1x+"/backups.zip", scheduled)
	manifest := noError(filepath.Glob(filepath.Join(scheduled, "*.manifest")))(t)[0]
	onlyArchives := filepath.Join(dir, "archives")
	archive := addOldArchive(t, onlyArchives)
	before := describeFiles(t, dir)

	commands := [][]string{
		{"serve", "--data", data, key},
		{"serve", "--data", data}, // the missing key must not hide the version
		{"operator", "raft", "recover", "--data", data, key, "--accept-loss"},
		{"token", "create", "--role", "admin", "--data", data, key},
		{"backup", "list", scheduled},
	}
	for _, backup := range []string{archive, onlyArchives, manifest, scheduled} {
		commands = append(commands,
			[]string{"backup", "inspect", backup},
			[]string{"backup", "verify", backup},
			[]string{"backup", "restore", backup, "--data", filepath.Join(dir, "restored")},
			[]string{"backup", "restore-hunt", backup, "log"},
		)
	}

	for _, args := range commands {
		if r := c.cli(args...); r.code == 0 || !strings.Contains(r.stderr, "is too old") {
			t.Errorf("cairn %v does not name the cause: %+v", args, r)
		}
		if !maps.Equal(describeFiles(t, dir), before) {
			t.Fatalf("cairn %v has changed the files", args)
		}
	}
}

// TestMovingKeepsOldBackups runs a node whose destination still has the backups of 1.x.
func TestMovingKeepsOldBackups(t *testing.T) {
	parallel(t)
	destination := t.TempDir()
	unzipDirectory(t, fixturesOf1x+"/backups.zip", destination)
	before := describeFiles(t, destination)

	// The second backup expires only after the pruning that has deleted the first is complete.
	c := start(t, 1, "--backup-to", destination, "--backup-every=1s", "--backup-keep=1")
	c.open(quiz("moved", 1), 1)
	newest := c.awaitBackup("token", "create", "--role", "organizer")
	for range 2 {
		replaced := newest
		newest = c.awaitBackup("token", "create", "--role", "organizer")
		eventually(t, settleWithin, "the node prunes its own backup", func() error {
			if _, err := os.Stat(replaced.Location); err == nil {
				return os.ErrExist
			}
			return nil
		})
	}
	c.Terminate(0)

	after := describeFiles(t, destination)
	for name, description := range before {
		if after[name] != description {
			t.Errorf("%s was changed or deleted", name)
		}
	}

	// The old backups do not get in the way of the new backups.
	startRestored(t, 1, []string{destination}).mustSend("GET", "/v1/hunts/moved/teams/t1", "")

	// The new backups need nothing of the old backups.
	for path := range before {
		failOn(t, os.RemoveAll(path))
	}
	if r := runCommand(t, nil, "backup", "verify", destination); r.code != 0 {
		t.Errorf("cairn backup verify, without the old backups: %+v", r)
	}
}

// addOldArchive stores a complete archive under the name that a scheduled backup had before 1.2.0.
func addOldArchive(t *testing.T, destination string) (path string) {
	path = filepath.Join(destination, "cairn-OLD-20200101T000000Z-abcdef.backup")
	failOn(t, os.MkdirAll(destination, 0o700))
	failOn(t, os.WriteFile(path, noError(os.ReadFile(fixturesOf1x+"/cluster.backup"))(t), 0o600))
	return path
}

// describeFiles returns the mode, the time and the hash of everything below a directory, by path.
func describeFiles(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	failOn(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || path == dir {
			return err
		}
		var content []byte
		if !info.IsDir() {
			content, err = os.ReadFile(path)
		}
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), sha256.Sum256(content))
		return err
	}))
	return files
}
