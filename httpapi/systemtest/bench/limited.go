package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/systemtest/bench/district"
)

const (
	// nodesShareOfMachine is the most of a machine that all quotas may add up to. The rest is for the clients.
	nodesShareOfMachine = 0.65
	// limitedWarmup lets the nodes adapt to their quota, and the clients find their leaders.
	limitedWarmup = 4 * time.Second
	// retryFor is how long a client repeats a guess whose outcome is unknown.
	retryFor = 30 * time.Second
)

// limits are the options of a benchmark whose nodes have a CPU quota.
type limits struct {
	*options
	share    float64
	clients  int
	units    int
	anyNode  bool
	profiles string
}

func defaultLimits(o *options) limits { return limits{options: o, share: 0.06, clients: 32, units: 4} }

func (o *limits) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.Float64Var(&o.share, "share", o.share, "the `SHARE` of one core that each node may use")
	f.IntVar(&o.clients, "clients", o.clients, "`N` clients or teams for each node in a closed loop")
	f.BoolVar(&o.anyNode, "any-node", false, "spread requests over all nodes, and ignore which node Cairn names")
	f.StringVar(&o.profiles, "profiles", "", "save the nodes' CPU profiles below `DIR`, which lowers the results")
}

// maxNodes returns the size of the largest cluster that this machine can saturate.
func (o *limits) maxNodes() int {
	return min(int(nodesShareOfMachine*float64(runtime.NumCPU())/o.share), local.MaxNodes)
}

func (o *limits) validate(nodes int) error {
	switch {
	case o.share < minShare || o.share > 1 || o.clients < 1:
		return fmt.Errorf("--share must be %g to 1, and --clients positive", minShare)
	case nodes < replicas || nodes > o.maxNodes():
		return fmt.Errorf("--nodes must be %d to %d with %d cores; lower --share for more, up to %d",
			replicas, o.maxNodes(), runtime.NumCPU(), local.MaxNodes)
	}
	return nil
}

// limitedBed is a cluster whose nodes have a CPU quota during measurements. Its data is in memory where the system
// allows, because the nodes would otherwise share one disk.
type limitedBed struct {
	*testbed
	*limits
	quotas   *quotas
	balancer *load.Balancer // nil if requests go to any node
}

// startLimited starts a cluster with the given number of partitions. It must be stopped.
func (o *limits) startLimited(ctx context.Context, nodes, partitions int) (*limitedBed, error) {
	q, err := newQuotas(nodes)
	if err != nil {
		return nil, err
	}
	progress("Using cgroups of version %d below %s.", q.parent.version, q.parent.dir)

	// The nodes inherit these. A quota is for all threads together, and one thread spends none of it on finding work.
	defer setenv("GOMAXPROCS", "1")()
	if memory, errStat := os.Stat("/dev/shm"); errStat == nil && memory.IsDir() && os.Getenv("TMPDIR") == "" {
		defer setenv("TMPDIR", "/dev/shm")()
	}
	debug.SetGCPercent(crowdGCPercent)

	flags := []string{"--partitions", strconv.Itoa(partitions), "--debug", "127.0.0.1:0"}
	if partitions < nodes { // the cluster would split them until each node has one
		flags = append(flags, "--max-partitions", strconv.Itoa(partitions))
	}
	b := &limitedBed{limits: o, quotas: q}
	if b.testbed, err = o.start(ctx, replicas, flags...); err != nil {
		return nil, errors.Join(err, q.close())
	}

	if err = b.grow(ctx, nodes); err == nil {
		err = q.add(b.PIDs())
	}
	if err != nil {
		return nil, errors.Join(err, b.stop())
	}

	// The leader of an only partition is better off if the other nodes parse and authorize its requests.
	if !o.anyNode && partitions > 1 {
		b.balancer = &load.Balancer{URLs: b.URLsByName()}
	}
	return b, nil
}

// setenv sets an environment variable until restore is called. Neither can fail, because the name is valid.
func setenv(name, value string) (restore func()) {
	old, wasSet := os.LookupEnv(name)
	_ = os.Setenv(name, value)
	if wasSet {
		return func() { _ = os.Setenv(name, old) }
	}
	return func() { _ = os.Unsetenv(name) }
}

func (b *limitedBed) stop() error {
	err := b.quotas.lift() // a process needs CPU time to exit
	b.discard()
	return errors.Join(err, b.quotas.close())
}

// limited calls run while the nodes have their quota.
func (b *limitedBed) limited(run func() error) error {
	if err := b.quotas.limit(b.share); err != nil {
		return err
	}
	return errors.Join(run(), b.quotas.lift())
}

