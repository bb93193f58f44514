package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/clustertest"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/systemtest/bench/features"
)

type featuresBench struct {
	builds
	only     string
	sizes    []int
	profiles string
}

func featuresCommand(o *options) *cobra.Command {
	p := &featuresBench{builds: builds{options: o}}
	var scenarios strings.Builder
	for _, s := range features.Scenarios {
		fmt.Fprintf(&scenarios, "  %-9s%s\n", s.Name, s.Input)
	}

	cmd := o.command("features", "Time every operation and command, at a usual size and at ten times that",
		`Each scenario runs on a new node of each build, and the builds take turns at each step. The usual sizes are:

`+scenarios.String()+`
A row has the CPU time of the nodes, their workers and the command together, until the nodes are idle again. A list is
read to its end. Growth is the ratio of the large size to the usual one, and the other columns describe the large
size. MiB is the greatest rise of the resident memory. A dash means that the baseline lacks the feature, or has failed.

The rows with the most CPU time come first. The command fails if a step of this build fails. It needs Linux.`, p.run)

	f := cmd.Flags()
	f.StringVar(&p.baseline, "baseline", clustertest.BaselineCommit,
		`compare with this `+"`COMMIT`"+`, with this binary, or with nothing ("")`)
	f.StringVar(&p.only, "only", "", "time only the rows whose SCENARIO/STEP matches this `REGEXP`, such as ordered/reset")
	f.IntSliceVar(&p.sizes, "sizes", []int{1, 10}, "one or two multiples `N[,N]` of the usual size")
	f.StringVar(&p.profiles, "profiles", "", "save the node's CPU profiles of this build's large rows below `DIR`")
	return cmd
}

func (p *featuresBench) run(ctx context.Context) (*table, error) {
	only, err := regexp.Compile(p.only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	if len(p.sizes) == 0 || len(p.sizes) > 2 || slices.Min(p.sizes) < 1 {
		return nil, errors.New("--sizes must be one or two positive numbers")
	}
	all, err := p.prepare(ctx)
	if err != nil {
		return nil, err
	}

	var rows []*featureRow
	var failed []error
	for _, scenario := range features.Scenarios {
		selected := selectRows(scenario, only)
		if len(selected) == 0 {
			continue
		}
		for _, size := range p.sizes {
			progress("Running %s at size %d ...", scenario.Name, size)
			failed = append(failed, p.runScenario(ctx, all, scenario, size, selected))
			if ctx.Err() != nil {
				return featureTable(rows), ctx.Err()
			}
		}
		rows = append(rows, slices.DeleteFunc(selected, func(row *featureRow) bool { return row == nil })...)
	}

	if len(rows) == 0 {
		return nil, errors.New("--only matches no row")
	}
	return featureTable(rows), errors.Join(failed...)
}

// selectRows returns a row for each step up to the last that matches. The rows of the other steps are nil.
func selectRows(scenario features.Scenario, only *regexp.Regexp) (rows []*featureRow) {
	for i, step := range scenario.Steps {
		if name := scenario.Name + "/" + step.Name; only.MatchString(name) {
			rows = append(rows, make([]*featureRow, i-len(rows))...)
			rows = append(rows, &featureRow{name: name})
		}
	}
	return rows
}

// runScenario adds a measurement of each build to the rows. It returns the failures of this build.
func (p *featuresBench) runScenario(
	ctx context.Context, all []build, scenario features.Scenario, size int, rows []*featureRow,
) (failed error) {
	input := scenario.Generate(size)
	beds := make([]*featureBed, len(all))
	for i, of := range all {
		bed, err := startFeatureBed(ctx, of, input)
		if err != nil {
			return fmt.Errorf("start %s: %w", of.name, err)
		}
		defer bed.discard()
		beds[i] = bed
	}

	for i, row := range rows {
		step := scenario.Steps[i]
		if row == nil && !step.Needed {
			continue
		}
		for j, bed := range beds {
			isBaseline := j < len(beds)-1
			profiles := ""
			if p.profiles != "" && row != nil && !isBaseline && size == slices.Max(p.sizes) {
				profiles = filepath.Join(p.profiles, scenario.Name, notInFileName.ReplaceAllString(step.Name, "_"))
			}

			used, err := bed.measure(ctx, step, profiles)
			if row != nil {
				row.add(isBaseline, used)
			}

			// Without a needed step, the baseline's later rows would time other work, so that is reported.
			isNewFeature := isBaseline && !step.Needed && errors.Is(err, features.ErrUnsupported)
			if err == nil || isNewFeature {
				continue
			}
			if ctx.Err() != nil {
				return failed
			}

			err = fmt.Errorf("%s/%s at size %d fails in %s: %w", scenario.Name, step.Name, size, all[j].name, err)
			if isBaseline {
				progress("%v", err)
			} else {
				failed = errors.Join(failed, err)
			}
		}
	}
	return failed
}

var notInFileName = regexp.MustCompile(`[^\w.]+`)

// startFeatureBed starts one node. Its backups are turned off, because they would add to arbitrary rows.
func startFeatureBed(ctx context.Context, of build, input *features.Input) (*featureBed, error) {
	binary, err := filepath.Abs(of.binary)
	if err != nil {
		return nil, err
	}
	flags := append(local.NoRateLimits(), "--backup-to", "none", "--debug", "127.0.0.1:0")
	cluster, remove, err := local.StartTemp(ctx, "cairn-bench-", local.Config{Binary: binary, Nodes: 1, Flags: flags})
	if err != nil {
		return nil, err
	}

	bed := &featureBed{testbed: &testbed{Cluster: cluster, close: remove}}
	dir := filepath.Join(filepath.Dir(cluster.Data(0)), "files")
	if err = errors.Join(os.Mkdir(dir, 0o700), cluster.Settled(ctx)); err == nil {
		bed.session, err = features.NewSession(ctx, cluster, dir, input)
	}
	if err != nil {
		bed.discard()
		return nil, err
	}
	bed.session.RunCommand = bed.runCommand
	return bed, nil
}
