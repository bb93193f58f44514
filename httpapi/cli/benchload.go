package cli

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/load"
	"cairn/httpapi/cli/local"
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
	// loadPatience is how long after the last phase what is due is still sent.
	loadPatience = 15 * time.Second
)

// loadFlags of "bench load".
type loadFlags struct {
	phases, burst, mix    string
	rate                  float64
	lasts                 time.Duration
	clients, hunts, teams int
	skew, huntSkew        float64
	seed                  uint64
	polite                bool
	direct                bool
	nodes                 int
}

// plan checks the flags, and is the load but for the cluster and its hunts.
func (f *loadFlags) plan() (load.Plan, error) {
	p := load.Plan{Clue: load.Clue, Skew: f.skew, HuntSkew: f.huntSkew, Seed: f.seed, Polite: f.polite, Clients: f.clients, Patience: loadPatience, Run: "load"}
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
		return p, usagef("--teams must be %d, which is how many clients there are, to %d", p.Clients, maxBenchTeams)
	case f.hunts < 1 || f.hunts > min(maxLoadHunts, f.teams):
		return p, usagef("--hunts must be 1 to %d, and at most --teams", maxLoadHunts)
	case f.skew != 0 && f.skew <= 1 || f.huntSkew != 0 && f.huntSkew <= 1:
		return p, usagef("--skew and --hunt-skew must be above 1, or 0 for none")
	case f.nodes < 0 || f.nodes > local.MaxNodes:
		return p, usagef("--nodes must be 1 to %d, or 0 for the cluster at --addr", local.MaxNodes)
	}
	return p, nil
}

// schedule is the phases: as they are given, or a warm-up, and bursts or none.
func (f *loadFlags) schedule() ([]load.Phase, error) {
	if f.phases != "" {
		if f.burst != "" || f.rate != 0 {
			return nil, errors.New("--phases says all of when and how much: leave --rate and --burst out")
		}
		return load.ParsePhases(f.phases)
	}
	first := load.Phase{Name: "warm-up", For: min(warmup, f.lasts/5), Rate: f.rate}
	if f.burst != "" {
		if f.rate <= 0 {
			return nil, errors.New("--burst needs the --rate that it is a multiple of")
		}
		bursts, err := load.Bursts(f.burst, f.rate, f.lasts)
		if err != nil {
			return nil, fmt.Errorf("--burst: %w", err)
		}
		return append([]load.Phase{first}, bursts...), nil
	}
	steady := load.Phase{Name: "steady", For: f.lasts, Rate: f.rate}
	if f.rate == 0 {
		first.Clients, steady.Clients = f.clients, f.clients
	}
	phases := []load.Phase{first, steady}
	return phases, load.CheckPhases(phases)
}

func (a *app) benchCommand() *cobra.Command {
	return group("bench", "Generate load and measure a cluster", groupTools, a.benchLoad())
}

