//go:build full

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/httpapi/cli/demo/local"
)

// The values of --backup-keep in TestBaselineBackups. With keepAll, no backup expires during the test.
const keepFew, keepAll = 3, 10_000

// backupRun is an upgrade from the baseline in which all nodes store encrypted backups in one directory.
type backupRun struct {
	*baselineRun
	destination string
	identity    string // the file with the private key of the backups
	config      string // the nodes' configuration file
}

// TestBaselineBackups takes the baseline's scheduled backups, and the state files of its idle hunts, through an
// upgrade, a rollback and finalizing.
func TestBaselineBackups(t *testing.T) {
	if !longForm {
		t.Skip("builds the baseline; runs in make test-upgrade")
	}
	oldTree := t.TempDir()
	b := startBackupRun(t, noError(clustertest.BuildBaseline(moduleRoot, oldTree))(t))
	c := b.cluster
	reads := c.playScript(oldTree, "before")
	c.open(quiz("deleted", 1), 2)
	u := startUpgrade(c)
	defer u.stop()
	b.awaitArchivesReplaced()
	before := b.record(0, reads)
	b.awaitIdle("idle-old")

	// New nodes load the baseline's hunts, and prune its archives.
	u.replace(binary, 0)
	before.compare(c, everyPath)
	b.awaitIdle("idle-mixed")
	u.replace(binary, 1, 2)
	before.compare(c, everyPath)
	b.awaitIdle("idle-new")
	b.awaitArchivesReplaced()
	b.wantRestored(b.old, b.destination, before)

	// After a rollback, the baseline loads the hunts that new nodes have unloaded, and continues the schedule.
	b.keep(keepAll)
	u.replace(b.old, 0, 1, 2)
	before.compare(c, everyPath)
	b.awaitIdle("idle-again")
	oldArchive := c.awaitBackup("team", "add", "deleted", "last").Location
	c.mustSend("DELETE", "/v1/hunts/deleted", "")

	// After finalizing, the destination has both kinds of backups. The baseline sees only the archives.
	u.replace(binary, 2, 1, 0)
	c.mustCLI("operator", "finalize")
	b.awaitDocumentFiles()
	incremental := c.awaitBackup("notice", "send", "load", "The upgrade is finalized.").Location
	b.wantListed(incremental, oldArchive)
	b.wantRestored(binary, oldArchive, before)
	b.wantRestored(b.old, b.destination, before)
	c.mustCLI("backup", "restore-hunt", b.destination, "deleted", "--identity", b.identity)
	c.mustSend("GET", "/v1/hunts/deleted/teams/last", "")

	// The archives expire, and the incremental backups do not depend on them.
	b.keep(keepFew)
	u.replace(binary, 0, 1, 2)
	b.awaitArchives("all archives have expired", func(paths []string) bool { return len(paths) == 0 })
	before.compare(c, everyPath)
	for _, id := range []string{"idle-old", "idle-mixed", "idle-new", "idle-again"} {
		c.wantResponse(0, "GET", "/v1/hunts/"+id+"/teams/red", "", http.StatusOK, id)
	}
	u.finish()
	c.KillAll()
	b.wantRestored(binary, b.destination, before)
}

func startBackupRun(t *testing.T, old string) *backupRun {
	identity, recipient := ageKey(t)
	b := &backupRun{destination: t.TempDir(), identity: identity, config: filepath.Join(t.TempDir(), "node.yaml")}
	failOn(t, writeBackupKeep(b.config, keepFew))

	flags := append(exactly(3), "--staff-rate=0", "--address-rate=0", "--config", b.config,
		"--backup-to", b.destination, "--backup-every=3s", "--backup-recipient", recipient)
	place := func(int) local.Place { // version 1.0.0 would reject the flag --unload-after
		return local.Place{HTTP: "127.0.0.1:0", Cluster: "127.0.0.1:0", Env: []string{"CAIRN_UNLOAD_AFTER=1s"}}
	}
	b.baselineRun = startBaseline(t, local.Config{Binary: old, Dir: t.TempDir(), Nodes: 3, Flags: flags, Place: place})
	return b
}

func writeBackupKeep(config string, count int) error {
	return os.WriteFile(config, fmt.Appendln(nil, "backup-keep:", count), 0o600)
}

// keep sets --backup-keep for the next start of each node.
func (b *backupRun) keep(count int) { failOn(b.t, writeBackupKeep(b.config, count)) }

// awaitIdle creates a hunt, and waits until the idle hunts are unloaded. Below level 3, no hunt is unloaded.
func (b *backupRun) awaitIdle(id string) {
	team := b.createIdleHunt(id)
	if b.level >= 3 {
		b.awaitUnloading(team)
	}
}

// awaitArchives waits until the complete archives in the destination meet a condition, and returns their paths.
func (b *backupRun) awaitArchives(what string, done func(paths []string) bool) (paths []string) {
	b.t.Helper()
	eventually(b.t, settleWithin, what, func() error {
		paths = noError(filepath.Glob(filepath.Join(b.destination, "*.backup.age")))(b.t)
		if !done(paths) {
			return fmt.Errorf("the destination has %q", paths)
		}
		return nil
	})
	return paths
}

// awaitArchivesReplaced waits until the destination has as many archives as it keeps, and then until newer archives
// have replaced them all.
func (b *backupRun) awaitArchivesReplaced() {
	b.t.Helper()
	first := b.awaitArchives("the destination is full", func(paths []string) bool { return len(paths) == keepFew })
	b.awaitArchives("the archives are replaced", func(paths []string) bool {
		return len(paths) == keepFew && slices.Min(paths) > slices.Max(first) // a name has the time
	})
}

// wantListed checks that both the cluster and the destination list an incremental backup above an older archive.
func (b *backupRun) wantListed(incremental, archive string) {
	b.t.Helper()
	for _, list := range []string{b.mustCLI("backup", "list"), b.mustCLI("backup", "list", b.destination)} {
		_, older, _ := strings.Cut(list, incremental)
		if !strings.HasSuffix(incremental, ".manifest") || !strings.Contains(older, archive) {
			b.t.Errorf("%s is not listed above %s:\n%s", incremental, archive, list)
		}
	}
}

// wantRestored has a program restore a backup, or the newest backup of a destination, and serve the recorded responses.
func (b *backupRun) wantRestored(program, from string, want *fixture) {
	t := b.t
	t.Helper()
	dir := t.TempDir()
	data := filepath.Join(dir, "n1")
	out, err := runBinary(t, program, "backup", "restore", from, "--identity", b.identity, "--data", data)
	if err != nil {
		t.Fatalf("restore %s: %v: %s", from, err, out)
	}

	c := launchWith(t, local.Config{Binary: program, Dir: dir, Nodes: 1})
	defer c.Terminate(0)
	want.compare(c, everyPath, "version")
}
