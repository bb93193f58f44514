package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

// Limits and defaults of the load command.
const (
	loadClients    = 256
	maxConcurrency = 10_000
	maxLoadTeams   = 100_000
	maxLoadHunts   = 1000
	// loadDrainTimeout is how long after the last phase overdue requests are still sent.
	loadDrainTimeout = 15 * time.Second
)

type loadFlags struct {
	phases, burst, mix    string
	rate                  float64
	duration              time.Duration
	clients, hunts, teams int
	skew, huntSkew        float64
	seed                  uint64
	polite                bool
	direct                bool
	series                bool
	nodes                 int
	addrs, caCert         string
}

// plan validates the flags and returns the plan, without addresses and hunts.
func (f *loadFlags) plan() (load.Plan, error) {
	p := load.Plan{
		Clue: load.Clue, Skew: f.skew, HuntSkew: f.huntSkew, Seed: f.seed, Polite: f.polite, Clients: f.clients,
		DrainTimeout: loadDrainTimeout, Run: "load",
	}
	var err error
	if p.Phases, err = f.schedule(); err != nil {
		return p, err
	}
	for _, phase := range p.Phases {
		p.Clients = max(p.Clients, phase.Clients)
	}
	if f.mix != "" {
		if p.Mix, err = load.ParseMix(f.mix); err != nil {
			return p, fmt.Errorf("--mix: %w", err)
		}
	}
	switch {
	case f.clients < 1 || f.clients > maxConcurrency:
		return p, fmt.Errorf("--concurrency must be 1 to %d", maxConcurrency)
	case f.teams < p.Clients || f.teams > maxLoadTeams:
		return p, fmt.Errorf("--teams must be between %d (the number of clients) and %d", p.Clients, maxLoadTeams)
	case f.hunts < 1 || f.hunts > min(maxLoadHunts, f.teams):
		return p, fmt.Errorf("--hunts must be 1 to %d, and at most --teams", maxLoadHunts)
	case f.skew != 0 && f.skew <= 1 || f.huntSkew != 0 && f.huntSkew <= 1:
		return p, errors.New("--skew and --hunt-skew must be above 1, or 0 for none")
	case f.nodes < 0 || f.nodes > local.MaxNodes:
		return p, fmt.Errorf("--nodes must be 1 to %d, or 0 for the cluster at --addr", local.MaxNodes)
	}
	return p, nil
}

// schedule returns the phases from --phases, or else a warm-up followed by a steady or bursty
// load.
func (f *loadFlags) schedule() ([]load.Phase, error) {
	if f.phases != "" {
		if f.burst != "" || f.rate != 0 {
			return nil, errors.New("--phases cannot be combined with --rate or --burst")
		}
		return load.ParsePhases(f.phases)
	}
	first := load.Phase{Name: "warm-up", For: min(maxWarmup, f.duration/5), Rate: f.rate}
	if f.burst != "" {
		if f.rate <= 0 {
			return nil, errors.New("--burst requires --rate")
		}
		bursts, err := load.Bursts(f.burst, f.rate, f.duration)
		if err != nil {
			return nil, fmt.Errorf("--burst: %w", err)
		}
		return append([]load.Phase{first}, bursts...), nil
	}
	steady := load.Phase{Name: "steady", For: f.duration, Rate: f.rate}
	if f.rate == 0 {
		first.Clients = f.clients
		steady.Clients = f.clients
	}
	phases := []load.Phase{first, steady}
	return phases, load.CheckPhases(phases)
}

