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
	{subject: "steady", name: "kB/phone-minute", tolerance: trafficTolerance},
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
	together bool
	profiles string
	limits   limits // of play and the day
	playFor  time.Duration
	clues    int
	crowd    crowdBench // the settings of each run of the crowd
}

func compareCommand(o *options) *cobra.Command {
	p := &compareBench{builds: builds{options: o}, limits: defaultLimits(o), crowd: defaultCrowd()}
	cmd := o.command("compare", "Measure this build against the last release, in turns", fmt.Sprintf(
		`Each round measures both builds on new clusters of three nodes, and the next round swaps their order.

play, day:    the capacity for these loads of "scale", whose nodes have a CPU quota. This needs Linux, and the
              right to create cgroups
solves:       the CPU time of a solve, while all four phones of the team are open. Teams solve the same 20 clues in
              two rounds, in a hunt that has no others, and in a hunt of --clues. Half of the other clues are open
submissions:  closed loops of 1, 64 and 512 clients over HTTP, and batches, as in "throughput"
sockets:      a closed loop of wrong guesses on 512 sockets
crowd:        the phases of "crowd", without the idle one

With --together, the builds share the machine during a closed loop. Their rates are then lower, but a change in the
machine's speed affects both alike, so the ratios show a difference of a few percent.

The columns are the median of each build, and the median, the lowest and the highest of the rounds' ratios of
this build to the baseline. CPU and memory are those of all nodes. Resident memory is read at the end of a
measurement, and counts the pages that the nodes share once. A dash means that a result never arrived.

A figure is better or worse if the builds differ in that direction in each of at least %d rounds: by a factor of
over %g in the median for throughput and CPU time, or in each round by over %g for sizes, %g for the traffic of
play, or %g for latencies.

What is worse is measured again, and gets a second row. The command fails if a figure is worse again, or if this
build lacks a figure in any round.`,
		minRounds, speedTolerance.median, sizeTolerance.eachRound, trafficTolerance.eachRound,
		latencyTolerance.eachRound,
	), p.run)

	f := cmd.Flags()
	f.StringVar(&p.baseline, "baseline", clustertest.BaselineCommit, "compare with this `COMMIT`, or with this binary")
	f.StringSliceVar(&p.only, "only", []string{realPlay, districtsDay, "solves", "submissions", "sockets", "crowd"},
		"measure these `PARTS`")
	f.IntVar(&p.rounds, "rounds", 4, "`N` rounds")
	f.DurationVar(&p.duration, "for", 3*time.Second, "duration of each closed loop of submissions and sockets")
	f.DurationVar(&p.playFor, "play-for", 10*time.Second, "duration of play and of the day")
	f.Float64Var(&p.limits.share, "share", p.limits.share, "the `SHARE` of one core for each node in play and the day")
	f.IntVar(&p.clues, "clues", 1000, "`N` clues in the larger hunt of solves")
	f.BoolVar(&p.together, "together", false, "run the closed loops of both builds at the same time")
	f.IntVar(&p.crowd.phones, "phones", p.crowd.phones, "`N` phones in the crowd, a multiple of 4")
	f.DurationVar(&p.crowd.every, "every", p.crowd.every, "mean time between the guesses of a team of the crowd")
	f.DurationVar(&p.crowd.steady, "steady", 18*time.Second, "duration of the crowd's steady phase")
	f.DurationVar(&p.crowd.outage, "outage", 8*time.Second, "duration of the crowd's kill phase; 0 omits it")
	f.StringVar(&p.profiles, "profiles", "", "save the nodes' CPU profiles of the last round below `DIR`")
	return cmd
}

// compareParts are the values of --only. Each measures one round.
var compareParts = map[string]func(*compareBench, context.Context, round) error{
	realPlay:      (*compareBench).comparePlay,
	districtsDay:  (*compareBench).comparePlay,
	"solves":      (*compareBench).compareSolves,
	"submissions": (*compareBench).compareSubmissions,
	"sockets":     (*compareBench).compareSockets,
	"crowd":       (*compareBench).compareCrowds,
}

