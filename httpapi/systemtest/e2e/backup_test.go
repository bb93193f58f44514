//go:build full

package e2e

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"filippo.io/age"

	"cairn/cluster/clustertest"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/store/blob/s3"
)

// huntWithLargeFile creates a hunt with a file that exceeds both the buffers of connections and one
// part of an S3 upload. It returns the file's id.
func huntWithLargeFile(t *testing.T, c *cluster) string {
	dir, large := t.TempDir(), make([]byte, 40<<20)
	rand.NewChaCha8([32]byte{}).Read(large)
	for name, content := range map[string][]byte{"hunt.yaml": []byte(`{id: files, clues: [{id: a, files: [large.bin], answers: [x]}]}`), "large.bin": large} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.mustCLI("hunt", "create", "-f", filepath.Join(dir, "hunt.yaml"))
	return clustertest.MediaID(large)
}

// interruptedBody calls a function before its first read, and reports any error as a regular end,
// like a proxy that speaks HTTP/1.0 to its upstream.
type interruptedBody struct {
	io.ReadCloser
	interrupt func()
}

func (b interruptedBody) Read(p []byte) (int, error) {
	b.interrupt()
	n, err := b.ReadCloser.Read(p)
	if err != nil {
		err = io.EOF
	}
	return n, err
}

// TestBackupStartsAgain kills the controller's leader while a backup passes through another node
// and a proxy that hides the failure.
func TestBackupStartsAgain(t *testing.T) {
	parallel(t)
	c := start(t, 3)
	large := huntWithLargeFile(t, c)
	status, err := c.admin().Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	leader := 0
	for _, n := range status.Cluster.Nodes {
		for n.ID == status.Cluster.ControllerLeader && c.Name(leader) != n.Name {
			leader++
		}
	}
	upstream, _ := url.Parse(c.URLs()[(leader+1)%3])
	forward, kill := httputil.NewSingleHostReverseProxy(upstream), sync.OnceFunc(func() { c.Kill(leader) })
	forward.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method == http.MethodPost && r.StatusCode == http.StatusOK {
			r.Body = interruptedBody{r.Body, kill}
		}
		return nil
	}
	proxy := httptest.NewServer(forward)
	defer proxy.Close()

	dir := t.TempDir()
	file := filepath.Join(dir, "cluster.backup")
	res := c.cli("backup", "create", file, "--addr", proxy.URL, "-o", "json")
	var entry rest.Backup
	if err := json.Unmarshal([]byte(res.stdout), &entry); err != nil || res.code != 0 ||
		!strings.Contains(res.stderr, "Starting again") {
		t.Fatalf("%v: %+v", err, res)
	}
	content, _ := os.ReadFile(file)
	archive, err := clustertest.ReadArchive(content)
	if err != nil || !slices.Equal(archive.Files, []string{large}) ||
		entry.SHA256 != fmt.Sprintf("%x", sha256.Sum256(content)) {
		t.Fatalf("the archive of %+v: %v", entry, err)
	}
	files, _ := os.ReadDir(dir)
	if info, _ := os.Stat(file); len(files) != 1 || info.Mode().Perm() != 0o600 {
		t.Errorf("the directory has %v, and the file the mode %v", files, info.Mode())
	}
	list := c.mustCLI("backup", "list")
	if !strings.Contains(list, entry.ID) || strings.Count(list, "downloaded") != 1 {
		t.Errorf("backup list:\n%s", list)
	}
	if text := c.mustCLI("status"); !strings.Contains(text, "last backup "+entry.Started.Std().Format(time.RFC3339)) {
		t.Errorf("status:\n%s", text)
	}
	if _, err := clustertest.ReadArchive([]byte(c.mustCLI("backup", "create", "-"))); err != nil {
		t.Errorf("a backup on standard output: %v", err)
	}
}

func TestBackupsInS3(t *testing.T) {
	parallel(t)
	endpoint, _ := startSeaweedFS(t)
	var bucket *s3.Store
	eventually(t, time.Minute, "open the bucket", func() (err error) {
		bucket, err = s3.New(s3.Config{URL: "s3://media/backups", Endpoint: endpoint})
		if err == nil {
			err = bucket.Check(t.Context())
		}
		return err
	})
	for to, want := range map[string]string{
		"s3://typo": "no such bucket", filepath.Join(os.DevNull, "backups"): "not a directory",
	} {
		res := runCommand(t, []string{"AWS_ENDPOINT_URL=" + endpoint}, "serve", "--data", t.TempDir(),
			"--http=127.0.0.1:0", "--cluster=127.0.0.1:0", "--backup-to", to)
		if res.code != 1 || !strings.Contains(res.stderr, want) {
			t.Errorf("--backup-to %s: %+v", to, res)
		}
	}
	// The broken upload must leave no object, and retention must leave the other.
	const foreign = "cairn-OTHER-20200101T000000Z-abcdef.backup"
	broken := io.MultiReader(strings.NewReader("half"), iotest.ErrReader(errors.New("broken")))
	if err := bucket.Upload(t.Context(), foreign, strings.NewReader("x")); err != nil ||
		bucket.Upload(t.Context(), "broken", broken) == nil {
		t.Fatal("an upload: ", err)
	}

	identity, _ := age.GenerateHybridIdentity()
	c := start(t, 1, "--media=s3://media/files", "--media-endpoint", endpoint,
		"--backup-to=s3://media/backups", "--backup-endpoint", endpoint,
		"--backup-every=3s", "--backup-keep=2", "--backup-recipient", identity.Recipient().String())
	huntWithLargeFile(t, c)
	c.awaitBackup("api", "sendNotice", "-f", "hunt=files", "-f", "text=The file is in this backup.")
	next := c.awaitBackup("api", "sendNotice", "-f", "hunt=files", "-f", "text=It is not sent again.")
	if next.Files != 1 || next.Size > 1<<20 {
		t.Errorf("the next backup is %+v", next)
	}

	eventually(t, 2*time.Minute, "retention leaves the last backup", func() error {
		history, err := client.Call(t.Context(), c.admin(), rest.ListBackups, nil, nil)
		if err != nil {
			return fmt.Errorf("the backup history is %+v: %v", history, err)
		}
		var got []string
		for name := range bucket.List(t.Context(), "") {
			if !strings.HasPrefix(name, "objects-") {
				got = append(got, name)
			}
		}
		if want := []string{filepath.Base(history.Backups[0].Location), foreign}; !slices.Equal(got, want) {
			return fmt.Errorf("the bucket has %q, not %q", got, want)
		}
		return nil
	})

	_, _, metrics := c.get(0, "/metrics")
	for _, want := range []string{
		"cairn_backup_interval_seconds 3\n", "cairn_backup_failures_total 0\n", "cairn_backup_damaged_objects 0\n",
	} {
		if !bytes.Contains(metrics, []byte(want)) {
			t.Errorf("the metrics lack %q", want)
		}
	}
	c.Kill(0)
	restoreFromS3(t, bucket, endpoint, identity, foreign)
}

