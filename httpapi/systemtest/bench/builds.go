package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
)

const (
	thisBuild = "this build"
	// buildCache is the directory that keeps the programs of earlier commits. "make clean" removes it.
	buildCache = "bin/baselines"
)

// build is a cairn binary to measure.
type build struct{ name, binary string }

// builds are the options of a benchmark that compares --cairn with an earlier commit.
type builds struct {
	*options
	baseline string
	duration time.Duration
}

func (o *builds) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.baseline, "baseline", "",
		"also build and measure this `COMMIT`, or measure the binary at this path")
	cmd.Flags().DurationVar(&o.duration, "for", 6*time.Second,
		"duration of each measurement; idle connections send a ping every 3 s, so use a multiple of that")
}

// prepare returns the baseline, if there is one, and this build.
func (o *builds) prepare(ctx context.Context) ([]build, error) {
	current := build{thisBuild, o.cairn}
	if o.baseline == "" {
		return []build{current}, nil
	}

	if file, err := os.Stat(o.baseline); err == nil && file.Mode().IsRegular() {
		return []build{{filepath.Base(o.baseline), o.baseline}, current}, nil
	}

	baseline, err := buildCommit(ctx, o.baseline)
	if err != nil {
		return nil, fmt.Errorf("build %s, which needs the root of a full clone: %w", o.baseline, err)
	}
	return []build{baseline, current}, nil
}

// buildCommit compiles a commit of the repository in the working directory, unless buildCache has its program.
func buildCommit(ctx context.Context, commit string) (build, error) {
	hash, err := output(ctx, "git", "rev-parse", "--verify", "--short=12", commit+"^{commit}")
	if err != nil {
		return build{}, err
	}

	// The version of Go is a part of the name, because another compiler would be mistaken for a change of Cairn.
	binary, err := filepath.Abs(filepath.Join(buildCache, "cairn-"+hash+"-"+runtime.Version()))
	if err != nil {
		return build{}, err
	}
	result := build{hash, binary}
	if _, err := os.Stat(binary); err == nil {
		return result, nil
	}

	dir, err := os.MkdirTemp("", "cairn-baseline-")
	if err != nil {
		return build{}, err
	}
	defer os.RemoveAll(dir)

	progress("Building %s, which takes minutes. It is kept in %s ...", hash, buildCache)
	archive := filepath.Join(dir, "source.tar")
	partial := binary + ".partial" // an interrupted build must not be found by the next run
	for _, args := range [][]string{
		{"git", "archive", "--output", archive, hash},
		{"tar", "-xf", archive, "-C", dir},
		{"go", "build", "-C", dir, "-buildvcs=false", "-ldflags=-w", "-o", partial, "."},
	} {
		if _, err := output(ctx, args[0], args[1:]...); err != nil {
			return build{}, err
		}
	}
	return result, os.Rename(partial, binary)
}

// output runs a program, and returns what it prints. Its diagnostics go to stderr.
func output(ctx context.Context, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s: %w", program, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// optionsOf returns the options that start clusters of a build.
func (o *builds) optionsOf(of build) *options {
	return &options{cairn: of.binary, partitions: o.partitions}
}

// grow adds nodes until there are the given number, and waits until the cluster has settled.
func (b *testbed) grow(ctx context.Context, nodes int) error {
	if nodes <= b.Nodes() {
		return nil
	}
	const joinAtOnce = 3 // dozens of simultaneous joins overload a small machine
	var joining errgroup.Group
	joining.SetLimit(joinAtOnce)
	for range nodes - b.Nodes() {
		joining.Go(func() error {
			_, err := b.Add(ctx)
			return err
		})
	}
	if err := joining.Wait(); err != nil {
		return err
	}
	return b.settle(ctx)
}
