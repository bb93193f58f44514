//go:build full

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// awaitStatus waits until "cairn status" prints all of the texts.
func (c *cluster) awaitStatus(texts ...string) {
	c.t.Helper()
	eventually(c.t, settleWithin, "the status shows the problem", func() error {
		out := c.cli("status")
		for _, text := range texts {
			if !strings.Contains(out.stdout, text) {
				return fmt.Errorf("%q is missing from\n%s%s", text, out.stdout, out.stderr)
			}
		}
		return nil
	})
}

func TestRestartWhileS3IsDown(t *testing.T) {
	parallel(t)
	down := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer down.Close()
	config := filepath.Join(t.TempDir(), "cairn.yaml")
	configure := func(text string) {
		if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	configure("partitions: 1")
	c := start(t, 1, "--config", config)
	c.Kill(0)
	const stores = "{media: 's3://photos', media-endpoint: %q, backup-to: 's3://safe', backup-endpoint: %[1]q}"
	configure(fmt.Sprintf(stores, down.URL))
	c.restart(0)
	c.settle()
	c.awaitStatus("s3://photos, failing", "s3://safe, failing", "The store for media fails", "The latest backup failed")

	first := runCommand(t, nil, "serve", "--config", config, "--data", t.TempDir(),
		"--http=127.0.0.1:0", "--cluster=127.0.0.1:0")
	if first.code != 1 || !strings.Contains(first.stderr, "is not usable") {
		t.Errorf("a first start: %+v", first)
	}
}

func TestOnlyPartitionCorrupt(t *testing.T) {
	parallel(t)
	for name, corrupt := range map[string]func(t *testing.T, logs string){
		"entry":     func(t *testing.T, logs string) { flipText(t, logs, "needle") },
		"whole log": func(_ *testing.T, logs string) { os.Remove(filepath.Join(logs, "segments")) },
	} {
		t.Run(name, func(t *testing.T) {
			c := start(t, 1, exactly(1)...)
			teams, _ := c.open(quiz("alone", 1), 1)
			guess := rest.NewSubmission{Clue: "c1", Answer: "needle"}
			if _, err := client.Call(t.Context(), c.admin(), rest.SubmitGuess,
				rest.TeamPath{Hunt: "alone", Team: teams[0]}, guess, client.WithKey("k")); err != nil {
				t.Fatal(err)
			}
			c.Kill(0)
			corrupt(t, filepath.Join(c.Data(0), "logs"))
			c.restart(0)
			eventually(t, settleWithin, "the node reports the loss", func() error {
				status, _, body := c.get(0, "/readyz")
				if status != http.StatusServiceUnavailable || !strings.Contains(string(body), "corrupt or lost") {
					return fmt.Errorf("%d %s", status, body)
				}
				return nil
			})
		})
	}
}
