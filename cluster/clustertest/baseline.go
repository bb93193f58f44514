package clustertest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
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

// programCache is the directory that keeps the programs of earlier commits, until "make clean".
const programCache = "bin/baselines"

// BuildBaseline extracts the baseline's sources from the repository at root into dir, which must be absolute, and
// returns the path of its program. The program has the web pages, so building it needs Node.js and takes minutes. It
// is therefore kept in programCache.
//
// CAIRN_OLD_COMMIT selects another commit. CAIRN_OLD_PROGRAM is the absolute path of a program that was built from
// the commit, such as that of a published release, and saves the build.
func BuildBaseline(ctx context.Context, root, dir string) (string, error) {
	hash, err := extract(ctx, root, selectedBaseline(), dir)
	if given := os.Getenv("CAIRN_OLD_PROGRAM"); err != nil || given != "" {
		return given, err
	}
	return compile(ctx, root, dir, "cairn-"+hash, []string{"make", "-C", dir, "web"})
}

// Build1x is BuildBaseline for version 1.2.0, without the web pages. CAIRN_OLD_PROGRAM applies only while that version
// is the baseline.
func Build1x(ctx context.Context, root, dir string) (string, error) {
	hash, err := extract(ctx, root, lastCommitOf1x, dir)
	if given := os.Getenv("CAIRN_OLD_PROGRAM"); err != nil || (given != "" && !CanUpgradeBaseline()) {
		return given, err
	}
	return compile(ctx, root, dir, nameWithoutPages(hash))
}

// BuildCommit returns the short hash of a commit of the repository at root, and the path of its program, which lacks
// the web pages.
func BuildCommit(ctx context.Context, root, commit string) (hash, program string, _ error) {
	dir, err := os.MkdirTemp("", "cairn-baseline-")
	if err != nil {
		return "", "", err
	}
	defer os.RemoveAll(dir)

	if hash, err = extract(ctx, root, commit, dir); err != nil {
		return "", "", err
	}
	program, err = compile(ctx, root, dir, nameWithoutPages(hash))
	return hash, program, err
}

// nameWithoutPages has the version of Go, because a benchmark would mistake another compiler for a change of Cairn.
func nameWithoutPages(hash string) string { return "cairn-" + hash + "-" + runtime.Version() }

// extract writes the sources of a commit into dir, and returns its short hash.
func extract(ctx context.Context, root, commit, dir string) (string, error) {
	out, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--verify", "--short=12",
		commit+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("find the commit %s, which needs a full clone: %w", commit, err)
	}

	hash, archive := strings.TrimSpace(string(out)), filepath.Join(dir, "source.tar")
	return hash, runSteps(ctx,
		[]string{"mkdir", "-p", dir},
		[]string{"git", "-C", root, "archive", "--output", archive, hash},
		[]string{"tar", "-x", "-C", dir, "-f", archive},
	)
}

// compile returns the path of a program in programCache. If that lacks the name, it runs the preparatory steps and
// builds the sources in dir.
func compile(ctx context.Context, root, dir, name string, prepare ...[]string) (string, error) {
	program, err := filepath.Abs(filepath.Join(root, programCache, name))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}

	partial := program + ".partial" // an interrupted build must not be found by the next run
	return program, runSteps(ctx, append(prepare,
		[]string{"go", "build", "-C", dir, "-buildvcs=false", "-ldflags=-w", "-o", partial, "."},
		[]string{"mv", partial, program},
	)...)
}

func runSteps(ctx context.Context, steps ...[]string) error {
	for _, args := range steps {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("run %q: %w\n%s", args, err, out)
		}
	}
	return nil
}
