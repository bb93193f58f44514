package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/clustertest"
	"cairn/httpapi/cli/demo/load"
)

// The indexes of the two builds, in the order of builds.prepare.
const (
	baselineBuild = iota
	currentBuild
)

// crowdFigures are the rows of the crowd benchmark that are compared.
var crowdFigures = []figure{
	{subject: "arrival", name: "cpu_ms/phone", tolerance: speedTolerance},
	{subject: "start", name: "cpu_ms/phone", tolerance: speedTolerance},
	{subject: "start", name: "kB/phone", tolerance: sizeTolerance},
	{subject: "start", name: "clues_p99_ms", tolerance: latencyTolerance},
	{subject: "steady", name: "cpu_ms/phone-minute", tolerance: speedTolerance},
	// The number of guesses and of solves in a measurement is random, so these bytes vary as CPU time does.
	{subject: "steady", name: "kB/phone-minute", tolerance: speedTolerance},
	{subject: "steady", name: "memory_kB/phone", tolerance: sizeTolerance},
	{subject: "steady", name: "resident_MB", tolerance: sizeTolerance},
	{subject: "steady", name: "verdict_p99_ms", tolerance: latencyTolerance},
	{subject: "kill", name: "all_back_ms", tolerance: latencyTolerance},
	{subject: "kill", name: "others_verdict_p99_ms", tolerance: latencyTolerance},
}

type compareBench struct {
	builds
	only     []string
	rounds   int
	profiles string
	crowd    crowdBench // the settings of each run of the crowd

	both    []build
	results *comparison
}

func compareCommand(o *options) *cobra.Command {
	p := &compareBench{builds: builds{options: o}, crowd: defaultCrowd()}
	cmd := o.command("compare", "Measure this build against the last release, in turns", fmt.Sprintf(
		`Each round measures both builds on new clusters of three nodes, and the next round swaps their order.

submissions:  closed loops of 1, 64 and 512 clients over HTTP, and batches, as in "throughput"
sockets:      a closed loop of 512 sockets
crowd:        the phases of "crowd", without the idle one

The columns are the median of each build, and the median, the lowest and the highest of the rounds' ratios of
this build to the baseline. CPU and memory are those of all nodes. Resident memory is read at the end of a
measurement, and counts the pages that the nodes share once. A dash means that a result never arrived.

A figure is better or worse if, in each of at least %d rounds, the builds differ in that direction by more than
a factor of %g for sizes, %g for throughput, CPU and the traffic of play, or %g for latencies. The command fails
if a figure is worse, or if this build lacks it in any round.`,
		minRounds, sizeTolerance, speedTolerance, latencyTolerance), p.run)

	f := cmd.Flags()
	f.StringVar(&p.baseline, "baseline", clustertest.BaselineCommit, "compare with this `COMMIT`, or with this binary")
	f.StringSliceVar(&p.only, "only", []string{"submissions", "sockets", "crowd"}, "measure these `PARTS`")
	f.IntVar(&p.rounds, "rounds", 4, "`N` rounds")
	f.DurationVar(&p.duration, "for", 3*time.Second, "duration of each closed loop")
	f.IntVar(&p.crowd.phones, "phones", p.crowd.phones, "`N` phones in the crowd, a multiple of 4")
	f.DurationVar(&p.crowd.every, "every", p.crowd.every, "mean time between the guesses of a team of the crowd")
	f.DurationVar(&p.crowd.steady, "steady", 18*time.Second, "duration of the crowd's steady phase")
	f.DurationVar(&p.crowd.outage, "outage", 8*time.Second, "duration of the crowd's kill phase; 0 omits it")
	f.StringVar(&p.profiles, "profiles", "", "save the nodes' CPU profiles of the last round below `DIR`")
	return cmd
}

func (p *compareBench) run(ctx context.Context) (*table, error) {
	parts := map[string]func(context.Context, round) error{
		"submissions": p.compareSubmissions,
		"sockets":     p.compareSockets,
		"crowd":       p.compareCrowds,
	}
	switch {
	case len(p.only) == 0 || slices.ContainsFunc(p.only, func(name string) bool { return parts[name] == nil }):
		return nil, errors.New("--only must name some of submissions, sockets and crowd")
	case p.rounds < 1 || p.duration <= 0 || p.crowd.steady <= 0:
		return nil, errors.New("--rounds, --for and --steady must be positive")
	case p.baseline == "":
		return nil, errors.New("--baseline must name a commit or a binary")
	}
	if err := p.crowd.validate(); err != nil {
		return nil, err
	}

	var err error
	if p.both, err = p.prepare(ctx); err != nil {
		return nil, err
	}
	debug.SetGCPercent(crowdGCPercent) // the crowd would set it in the middle of the first round

	p.results = newComparison()
	err = p.runRounds(ctx, parts)
	t, regressions := p.results.report()
	return t, errors.Join(err, regressions)
}

// round is one measurement of each figure for both builds.
type round struct {
	order    []int  // of the builds
	profiles string // empty for none
}

