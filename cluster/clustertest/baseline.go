package clustertest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"cairn/fsm/feature"
)

// The baseline is the last release. The benchmarks compare with its program, and the upgrade tests start from it.
//
// A release is built with its own toolchain. Another toolchain would give it another standard library, with other
// Unicode tables, another compressor and another JSON decoder than operators run.
const (
	BaselineCommit                  = "105b0861f0f4857e22e2522d5fbe1dabb94230ef" // version 2.1.0
	BaselineLevel     feature.Level = 6
	baselineToolchain               = "go1.27.5"
)

// Release is a release before the baseline.
type Release struct{ commit, toolchain string }

// Version200 has stored data in ways that no later release does.
var Version200 = Release{"c04ca5d10fb234a809bead3c304d6b5d9821e8dd", "go1.26.10"}

// programCache is the directory that keeps the programs of earlier commits, until "make clean".
const programCache = "bin/baselines"

// BuildBaseline extracts the baseline's sources from the repository at root into dir, which must be absolute, and
// returns the path of its program. The program has the web pages, so building it needs Node.js and takes minutes. It
// is therefore kept in programCache.
//
// CAIRN_OLD_COMMIT selects another commit of 2.x. CAIRN_OLD_PROGRAM is the absolute path of a program that was built
// from the commit, such as that of a published release, and saves the build.
func BuildBaseline(ctx context.Context, root, dir string) (string, error) {
	hash, err := extract(ctx, root, cmp.Or(os.Getenv("CAIRN_OLD_COMMIT"), BaselineCommit), dir)
	if given := os.Getenv("CAIRN_OLD_PROGRAM"); err != nil || given != "" {
		return given, err
	}
	prefix := []string{"env", "GOTOOLCHAIN=" + baselineToolchain}
	return compile(ctx, root, dir, "cairn-"+hash, prefix, []string{"make", "-C", dir, "web"})
}

// Build is BuildBaseline for an earlier release, without the web pages. It ignores both variables.
func (r Release) Build(ctx context.Context, root, dir string) (string, error) {
	hash, err := extract(ctx, root, r.commit, dir)
	if err != nil {
		return "", err
	}
	return compile(ctx, root, dir, "cairn-"+hash+"-without-pages", []string{"env", "GOTOOLCHAIN=" + r.toolchain})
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

	// The name has the version of Go, because a benchmark would mistake another compiler for a change of Cairn.
	program, err = compile(ctx, root, dir, "cairn-"+hash+"-"+runtime.Version(), nil)
	return hash, program, err
}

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
// builds the sources in dir. Each of those commands follows the words of prefix.
func compile(ctx context.Context, root, dir, name string, prefix []string, prepare ...[]string) (string, error) {
	program, err := filepath.Abs(filepath.Join(root, programCache, name))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}

	partial := program + ".partial" // an interrupted build must not be found by the next run
	build := []string{"go", "build", "-C", dir, "-buildvcs=false", "-ldflags=-w", "-o", partial, "."}
	for _, step := range append(prepare, build) {
		if err := runSteps(ctx, slices.Concat(prefix, step)); err != nil {
			return "", err
		}
	}
	return program, os.Rename(partial, program)
}

func runSteps(ctx context.Context, steps ...[]string) error {
	for _, args := range steps {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("run %q: %w\n%s", args, err, out)
		}
	}
	return nil
}