func (p *compareBench) run(ctx context.Context) (*table, error) {
	switch {
	case len(p.only) == 0 || slices.ContainsFunc(p.only, func(name string) bool { return compareParts[name] == nil }):
		return nil, errors.New("--only must name some of play, day, solves, submissions, sockets and crowd")
	case p.rounds < 1 || p.duration <= 0 || p.playFor <= 0 || p.crowd.steady <= 0:
		return nil, errors.New("--rounds, --for, --play-for and --steady must be positive")
	case p.clues <= solvedClues:
		return nil, fmt.Errorf("--clues must be over %d", solvedClues)
	case p.baseline == "":
		return nil, errors.New("--baseline must name a commit or a binary")
	}
	if err := errors.Join(p.crowd.validate(), p.limits.validate(replicas)); err != nil {
		return nil, err
	}

	both, err := p.prepare(ctx)
	if err != nil {
		return nil, err
	}
	debug.SetGCPercent(crowdGCPercent) // the crowd would set it in the middle of the first round

	first := newComparison(both[baselineBuild], both[currentBuild])
	errFirst := p.runRounds(ctx, first, p.only, p.profiles)
	t, err := confirm(first, func(losses []figure) (*comparison, error) {
		if errFirst != nil {
			return nil, errors.New("the losses were not measured again")
		}
		return p.repeat(ctx, both, losses)
	})
	return t, errors.Join(errFirst, err)
}

// repeat measures the parts again that have the given figures.
func (p *compareBench) repeat(ctx context.Context, both []build, losses []figure) (*comparison, error) {
	baseline := both[baselineBuild]
	parts := slices.DeleteFunc(slices.Clone(p.only), func(part string) bool {
		return !slices.ContainsFunc(losses, func(f figure) bool { return f.part == part })
	})

	progress("==> %d figures are worse. Measuring them again, against %s.", len(losses), baseline.name)
	second := newComparison(baseline, both[currentBuild])
	return second, p.runRounds(ctx, second, parts, "")
}

// round is one measurement of a part for both builds.
type round struct {
	*comparison
	part     string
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

// runRounds measures parts, and takes the profiles of the last round.
func (p *compareBench) runRounds(ctx context.Context, c *comparison, parts []string, profiles string) error {
	began := time.Now()
	r := round{comparison: c, order: []int{baselineBuild, currentBuild}}
	for n := 1; n <= p.rounds; n++ {
		if n == p.rounds {
			r.profiles = profiles
		}
		for _, r.part = range parts {
			progress("==> Round %d of %d, after %v: %s", n, p.rounds, time.Since(began).Round(time.Second), r.part)
			if err := compareParts[r.part](p, ctx, r); err != nil {
				return fmt.Errorf("round %d, %s: %w", n, r.part, err)
			}
		}
		slices.Reverse(r.order)
	}
	return nil
}

// record adds the values of a figure in this round, by build.
func (r round) record(f figure, values [2]float64) {
	f.part = r.part
	before, after := values[baselineBuild], values[currentBuild]
	r.add(f, pair{before, after})
	progress("%s %s: %s for the baseline, %s for this build", f.subject, f.name, formatCell(before), formatCell(after))
}

// measureBoth calls measure for each build in the round's order, or with --together for both at once.
func (p *compareBench) measureBoth(r round, measure func(build int) error) error {
	var measuring errgroup.Group
	if !p.together {
		measuring.SetLimit(1)
	}
	for _, i := range r.order {
		measuring.Go(func() error {
			if err := measure(i); err != nil {
				return fmt.Errorf("%s: %w", r.builds[i].name, err)
			}
			return nil
		})
	}
	return measuring.Wait()
}

// startBoth starts a cluster of each build. Call discard also after an error.
//
// The speed of a machine drifts, so the two measurements of a figure must be close in time. Both clusters therefore run
// at once. The one that waits uses a few percent of a core.
func (p *compareBench) startBoth(ctx context.Context, r round) (beds [2]*testbed, discard func(), _ error) {
	var starting errgroup.Group
	for i, of := range r.builds {
		starting.Go(func() (err error) {
			beds[i], err = p.optionsOf(of).start(ctx, replicas, "--debug", "127.0.0.1:0")
			return err
		})
	}
	err := starting.Wait()

	return beds, func() {
		for _, b := range beds {
			if b != nil {
				b.discard()
			}
		}
	}, err
}

// comparePlay measures the capacity for the load of phones that the round's part names.
func (p *compareBench) comparePlay(ctx context.Context, r round) (err error) {
	var beds [2]*limitedBed
	for _, i := range r.order {
		limits := p.limits
		limits.options = p.optionsOf(r.builds[i])
		limits.profiles = r.profileDir(i, "")
		if beds[i], err = limits.startLimited(ctx, replicas, max(replicas, p.partitions)); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, beds[i].stop()) }()
	}

	var rates, cpus [2]float64
	err = p.measureBoth(r, func(i int) error {
		s, err := beds[i].saturateWithPhones(ctx, r.part, p.playFor)
		progress("%s has used %.0f %% of its quota.", r.builds[i].name, 100*s.quotaUsed)
		rates[i], cpus[i] = s.perSecond, s.cpu
		return errors.Join(err, s.checkAges())
	})
	if err != nil {
		return err
	}

	r.record(figure{subject: r.part, name: "guesses/s", tolerance: speedTolerance, higherIsBetter: true}, rates)
	r.record(figure{subject: r.part, name: "cpu_us/guess", tolerance: speedTolerance}, cpus)
	return nil
}

