package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cairn/httpapi/server"
)

// TestBootstrapPrintsNextSteps checks that the printed commands can be copied as they are.
func TestBootstrapPrintsNextSteps(t *testing.T) {
	var out bytes.Buffer
	err := (ServeConfig{Config: server.Config{Stderr: &out}}).Bootstrapped("c",
		"cairn_a_x", "cairn_j_x", "192.0.2.1:8080", "192.0.2.1:7400")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"\n  export CAIRN_ADDR=http://192.0.2.1:8080\n  export CAIRN_TOKEN=cairn_a_x\n",
		"\n  http://192.0.2.1:8080/admin#token=cairn_a_x\n",
		"\n  CAIRN_JOIN_TOKEN=cairn_j_x cairn join 192.0.2.1:7400 --data DIR\n",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, out.String())
		}
	}
}

// TestBootstrapWithTokenFile checks that with either token file, no token is written to stderr.
func TestBootstrapWithTokenFile(t *testing.T) {
	for _, files := range [][2]string{{"a", "j"}, {"a", ""}, {"", "j"}} {
		var out bytes.Buffer
		tokens := [2]string{"cairn_a_x", "cairn_j_x"}
		for i, name := range files {
			if name != "" {
				files[i] = filepath.Join(t.TempDir(), name)
			}
		}
		c := ServeConfig{Config: server.Config{Stderr: &out}, AdminTokenFile: files[0], JoinTokenFile: files[1]}
		if err := c.Bootstrapped("c", tokens[0], tokens[1], "h:8080", "h:7400"); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(out.String(), "http://h:8080/admin\n") {
			t.Errorf("%q: the console's address is missing:\n%s", files, &out)
		}
		for i, path := range files {
			if strings.Contains(out.String(), tokens[i]) {
				t.Errorf("%q: a token is on stderr:\n%s", files, &out)
			}
			if got, err := os.ReadFile(path); path != "" && string(got) != tokens[i]+"\n" {
				t.Errorf("%s holds %q, %v", path, got, err)
			}
		}
	}
}

// TestRestoredWithOldTokenFiles starts a restored node with the flags of the old cluster's first node.
func TestRestoredWithOldTokenFiles(t *testing.T) {
	var out bytes.Buffer
	dir := t.TempDir()
	c := ServeConfig{
		Config: server.Config{Stderr: &out}, AdminTokenFile: filepath.Join(dir, "a"),
		JoinTokenFile: filepath.Join(dir, "j"),
	}
	for _, suffix := range []string{"old", "new"} { // the first call finds no files
		err := c.Restored("c", "cairn_a_"+suffix, "cairn_j_"+suffix, "192.0.2.1:8080", "192.0.2.1:7400")
		if err != nil {
			t.Fatal(err)
		}
	}
	admin, _ := os.ReadFile(c.AdminTokenFile)
	join, _ := os.ReadFile(c.JoinTokenFile)
	if string(admin) != "cairn_a_old\n" || string(join) != "cairn_j_new\n" || strings.Contains(out.String(), "cairn_") {
		t.Errorf("the files hold %q and %q, and the output is:\n%s", admin, join, &out)
	}
}