func (a *app) benchLoad() *cobra.Command {
	var f loadFlags
	cmd := &cobra.Command{
		Use:   "load",
		Short: "Put a mix of requests on a cluster, in phases",
		Long: `Put a load on a running cluster, or with --nodes on a new one on this machine: a mix
of submissions and reads, in phases, for teams and hunts that are asked for evenly or
by Zipf's law. The hunts are made for it and deleted at the end.

A phase with a rate is an open loop: requests are due whatever is answered, latencies
count from when they were due, and belong to the phase in which they were. Each of the
--concurrency clients has its own: what is due while it waits for an answer is sent late.
They connect before the load begins.
After an error a client goes on to the next --addr.
ACCEPTED/S is what was accepted while the phase lasted, whenever it was due. A phase
of N clients is a closed loop: each sends the next when the last is answered. Phases
of one name are counted together.

Each request is one try. What the cluster refused for want of room (503 overloaded,
429) is counted apart from what was accepted and from errors, and not tried again.
Retry-After is not waited for, as the load is what is given, not what the cluster
would like. All requests come from one address, of which a node takes only so many:
start the nodes of a cluster that is tested with --address-rate 0 --team-rate 0. With
--polite a client holds back what is due until it may come back, and that is counted.
Its requests are due up to a quarter of its period early or late: people do not keep
step.
Percentiles are of what was accepted. Submissions are new and wrong.

Requests:
  submit  a submission of a team
  clues   the clues of a team
  board   the first page of a hunt's leaderboard, without a token
  team    a team with its state`,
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
				return a.loadLocal(cmd.Context(), &f, plan)
			}
			return a.call(func(ctx context.Context, c *client.Client, _ []string) error { return a.load(ctx, c, &f, plan, nil) })(cmd, args)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.phases, "phases", "", "`NAME:TIME@RATE[,...]`, with Nc in the place of RATE for N clients")
	flags.Float64Var(&f.rate, "rate", 0, "`N` requests a second in all (default: as fast as answers come)")
	flags.StringVar(&f.burst, "burst", "", "`Nx/TIME/EVERY`: at N times the rate for a time, again and again")
	flags.DurationVar(&f.lasts, "for", 10*time.Second, "time of the load, after a warm-up, unless --phases says it")
	flags.StringVar(&f.mix, "mix", "", "parts of the requests, `submit=N,clues=N,board=N,team=N` (default: submissions only)")
	flags.IntVarP(&f.clients, "concurrency", "c", loadClients, "`N` clients")
	flags.IntVar(&f.teams, "teams", benchTeams, "`N` teams, in all hunts together")
	flags.IntVar(&f.hunts, "hunts", 1, "`N` hunts")
	flags.Float64Var(&f.skew, "skew", 0, "choose teams of a hunt by Zipf's law with exponent `S`, such as 1.1 (default: evenly)")
	flags.Float64Var(&f.huntSkew, "hunt-skew", 0, "choose hunts by Zipf's law with exponent `S` (default: evenly)")
	flags.BoolVar(&f.polite, "polite", false, "have a client that was refused send nothing until it may come back")
	flags.Uint64Var(&f.seed, "seed", 1, "`N` that the choice of requests, hunts and teams follows from")
	flags.BoolVar(&f.direct, "direct", false, "send what concerns a team to the node that leads its partition")
	flags.IntVar(&f.nodes, "nodes", 0, "start a cluster of `N` nodes on this machine and load that")
	return a.online(cmd)
}

// loadLocal loads a new cluster of child processes.
func (a *app) loadLocal(ctx context.Context, f *loadFlags, plan load.Plan) error {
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
	return a.load(ctx, c, f, plan, cl.PIDs())
}

// load makes the hunts, puts the load on the cluster, and reports. The CPU of
// pids, the nodes if they are known, is reported too.
func (a *app) load(ctx context.Context, c *client.Client, f *loadFlags, plan load.Plan, pids []int) error {
	name := "bench-" + strconv.FormatUint(rand.Uint64(), 36)
	if f.nodes == 0 {
		defer func() { a.dropHunts(context.WithoutCancel(ctx), c, plan.Hunts) }()
	}
	fmt.Fprintf(a.Stderr, "Registering %s in %s ...\n", count(f.teams, "team"), count(f.hunts, "hunt"))
	for i := range f.hunts {
		hunt := load.Hunt{ID: fsm.HuntID(fmt.Sprintf("%s-%d", name, i))}
		teams := (f.teams + f.hunts - 1 - i) / f.hunts
		plan.Hunts = append(plan.Hunts, hunt) // so that it is deleted, whatever happens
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
	lasts := time.Duration(0)
	for _, p := range plan.Phases {
		lasts += p.For
	}
	fmt.Fprintf(a.Stderr, "Measuring: %d clients, seed %d, %v ...\n", plan.Clients, plan.Seed, lasts)
	var used *meter
	plan.Begins = func() { used = newMeter(pids) }
	r, err := load.Run(ctx, plan)
	if ctx.Err() != nil {
		return errors.New("stopped before it was measured")
	}
	if err != nil {
		return err
	}
	out := reportOf(plan, r, used)
	return a.reportLoad(out)
}

// dropHunts deletes what was made, from a cluster that lives on.
func (a *app) dropHunts(ctx context.Context, c *client.Client, hunts []load.Hunt) {
	for _, h := range hunts {
		ctx, cancel := context.WithTimeout(ctx, lastWords)
		if err := c.DeleteHunt(ctx, h.ID); err != nil && fsm.KindOf(err) != fsm.NotFound {
			fmt.Fprintf(a.Stderr, "cairn: delete hunt %s: %v\n", h.ID, err)
		}
		cancel()
	}
}
