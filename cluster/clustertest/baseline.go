package clustertest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// BaselineCommit is the commit of the baseline, which is the last release, version 1.1.0. The upgrade tests start from
// the baseline's program, and the benchmarks compare with it. The tests ask the program for its feature level, so they
// can also start from an earlier release.
const BaselineCommit = "4c619c475f736a9f4d8dd5c9b6e916d702d472fc"

// BuildBaseline extracts the baseline's sources from the repository at root into dir, which must be absolute. It
// builds the program there, and returns its path.
//
// CAIRN_OLD_COMMIT selects another commit. CAIRN_OLD_PROGRAM is the absolute path of a program that was built from
// the commit, such as that of a published release, and saves the build.
func BuildBaseline(root, dir string) (string, error) { return buildBaseline(root, dir, false) }

// BuildBaselineWithPages is like BuildBaseline, but the program also has the web pages, which needs Node.js.
func BuildBaselineWithPages(root, dir string) (string, error) { return buildBaseline(root, dir, true) }

func buildBaseline(root, dir string, pages bool) (string, error) {
	commit := cmp.Or(os.Getenv("CAIRN_OLD_COMMIT"), BaselineCommit)
	archive := filepath.Join(dir, "source.tar")
	steps := [][]string{
		{"mkdir", "-p", dir},
		{"git", "-C", root, "archive", "--output", archive, commit},
		{"tar", "-x", "-C", dir, "-f", archive},
	}

	program := os.Getenv("CAIRN_OLD_PROGRAM")
	if program == "" {
		if pages {
			steps = append(steps, []string{"make", "-C", dir, "web"})
		}
		program = filepath.Join(dir, "cairn")
		steps = append(steps, []string{"go", "build", "-C", dir, "-buildvcs=false", "-ldflags=-w", "-o", program, "."})
	}

	for _, args := range steps {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("build the baseline %s, which needs a full clone: %w\n%s", commit, err, out)
		}
	}
	return program, nil
}
