package conventions

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// listedPackage has the fields of "go list -json" that these tests read.
type listedPackage struct {
	ImportPath, Dir           string
	Imports, Deps             []string
	TestGoFiles, XTestGoFiles []string
}

func listPackages(t *testing.T, args ...string) (all []listedPackage) {
	t.Helper()
	const fields = "-json=ImportPath,Dir,Imports,Deps,TestGoFiles,XTestGoFiles"
	list := exec.Command("go", append([]string{"list", fields}, args...)...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}

	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

// isScaffolding reports whether a package serves only tests, as testing/synctest, httptest and hunttest do.
func isScaffolding(importPath string) bool {
	return slices.ContainsFunc(strings.Split(importPath, "/"), func(name string) bool {
		return strings.HasSuffix(name, "test") || name == "testing" || name == "testdata" || name == "planted"
	})
}

func TestProgramHasNoScaffolding(t *testing.T) {
	for _, p := range listPackages(t, "-deps", "cairn") {
		for _, imported := range p.Imports {
			// This library has its helpers for tests in its main package. Cairn calls none of them.
			unavoidable := p.ImportPath == "github.com/hashicorp/raft" && imported == "testing"
			ofRuntime := imported == "internal/synctest" // package sync needs it
			if isScaffolding(imported) && !unavoidable && !ofRuntime {
				t.Errorf("the program has %s, which imports %s", p.ImportPath, imported)
			}
		}
	}
}

// TestTurnsAreChecked requires the check of package admission in every test that can take a turn, because it can start
// a node or makes its own admission.Turns.
func TestTurnsAreChecked(t *testing.T) {
	const check = "cairn/cluster/admission/admissiontest"
	packages := map[string]listedPackage{}
	for _, p := range listPackages(t, "-test", "-tags=full", "cairn/...") {
		packages[p.ImportPath] = p
	}

	makesTurns := func(p listedPackage) bool {
		return slices.ContainsFunc(slices.Concat(p.TestGoFiles, p.XTestGoFiles), func(name string) bool {
			source, err := os.ReadFile(filepath.Join(p.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			return bytes.Contains(source, []byte("New"+"Turns(")) // divided, so that this file does not match
		})
	}

	for name, p := range packages {
		binary, hasTests := packages[name+".test"]
		links := func(importPath string) bool { // a variant for one test has a suffix, as in "a [b.test]"
			return slices.ContainsFunc(binary.Deps, func(d string) bool { return strings.Fields(d)[0] == importPath })
		}
		if hasTests && !links(check) && (links("cairn/cluster") || makesTurns(p)) {
			t.Errorf("the tests of %s must import %s; see cluster/turncheck_test.go", name, path.Base(check))
		}
	}
}
