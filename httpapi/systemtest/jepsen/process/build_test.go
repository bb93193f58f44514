//go:build full && linux

package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"cairn/cluster/clustertest"
	"cairn/fsm/feature"
)

// root is the module root.
const root = "../../../.."

// programs holds the paths of the binaries under test.
type programs struct {
	dir     string
	current string // the program of this tree

	// old and newer are the two versions of an upgrade. They are empty unless a nemesis needs them.
	old, newer string
	newerLevel feature.Level

	always []clustertest.Change // applied to every build of this tree; includes the mutants if MUTANT is set

	mu    sync.Mutex
	clock string // built with an adjustable clock; empty until needed
}

var builds programs

// make builds the binaries that every run needs, in dir.
func (p *programs) make(dir string) error {
	p.dir, p.current = dir, filepath.Join(dir, "cairn")
	p.always = append([]clustertest.Change{clustertest.FrequentSnapshots}, bugChanges...)
	if os.Getenv("MUTANT") != "" {
		p.always = append(p.always, clustertest.MutantChanges()...)
	}
	if err := build(context.Background(), root, p.current, p.always); err != nil {
		return err
	}

	if !askedForOld() {
		return nil
	}
	return p.makeUpgrade()
}

// makeUpgrade provides the last release and this tree. If both are at one feature level, finalizing would do nothing,
// so this tree then gets the next level.
func (p *programs) makeUpgrade() (err error) {
	p.old, err = clustertest.BuildBaseline(context.Background(), root, filepath.Join(p.dir, "old"))
	if err != nil || feature.Latest > clustertest.BaselineLevel {
		p.newer, p.newerLevel = p.current, feature.Latest
		return err
	}

	p.newer, p.newerLevel = filepath.Join(p.dir, "cairn-next"), feature.Latest+1
	return build(context.Background(), root, p.newer, slices.Concat(p.always, clustertest.NextRelease()))
}

// build builds the module at root with changes applied, and writes the binary to the path to.
func build(ctx context.Context, root, to string, changes []clustertest.Change) error {
	dir, err := os.MkdirTemp(filepath.Dir(to), "overlay-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	tree, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	overlay, err := clustertest.Overlay(tree, dir, changes)
	if err != nil {
		return err
	}

	args := []string{"build", "-tags=turncheck", "-buildvcs=false", "-ldflags=-w", "-overlay", overlay, "-o", to}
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

// racing reports whether the nodes are built with the race detector. A race fails the run.
func racing() bool { return os.Getenv("RACE") != "" }

// program returns the binary that the nodes start with.
func (p *programs) program(t *testing.T, needs need) string {
	t.Helper()
	switch {
	case needs&clocks != 0:
		return p.clockBinary(t)
	case needs&older != 0:
		return p.old
	}
	return p.current
}

// forSoak builds the program as users get it, without frequent snapshots or planted bugs. It lowers only the limits
// of what outlives a hunt. Beyond the test's first minutes, these records can then add about a megabyte to a node.
func (p *programs) forSoak(t *testing.T) string {
	t.Helper()
	to := filepath.Join(p.dir, "cairn-soak")
	if err := build(t.Context(), root, to, clustertest.SmallLimits(200, 400)); err != nil {
		t.Fatal(err)
	}
	return to
}

// clockBinary returns the program with an adjustable clock. The first call builds it, which takes minutes, because the
// clock is part of the standard library.
func (p *programs) clockBinary(t *testing.T) string {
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

// askedForOld reports whether any requested nemesis needs the older binary.
func askedForOld() bool {
	plans, _ := plansOf(os.Getenv("NEMESIS"), os.Getenv("MUTANT")) // TestFaults reports an error
	return slices.ContainsFunc(plans, func(p *plan) bool { return p.needs&older != 0 })
}

func git(args ...string) (string, error) {
	cmd := exec.Command("git", args...)
	cmd.Dir = root
	out, err := cmd.Output()
	return strings.TrimSpace(string(out)), err
}

// dirty is the suffix of the commit name if the tree has uncommitted changes to Go code.
const dirty = "-dirty"

// commit names the state of the tree when the test started. It identifies a run's row in the results file.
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

// TestClockChanges checks that the clock overlay still applies and compiles.
func TestClockChanges(t *testing.T) {
	if os.Getenv("NEMESIS") == "" {
		t.Skip("builds the standard library: NEMESIS=clock-jump (make jepsen) runs it")
	}
	builds.clockBinary(t)
}
