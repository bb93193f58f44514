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

	for _, document := range []string{"docs/internals/attacks.md", "docs/operate/guarantees.md"} {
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
