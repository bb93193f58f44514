package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestThreatModel checks that the tests that docs/operate/security.md names exist. "make security" runs
// those of its tables, so renaming one must not drop it silently.
func TestThreatModel(t *testing.T) {
	declared, declaration := map[string]bool{}, regexp.MustCompile(`\nfunc (Test\w+)\(`)
	err := filepath.WalkDir(Root, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.Name() == "node_modules" || e.Name() == ".git" && e.IsDir():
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
	named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(readFile(t, "docs/operate/security.md"), -1)
	if len(named) == 0 {
		t.Error("the threat model names no test")
	}
	for _, m := range named {
		if !declared[m[1]] {
			t.Errorf("docs/operate/security.md names %s, which does not exist", m[1])
		}
	}
}
