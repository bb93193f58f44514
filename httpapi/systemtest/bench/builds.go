package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/clustertest"
)

const thisBuild = "this build"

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

// buildCommit compiles a commit of the repository in the working directory, unless its program has been kept.
func buildCommit(ctx context.Context, commit string) (build, error) {
	progress("Building %.12s, which takes minutes the first time ...", commit)
	hash, binary, err := clustertest.BuildCommit(ctx, ".", commit)
	return build{hash, binary}, err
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
