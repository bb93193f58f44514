package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

// The values of the columns "cluster" and "load".
const (
	partitioned  = "partitioned"
	onePartition = "one partition"

	realPlay     = "play"
	districtsDay = "day"
	plainGuesses = "guesses"
)

var scaleLoads = []string{realPlay, districtsDay, plainGuesses}

// usualSizes are the default sizes, as far as the machine has the cores for them.
var usualSizes = []int{3, 9, 15, 21, 35, 50}

type scale struct {
	limits
	sizes        []int
	loads        []string
	rounds       int
	duration     time.Duration
	onePartition bool
	plot         string

	results  *table
	smallest map[string]float64 // the throughput of the first size, by cluster and load
	outdated []error            // of the rounds whose consoles were not current
}

func scaleCommand(o *options) *cobra.Command {
	p := &scale{limits: defaultLimits(o)}
	cmd := o.command("scale", "Saturate clusters of growing size, whose nodes have a CPU quota",
		`Gives each node the same share of a core, and drives the cluster to its limit in closed loops.
Clients follow the cookie that names a team's leader, as a load balancer does. With one partition
they use all nodes, which is faster there. It needs Linux, and the right to create cgroups,
for which it asks systemd if necessary.

`+playHelp+`guesses:  wrong guesses over HTTP, in one large hunt

`+flatOutHelp+`
Each round has new hunts, and ends with an audit of every acknowledged guess.

  per_s, p50_ms, p99_ms   guesses a second, and the time until a verdict; the medians of the rounds
  cpu_us                  the CPU time of all nodes for each guess
  *_range                 their lowest and highest values
  times                   per_s as a multiple of that of the first size
  failed                  requests of a round that were rejected, repeated or without a response
  console_s, board_s      the highest age of a console's grid and leaderboard, in all rounds. Above
                          10 s the benchmark fails, except with one partition, which is the control
  quota_%                 what the average node has used; well below 100, other nodes were the
                          limit, or the machine was
  forwards                requests passed to another node for each guess, with set-up and audit`, p.run)
	p.addFlags(cmd)
	f := cmd.Flags()
	f.IntSliceVar(&p.sizes, "nodes", nil, "ascending cluster sizes `N[,N...]` (default 3,9,15,21, and more with more cores)")
	f.StringSliceVar(&p.loads, "only", scaleLoads, "measure these `LOADS`")
	f.IntVar(&p.units, "units", p.units, "`N` units of the day for each node")
	f.IntVar(&p.rounds, "rounds", 3, "`N` rounds")
	f.DurationVar(&p.duration, "for", 10*time.Second, "duration of each round, after its warm-up")
	f.BoolVar(&p.onePartition, "one-partition", true, "also measure each size with only one partition")
	f.StringVar(&p.plot, "plot", "scale.svg", "draw the curves into this SVG `FILE`")
	return cmd
}

func (p *scale) run(ctx context.Context) (*table, error) {
	if p.sizes == nil {
		p.sizes = slices.DeleteFunc(slices.Clone(usualSizes), func(n int) bool {
			return n > max(p.maxNodes(), replicas)
		})
	}
	unknownLoad := func(name string) bool { return !slices.Contains(scaleLoads, name) }
	switch {
	case len(p.sizes) == 0 || !slices.IsSorted(p.sizes):
		return nil, errors.New("--nodes must be ascending")
	case slices.ContainsFunc(p.loads, unknownLoad):
		return nil, errors.New("--only must name some of play, day and guesses")
	case p.units < 1 || p.rounds < 1 || p.duration <= 0:
		return nil, errors.New("--units, --rounds and --for must be positive")
	}
	for _, nodes := range p.sizes {
		if err := p.validate(nodes); err != nil {
			return nil, err
		}
	}
	enterScope(ctx)

	p.smallest = map[string]float64{}
	p.results = newTable("load", "cluster", "nodes", "per_s", "per_s_range", "times", "cpu_us", "p50_ms", "p99_ms",
		"p99_range", "failed", "console_s", "board_s", "quota_%", "forwards", "audited")
	err := p.measureSizes(ctx)
	if len(p.results.rows) > 0 {
		p.results.sortBy("cluster")
		slices.SortStableFunc(p.results.rows, func(a, b []any) int {
			return slices.Index(p.loads, a[0].(string)) - slices.Index(p.loads, b[0].(string))
		})
		err = errors.Join(err, os.WriteFile(p.plot, p.draw(), 0o644))
	}
	return p.results, errors.Join(append(p.outdated, err)...)
}