// guessPlan creates a hunt with a team for each client, and returns a plan without phases. The ledger gets each
// acknowledged guess.
func (b *limitedBed) guessPlan(ctx context.Context, clients int, ledger *load.Ledger) (load.Plan, error) {
	hunt, err := load.CreateHunt(ctx, b.client, fsm.HuntID(b.newID()), fsm.HomeTeams+clients)
	if err != nil {
		return load.Plan{}, err
	}
	hunt.Teams = hunt.Teams[fsm.HomeTeams:] // the first teams of a hunt share a partition

	return load.Plan{
		Addrs:    b.URLs(),
		Balancer: b.balancer,
		Hunts:    []load.Hunt{hunt},
		Clue:     load.Clue,
		Clients:  clients,
		Polite:   true,
		RetryFor: retryFor,
		OnAccept: func(hunt fsm.HuntID, team fsm.TeamID, key string) {
			ledger.Acknowledge(hunt, team, key, "incorrect")
		},
	}, nil
}

// sample is one round of a saturated cluster.
type sample struct {
	perSecond float64
	p50, p99  float64 // milliseconds
	failed    float64 // requests that were rejected, repeated or without a response
	quotaUsed float64 // the mean share of their quota that the nodes have used
	cpu       float64 // microseconds of all nodes for each guess
	audited   int     // acknowledged guesses
	forwards  float64 // requests that one node has passed to another, for each of those

	ages     district.Ages // the highest; zero without a console
	ageLimit time.Duration
}

// observe calls measure, which takes up to d, and returns the mean share of their quota that the nodes have used.
func (b *limitedBed) observe(ctx context.Context, name string, d time.Duration, measure func()) (float64, error) {
	var profiling errgroup.Group
	if dir := b.profileDir(name); dir != "" {
		profiling.Go(func() error { return b.profile(ctx, dir, d) })
	}
	cores, err := b.coresDuring(measure)
	return mean(cores) / b.share, errors.Join(err, profiling.Wait(), ctx.Err())
}

// cpuPerGuess returns the microseconds of CPU time that all nodes together have used for each guess of a sample.
func (b *limitedBed) cpuPerGuess(s sample) float64 {
	return 1e6 * s.quotaUsed * b.share * float64(b.Nodes()) / s.perSecond
}

func (b *limitedBed) profileDir(name string) string {
	if b.profiles == "" {
		return ""
	}
	return fmt.Sprintf("%s/%s-%d", b.profiles, name, b.Nodes())
}

// saturateWithGuesses measures a closed loop of wrong guesses over HTTP, and audits it.
func (b *limitedBed) saturateWithGuesses(ctx context.Context, d time.Duration) (s sample, err error) {
	ledger := load.NewLedger()
	plan, err := b.guessPlan(ctx, b.clients*b.Nodes(), ledger)
	if err != nil {
		return s, err
	}
	plan.Run = b.newID()
	plan.Phases = []load.Phase{{For: limitedWarmup, Clients: plan.Clients}, {For: d, Clients: plan.Clients}}

	observed := make(chan error, 1)
	plan.OnStart = func() {
		go func() {
			var err error
			delay.Sleep(ctx, limitedWarmup)
			s.quotaUsed, err = b.observe(ctx, plainGuesses, d, func() { delay.Sleep(ctx, d) })
			observed <- err
		}()
	}
	err = b.limited(func() error {
		report, err := load.Run(ctx, plan)
		if err != nil {
			return err
		}
		measured := report.Phases[1]
		s.perSecond = float64(measured.Accepted) / d.Seconds()
		s.p50, s.p99 = percentileMS(measured.Latency, 50), percentileMS(measured.Latency, 99)
		s.failed = float64(measured.Rejected + measured.Retried + failures(&load.Result{Errors: measured.Errors}))
		return <-observed
	})
	if err != nil {
		return s, err
	}

	s.cpu = b.cpuPerGuess(s)
	s.audited, err = b.audit(ctx, ledger)
	return s, err
}

// audit returns the number of acknowledged guesses, and an error unless the cluster has each of them once.
func (b *testbed) audit(ctx context.Context, ledger *load.Ledger) (int, error) {
	audit, err := ledger.Audit(ctx, b.client)
	if err == nil && !audit.Passed() {
		err = fmt.Errorf("of %d acknowledged guesses, %d were lost and %d were counted twice",
			audit.Acknowledged, audit.Lost, audit.Doubled)
	}
	return audit.Acknowledged, err
}