// compareSolves measures how the CPU time of a solve grows with the clues of its hunt.
func (p *compareBench) compareSolves(ctx context.Context, r round) error {
	beds, discard, err := p.startBoth(ctx, r)
	defer discard()
	if err != nil {
		return err
	}

	var cpus [2][2]float64 // by hunt and build
	for hunt, clues := range []int{solvedClues, p.clues} {
		err := p.measureBoth(r, func(i int) (err error) {
			cpus[hunt][i], err = beds[i].cpuPerSolve(ctx, clues)
			return err
		})
		if err != nil {
			return fmt.Errorf("%d clues: %w", clues, err)
		}
		subject := fmt.Sprint("clues-", clues)
		r.record(figure{subject: subject, name: "cpu_us/solve", tolerance: speedTolerance}, cpus[hunt])
	}

	// A build that is faster only in the small hunt is not worse, so the growth is never rated.
	small, large := cpus[0], cpus[1]
	growth := figure{subject: fmt.Sprint("clues-", p.clues), name: fmt.Sprint("times_", solvedClues)}
	growth.tolerance.eachRound = math.Inf(1)
	r.record(growth, [2]float64{large[0] / small[0], large[1] / small[1]})
	return nil
}

func (p *compareBench) compareSubmissions(ctx context.Context, r round) error {
	// Batches are last, because they add the most state.
	return p.compareLoops(ctx, r, defaultTeams,
		requestLoop(1), requestLoop(64), requestLoop(capacityClients), batchLoop())
}

func (p *compareBench) compareSockets(ctx context.Context, r round) error {
	return p.compareLoops(ctx, r, 1, socketLoop())
}

// compareLoops measures closed loops on a new hunt with the given number of teams.
func (p *compareBench) compareLoops(ctx context.Context, r round, teams int, loops ...closedLoop) error {
	beds, discard, err := p.startBoth(ctx, r)
	defer discard()
	if err != nil {
		return err
	}
	var workloads [2]load.Config
	for i, b := range beds {
		if workloads[i], err = b.workload(ctx, 1, teams, p.duration); err != nil {
			return err
		}
	}

	for _, loop := range loops {
		var rates, cpus, resident [2]float64
		err := p.measureBoth(r, func(i int) error {
			result, err := loop.run(ctx, beds[i], workloads[i], r.profileDir(i, loop.name))
			if err != nil {
				return err
			}
			rates[i] = result.PerSecond()
			cpus[i] = result.CPUPerThousand().Seconds() * 1e3
			resident[i] = beds[i].residentMB()
			return checkLoop(result)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", loop.name, err)
		}

		r.record(figure{subject: loop.name, name: "accepted/s", tolerance: speedTolerance, higherIsBetter: true}, rates)
		r.record(figure{subject: loop.name, name: "cpu_us/guess", tolerance: speedTolerance}, cpus)
		r.record(figure{subject: loop.name, name: "resident_MB", tolerance: sizeTolerance}, resident)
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
		progress("The crowd of %s:", r.builds[i].name)
		bench := p.crowd
		bench.options = p.optionsOf(r.builds[i])
		bench.idle = false
		bench.profiles = r.profileDir(i, "steady")

		var err error
		if results[i], err = bench.run(ctx); err != nil {
			return fmt.Errorf("%s: %w", r.builds[i].name, err)
		}
	}

	for _, f := range crowdFigures {
		if f.subject != "kill" || p.crowd.outage > 0 {
			r.record(f, [2]float64{crowdValue(results[0], f), crowdValue(results[1], f)})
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
