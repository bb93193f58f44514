package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// baselineFixture belongs to the oldest version that a cluster can be upgraded from. It never changes.
const baselineFixture = "testdata/compat/0.1.0/fixture.json"

// BuildBaseline extracts the commit that added the baseline's fixtures, or CAIRN_OLD_COMMIT, from the repository at
// root into dir, which must be absolute. It builds the program there, and returns its path.
func BuildBaseline(root, dir string) (string, error) {
	// In a shallow clone, the oldest commit has no parent and seems to add every file.
	added, _ := exec.Command("git", "-C", root, "log", "-1", "--format=%H", "--diff-filter=A", "--min-parents=1",
		"--", baselineFixture).Output()
	commit := cmp.Or(os.Getenv("CAIRN_OLD_COMMIT"), strings.TrimSpace(string(added)))
	if commit == "" {
		return "", errors.New("building the baseline needs a clone with the full history")
	}

	archive := filepath.Join(dir, "source.tar")
	for _, args := range [][]string{
		{"mkdir", "-p", dir},
		{"git", "-C", root, "archive", "--output", archive, commit},
		{"tar", "-x", "-C", dir, "-f", archive},
		{"go", "build", "-C", dir, "-trimpath", "-buildvcs=false", "-ldflags=-w", "-o", "cairn", "."},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("build the baseline %s: %w\n%s", commit, err, out)
		}
	}
	return filepath.Join(dir, "cairn"), nil
}
