//go:build full

package e2e

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestKeyFile runs a node and the offline commands with the right, a wrong and no key file.
func TestKeyFile(t *testing.T) {
	parallel(t)
	write := func(path string, keys ...string) string {
		if err := os.WriteFile(path, []byte(strings.Join(keys, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	first, second := rand.Text()+rand.Text(), rand.Text()+rand.Text()
	file, wrong := write(filepath.Join(t.TempDir(), "key"), first), write(filepath.Join(t.TempDir(), "key"), second)
	c := start(t, 1, "--partitions", "1", "--key-file", file)
	doc := quiz("sealed", 1)
	c.open(doc, 1)
	data := c.Data(0)
	inside := write(filepath.Join(data, ".key"), first)

	rejects := func(command ...string) {
		t.Helper()
		for path, says := range map[string]string{
			"": "name its key with --key-file", wrong: "not in the key file", file + ".absent": "read the key file",
			inside: "inside the data directory",
		} {
			r := runCommand(t, nil, append(command, "--data", data, "--key-file", path)...)
			if r.code == 0 || !strings.Contains(r.stderr, says) {
				t.Errorf("cairn %v with the key file %q: exit %d, want an error with %q:\n%s",
					command, path, r.code, says, r.stderr)
			}
		}
	}
	accepts := func(command ...string) {
		t.Helper()
		if r := runCommand(t, []string{"CAIRN_KEY_FILE=" + file}, append(command, "--data", data)...); r.code != 0 {
			t.Errorf("cairn %v: exit %d:\n%s", command, r.code, r.stderr)
		}
	}
	rejects("token", "create", "--role", "admin", "--addr", c.URLs()[0])
	accepts("token", "create", "--role", "admin", "--addr", c.URLs()[0])
	c.Kill(0)
	rejects("serve", "--http", "127.0.0.1:0", "--cluster", "127.0.0.1:0")
	rejects("operator", "raft", "recover")
	accepts("operator", "raft", "recover")

	for _, keys := range [][]string{{second, first}, {second}} {
		c.Kill(0)
		write(file, keys...)
		c.restart(0)
	}
	c.settle()
	c.mustCLI("leaderboard", string(doc.id()))
}