// profileDir returns the directory for the profiles of a build and a subject, or "" if the round takes none.
func (r round) profileDir(build int, subject string) string {
	if r.profiles == "" {
		return ""
	}
	return filepath.Join(r.profiles, []string{baselineBuild: "baseline", currentBuild: "current"}[build], subject)
}

func (p *compareBench) runRounds(ctx context.Context, parts map[string]func(context.Context, round) error) error {
	began := time.Now()
	r := round{order: []int{baselineBuild, currentBuild}}
	for n := 1; n <= p.rounds; n++ {
		if n == p.rounds {
			r.profiles = p.profiles
		}
		for _, name := range p.only {
			progress("==> Round %d of %d, after %v: %s", n, p.rounds, time.Since(began).Round(time.Second), name)
			if err := parts[name](ctx, r); err != nil {
				return fmt.Errorf("round %d, %s: %w", n, name, err)
			}
		}
		slices.Reverse(r.order)
	}
	return nil
}

// record adds the values of a figure in one round, by build.
func (p *compareBench) record(f figure, values [2]float64) {
	before, after := values[baselineBuild], values[currentBuild]
	p.results.add(f, pair{before, after})
	progress("%s %s: %s for the baseline, %s for this build", f.subject, f.name, formatCell(before), formatCell(after))
}

func (p *compareBench) compareSubmissions(ctx context.Context, r round) error {
	// Batches are last, because they add the most state.
	return p.compareLoops(ctx, r, defaultTeams,
		requestLoop(1), requestLoop(64), requestLoop(capacityClients), batchLoop())
}

func (p *compareBench) compareSockets(ctx context.Context, r round) error {
	return p.compareLoops(ctx, r, capacityClients, socketLoop())
}

// compareLoops measures closed loops on a new hunt with the given number of teams.
//
// The speed of a machine drifts, so the two measurements of a loop must be close in time. Both clusters therefore run
// at once. The one that waits uses a few percent of a core.
func (p *compareBench) compareLoops(ctx context.Context, r round, teams int, loops ...closedLoop) error {
	var beds [2]*testbed
	var workloads [2]load.Config
	var starting errgroup.Group
	for i, of := range p.both {
		starting.Go(func() (err error) {
			if beds[i], err = p.optionsOf(of).start(ctx, replicas, nil, "--debug", "127.0.0.1:0"); err == nil {
				workloads[i], err = beds[i].workload(ctx, 1, teams, p.duration)
			}
			return err
		})
	}
	defer func() {
		for _, b := range beds {
			if b != nil {
				b.discard()
			}
		}
	}()
	if err := starting.Wait(); err != nil {
		return err
	}

	for _, loop := range loops {
		var rates, cpus, resident [2]float64
		for _, i := range r.order {
			result, err := loop.run(ctx, beds[i], workloads[i], r.profileDir(i, loop.name))
			if err == nil {
				err = checkLoop(result)
			}
			if err != nil {
				return fmt.Errorf("%s of %s: %w", loop.name, p.both[i].name, err)
			}
			rates[i] = result.PerSecond()
			cpus[i] = result.CPUPerThousand().Seconds() * 1e3
			resident[i] = beds[i].residentMB()
		}
		p.record(figure{subject: loop.name, name: "accepted/s", tolerance: speedTolerance, higherIsBetter: true}, rates)
		p.record(figure{subject: loop.name, name: "cpu_us/guess", tolerance: speedTolerance}, cpus)
		p.record(figure{subject: loop.name, name: "resident_MB", tolerance: sizeTolerance}, resident)
	}
	return nil
}

// checkLoop returns an error if the result of a closed loop cannot be compared with another.
func checkLoop(r *load.Result) error {
	switch failed := failures(r); {
	case failed > 0:
		return fmt.Errorf("%d requests failed", failed)
	case r.Ops == 0:
		return errors.New("no guess was accepted")
	case !r.Measured:
		return errors.New("the CPU time of the nodes is unknown")
	}
	return nil
}

// compareCrowds runs the crowd benchmark for one build after the other, because connected phones are never idle.
func (p *compareBench) compareCrowds(ctx context.Context, r round) error {
	var results [2]*table
	for _, i := range r.order {
		progress("The crowd of %s:", p.both[i].name)
		bench := p.crowd
		bench.options = p.optionsOf(p.both[i])
		bench.idle = false
		bench.profiles = r.profileDir(i, "steady")

		var err error
		if results[i], err = bench.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", p.both[i].name, err)
		}
	}

	for _, f := range crowdFigures {
		if f.subject != "kill" || p.crowd.outage > 0 {
			p.record(f, [2]float64{crowdValue(results[0], f), crowdValue(results[1], f)})
		}
	}
	return nil
}

// crowdValue returns a figure from the table of the crowd benchmark, or NaN if it has no value there.
func crowdValue(t *table, f figure) float64 {
	for _, row := range t.records() {
		if row["phase"] == f.subject && row["figure"] == f.name && row["value"] != nil {
			return number(row["value"])
		}
	}
	return math.NaN()
}