func loadCommand(o *options) *cobra.Command {
	var f loadFlags
	cmd := o.command("load", "Generate a mix of requests, in phases",
		`Loads the cluster at --addr, with the admin token in CAIRN_TOKEN, or with --nodes a new
local one. It creates its own hunts and deletes them at the end. Every submission is a
new wrong answer.

A phase with a rate is an open loop: requests are scheduled regardless of responses, and
latency is measured from the scheduled time. Each client has one request in flight, so
requests that become due while it waits are sent late: lag is that part of the latency.
A phase with a number of clients is a closed loop. Phases with the same name are reported
together. accepted/s counts the responses received during the phase, and latencies cover
accepted requests only.

Requests are not retried. Rejections (429, and 503 overloaded) are counted separately
from errors. After an error, a client switches to the next --addr. Clients ignore
Retry-After unless --polite is set; polite clients skip the requests that are due before
then (deferred), and add jitter to their schedule. All requests come from one address,
so start the nodes with --address-rate 0 --team-rate 0.

Kinds of requests for --mix:
  submit  submit an answer
  clues   list a team's clues
  board   read the first page of a leaderboard, without a token
  team    read a team's state`,
		func(ctx context.Context) (*table, error) { return f.run(ctx, o) })
	cmd.Example = `  bench load --phases "warm:10s@500, burst:5s@4000, calm:20s@500"
  bench load --rate 800 --burst 5x/1s/10s --for 1m --mix submit=80,clues=10,board=9,team=1
  bench load --nodes 3 --phases "warm:5s@64c,peak:10s@512c" --hunts 20 --hunt-skew 1.2 --skew 1.1`
	flags := cmd.Flags()
	flags.StringVar(&f.phases, "phases", "", "phases as `NAME:TIME@RATE[,...]`; use Nc in place of RATE for N clients")
	flags.Float64Var(&f.rate, "rate", 0, "`N` requests per second in total (default: closed loop)")
	flags.StringVar(&f.burst, "burst", "", "periodic bursts as `Nx/TIME/EVERY`: N times the rate for TIME, every EVERY")
	flags.DurationVar(&f.duration, "for", 10*time.Second, "duration after the warm-up; ignored with --phases")
	flags.StringVar(&f.mix, "mix", "", "request weights, `submit=N,clues=N,board=N,team=N` (default: submissions only)")
	flags.IntVarP(&f.clients, "concurrency", "c", loadClients, "`N` clients")
	flags.IntVar(&f.teams, "teams", defaultTeams, "`N` teams across all hunts")
	flags.IntVar(&f.hunts, "hunts", 1, "`N` hunts")
	flags.Float64Var(&f.skew, "skew", 0,
		"choose teams from a Zipf distribution with exponent `S`, such as 1.1 (default: uniform)")
	flags.Float64Var(&f.huntSkew, "hunt-skew", 0,
		"choose hunts from a Zipf distribution with exponent `S` (default: uniform)")
	flags.BoolVar(&f.polite, "polite", false, "honor Retry-After")
	flags.Uint64Var(&f.seed, "seed", 1, "random `SEED` for the choice of requests, hunts and teams")
	flags.BoolVar(&f.direct, "direct", false, "send a team's requests to the leader of its partition")
	flags.IntVar(&f.nodes, "nodes", 0, "run against a new local cluster of `N` nodes")
	flags.StringVar(&f.addrs, "addr", cmp.Or(os.Getenv("CAIRN_ADDR"), "http://127.0.0.1:8080"),
		"base `URL[,URL...]` of one or more nodes")
	flags.StringVar(&f.caCert, "ca-cert", os.Getenv("CAIRN_CA_CERT"), "verify HTTPS with the roots in this PEM `FILE`")
	flags.BoolVar(&f.series, "series", false, "report a time series instead of the phases")
	return cmd
}

func (f *loadFlags) run(ctx context.Context, o *options) (*table, error) {
	plan, err := f.plan()
	if err != nil {
		return nil, err
	}
	if f.nodes > 0 {
		b, err := o.start(ctx, f.nodes, nil)
		if err != nil {
			return nil, err
		}
		defer b.close()
		return f.measure(ctx, b.client, plan, b.PIDs())
	}
	c, err := client.New(strings.Split(f.addrs, ","), strings.TrimSpace(os.Getenv("CAIRN_TOKEN")))
	if err != nil {
		return nil, err
	}
	if f.caCert != "" {
		roots, err := os.ReadFile(f.caCert)
		if err != nil {
			return nil, err
		}
		if err := c.TrustOnly(roots); err != nil {
			return nil, err
		}
	}
	return f.measure(ctx, c, plan, nil)
}

