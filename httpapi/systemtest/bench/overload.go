package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/admission"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
)

const (
	// Each client of an offered load sends one request per clientPeriod, up to maxClients. A client has
	// one request in flight, so it keeps its schedule only if the period, less a jitter of up to half of
	// it, exceeds the response time.
	clientPeriod = 4 * admission.MaxWait
	maxClients   = 10_000
	// dutyPeriod is the period of --duty. It is short compared with the latencies under overload.
	dutyPeriod = 20 * time.Millisecond
	// halfOfCPUs is the default of --cores.
	halfOfCPUs    = -1
	leaderChanges = "cairn_raft_leader_changes_total"
)

type overload struct {
	*options
	nodes, cores, rounds int
	multiples            []float64
	duty                 float64
	duration             time.Duration
	impatient            bool
}

func overloadCommand(o *options) *cobra.Command {
	p := &overload{options: o}
	cmd := o.command("overload", "Measure goodput and memory under more load than the cluster can serve",
		`Offers multiples of the capacity in an open loop. The capacity is the throughput of 512 clients
in a closed loop, averaged over a measurement before and one after each offer. Latencies are those
of accepted submissions, from sending. Lag is how long after their scheduled time requests were sent.
If it is not small, the generator has not offered the load: reduce --duty. deferred/s counts requests
that clients did not send because of Retry-After. RSS is that of the largest node, and includes the
stored submissions. leader_changes counts each leadership that a node gained or lost.
The defaults take about two minutes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 3, "`N` nodes")
	f.IntVar(&p.cores, "cores", halfOfCPUs,
		"`N` cores for the nodes and the rest for the generator; 0 shares all, -1 is half")
	f.Float64Var(&p.duty, "duty", 0.3, "let the nodes run for this `SHARE` of every 20 ms; 1 never stops them")
	f.Float64SliceVar(&p.multiples, "times", []float64{0.5, 1, 3},
		"offered loads, as multiples `X[,X...]` of the capacity")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each offer")
	f.IntVar(&p.rounds, "rounds", 1, "repeat all offers `N` times")
	f.BoolVar(&p.impatient, "impatient", false, "make clients ignore Retry-After")
	return cmd
}

// splitCPUs divides the CPUs between the nodes and the generator. It returns nil for both if
// they share all CPUs.
func splitCPUs(all []int, cores int) (nodes, generator []int, err error) {
	if cores == halfOfCPUs {
		cores = len(all) / 2
	}
	if cores == 0 {
		return nil, nil, nil
	}
	if cores < 0 || cores >= len(all) {
		return nil, nil, fmt.Errorf("--cores must be 0 to %d on this machine", max(len(all)-1, 0))
	}
	return all[:cores], all[cores:], nil
}

func (p *overload) run(ctx context.Context) (*table, error) {
	if len(p.multiples) == 0 || slices.Min(p.multiples) <= 0 {
		return nil, errors.New("--times must be positive")
	}
	if p.duty <= 0 || p.duty > 1 {
		return nil, errors.New("--duty must be above 0 and at most 1")
	}

	// On shared CPUs, generating more load would itself reduce the cluster's capacity.
	all, _ := local.CPUs() // empty on systems that cannot pin processes
	cpus, own, err := splitCPUs(all, p.cores)
	if err == nil && own != nil {
		err = local.Pin(os.Getpid(), own)
	}
	if err != nil {
		return nil, err
	}

	b, err := p.start(ctx, p.nodes, cpus)
	if err != nil {
		return nil, err
	}
	defer b.close()
	conf, err := b.workload(ctx, 1, maxClients, p.duration)
	if err != nil {
		return nil, err
	}

	if p.duty == 1 {
		return p.measure(ctx, b, conf)
	}
	done := make(chan struct{})
	throttled := make(chan error)
	pause := time.Duration((1 - p.duty) * float64(dutyPeriod))
	go func() { throttled <- local.Throttle(conf.PIDs, pause, dutyPeriod, done) }()
	t, err := p.measure(ctx, b, conf)
	close(done)
	return t, errors.Join(err, <-throttled)
}

// measure makes all offers.
func (p *overload) measure(ctx context.Context, b *testbed, conf load.Config) (*table, error) {
	capacity, err := b.capacity(ctx, conf, p.duration/2)
	t := newTable(
		"round", "times", "capacity/s", "offered/s", "accepted/s", "goodput/capacity", "rejected/s", "deferred/s",
		"p50_ms", "p99_ms", "lag_p50_ms", "lag_p99_ms", "start_rss_mib", "peak_rss_mib", "leader_changes", "errors",
	)
	for round := range p.rounds {
		for _, times := range p.multiples {
			if err != nil {
				return t, err
			}
			capacity, err = p.offer(ctx, b, conf, t, round+1, times, capacity)
		}
	}
	return t, err
}

// offer measures one offered load, adds its row to t, and returns the capacity afterward.
func (p *overload) offer(
	ctx context.Context, b *testbed, conf load.Config, t *table, round int, times, before float64,
) (float64, error) {
	open := conf
	open.Rate = times * before
	open.Polite = !p.impatient
	open.Probe = true // thousands of new connections would be a load of their own
	open.Warmup = p.duration / 3
	open.Concurrency = min(max(int(open.Rate*clientPeriod.Seconds()), capacityClients), maxClients)

	progress("Offering %.0f submissions per second ...", open.Rate)
	start, err := b.scrape(ctx)
	if err != nil {
		return 0, err
	}
	startRSS := maxRSS(conf.PIDs)
	stop := watchRSS(ctx, conf.PIDs)
	r, err := b.run(ctx, open)
	peakRSS := stop()
	if err != nil {
		return 0, err
	}

	after, err := b.capacity(ctx, conf, p.duration/2)
	if err != nil {
		return 0, err
	}
	end, err := b.scrape(ctx)
	if err != nil {
		return 0, err
	}

	capacity := (before + after) / 2
	seconds := r.Elapsed.Seconds()
	t.add(round, times, capacity, open.Rate, r.PerSecond(), r.PerSecond()/capacity, float64(r.Rejected)/seconds,
		float64(r.Deferred)/seconds,
		percentileMS(r.Response, 50), percentileMS(r.Response, 99), percentileMS(r.Lag, 50), percentileMS(r.Lag, 99),
		startRSS, peakRSS, end[leaderChanges]-start[leaderChanges], failures(r)+r.Warmup.Failed())
	return after, nil
}