// awaitBackup runs a command that makes a change, and returns a scheduled backup that has begun after it.
func (c *cluster) awaitBackup(args ...string) (newest rest.Backup) {
	c.t.Helper()
	c.mustCLI(args...)
	changed := time.Now()

	// A backup that was in progress may already have the change. A new token then causes another backup.
	eventually(c.t, 2*time.Minute, "a backup", func() error {
		history, err := client.Call(c.t.Context(), c.admin(), rest.ListBackups, nil, nil)
		if err != nil || len(history.Backups) == 0 {
			return fmt.Errorf("there is no backup: %v", err)
		}
		if history.Backups[0].Started.Std().After(changed) {
			newest = history.Backups[0]
			return nil
		}
		if history.Backups[0].ID != newest.ID {
			newest = history.Backups[0]
			c.mustCLI("token", "create", "--role", "admin")
		}
		return errors.New("the newest backup is too old")
	})
	return newest
}

// TestRestoreFromHistory uses the earlier backups of a directory.
func TestRestoreFromHistory(t *testing.T) {
	parallel(t)
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "hunt.yaml")
	failOn(t, os.WriteFile(file, []byte(`{id: spring, clues: [{id: a, answers: [x]}]}`), 0o600))
	c := start(t, 1, "--backup-to", dir, "--backup-every=1s", "--backup-keep=1000")
	c.mustCLI("hunt", "create", "-f", file)

	withOneTeam := c.awaitBackup("team", "add", "spring", "red")
	c.awaitBackup("api", "sendNotice", "-f", "hunt=spring", "-f", "text=A second passes.")
	c.awaitBackup("team", "add", "spring", "blue")
	c.awaitBackup("hunt", "delete", "spring", "--yes")
	at := withOneTeam.Started.Std().Add(time.Second).Format(time.RFC3339)

	const repeat = "--undo-deletions=false"
	for _, step := range []struct {
		code int
		want string
		args []string
	}{
		{0, "Restored 0 hunts", []string{"restore", dir, "--data", t.TempDir()}},
		{0, "Restored 1 hunt, 1 team", []string{"restore", dir, "--data", t.TempDir(), "--at", at, repeat}},
		{2, "hunt.delete", []string{"restore", dir, "--data", t.TempDir(), "--at", at}},
		{1, "has no backup from before", []string{"verify", dir, "--at", "24h"}},
		{2, "--at needs the directory", []string{"verify", withOneTeam.Location, "--at", at}},
		{0, "Restored hunt spring with 2 teams", []string{"restore-hunt", dir, "spring"}},
		{0, "read back and found intact", []string{"list"}},
	} {
		res := c.cli(append([]string{"backup"}, step.args...)...)
		if res.code != step.code || !strings.Contains(res.stdout+res.stderr, step.want) {
			t.Errorf("backup %q does not print %q: %+v", step.args, step.want, res)
		}
	}
}

// restoreFromS3 needs backups of huntWithLargeFile in s3://media/backups, and one of a foreign cluster.
func restoreFromS3(t *testing.T, bucket *s3.Store, endpoint string, identity *age.HybridIdentity, foreign string) {
	const prefix = "s3://media/backups"
	key := filepath.Join(t.TempDir(), "backup.key")
	if err := os.WriteFile(key, []byte(identity.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	expect := func(code int, want string, args ...string) string {
		t.Helper()
		res := runCommand(t, []string{"CAIRN_BACKUP_ENDPOINT=" + endpoint}, append([]string{"backup"}, args...)...)
		if res.code != code || !strings.Contains(res.stdout+res.stderr, want) {
			t.Fatalf("backup %q does not print %q: %+v", args, want, res)
		}
		return res.stdout
	}
	newest := regexp.MustCompile(`s3://\S+manifest`).FindString(expect(0, foreign, "list", prefix))
	expect(1, "the backup is encrypted", "inspect", newest)
	expect(0, "1 (40", "inspect", newest, "--identity", key)
	expect(2, "does not exist", "verify", prefix+"/typo.backup")
	expect(1, "has no scheduled backups", "verify", "s3://media")
	expect(1, "has 2 histories", "verify", prefix)
	if err := bucket.Delete(t.Context(), foreign); err != nil {
		t.Fatal(err)
	}
	report := expect(0, "The newest backup is "+newest, "restore", prefix+"/", "--identity", key, "--data", t.TempDir())
	if !strings.Contains(report, "Restored 1 hunt, 0 teams and 1 file") {
		t.Error(report)
	}
}
