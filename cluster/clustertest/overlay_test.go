package clustertest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMutantsFit checks that each text that a mutant replaces occurs exactly once.
func TestMutantsFit(t *testing.T) {
	names := map[string]bool{}
	for _, m := range Mutants {
		if names[m.Name] || m.Name == "" || m.Description == "" {
			t.Errorf("mutant %q needs a unique name and a description", m.Name)
		}
		names[m.Name] = true
	}
	if _, err := Overlay("../..", t.TempDir(), MutantChanges()); err != nil {
		t.Fatal(err)
	}
}

func TestNextReleaseFits(t *testing.T) {
	if _, err := Overlay("../..", t.TempDir(), append(NextRelease(), FrequentSnapshots)); err != nil {
		t.Fatal(err)
	}
}

// TestOverlay builds and runs a small module with changes applied.
func TestOverlay(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module cairn\n\ngo 1.27\n",
		"main.go": "package main\n\nfunc main() { println(word) }\n",
		"word.go": "package main\n\nconst word = \"right\"\n",
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		name string
		list []Change
		want string // expected in the output or the error
	}{
		{"none", nil, "right"},
		{"one", []Change{{"word.go", "right", "wrong"}}, "wrong"},
		{"one after the other", []Change{{"word.go", "right", "wrong"}, {"word.go", "wrong", "bad"}}, "bad"},
		{"a new file", []Change{{"word.go", `"right"`, "other"}, {"other.go", "", "package main\n\nconst other = \"new\"\n"}}, "new"},
		{"not there", []Change{{"word.go", "nothing", "x"}}, `word.go: 0 occurrences of "nothing"`},
		{"twice", []Change{{"main.go", "main", ""}}, "2 occurrences"},
		{"no file", []Change{{"none.go", "x", ""}}, "no such file"},
		{"existing file", []Change{{"word.go", "", "x"}}, "exists"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			overlay, err := Overlay(root, dir, c.list)
			if err != nil {
				if !strings.Contains(err.Error(), c.want) {
					t.Errorf("%v, want %q", err, c.want)
				}
				return
			}
			run := exec.Command("go", "run", "-overlay", overlay, ".")
			run.Dir = root
			if out, err := run.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != c.want {
				t.Errorf("output %q (%v), want %q", out, err, c.want)
			}
		})
	}
}
