package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/load"
)

const scalePartitions, scaleClients, scaleTeams = 64, 128, 2048

type scale struct {
	*options
	sizes    []int
	rate     float64
	duration time.Duration
}

func scaleCommand(o *options) *cobra.Command {
	p := &scale{options: o}
	cmd := o.command("scale", "Measure the cost of a submission in clusters of growing size",
		`Puts the same load on each cluster, once through any node and once directly to the leaders.
Messages, bytes and CPU are per submission, after subtracting the idle cluster's usage; they
should not grow with the number of nodes. Latency does grow, because all nodes share this
machine's cores and disk. --partitions defaults to 64.`, p.run)
	f := cmd.Flags()
	f.IntSliceVar(&p.sizes, "nodes", []int{3, 9, 15, 21, 31}, "cluster sizes `N[,N...]`")
	f.Float64Var(&p.rate, "rate", 500, "`N` submissions per second")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each measurement")
	return cmd
}

func (p *scale) run(ctx context.Context) (*table, error) {
	p.partitions = cmp.Or(p.partitions, scalePartitions)
	t := newTable(chart{x: "nodes", series: "target", panels: [][]string{{"messages"}, {"cpu_ms"}, {"p50_ms", "p99_ms"}}},
		"nodes", "target", "accepted/s", "p50_ms", "p99_ms", "messages", "bytes", "fsyncs", "cpu_ms", "runqueue_ms",
		"idle_cpu_%/node", "idle_messages/s/node", "max_rss_mib", "leader_changes", "not_accepted")
	for _, nodes := range p.sizes {
		if err := p.measure(ctx, t, nodes); err != nil {
			return t, fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}
	return t, nil
}

func (p *scale) measure(ctx context.Context, t *table, nodes int) error {
	b, err := p.start(ctx, nodes, nil)
	if err != nil {
		return err
	}
	defer b.close()
	conf, err := b.workload(ctx, 1, scaleTeams, p.duration)
	if err != nil {
		return err
	}
	conf.Rate, conf.Concurrency, conf.Warmup = p.rate, scaleClients, 0
	// Nodes connect to each other on demand, so the idle cost is measured after a warm-up.
	warmup := conf
	warmup.For /= 3
	if _, err := b.run(ctx, warmup); err != nil {
		return err
	}
	idle, err := b.usage(ctx, func() error { return sleep(ctx, p.duration) })
	if err != nil {
		return err
	}
	for _, target := range []string{"any node", "leaders"} {
		if target == "leaders" {
			if conf, err = b.direct(ctx, conf); err != nil {
				return err
			}
		}
		var r *load.Result
		busy, err := b.usage(ctx, func() (err error) { r, err = b.run(ctx, conf); return err })
		if err != nil {
			return err
		}
		cost := func(name string) float64 {
			return (busy[name] - idle[name]*busy[elapsed]/idle[elapsed]) / float64(r.Ops)
		}
		idleRate := func(name string) float64 { return idle[name] / idle[elapsed] / float64(nodes) }
		t.add(nodes, target, r.PerSecond(), percentileMS(r.Latency, 50), percentileMS(r.Latency, 99),
			cost(messages), cost("cairn_peer_sent_bytes_total"), cost("cairn_log_fsync_duration_seconds_count"), 1e3*cost(cpu), 1e3*cost(runqueue),
			100*idleRate(cpu), idleRate(messages), maxRSS(conf.PIDs), busy["cairn_raft_leader_changes_total"], r.Rejected+r.Deferred+failures(r))
	}
	return nil
}

// Keys of the result of usage. The first two are not metrics of the nodes.
const (
	elapsed  = "elapsed_seconds"
	runqueue = "runqueue_seconds"
	cpu      = "process_cpu_seconds_total"
	messages = "cairn_peer_messages_total"
)

// usage returns how much each metric increases, over all nodes, while f runs.
func (b *testbed) usage(ctx context.Context, f func() error) (map[string]float64, error) {
	before, err1 := b.scrape(ctx)
	waitedBefore, err2 := load.RunQueueDelay(b.PIDs())
	start := time.Now()
	if err := errors.Join(err1, err2, f()); err != nil {
		return nil, err
	}
	took := time.Since(start)
	waited, err1 := load.RunQueueDelay(b.PIDs())
	delta, err2 := b.scrape(ctx)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	for name := range delta {
		delta[name] -= before[name]
	}
	delta[elapsed], delta[runqueue] = took.Seconds(), (waited - waitedBefore).Seconds()
	return delta, nil
}
