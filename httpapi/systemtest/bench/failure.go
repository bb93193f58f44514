package main

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// The clients whose latency is measured play quietHunts hunts over quietClients connections.
	quietHunts, quietClients = 4, 64
	// crashDelay is the time from the end of the warm-up to the crash.
	crashDelay = time.Second
	// outageTeams submit during an outage, which may last for outageLimit.
	outageTeams = 64
	outageLimit = time.Minute
	// outageRest precedes each outage, so that leaders are balanced again.
	outageRest = 12 * time.Second
)

type failure struct {
	*options
	nodes       int
	rate        float64
	duration    time.Duration
	outagesOnly bool
}

func failureCommand(o *options) *cobra.Command {
	p := &failure{options: o}
	cmd := o.command("failure", "Measure how slow, frozen, crashed and restarted nodes affect latency",
		`Pauses the node that leads the most partitions for 180 ms of every 200, while clients use
the other nodes, and prints when it leads nothing. Then kills the node that leads the most
partitions, while clients use all nodes.

In a second cluster it then freezes each node in turn, and kills and starts all nodes as often. Each
time, 64 teams submit at once through the running nodes, and retry. A sample of these rows is the time
from the freeze or the kill until the last of them is accepted.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 5, "`N` nodes")
	f.Float64Var(&p.rate, "rate", 200, "`N` submissions per second")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each measurement")
	f.BoolVar(&p.outagesOnly, "outages-only", false, "only freeze and restart nodes")
	return cmd
}

func (p *failure) run(ctx context.Context) (*table, error) {
	if p.nodes < replicas {
		return nil, errors.New("--nodes must be at least 3")
	}
	t := newFailureTable()
	if !p.outagesOnly {
		if err := p.latency(ctx, t); err != nil {
			return t, err
		}
	}
	return t, p.outages(ctx, t)
}

// latency adds the rows of a slow and a crashed node.
func (p *failure) latency(ctx context.Context, t *table) error {
	b, err := p.start(ctx, p.nodes)
	if err != nil {
		return err
	}
	defer b.close()

	quiet, err := b.workload(ctx, quietHunts, defaultTeams, p.duration)
	if err != nil {
		return err
	}
	quiet.Rate = p.rate
	quiet.Concurrency = quietClients

	victim, err := b.busiest(ctx)
	if err != nil {
		return err
	}
	others := quiet
	others.Addrs = slices.Delete(b.URLs(), victim, victim+1)
	slow := func(ctx context.Context, done <-chan struct{}) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go b.reportTransfer(ctx, victim)
		return b.SlowDown(victim, done)
	}
	if err := b.disturb(ctx, t, others, "slow node", slow); err != nil {
		return err
	}

	crash := func(ctx context.Context, _ <-chan struct{}) error {
		victim, err := b.busiest(ctx)
		if err == nil && delay.Sleep(ctx, quiet.Warmup+crashDelay) {
			b.Kill(victim)
		}
		return err
	}
	return b.disturb(ctx, t, quiet, "crashed node", crash)
}

// outages adds the rows of a frozen node and of a restart of all nodes.
func (p *failure) outages(ctx context.Context, t *table) error {
	b, err := p.start(ctx, p.nodes, "--spread-hunts")
	if err != nil {
		return err
	}
	defer b.close()
	hunt, err := load.CreateHunt(ctx, b.client, "outage", outageTeams)
	if err != nil {
		return err
	}

	freeze := func(node int) error {
		pid := b.PID(node)
		if pid == 0 {
			return errors.New("a node is not running")
		}
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			return err
		}
		err := b.submitAll(ctx, hunt, slices.Delete(b.URLs(), node, node+1))
		return errors.Join(err, syscall.Kill(pid, syscall.SIGCONT))
	}

	restart := func(int) error {
		b.KillAll()
		for i := range b.Nodes() {
			if err := b.Launch(i); err != nil {
				return err
			}
		}
		return b.submitAll(ctx, hunt, b.URLs())
	}

	if err := b.timeOutages(ctx, t, "frozen node", freeze); err != nil {
		return err
	}
	return b.timeOutages(ctx, t, "restart of all", restart)
}

// timeOutages runs an outage once for each node, and adds a row of the durations.
func (b *testbed) timeOutages(ctx context.Context, t *table, name string, outage func(node int) error) error {
	var ms []float64
	for node := range b.Nodes() {
		if !delay.Sleep(ctx, outageRest+rand.N(time.Second)) { // at any phase of the heartbeats
			return ctx.Err()
		}
		start := time.Now()
		if err := outage(node); err != nil {
			return err
		}
		took := time.Since(start).Seconds()
		progress("%s: writes resumed after %.2f s.", name, took)
		ms = append(ms, 1000*took)
	}
	slices.Sort(ms)
	t.add(name, len(ms)*outageTeams, ms[len(ms)/2], nil, slices.Max(ms), nil, 0)
	return nil
}

// submitAll returns once a submission of each team is accepted.
func (b *testbed) submitAll(ctx context.Context, hunt load.Hunt, addrs []string) error {
	_, err := load.Once(ctx, load.Plan{
		Addrs: addrs, Hunts: []load.Hunt{hunt}, Clue: load.Clue, Run: b.newID(), RetryFor: outageLimit,
	})
	return err
}

// busiest returns the node that leads the most partitions.
func (b *testbed) busiest(ctx context.Context) (int, error) {
	list, err := client.Call(ctx, b.client, rest.ListNodes, rest.Read{}, nil)
	if err != nil {
		return 0, err
	}
	leading := map[string]int{}
	for _, n := range list.Nodes {
		if n.Load != nil {
			leading[n.Name] = n.Load.Leading
		}
	}
	busiest := 0
	for i := range b.Nodes() {
		if leading[b.Name(i)] > leading[b.Name(busiest)] {
			busiest = i
		}
	}
	return busiest, nil
}

// reportTransfer prints how long it takes until a node leads neither a partition nor the controller.
func (b *testbed) reportTransfer(ctx context.Context, node int) {
	start := time.Now()
	role := ""
	for delay.Sleep(ctx, pollInterval) {
		list, err := client.Call(ctx, b.client, rest.ListNodes, rest.Read{}, nil)
		if err != nil {
			continue
		}
		for _, n := range list.Nodes {
			if n.Name != b.Name(node) {
				continue
			}
			role = cmp.Or(role, n.Controller)
			if n.Load != nil && n.Load.Leading == 0 && n.Controller != "leader" {
				progress("The slow node, a %s of the controller, leads nothing after %.1f s.", role,
					time.Since(start).Seconds())
				return
			}
		}
	}
	progress("The slow node still leads after %.1f s.", time.Since(start).Seconds())
}
