//go:build full

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cairn/store/blob/s3"
)

// backedUpNode is a single node with a hunt, whose backups go to a prefix of its own.
type backedUpNode struct {
	*cluster
	bucket   *s3.Store
	endpoint string
	flags    []string
}

func startBackedUp(t *testing.T, endpoint, every string) *backedUpNode {
	to := "s3://media/" + filepath.Base(t.Name())
	n := &backedUpNode{
		bucket:   noError(s3.New(s3.Config{URL: to, Endpoint: endpoint}))(t),
		endpoint: endpoint,
		flags:    []string{"--backup-to", to, "--backup-endpoint", endpoint, "--backup-every", every},
	}
	eventually(t, time.Minute, "open the bucket", func() error { return n.bucket.Check(t.Context()) })
	n.cluster = start(t, 1, n.flags...)

	file := filepath.Join(t.TempDir(), "hunt.yaml")
	failOn(t, os.WriteFile(file, []byte(`{id: spring, clues: [{id: a, answers: [x]}]}`), 0o600))
	n.mustCLI("hunt", "create", "-f", file)
	n.mustCLI("team", "add", "spring", "red")
	return n
}

// takeImage copies the data directory, and then adds a second team, which the image lacks.
func (n *backedUpNode) takeImage() string {
	n.Kill(0)
	image := filepath.Join(n.t.TempDir(), "image")
	failOn(n.t, os.CopyFS(image, os.DirFS(n.Data(0))))
	n.restart(0)
	n.awaitBackup("team", "add", "spring", "blue")
	return image
}

func (n *backedUpNode) restore(from string) string {
	res := n.cli("backup", "restore", from, "--backup-endpoint", n.endpoint, "--data", n.t.TempDir())
	return res.stdout + res.stderr
}

func (n *backedUpNode) awaitRestore(want string) (output string) {
	n.t.Helper()
	eventually(n.t, time.Minute, "a restore prints "+want, func() error {
		if output = n.restore(n.bucket.URL()); !strings.Contains(output, want) {
			return errors.New(output)
		}
		return nil
	})
	return output
}

func (n *backedUpNode) awaitMismatch(code string) {
	n.t.Helper()
	n.awaitText("/v1/cluster", code)
	n.awaitText("/metrics", "cairn_backup_mismatches 1\n")
}

// TestBackupAccidentsInS3 repeats the main faults of the simulation's TestBackupAccidents with real processes.
func TestBackupAccidentsInS3(t *testing.T) {
	parallel(t)
	endpoint, _ := startSeaweedFS(t)

	// To a node, a disk that is not mounted is a destination that is empty at its start.
	for name, whileStopped := range map[string]bool{"emptied": false, "replaced": true} {
		t.Run(name, func(t *testing.T) {
			n := startBackedUp(t, endpoint, "1s")
			n.awaitBackup("team", "add", "spring", "blue")
			if whileStopped {
				n.Kill(0)
			}
			for key, err := range n.bucket.List(t.Context(), "") {
				failOn(t, errors.Join(err, n.bucket.Delete(t.Context(), key)))
			}
			if whileStopped {
				n.restart(0)
			}

			n.awaitMismatch("backup_behind")
			n.awaitRestore("Restored 1 hunt, 2 teams")
		})
	}

	t.Run("old-image", func(t *testing.T) {
		n := startBackedUp(t, endpoint, "1s")
		n.awaitBackup("token", "create", "--role", "admin")
		image := n.takeImage()
		n.Kill(0)
		failOn(t, errors.Join(os.RemoveAll(n.Data(0)), os.CopyFS(n.Data(0), os.DirFS(image))))
		n.restart(0)

		n.awaitMismatch("backup_ahead")
		original := regexp.MustCompile(`s3://\S+manifest`).FindString(n.awaitRestore("has 2 histories"))
		if output := n.restore(original); !strings.Contains(output, "Restored 1 hunt, 2 teams") {
			t.Error(output)
		}
	})

	t.Run("clone", func(t *testing.T) {
		n := startBackedUp(t, endpoint, "1s")
		serve := []string{"serve", "--data", n.takeImage(), "--http=127.0.0.1:0", "--cluster=127.0.0.1:0"}
		clone := n.Command(t.Context(), append(serve, n.flags...)...)

		// A clone stops if it can reach the original, which on another machine it cannot.
		n.pause(0)
		failOn(t, clone.Start())
		n.awaitRestore("has 2 histories")
		failOn(t, errors.Join(clone.Process.Signal(os.Interrupt), clone.Wait()))
		n.resume(0)

		n.awaitMismatch("backup_forked")
		n.awaitRestore("has 2 histories")

		n.mustCLI("backup", "accept")
		if output := n.awaitRestore("Restored 1 hunt, 2 teams"); !strings.Contains(output, "other histories") {
			t.Error(output)
		}
	})

	t.Run("orderly-stop", func(t *testing.T) {
		n := startBackedUp(t, endpoint, "1h")
		n.awaitText("/v1/cluster", "last_backup")
		n.mustCLI("team", "add", "spring", "blue")
		n.Terminate(0)
		n.awaitLog(0, "all changes are backed up")
		n.awaitRestore("Restored 1 hunt, 2 teams")
	})
}
