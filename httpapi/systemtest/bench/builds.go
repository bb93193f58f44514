package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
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
	f := cmd.Flags()
	f.StringVar(&o.baseline, "baseline", "", "also build and measure this `COMMIT`, or measure the binary at this path")
	f.DurationVar(&o.duration, "for", 6*time.Second,
		"duration of each measurement; idle connections send a ping every 3 s, so use a multiple of that")
}

// prepare returns the baseline, if there is one, and this build. remove deletes what was compiled.
func (o *builds) prepare(ctx context.Context) (all []build, remove func(), err error) {
	current := build{thisBuild, o.cairn}
	if o.baseline == "" {
		return []build{current}, func() {}, nil
	}

	if file, err := os.Stat(o.baseline); err == nil && file.Mode().IsRegular() {
		return []build{{filepath.Base(o.baseline), o.baseline}, current}, func() {}, nil
	}

	dir, err := os.MkdirTemp("", "cairn-baseline-")
	if err != nil {
		return nil, nil, err
	}

	progress("Building %s ...", o.baseline)
	archive := filepath.Join(dir, "source.tar")
	for _, args := range [][]string{
		{"git", "archive", "--output", archive, o.baseline},
		{"tar", "-xf", archive, "-C", dir},
		{"go", "build", "-C", dir, "-buildvcs=false", "-o", "cairn", "."},
	} {
		if out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput(); err != nil {
			err = fmt.Errorf("build %s, which needs the root of a full clone: %w\n%s", o.baseline, err, out)
			return nil, nil, errors.Join(err, os.RemoveAll(dir))
		}
	}
	return []build{{o.baseline, filepath.Join(dir, "cairn")}, current}, func() { os.RemoveAll(dir) }, nil
}

// withCluster starts a cluster of a build, grows it to each of the ascending sizes, and calls f
// whenever it has settled.
func (o *builds) withCluster(ctx context.Context, of build, sizes []int, f func(*testbed) error) error {
	conf := options{cairn: of.binary, partitions: o.partitions}
	b, err := conf.start(ctx, replicas, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", of.name, err)
	}
	defer b.close()
	defer b.KillAll() // a clean shutdown would first transfer leaderships

	for _, nodes := range sizes {
		began := time.Now()
		err := b.grow(ctx, nodes)
		if err == nil {
			progress("%s: %d nodes settled after %v.", of.name, nodes, time.Since(began).Round(time.Second))
			err = f(b)
		}
		if err != nil {
			return fmt.Errorf("%s on %d nodes: %w", of.name, nodes, err)
		}
	}
	return nil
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
