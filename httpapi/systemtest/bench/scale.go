package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/bench/load"
)

const scaleClients, scaleTeams, clientsPerNode = 128, 2048, 64

type scale struct {
	*options
	sizes          []int
	rate, nodeRate float64
	duration       time.Duration
	first          map[string]float64 // CPU per submission in the first cluster, by load
}

func scaleCommand(o *options) *cobra.Command {
	p := &scale{options: o, first: map[string]float64{}}
	cmd := o.command("scale", "Measure the cost of a submission in clusters of growing size",
		`Starts each cluster with the default settings, and waits until it has split and balanced its
partitions. Then measures it idle and under five loads:

  rate/node      --node-rate times the number of nodes
  rate           --rate
  clients/node   a closed loop of 64 clients per node, which saturates the machine
  clients        a closed loop of 512 clients
  direct         the same, sent to the leaders instead of any node

CPU, messages, bytes and fsyncs are per submission, after subtracting the idle cluster's usage.
vs_first is the CPU relative to the first cluster's under the same load. All nodes share this
machine's cores and disk, so only the loads per node resemble adding machines for more players.
Under the others each partition of a larger cluster gets less, and its log entries are smaller.`, p.run)
	f := cmd.Flags()
	f.IntSliceVar(&p.sizes, "nodes", []int{3, 9, 15, 21, 31}, "cluster sizes `N[,N...]`")
	f.Float64Var(&p.rate, "rate", 500, "`N` submissions per second in total")
	f.Float64Var(&p.nodeRate, "node-rate", 40, "`N` submissions per second and node")
	f.DurationVar(&p.duration, "for", 4*time.Second, "duration of each measurement")
	return cmd
}

func (p *scale) run(ctx context.Context) (*table, error) {
	t := newTable(chart{x: "nodes", series: "load", panels: [][]string{{"cpu_us"}, {"messages"}, {"p50_ms", "p99_ms"}}},
		"nodes", "partitions", "idle_cpu_%/node",
		"idle_mib/node", "load", "accepted/s", "p50_ms", "p99_ms", "cpu_us", "vs_first",
		"per_entry", "messages", "bytes", "fsyncs", "runqueue_ms", "max_rss_mib", "leader_changes", "not_accepted")
	for _, nodes := range p.sizes {
		if err := p.measure(ctx, t, nodes); err != nil {
			return t, fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}
	return t, nil
}

func (p *scale) measure(ctx context.Context, t *table, nodes int) error {
	began := time.Now()
	b, err := p.start(ctx, nodes, nil)
	if err != nil {
		return err
	}
	defer b.close()
	progress("Settled after %v.", time.Since(began).Round(time.Second))
	conf, err := b.workload(ctx, 1, scaleTeams, p.duration)
	if err != nil {
		return err
	}
	conf.Rate = p.rate
	conf.Concurrency = scaleClients
	conf.Warmup = 0
	// Nodes connect to each other on demand, so the idle cost is measured after a warm-up.
	warmup := conf
	warmup.For /= 2
	if _, err := b.run(ctx, warmup); err != nil {
		return err
	}
	idle, err1 := b.usage(ctx, func() error {
		delay.Sleep(ctx, p.duration)
		return ctx.Err()
	})
	gauges, err2 := b.scrape(ctx)
	open := func(rate float64) load.Config { c := conf; c.Rate = rate; return c }
	closed := func(clients int) load.Config { c := open(0); c.Concurrency = min(clients, scaleTeams); return c }
	direct, err3 := b.direct(ctx, closed(capacityClients))
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	for _, l := range []struct {
		name string
		conf load.Config
	}{
		{"rate/node", open(p.nodeRate * float64(nodes))},
		{"rate", open(p.rate)},
		{"clients/node", closed(clientsPerNode * nodes)},
		{"clients", closed(capacityClients)},
		{"direct", direct},
	} {
		var r *load.Result
		busy, err := b.usage(ctx, func() (err error) { r, err = b.run(ctx, l.conf); return err })
		if err != nil {
			return err
		}
		cost := func(name string) float64 {
			return (busy[name] - idle[name]*busy[elapsed]/idle[elapsed]) / float64(r.Ops)
		}
		p.first[l.name] = cmp.Or(p.first[l.name], cost(cpu))
		n := float64(nodes)
		t.add(nodes, int(gauges["cairn_partitions"]/n), 100*idle[cpu]/idle[elapsed]/n,
			gauges["process_resident_memory_bytes"]/mib/n,
			l.name, r.PerSecond(), percentileMS(r.Latency, 50), percentileMS(r.Latency, 99), 1e6*cost(cpu),
			cost(cpu)/p.first[l.name],
			busy["cairn_batch_size_sum"]/busy["cairn_batch_size_count"],
			cost(messages), cost("cairn_peer_sent_bytes_total"), cost("cairn_log_fsync_duration_seconds_count"),
			1e3*cost(runqueue),
			maxRSS(conf.PIDs), busy["cairn_raft_leader_changes_total"], r.Rejected+r.Deferred+failures(r))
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
	delta[elapsed] = took.Seconds()
	delta[runqueue] = (waited - waitedBefore).Seconds()
	return delta, nil
}
