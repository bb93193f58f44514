package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/cli/load"
	"cairn/httpapi/client"
)

// Limits and defaults of "bench load".
const (
	loadClients    = 256
	maxConcurrency = 10_000
	maxBenchTeams  = 100_000
	benchTeams     = 4096
	// warmup is the longest warm-up phase. It is at most a fifth of the measurement.
	warmup       = 2 * time.Second
	maxLoadHunts = 1000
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
	nodes                 int
}

// plan validates the flags and returns the plan, without addresses and hunts.
func (f *loadFlags) plan() (load.Plan, error) {
	p := load.Plan{
		Clue: load.Clue, Skew: f.skew, HuntSkew: f.huntSkew, Seed: f.seed, Polite: f.polite, Clients: f.clients,
		DrainTimeout: loadDrainTimeout, Run: "load",
	}
	var err error
	if p.Phases, err = f.schedule(); err != nil {
		return p, &usageError{err}
	}
	for _, phase := range p.Phases {
		p.Clients = max(p.Clients, phase.Clients)
	}
	if f.mix != "" {
		if p.Mix, err = load.ParseMix(f.mix); err != nil {
			return p, usagef("--mix: %w", err)
		}
	}
	switch {
	case f.clients < 1 || f.clients > maxConcurrency:
		return p, usagef("--concurrency must be 1 to %d", maxConcurrency)
	case f.teams < p.Clients || f.teams > maxBenchTeams:
		return p, usagef("--teams must be between %d (the number of clients) and %d", p.Clients, maxBenchTeams)
	case f.hunts < 1 || f.hunts > min(maxLoadHunts, f.teams):
		return p, usagef("--hunts must be 1 to %d, and at most --teams", maxLoadHunts)
	case f.skew != 0 && f.skew <= 1 || f.huntSkew != 0 && f.huntSkew <= 1:
		return p, usagef("--skew and --hunt-skew must be above 1, or 0 for none")
	case f.nodes < 0 || f.nodes > local.MaxNodes:
		return p, usagef("--nodes must be 1 to %d, or 0 for the cluster at --addr", local.MaxNodes)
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
	first := load.Phase{Name: "warm-up", For: min(warmup, f.duration/5), Rate: f.rate}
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

func benchCommand(a *app) *cobra.Command {
	return group("bench", "Generate load and measure a cluster", groupTools, benchLoad(a))
}

func benchLoad(a *app) *cobra.Command {
	var f loadFlags
	cmd := &cobra.Command{
		Use:   "load",
		Short: "Generate a mix of requests, in phases",
		Long: `Generate load on a running cluster or, with --nodes, on a new local one. The command
creates its own hunts and deletes them at the end. Every submission is a new wrong
answer.

A phase with a rate is an open loop: requests are scheduled regardless of responses, and
latency is measured from the scheduled time. Each client has one request in flight, so
requests that become due while it waits are sent late. A phase with a number of clients
is a closed loop. Phases with the same name are reported together. ACCEPTED/S counts the
responses received during the phase, and percentiles cover accepted requests only.

Requests are not retried. Rejections (429, and 503 overloaded) are counted separately
from errors. After an error, a client switches to the next --addr. Clients ignore
Retry-After unless --polite is set; polite clients skip the requests that are due before
then (DEFERRED), and add jitter to their schedule. All requests come from one address,
so start the nodes with --address-rate 0 --team-rate 0.

Kinds of requests for --mix:
  submit  submit an answer
  clues   list a team's clues
  board   read the first page of a leaderboard, without a token
  team    read a team's state`,
		Example: `  cairn bench load --phases "warm:10s@500, burst:5s@4000, calm:20s@500"
  cairn bench load --rate 800 --burst 5x/1s/10s --for 1m --mix submit=80,clues=10,board=9,team=1
  cairn bench load --nodes 3 --phases "warm:5s@64c,peak:10s@512c" --hunts 20 --hunt-skew 1.2 --skew 1.1`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			plan, err := f.plan()
			if err != nil {
				return err
			}
			if f.nodes > 0 {
				return loadLocal(cmd.Context(), a, &f, plan)
			}
			return a.call(func(ctx context.Context, c *client.Client, _ []string) error {
				return runLoad(ctx, a, c, &f, plan, nil)
			})(cmd, args)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.phases, "phases", "", "phases as `NAME:TIME@RATE[,...]`; use Nc in place of RATE for N clients")
	flags.Float64Var(&f.rate, "rate", 0, "`N` requests per second in total (default: closed loop)")
	flags.StringVar(&f.burst, "burst", "", "periodic bursts as `Nx/TIME/EVERY`: N times the rate for TIME, every EVERY")
	flags.DurationVar(&f.duration, "for", 10*time.Second, "duration after the warm-up; ignored with --phases")
	flags.StringVar(&f.mix, "mix", "", "request weights, `submit=N,clues=N,board=N,team=N` (default: submissions only)")
	flags.IntVarP(&f.clients, "concurrency", "c", loadClients, "`N` clients")
	flags.IntVar(&f.teams, "teams", benchTeams, "`N` teams across all hunts")
	flags.IntVar(&f.hunts, "hunts", 1, "`N` hunts")
	flags.Float64Var(&f.skew, "skew", 0,
		"choose teams from a Zipf distribution with exponent `S`, such as 1.1 (default: uniform)")
	flags.Float64Var(&f.huntSkew, "hunt-skew", 0,
		"choose hunts from a Zipf distribution with exponent `S` (default: uniform)")
	flags.BoolVar(&f.polite, "polite", false, "honor Retry-After")
	flags.Uint64Var(&f.seed, "seed", 1, "random `SEED` for the choice of requests, hunts and teams")
	flags.BoolVar(&f.direct, "direct", false, "send a team's requests to the leader of its partition")
	flags.IntVar(&f.nodes, "nodes", 0, "run against a new local cluster of `N` nodes")
	return a.online(cmd)
}

// loadLocal runs the load against a new cluster of child processes.
func loadLocal(ctx context.Context, a *app, f *loadFlags, plan load.Plan) error {
	fmt.Fprintf(a.Stderr, "Starting %d nodes ...\n", f.nodes)
	cl, remove, err := local.StartTemp(ctx, "cairn-load-", local.Config{Nodes: f.nodes, Flags: local.NoRateLimits()})
	if err != nil {
		return err
	}
	defer remove()
	if err := settle(ctx, cl); err != nil {
		return err
	}
	c, err := client.New(cl.URLs(), cl.AdminToken())
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()
	return runLoad(ctx, a, c, f, plan, cl.PIDs())
}

// runLoad creates the hunts, runs the load and prints the report, including the CPU usage of pids.
func runLoad(ctx context.Context, a *app, c *client.Client, f *loadFlags, plan load.Plan, pids []int) error {
	if t, ok := c.HTTP.Transport.(*http.Transport); ok && strings.HasPrefix(c.Addrs[0], "https:") {
		plan.Dial = func(addr string) (net.Conn, error) { return t.DialTLSContext(ctx, "tcp", addr) }
	}
	name := "bench-" + strconv.FormatUint(rand.Uint64(), 36)
	if f.nodes == 0 {
		defer func() { deleteHunts(context.WithoutCancel(ctx), a, c, plan.Hunts) }()
	}
	fmt.Fprintf(a.Stderr, "Registering %s in %s ...\n", count(f.teams, "team"), count(f.hunts, "hunt"))
	for i := range f.hunts {
		hunt := load.Hunt{ID: fsm.HuntID(fmt.Sprintf("%s-%d", name, i))}
		teams := (f.teams + f.hunts - 1 - i) / f.hunts
		plan.Hunts = append(plan.Hunts, hunt) // added first, so that it is deleted even after an error
		hunt, err := load.CreateHunt(ctx, c, hunt.ID, teams)
		if err != nil {
			return err
		}
		if err := load.SolveFirst(ctx, c, hunt); err != nil {
			return err
		}
		plan.Hunts[i] = hunt
	}
	plan.Addrs = c.Addrs
	if f.direct {
		leader, err := load.Leaders(ctx, c)
		if err != nil {
			return err
		}
		plan.Leader = leader
	}
	var duration time.Duration
	for _, p := range plan.Phases {
		duration += p.For
	}
	fmt.Fprintf(a.Stderr, "Measuring: %d clients, seed %d, %v ...\n", plan.Clients, plan.Seed, duration)
	var used *meter
	plan.OnStart = func() { used = newMeter(pids) }
	r, err := load.Run(ctx, plan)
	if ctx.Err() != nil {
		return errors.New("interrupted before the measurement finished")
	}
	if err != nil {
		return err
	}
	out := reportOf(plan, r, used)
	return reportLoad(a, out)
}

// deleteHunts removes the load's hunts from an existing cluster.
func deleteHunts(ctx context.Context, a *app, c *client.Client, hunts []load.Hunt) {
	for _, h := range hunts {
		ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
		if err := c.DeleteHunt(ctx, h.ID); err != nil && fsm.KindOf(err) != fsm.NotFound {
			fmt.Fprintf(a.Stderr, "cairn: delete hunt %s: %v\n", h.ID, err)
		}
		cancel()
	}
}
