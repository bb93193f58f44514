package clustertest

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// BaselineCommit is the commit of the baseline, which is the last release. The benchmarks compare with the baseline's
// program, and the upgrade tests start from it if CanUpgradeBaseline.
const BaselineCommit = lastCommitOf1x

// lastCommitOf1x is version 1.2.0.
const lastCommitOf1x = "6c44ea109f348e14f92c3cff994679ea71c60c0e"

func selectedBaseline() string { return cmp.Or(os.Getenv("CAIRN_OLD_COMMIT"), BaselineCommit) }

// CanUpgradeBaseline reports whether a cluster of the baseline can be upgraded to this tree, which a cluster of 1.x
// cannot. If not, the tests upgrade from this tree to NextRelease instead.
func CanUpgradeBaseline() bool { return selectedBaseline() != lastCommitOf1x }

// BuildBaseline extracts the baseline's sources from the repository at root into dir, which must be absolute, and
// returns the path of its program. The program has the web pages, so building it needs Node.js and takes minutes. It
// is therefore kept in bin/baselines, until "make clean".
//
// CAIRN_OLD_COMMIT selects another commit. CAIRN_OLD_PROGRAM is the absolute path of a program that was built from
// the commit, such as that of a published release, and saves the build.
func BuildBaseline(root, dir string) (string, error) {
	commit := selectedBaseline()
	hash, err := exec.Command("git", "-C", root, "rev-parse", "--verify", "--short=12", commit+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("find the baseline %s, which needs a full clone: %w", commit, err)
	}
	program, err := filepath.Abs(filepath.Join(root, "bin/baselines", "cairn-"+strings.TrimSpace(string(hash))))
	if err != nil {
		return "", err
	}

	archive := filepath.Join(dir, "source.tar")
	steps := [][]string{
		{"mkdir", "-p", dir},
		{"git", "-C", root, "archive", "--output", archive, commit},
		{"tar", "-x", "-C", dir, "-f", archive},
	}
	if given := os.Getenv("CAIRN_OLD_PROGRAM"); given != "" {
		program = given
	} else if _, err := os.Stat(program); err != nil {
		partial := program + ".partial" // an interrupted build must not be found by the next run
		steps = append(steps,
			[]string{"make", "-C", dir, "web"},
			[]string{"go", "build", "-C", dir, "-buildvcs=false", "-ldflags=-w", "-o", partial, "."},
			[]string{"mv", partial, program},
		)
	}

	for _, args := range steps {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			return "", fmt.Errorf("build the baseline %s: %w\n%s", commit, err, out)
		}
	}
	return program, nil
}
