package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestNamedTestsExist checks the evidence of the threat model and of the guarantees. "make security" runs the tests
// that the threat model names, so renaming a test must not drop it silently.
func TestNamedTestsExist(t *testing.T) {
	declared, declaration := map[string]bool{}, regexp.MustCompile(`\nfunc (Test\w+)\(`)
	err := filepath.WalkDir(Root, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.Name() == "node_modules" || (e.Name() == ".git" && e.IsDir()):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		for _, m := range declaration.FindAllSubmatch(source, -1) {
			declared[string(m[1])] = true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, document := range []string{"httpapi/systemtest/attacks.md", "httpapi/systemtest/guarantees.md"} {
		named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(readFile(t, document), -1)
		if len(named) == 0 {
			t.Errorf("%s names no test", document)
		}
		for _, m := range named {
			if !declared[m[1]] {
				t.Errorf("%s names %s, which does not exist", document, m[1])
			}
		}
	}
}

// TestEveryGuaranteeHasEvidence checks that the table of the guarantees' tests has a row for each guarantee.
func TestEveryGuaranteeHasEvidence(t *testing.T) {
	const table = "httpapi/systemtest/guarantees.md"
	numbered := regexp.MustCompile(`(?m)^\*\*(\d+)\. `)
	guarantees := numbered.FindAllStringSubmatch(readFile(t, "docs/operate/guarantees.md"), -1)
	if len(guarantees) == 0 {
		t.Fatal("found no guarantees")
	}

	evidence := readFile(t, table)
	for _, guarantee := range guarantees {
		if !strings.Contains(evidence, "\n| "+guarantee[1]+" | ") {
			t.Errorf("%s has no row for guarantee %s", table, guarantee[1])
		}
	}
}
