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
	b := startBackupRun(t)
	c := b.cluster
	reads := c.playScript(b.oldTree, "before")
	c.open(quiz("deleted", 1), 2)
	u := startUpgrade(c)
	defer u.stop()
	b.awaitBackupsReplaced()
	before := b.record(0, reads)
	b.awaitIdle("idle-old")

	// New nodes load the baseline's hunts, and prune its backups.
	u.replace(b.newer, 0)
	before.compare(c, everyPath)
	b.awaitIdle("idle-mixed")
	u.replace(b.newer, 1, 2)
	before.compare(c, everyPath)
	b.awaitIdle("idle-new")
	b.awaitBackupsReplaced()
	b.wantRestored(b.old, b.destination, before)

	// After a rollback, the baseline loads the hunts that new nodes have unloaded, and continues the schedule.
	b.keep(keepAll)
	u.replace(b.old, 0, 1, 2)
	before.compare(c, everyPath)
	b.awaitIdle("idle-again")
	oldBackup := c.awaitBackup("team", "add", "deleted", "last").Location
	c.mustSend("DELETE", "/v1/hunts/deleted", "")

	// After finalizing, both versions still restore the backups from before.
	u.replace(b.newer, 2, 1, 0)
	c.mustCLI("operator", "finalize")
	newBackup := c.awaitBackup("token", "create", "--role", "admin").Location
	b.wantListed(newBackup, oldBackup)
	b.wantRestored(b.newer, oldBackup, before)
	b.wantRestored(b.old, oldBackup, before)
	c.mustCLI("backup", "restore-hunt", oldBackup, "deleted", "--identity", b.identity)
	c.mustSend("GET", "/v1/hunts/deleted/teams/last", "")

	// Those backups expire, but not the objects that they share with later backups.
	b.keep(keepFew)
	u.replace(b.newer, 0, 1, 2)
	b.awaitBackupsReplaced()
	before.compare(c, everyPath)
	for _, id := range []string{"idle-old", "idle-mixed", "idle-new", "idle-again"} {
		c.wantResponse(0, "GET", "/v1/hunts/"+id+"/teams/red", "", http.StatusOK, id)
	}
	u.finish()
	c.KillAll()
	b.wantRestored(b.newer, b.destination, before)
}

func startBackupRun(t *testing.T) *backupRun {
	identity, recipient := ageKey(t)
	b := &backupRun{destination: t.TempDir(), identity: identity, config: filepath.Join(t.TempDir(), "node.yaml")}
	failOn(t, writeBackupKeep(b.config, keepFew))

	flags := append(exactly(3), "--staff-rate=0", "--address-rate=0", "--unload-after=1s", "--config", b.config,
		"--backup-to", b.destination, "--backup-every=3s", "--backup-recipient", recipient)
	b.baselineRun = startBaseline(t, flags)
	return b
}

func writeBackupKeep(config string, count int) error {
	return os.WriteFile(config, fmt.Appendln(nil, "backup-keep:", count), 0o600)
}

// keep sets --backup-keep for the next start of each node.
func (b *backupRun) keep(count int) { failOn(b.t, writeBackupKeep(b.config, count)) }

// awaitIdle creates a hunt, and waits until the idle hunts are unloaded.
func (b *backupRun) awaitIdle(id string) { b.awaitUnloading(b.createIdleHunt(id)) }

// awaitBackupsReplaced takes a backup, and waits until that backup and all earlier ones have expired.
func (b *backupRun) awaitBackupsReplaced() {
	b.t.Helper()
	last := b.awaitBackup("token", "create", "--role", "admin").Location
	eventually(b.t, settleWithin, "the backups are replaced", func() error {
		paths := noError(filepath.Glob(filepath.Join(b.destination, "*.manifest")))(b.t)
		if len(paths) == 0 || slices.Min(paths) <= last { // a name has the time
			return fmt.Errorf("the destination has %q", paths)
		}
		return nil
	})
}

// wantListed checks that both the cluster and the destination list a newer backup above an older backup.
func (b *backupRun) wantListed(newer, older string) {
	b.t.Helper()
	for _, list := range []string{b.mustCLI("backup", "list"), b.mustCLI("backup", "list", b.destination)} {
		if _, below, _ := strings.Cut(list, newer); !strings.Contains(below, older) {
			b.t.Errorf("%s is not listed above %s:\n%s", newer, older, list)
		}
	}
}

// wantRestored has a program restore a backup, or the newest backup of a destination, and serve the recorded responses.
func (b *backupRun) wantRestored(program, from string, want *fixture) {
	t := b.t
	t.Helper()
	dir := t.TempDir()
	data := filepath.Join(dir, "n1")
	args := []string{"backup", "restore", from, "--identity", b.identity, "--data", data}
	if program == b.newer {
		args = append(args, "--undo-deletions=false")
	}
	out, err := runBinary(t, program, args...)
	if err != nil {
		t.Fatalf("restore %s: %v: %s", from, err, out)
	}

	c := launchWith(t, local.Config{Binary: program, Dir: dir, Nodes: 1})
	defer c.Terminate(0)
	want.compare(c, everyPath, "version", "restored_at")
}
