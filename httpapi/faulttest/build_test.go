//go:build linux

package faulttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"cairn/cluster/simtest"
)

// root is the module's.
const root = "../.."

// programs are the builds of a test process.
type programs struct {
	dir     string
	current string // this tree's
	old     string // of an older commit; empty: there is none

	always []simtest.Change // in all but the old one: the mutants', if MUTANT names one

	mu    sync.Mutex
	clock string // with a clock that can be moved; empty: not built yet
}

var builds programs

// snapshots are taken often: a run of some minutes would see none, and no replica filled
// from one.
var snapshots = simtest.Change{File: "cluster/raftgroup/config.go", Old: "const DefaultTrailing = 2048", New: "const DefaultTrailing = 64"}

// make builds what every run needs, in dir.
func (p *programs) make(dir string) error {
	p.dir, p.current = dir, filepath.Join(dir, "cairn")
	p.always = []simtest.Change{snapshots}
	if os.Getenv("MUTANT") != "" {
		p.always = append(p.always, simtest.MutantChanges()...)
	}
	if err := build(context.Background(), root, p.current, p.always); err != nil {
		return err
	}
	if !askedForOld() {
		return nil
	}
	return p.makeOld()
}

// build builds the program of the module at root, with changes, as the file to.
func build(ctx context.Context, root, to string, changes []simtest.Change) error {
	dir, err := os.MkdirTemp(filepath.Dir(to), "overlay-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	tree, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	overlay, err := simtest.Overlay(tree, dir, changes)
	if err != nil {
		return err
	}
	args := []string{"build", "-buildvcs=false", "-overlay", overlay, "-o", to}
	if racing() {
		args = append(args, "-race")
	}
	cmd := exec.CommandContext(ctx, "go", append(args, ".")...)
	cmd.Dir = tree
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return nil
}

// racing: the nodes have the race detector. A run in which it finds one fails.
func racing() bool { return os.Getenv("RACE") != "" }

// program is what the nodes of a plan run at first.
func (p *programs) program(t *testing.T, needs need) string {
	t.Helper()
	switch {
	case needs&clocks != 0:
		return p.movable(t)
	case needs&older != 0:
		return p.old
	}
	return p.current
}

// movable builds this tree with a clock that can be moved, once.
func (p *programs) movable(t *testing.T) string {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.clock == "" {
		to := filepath.Join(p.dir, "cairn-clock")
		if err := build(t.Context(), root, to, append(slices.Clone(p.always), clockChanges...)); err != nil {
			t.Fatal(err)
		}
		p.clock = to
	}
	return p.clock
}

// askedForOld: it is built only for who needs it.
func askedForOld() bool {
	asked := os.Getenv("NEMESIS")
	return asked == "every" && os.Getenv("MUTANT") != "every" || strings.Contains(asked, "mixed")
}

// untagged is what is old while there is no tag: a commit of feature level 2.
const untagged = "f71356e598cff630f48b03373f6dcf62c2eb59fe"

// oldCommit is what CAIRN_OLD_COMMIT names, or else the newest tag before this commit; empty if this copy of
// the repository has none.
func oldCommit() string {
	if named := os.Getenv("CAIRN_OLD_COMMIT"); named != "" {
		return named
	}
	if tag, err := git("describe", "--tags", "--abbrev=0", "HEAD^"); err == nil {
		return tag
	}
	if _, err := git("cat-file", "-e", untagged); err == nil {
		return untagged
	}
	return ""
}

// makeOld builds the old commit, if there is one.
func (p *programs) makeOld() error {
	commit := oldCommit()
	if commit == "" {
		return nil // probe says so
	}
	tree := filepath.Join(p.dir, "old")
	if err := os.Mkdir(tree, 0o700); err != nil {
		return err
	}
	archive := exec.Command("git", "archive", "--format=tar", commit)
	archive.Dir = root
	extract := exec.Command("tar", "-x", "-C", tree)
	var err error
	if extract.Stdin, err = archive.StdoutPipe(); err != nil {
		return err
	}
	if err := errors.Join(extract.Start(), archive.Run(), extract.Wait()); err != nil {
		return fmt.Errorf("get commit %s: %w", commit, err)
	}
	old := filepath.Join(p.dir, "cairn-old")
	if err := build(context.Background(), tree, old, nil); err != nil {
		return err
	}
	p.old = old
	return nil
}

func git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = root
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// dirty ends the name of a commit if the tree has changes of the program.
const dirty = "-dirty"

// commit is what the results are about: the tree as it was when the test began.
var commit = sync.OnceValue(func() string {
	head, err := git("rev-parse", "--short=12", "HEAD")
	if err != nil {
		return "unknown"
	}
	if changes, err := git("status", "--porcelain", "--", "*.go", "go.mod"); err != nil || changes != "" {
		head += dirty
	}
	return head
})

// TestClockChanges: what they replace is still there.
func TestClockChanges(t *testing.T) {
	if testing.Short() || os.Getenv("NEMESIS") == "" {
		t.Skip("builds the standard library: NEMESIS=clock-jump (make jepsen) runs it")
	}
	builds.movable(t)
}
