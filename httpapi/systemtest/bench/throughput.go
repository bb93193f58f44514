package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/demo/load"
)

const (
	// batchLines is the number of batch lines in flight, over batchStreams requests per node.
	batchLines, batchStreams = 4096, 2
	// replicas is the size of a partition's Raft group.
	replicas = 3
)

type throughput struct {
	*options
	nodes, teams int
	clients      []int
	duration     time.Duration
}

func throughputCommand(o *options) *cobra.Command {
	p := &throughput{options: o}
	cmd := o.command("throughput", "Measure throughput and latency against two baselines",
		`Measures closed loops of single submissions, sent to any node and to the leaders, and then
the batch endpoint. The baselines decode the same requests: a plain hashicorp/raft group on
bbolt that only counts them, and a server that does nothing. vs_raft is the throughput relative
to the Raft baseline with the same number of clients.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 3, "`N` nodes")
	f.IntVar(&p.teams, "teams", defaultTeams, "`N` teams")
	f.IntSliceVarP(&p.clients, "concurrency", "c", []int{1, 64, 512}, "`N[,N...]` concurrent clients")
	f.DurationVar(&p.duration, "for", 10*time.Second, "duration of each measurement")
	return cmd
}

func (p *throughput) run(ctx context.Context) (*table, error) {
	if len(p.clients) == 0 || slices.Min(p.clients) < 1 || slices.Max(p.clients) > p.teams {
		return nil, errors.New("--concurrency must be between 1 and --teams")
	}

	b, err := p.start(ctx, p.nodes)
	if err != nil {
		return nil, err
	}
	defer b.close()

	conf, err := b.workload(ctx, 1, p.teams, p.duration)
	if err != nil {
		return nil, err
	}
	direct, err1 := b.direct(ctx, conf)
	raft, err2 := b.raftBaseline(ctx, conf, min(p.nodes, replicas))
	noop, err3 := b.noopBaseline(ctx, conf)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}

	t := newTable("target", "clients", "accepted/s", "vs_raft", "p50_ms", "p99_ms", "p99.9_ms", "cpu_ms/1000",
		"rejected", "errors")
	var baseline float64
	var failed int64
	add := func(target string, clients int, r *load.Result) {
		n := failures(r)
		failed += n
		t.add(target, clients, r.PerSecond(), r.PerSecond()/baseline, percentileMS(r.Latency, 50),
			percentileMS(r.Latency, 99),
			percentileMS(r.Latency, 99.9), r.CPUPerThousand().Seconds()*1e3, r.Rejected, n)
	}

	for _, clients := range p.clients {
		for i, target := range []struct {
			name string
			conf load.Config
		}{{"raft baseline", raft}, {"any node", conf}, {"leaders", direct}, {"no-op baseline", noop}} {
			progress("Measuring %s with %d clients ...", target.name, clients)
			target.conf.Concurrency = clients
			r, err := b.run(ctx, target.conf)
			if err != nil {
				return t, fmt.Errorf("%s: %w", target.name, err)
			}
			if i == 0 {
				baseline = r.PerSecond()
			}
			add(target.name, clients, r)
		}
	}

	progress("Measuring batches ...")
	r, err := b.runBatches(ctx, conf)
	if err != nil {
		return t, fmt.Errorf("batch: %w", err)
	}
	add("batch", min(batchLines, p.teams), r)

	if failed > 0 {
		return t, fmt.Errorf("%d requests failed", failed)
	}
	return t, nil
}