// measure creates the hunts, runs the load and deletes them. pids are those of local nodes. It
// returns an error with the table if any request failed, because the figures are then misleading.
func (f *loadFlags) measure(ctx context.Context, c *client.Client, plan load.Plan, pids []int) (*table, error) {
	plan.Addrs = c.Addrs
	if t, ok := c.HTTP.Transport.(*http.Transport); ok && strings.HasPrefix(c.Addrs[0], "https:") {
		plan.Dial = func(addr string) (net.Conn, error) { return t.DialTLSContext(ctx, "tcp", addr) }
	}
	progress("Registering %d teams ...", f.teams)
	name := "bench-" + strconv.FormatUint(rand.Uint64(), 36)
	for i := range f.hunts {
		id := fsm.HuntID(fmt.Sprintf("%s-%d", name, i))
		defer deleteHunt(context.WithoutCancel(ctx), c, id)
		hunt, err := load.CreateHunt(ctx, c, id, (f.teams+f.hunts-1-i)/f.hunts)
		if err != nil {
			return nil, err
		}
		if err := load.SolveFirst(ctx, c, hunt); err != nil {
			return nil, err
		}
		plan.Hunts = append(plan.Hunts, hunt)
	}
	if f.direct {
		leader, err := load.Leaders(ctx, c)
		if err != nil {
			return nil, err
		}
		plan.Leader = leader
	}
	progress("Measuring: %d clients, seed %d ...", plan.Clients, plan.Seed)
	var reportGenerator, reportNodes func()
	plan.OnStart = func() {
		reportGenerator = measureCPU("generator", os.Getpid())
		reportNodes = measureCPU("nodes", pids...)
	}
	r, err := load.Run(ctx, plan)
	if ctx.Err() != nil {
		return nil, errors.New("interrupted before the measurement finished")
	}
	if err != nil {
		return nil, err
	}
	reportGenerator()
	reportNodes()
	for _, p := range r.Phases {
		for reason, n := range p.All().Errors {
			err = errors.Join(err, fmt.Errorf("%s: %d requests failed: %q", p.Name, n, reason))
		}
	}
	if f.series {
		return seriesTable(r), err
	}
	return phaseTable(r), err
}

func deleteHunt(ctx context.Context, c *client.Client, id fsm.HuntID) {
	_, err := client.Call(ctx, c, rest.DeleteHunt, rest.HuntPath{Hunt: id}, nil)
	if err != nil && fsm.KindOf(err) != fsm.NotFound {
		progress("Hunt %s was not deleted: %v", id, err)
	}
}

// measureCPU returns a function that prints the mean number of cores that the processes have used
// since this call, if it is known.
func measureCPU(name string, pids ...int) (report func()) {
	start := time.Now()
	before, startErr := load.CPU(pids)
	return func() {
		after, err := load.CPU(pids)
		if startErr == nil && err == nil && len(pids) > 0 {
			progress("The %s used %.2f cores.", name, (after-before).Seconds()/time.Since(start).Seconds())
		}
	}
}

// phaseTable has one row for each phase and kind of request.
func phaseTable(r *load.Report) *table {
	t := newTable(chart{x: "phase", panels: [][]string{{"accepted/s"}, {"p99_ms"}}},
		"phase", "request", "offered", "accepted", "rejected", "deferred", "errors", "accepted/s",
		"p50_ms", "p90_ms", "p99_ms", "max_ms", "mean_ms", "lag_p99_ms")
	for _, p := range r.Phases {
		for op, n := range p.Ops {
			if n == nil {
				continue
			}
			t.add(p.Name, load.Op(op).String(), n.Offered(), n.Accepted, n.Rejected, n.Deferred, n.Failed(),
				float64(n.Completed)/p.For.Seconds(), percentileMS(n.Latency, 50), percentileMS(n.Latency, 90),
				percentileMS(n.Latency, 99), percentileMS(n.Latency, 100), n.Latency.Mean()/1e3,
				percentileMS(n.Lag, 99))
		}
	}
	return t
}

// seriesTable has one row for each step. A request counts as offered in the step in which it was
// scheduled, and as accepted, rejected or failed in the step of its response.
func seriesTable(r *load.Report) *table {
	t := newTable(
		chart{x: "seconds", panels: [][]string{{"offered/s", "accepted/s", "rejected/s"}, {"p50_ms", "p99_ms"}}},
		"seconds", "offered/s", "accepted/s", "rejected/s", "deferred/s", "errors/s", "in_flight", "p50_ms", "p99_ms",
	)
	rate := func(n int64) float64 { return float64(n) / r.Step.Seconds() }
	for _, p := range r.Series {
		t.add(p.At.Seconds(), rate(p.Offered), rate(p.Accepted), rate(p.Rejected), rate(p.Deferred), rate(p.Errors),
			p.InFlight, 1e3*p.P50.Seconds(), 1e3*p.P99.Seconds())
	}
	return t
}
