package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

const (
	// A slow node is stopped for slowPause of every slowPeriod.
	slowPause, slowPeriod = 180 * time.Millisecond, 200 * time.Millisecond
	// crashDelay is the time from the end of the warm-up to the crash.
	crashDelay = time.Second
)

type failure struct {
	*options
	nodes    int
	rate     float64
	duration time.Duration
}

func failureCommand(o *options) *cobra.Command {
	p := &failure{options: o}
	cmd := o.command("failure", "Measure how a slow or crashed node affects latency",
		`Pauses the node that leads the most partitions for 180 ms of every 200, while clients use
the other nodes, and prints when it leads nothing. Then kills the node that leads the most
partitions, while clients use all nodes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 5, "`N` nodes")
	f.Float64Var(&p.rate, "rate", 200, "`N` submissions per second")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each measurement")
	return cmd
}

func (p *failure) run(ctx context.Context) (*table, error) {
	if p.nodes < replicas {
		return nil, errors.New("--nodes must be at least 3")
	}
	b, err := p.start(ctx, p.nodes, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	quiet, err := b.workload(ctx, quietHunts, defaultTeams, p.duration)
	if err != nil {
		return nil, err
	}
	quiet.Rate = p.rate
	quiet.Concurrency = quietClients
	t := newComparisonTable()
	none := disturbance{name: "none", baseline: true}

	victim, err := b.busiest(ctx)
	if err != nil {
		return nil, err
	}
	others := quiet
	others.Addrs = slices.Delete(b.URLs(), victim, victim+1)
	slow := func(ctx context.Context, done <-chan struct{}, _ int) (*load.Result, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go b.reportTransfer(ctx, victim)
		return nil, throttle([]int{b.PID(victim)}, slowPause, slowPeriod, done)
	}
	if err := b.compare(ctx, t, others, 1, none, disturbance{name: "slow node", run: slow}); err != nil {
		return t, err
	}
	crash := func(ctx context.Context, _ <-chan struct{}, _ int) (*load.Result, error) {
		victim, err := b.busiest(ctx)
		if err == nil && delay.Sleep(ctx, quiet.Warmup+crashDelay) {
			b.Kill(victim)
		}
		return nil, err
	}
	return t, b.compare(ctx, t, quiet, 1, none, disturbance{name: "crashed node", run: crash})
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

// throttle stops processes for pause in every period, until done is closed.
func throttle(pids []int, pause, period time.Duration, done <-chan struct{}) error {
	if slices.Contains(pids, 0) { // kill(0) would stop this process group
		return errors.New("a node is not running")
	}
	signal := func(sig syscall.Signal) (err error) {
		for _, pid := range pids {
			err = errors.Join(err, syscall.Kill(pid, sig))
		}
		return err
	}
	for {
		pids = append(slices.Clone(pids[1:]), pids[0]) // the order of the signals affects a process's share
		err := signal(syscall.SIGSTOP)
		time.Sleep(pause) // not interruptible: the processes must be resumed
		if err := errors.Join(err, signal(syscall.SIGCONT)); err != nil {
			return err
		}
		select {
		case <-done:
			return nil
		case <-time.After(period - pause):
		}
	}
}
