//go:build full

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func keyFile(t *testing.T, letter string) string {
	return writeTo(t, filepath.Join(t.TempDir(), "key"), []byte(strings.Repeat(letter, 32)))
}

func awaitManifest(t *testing.T, dir string) {
	t.Helper()
	eventually(t, settleWithin, "a backup in "+dir, func() error {
		if manifests, _ := filepath.Glob(filepath.Join(dir, "*.manifest")); len(manifests) == 0 {
			return errors.New("there is none")
		}
		return nil
	})
}

// TestLocalBackups loses the data directory of a server that has no settings for backups.
func TestLocalBackups(t *testing.T) {
	parallel(t)
	key := keyFile(t, "a")
	c := start(t, 1, "--key-file", key)
	c.open(quiz("yard", 1), 3)
	c.awaitStatus("share this server's disk")
	c.Terminate(0) // with a last backup
	failOn(t, os.RemoveAll(c.Data(0)))

	backups := c.Data(0) + ".local-backups"
	for _, flags := range [][]string{nil, {"--key-file", keyFile(t, "b")}} {
		r := runCommand(t, nil, append([]string{"backup", "verify", backups}, flags...)...)
		if r.code == 0 || !strings.Contains(r.stderr, "its --key-file") {
			t.Errorf("with %q: %+v", flags, r)
		}
	}
	r := runCommand(t, nil, "backup", "restore", backups, "--data", c.Data(0), "--key-file", key)
	if !strings.Contains(r.stdout, "Restored 1 hunt, 3 teams") {
		t.Errorf("%+v", r)
	}
}

// TestEncryptedNodeNeedsRecipient also follows the destination that the node leaves.
func TestEncryptedNodeNeedsRecipient(t *testing.T) {
	parallel(t)
	key, used, other := keyFile(t, "a"), t.TempDir(), t.TempDir()
	r := runCommand(t, nil, "serve", "--data", t.TempDir(), "--http=127.0.0.1:0", "--cluster=127.0.0.1:0",
		"--key-file", key, "--backup-to", used)
	if r.code != 2 || !strings.Contains(r.stderr, "set --backup-recipient") {
		t.Fatalf("a first start: %+v", r)
	}

	config := writeTo(t, filepath.Join(t.TempDir(), "cairn.yaml"), []byte("backup-recipient: none\nbackup-to: "+used))
	c := start(t, 1, "--key-file", key, "--config", config)
	reconfigure := func(text string) {
		c.Terminate(0)
		writeTo(t, config, []byte(text))
		c.restart(0)
		c.settle()
	}

	reconfigure("backup-to: " + used)
	c.open(quiz("yard", 1), 1)
	reconfigure("backup-to: " + other)
	if r := runCommand(t, nil, "backup", "verify", used); !strings.Contains(r.stdout, "1 hunt, 1 team") {
		t.Errorf("the destination in use has not gone on: %+v", r)
	}
	c.awaitStatus("set --backup-recipient", "Backups no longer go to "+used)
	if out := c.cli("status").stdout; strings.Contains(out, "backups are not encrypted") {
		t.Errorf("no backup is written, but the status says:\n%s", out)
	}
	if entries := noError(os.ReadDir(other))(t); len(entries) > 0 {
		t.Errorf("the new destination has %v", entries)
	}

	_, recipient := ageKey(t)
	c.Kill(0)
	writeTo(t, config, []byte("backup-recipient: "+recipient+"\nbackup-to: "+other))
	c.restart(0)
	awaitManifest(t, other)
	if out := c.mustCLI("backup", "accept"); !strings.Contains(out, "Dismissed "+used) {
		t.Error(out)
	}
}

func TestRestoreHuntAsksAboutDeletions(t *testing.T) {
	parallel(t)
	c := start(t, 1)
	c.open(quiz("yard", 1), 3)
	path := filepath.Join(t.TempDir(), "backup")
	c.mustCLI("backup", "create", path)
	c.mustSend("DELETE", yard+"/teams/t3", "")

	for flag, want := range map[string]int{"--undo-deletions": 200, "--undo-deletions=false": 404} {
		c.mustCLI("hunt", "delete", "yard", "--yes")
		if r := c.cli("backup", "restore-hunt", path, "yard"); r.code != 2 || !strings.Contains(r.stderr, "team/t3") {
			t.Errorf("without an answer: %+v", r)
		}
		c.mustCLI("backup", "restore-hunt", path, "yard", flag)
		if status := c.statusOf(0, yard+"/teams/t3", c.AdminToken()); status != want {
			t.Errorf("with %s, the deleted team gets %d", flag, status)
		}
	}
}
