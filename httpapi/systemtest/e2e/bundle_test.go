//go:build full

package e2e

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestBundle collects a debug bundle while one node is dead. The bundle must be complete, list
// what is missing, and contain none of the tokens in the log.
func TestBundle(t *testing.T) {
	parallel(t)
	c := start(t, 3, "--debug", "127.0.0.1:0", "--partitions", "4")
	doc := []byte(`{"id":"attic","title":"Attic","clues":[{"id":"box","title":"Box","points":1,"answers":["xylophone-answer"]}]}`)
	if _, err := client.Call(t.Context(), c.admin(), rest.CreateHunt, nil, doc); err != nil {
		t.Fatal(err)
	}
	team, err := client.Call(t.Context(), c.admin(), rest.CreateTeam, rest.HuntPath{Hunt: "attic"},
		rest.NewTeam{ID: "owls", Name: "Nightowls-of-Name"}, client.WithKey("k"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.Call(t.Context(), c.any(team.Token), rest.SubmitGuess,
		rest.TeamPath{Hunt: "attic", Team: "owls"}, rest.NewSubmission{
			Clue: "box", Answer: "quasar-guess", Player: "Player-Pelican",
		}, client.WithKey("key")); err != nil {
		t.Fatal(err)
	}
	c.Kill(2)
	log := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(log, []byte("bootstrap output\nadmin token "+c.AdminToken()+"\njoin token "+c.JoinToken()+
		"\nend\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(t.TempDir(), "bundle.tar.gz")
	args := []string{
		"debug", "bundle", "-o", "json", "--addr", c.URLs()[0], "--token", c.AdminToken(), "--to", to,
		"--debug", c.DebugURL(0), "--data", c.Data(0), "--log", log,
	}
	var said struct {
		Missing []struct{ Piece, Error string }
	}
	if err := json.Unmarshal([]byte(c.mustCLI(args...)), &said); err != nil {
		t.Fatal(err)
	}
	for _, m := range said.Missing {
		if !strings.HasPrefix(m.Piece, "nodes/n3-") {
			t.Errorf("missing: %s: %s", m.Piece, m.Error)
		}
	}
	if len(said.Missing) != 3 {
		t.Errorf("%d pieces are missing, want those three of the dead node", len(said.Missing))
	}
	if again := c.cli(args...); again.code == 0 {
		t.Error("a bundle was overwritten")
	}
	info, err := os.Stat(to)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v; want mode 0600", info.Mode(), err)
	}
	checkBundle(t, unpack(t, to), c.AdminToken(), c.JoinToken(), team.Token)
	if _, _, body := c.get(0, "/debug/pprof/"); bytes.Contains(body, []byte("goroutine")) {
		t.Error("profiles are on the clients' port")
	}
}

// checkBundle checks the required and the forbidden contents of a bundle.
func checkBundle(t *testing.T, pieces map[string][]byte, tokens ...string) {
	t.Helper()
	secrets := append(tokens, "xylophone", "quasar", "Nightowls", "Pelican")
	for name, data := range pieces {
		for _, s := range secrets {
			if bytes.Contains(data, []byte(s)) {
				t.Errorf("%s holds %q", name, s)
			}
		}
	}
	for name, has := range map[string]string{
		"cluster.json": `"table_version"`, "nodes.json": `"n3"`, "partitions.json": `"replicas"`, "snapshots.json": "{",
		"files.txt": "controller", "log.txt": "admin token cairn_REDACTED\njoin token cairn_REDACTED\nend",
		"debug/1/goroutines.txt": "goroutine ", "debug/1/heap.pprof": "", "debug/1/cpu.pprof": "", "manifest.json": `"missing"`,
	} {
		if data, ok := pieces["cairn-debug/"+name]; !ok || !bytes.Contains(data, []byte(has)) {
			t.Errorf("%s: there %v, want %q in %.200q", name, ok, has, data)
		}
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(pieces)), func(name string) bool {
		return strings.HasPrefix(name, "cairn-debug/nodes/n1-") && strings.HasSuffix(name, "/metrics.txt") &&
			bytes.Contains(pieces[name], []byte("cairn_build_info"))
	}) {
		t.Error("there are no metrics of n1")
	}
}

// unpack reads a .tar.gz.
func unpack(t *testing.T, file string) map[string][]byte {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	plain, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]byte{}
	for r := tar.NewReader(plain); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		if out[h.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}
