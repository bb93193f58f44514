package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/systemtest/bench/load"
)

const (
	// The quiet clients play quietHunts hunts at quietShare of the cluster's capacity.
	quietHunts, quietClients, quietShare = 4, 64, 0.02
	// A hot team sends hotTeamRate submissions per second over hotTeamClients connections.
	hotTeamClients, hotTeamRate = 64, 400
	// A hot hunt sends hotHuntFactor times the quiet traffic. Its baseline spreads that over
	// hunts that are each as busy as a quiet one.
	hotHuntFactor = 9
	// A flood offers floodFactor times the capacity over floodClients connections.
	floodFactor, floodClients = 2, 2048
	// maxTurns keeps every team below its limit of submissions.
	maxTurns = 500
)

type fairness struct {
	*options
	turns, floodTurns int
	round             time.Duration
}

func fairnessCommand(o *options) *cobra.Command {
	p := &fairness{options: o}
	cmd := o.command("fairness", "Measure how a hot team or hunt affects the latency of other players",
		`Measures quiet players of four hunts next to a hot team, a hunt with nine times their traffic,
and a hunt that offers twice the cluster's capacity. The baseline of each is the row above it: the
same traffic spread evenly over many teams or hunts. The target for p99/baseline is at most 1.5; its
confidence interval needs ten turns. A request that is not accepted counts as a whole round. Rate
limits are off. The defaults take about two minutes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.turns, "turns", 10, "`N` turns with the hot team and the hot hunt")
	f.IntVar(&p.floodTurns, "flood-turns", 4, "`N` turns at twice the capacity")
	f.DurationVar(&p.round, "round", time.Second, "duration of a round; at twice the capacity, three times as long")
	return cmd
}

func (p *fairness) run(ctx context.Context) (*table, error) {
	if max(p.turns, p.floodTurns) > maxTurns {
		return nil, fmt.Errorf("--turns and --flood-turns must be at most %d", maxTurns)
	}
	b, err := p.start(ctx, replicas, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	quiet, err1 := b.workload(ctx, quietHunts, defaultTeams, p.round)
	spread, err2 := b.workload(ctx, hotHuntFactor*quietHunts, defaultTeams, p.round)
	hot, err3 := b.workload(ctx, 1, defaultTeams, p.round)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	capacity, err := b.capacity(ctx, spread, 5*p.round)
	if err != nil {
		return nil, err
	}
	quiet.Rate = quietShare * capacity
	quiet.Concurrency = quietClients

	// The hot teams belong to a quiet hunt, but take no part in the quiet load.
	first := &quiet.Hunts[0]
	busy := load.Hunt{ID: first.ID, Teams: first.Teams[:hotTeamClients]}
	first.Teams = first.Teams[hotTeamClients:]
	oneTeam := func(turn int) []load.Hunt {
		i := turn % len(busy.Teams)
		return []load.Hunt{{ID: busy.ID, Teams: slices.Repeat(busy.Teams[i:i+1], hotTeamClients)}}
	}
	traffic := func(
		name string, baseline bool, rate float64, clients int, hunts func(turn int) []load.Hunt,
	) disturbance {
		conf := quiet
		id := b.newID()
		conf.Rate = rate
		conf.Concurrency = clients
		return disturbance{
			name, baseline, func(ctx context.Context, _ <-chan struct{}, turn int) (*load.Result, error) {
				conf.Hunts = hunts(turn)
				conf.Run = fmt.Sprint(id, "-", turn)
				return load.Single(ctx, conf)
			},
		}
	}
	always := func(hunts ...load.Hunt) func(int) []load.Hunt { return func(int) []load.Hunt { return hunts } }

	t := newComparisonTable()
	err = b.compare(ctx, t, quiet, p.turns,
		disturbance{name: "none", baseline: true},
		traffic("spread teams", true, hotTeamRate, hotTeamClients, always(busy)),
		traffic("hot team", false, hotTeamRate, hotTeamClients, oneTeam),
		traffic("spread hunts", true, hotHuntFactor*quiet.Rate, 2*quietClients, always(spread.Hunts...)),
		traffic("hot hunt", false, hotHuntFactor*quiet.Rate, 2*quietClients, always(hot.Hunts...)),
	)
	if err != nil {
		return t, err
	}
	quiet.Warmup = 2 * p.round
	quiet.For = 3 * p.round // the concurrency limit needs time to adapt
	return t, b.compare(ctx, t, quiet, p.floodTurns,
		traffic("spread flood", true, floodFactor*capacity, floodClients, always(spread.Hunts...)),
		traffic("one-hunt flood", false, floodFactor*capacity, floodClients, always(hot.Hunts...)),
	)
}