func (p *scale) measureSizes(ctx context.Context) error {
	for _, nodes := range p.sizes {
		if err := p.measureCluster(ctx, partitioned, nodes, max(nodes, p.partitions)); err != nil {
			return fmt.Errorf("%d nodes: %w", nodes, err)
		}
		if !p.onePartition {
			continue
		}
		if err := p.measureCluster(ctx, onePartition, nodes, 1); err != nil {
			return fmt.Errorf("%d nodes with one partition: %w", nodes, err)
		}
	}
	return nil
}

// measureCluster starts a cluster, and adds a row for each load.
func (p *scale) measureCluster(ctx context.Context, cluster string, nodes, partitions int) (err error) {
	b, err := p.startLimited(ctx, nodes, partitions)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.stop()) }()

	for _, name := range p.loads {
		var rounds []sample
		for range p.rounds {
			s, err := p.measureRound(ctx, b, name)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			progress("%d nodes, %s, %s: %.0f guesses a second, with %.0f %% of the quota.",
				nodes, cluster, name, s.perSecond, 100*s.quotaUsed)
			rounds = append(rounds, s)
			if err := s.checkAges(); err != nil && cluster == partitioned {
				p.outdated = append(p.outdated, fmt.Errorf("%d nodes: %s: %w", nodes, name, err))
			}
		}
		p.addRow(name, cluster, nodes, rounds)
	}
	return nil
}

func (p *scale) measureRound(ctx context.Context, b *limitedBed, name string) (s sample, err error) {
	const forwards = "cairn_forwards_total"
	before, err := b.scrape(ctx)
	if err != nil {
		return s, err
	}

	if name == plainGuesses {
		s, err = b.saturateWithGuesses(ctx, p.duration)
	} else {
		s, err = b.saturateWithPhones(ctx, name, p.duration)
	}
	if err != nil {
		return s, err
	}

	after, err := b.scrape(ctx)
	s.forwards = (after[forwards] - before[forwards]) / float64(s.audited)
	return s, err
}

func (p *scale) addRow(name, cluster string, nodes int, rounds []sample) {
	column := func(of func(sample) float64) (values []float64) {
		for _, s := range rounds {
			values = append(values, of(s))
		}
		return values
	}
	spread := func(values []float64) string { return fmt.Sprintf("%.0f-%.0f", slices.Min(values), slices.Max(values)) }

	rates := column(func(s sample) float64 { return s.perSecond })
	p99 := column(func(s sample) float64 { return s.p99 })
	if nodes == p.sizes[0] {
		p.smallest[cluster+name] = median(rates)
	}
	audited := 0
	for _, s := range rounds {
		audited += s.audited
	}
	age := func(of func(sample) float64) string {
		if name == plainGuesses {
			return "-"
		}
		return fmt.Sprintf("%.1f", slices.Max(column(of)))
	}

	p.results.add(name, cluster, nodes, median(rates), spread(rates), median(rates)/p.smallest[cluster+name],
		median(column(func(s sample) float64 { return s.cpu })),
		median(column(func(s sample) float64 { return s.p50 })), median(p99), spread(p99),
		spread(column(func(s sample) float64 { return s.failed })),
		age(func(s sample) float64 { return s.ages.Grid.Seconds() }),
		age(func(s sample) float64 { return s.ages.Leaderboard.Seconds() }),
		100*median(column(func(s sample) float64 { return s.quotaUsed })),
		median(column(func(s sample) float64 { return s.forwards })), audited)
}
