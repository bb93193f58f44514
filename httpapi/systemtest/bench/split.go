package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

// splitClients is enough for the open loop to keep its rate during a pause of a second.
const splitClients = 512

type split struct {
	*options
	teams    []int
	fill     int
	rate     float64
	duration time.Duration
}

func splitCommand(o *options) *cobra.Command {
	p := &split{options: o}
	cmd := o.command("split", "Measure the pause that a split causes",
		`Halves the only partition of three nodes while it receives submissions at a steady rate. The
pause is the highest latency, measured from each submission's scheduled time; quiet_max_ms is
the same without a split. There is one new cluster for each number of teams, and one more in
which the most teams have --mib of state. The defaults are the bounds of automatic splits.`, p.run)
	f := cmd.Flags()
	f.IntSliceVar(&p.teams, "teams", []int{10_000, clustertest.SplitTeams}, "`N[,N...]` teams")
	f.IntVar(&p.fill, "mib", clustertest.SplitBytes/mib, "`MIB` of state in the last measurement; 0 omits it")
	f.Float64Var(&p.rate, "rate", 500, "`N` submissions per second")
	f.DurationVar(&p.duration, "for", 6*time.Second, "duration of each measurement")
	return cmd
}

func (p *split) run(ctx context.Context) (*table, error) {
	if len(p.teams) == 0 || slices.Min(p.teams) < 1 {
		return nil, errors.New("--teams must be at least 1")
	}
	t := newTable(chart{x: "mib", panels: [][]string{{"pause_ms", "quiet_max_ms"}, {"p99_ms"}}},
		"teams", "mib", "pause_ms", "p99_ms", "quiet_max_ms", "quiet_p99_ms", "not_accepted")
	for _, teams := range p.teams {
		if err := p.measure(ctx, t, teams, 0); err != nil {
			return t, fmt.Errorf("%d teams: %w", teams, err)
		}
	}
	if p.fill == 0 {
		return t, nil
	}
	return t, p.measure(ctx, t, slices.Max(p.teams), int64(p.fill)*mib)
}

func (p *split) measure(ctx context.Context, t *table, teams int, bytes int64) error {
	b, err := p.start(ctx, replicas, nil, "--partitions", "1", "--max-partitions", "1")
	if err != nil {
		return err
	}
	defer b.close()
	conf, err := b.workload(ctx, 1, teams, p.duration)
	if err != nil {
		return err
	}
	if err := b.fill(ctx, conf, bytes); err != nil {
		return err
	}
	conf.Rate = p.rate
	conf.Concurrency = min(splitClients, teams)
	quiet, err := b.run(ctx, conf)
	if err != nil {
		return err
	}
	before, err := b.firstPartition(ctx)
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() {
		delay.Sleep(ctx, conf.Warmup+conf.For/6)
		err := ctx.Err()
		if err == nil {
			_, err = client.Call(ctx, b.client, rest.SplitPartition, rest.PartitionPath{Partition: 0},
				rest.NewSplit{At: fsm.Slots / 2})
		}
		done <- err
	}()
	r, err := b.run(ctx, conf)
	if err := errors.Join(err, <-done); err != nil {
		return err
	}
	t.add(before.Teams, float64(before.Bytes)/mib, percentileMS(r.Latency, 100), percentileMS(r.Latency, 99),
		percentileMS(quiet.Latency, 100), percentileMS(quiet.Latency, 99), r.Rejected+r.Deferred+failures(r))
	return nil
}

// fill submits batches until the first partition has at least the given size.
func (b *testbed) fill(ctx context.Context, conf load.Config, bytes int64) error {
	conf.Concurrency = min(batchLines, len(conf.Teams))
	conf.Streams = 1
	conf.Warmup = 0
	conf.For = time.Second
	for ; ; conf.Teams = slices.Concat(conf.Teams[conf.Concurrency:], conf.Teams[:conf.Concurrency]) {
		p, err := b.firstPartition(ctx)
		if err != nil || p.Bytes >= bytes {
			return err
		}
		conf.Run = b.newID()
		if r, err := load.Batch(ctx, conf); err != nil || failures(r) > 0 {
			return errors.Join(errors.New("failed to fill the partition"), err)
		}
	}
}

func (b *testbed) firstPartition(ctx context.Context) (rest.Partition, error) {
	list, err := client.Call(ctx, b.client, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return rest.Partition{}, err
	}
	return list.Partitions[0], nil
}
