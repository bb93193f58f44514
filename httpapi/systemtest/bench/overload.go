package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// Each client of an offered load sends one request per clientPeriod, up to maxClients. A client has
	// one request in flight, so it keeps its schedule only if the period, less a jitter of up to half of
	// it, exceeds the response time.
	clientPeriod = 4 * admission.MaxWait
	maxClients   = 10_000

	// normalLoad is the share of the capacity that is offered before and after the overload.
	normalLoad = 0.3
	// maxGrowth is how many times its memory under normal load a node may take under overload.
	maxGrowth = 3
)

// The phases of an overload, in their order.
const (
	phaseWarmup = iota
	phaseBefore
	phaseOverload
	phaseKilled
	phaseRecovery
	phaseAfter
)

var phaseNames = []string{"warm-up", "before", "overload", "overload, one node killed", "recovery", "after"}

type overload struct {
	limits
	nodes     int
	times     float64
	duration  time.Duration
	impatient bool
}

func overloadCommand(o *options) *cobra.Command {
	p := &overload{limits: defaultLimits(o)}
	cmd := o.command("overload", "Offer a cluster more than it can serve, kill a node, and watch it recover",
		fmt.Sprintf(`The nodes have a CPU quota, and the capacity is measured first, as in "scale". An open loop then
offers %g of it, a multiple of it, the same after one node is killed, and %g again. The recovery
takes three times as long as the other phases, because the dead node's replicas are moved in it.

Latencies are those of accepted guesses, from sending. Lag is how long after their scheduled time
requests were sent. deferred/s counts those that clients did not send because of Retry-After. RSS is
the peak of the largest node.

The command fails if an acknowledged guess is lost or counted twice, if a living node is marked as down,
if a node's memory grows more than %d times, or if afterwards a guess fails or the p99 is over %g times
what it was before.`, normalLoad, normalLoad, maxGrowth, latencyTolerance.eachRound), p.run)
	p.addFlags(cmd)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 21, "`N` nodes")
	f.Float64Var(&p.times, "times", 3, "the offered load, as a multiple `X` of the capacity")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each phase")
	f.BoolVar(&p.impatient, "impatient", false, "make clients ignore Retry-After")
	return cmd
}

func (p *overload) run(ctx context.Context) (_ *table, err error) {
	if p.times <= 0 || p.duration <= 0 {
		return nil, errors.New("--times and --for must be positive")
	}
	if err := p.validate(p.nodes); err != nil {
		return nil, err
	}
	b, err := p.startLimited(ctx, p.nodes, max(p.nodes, p.partitions))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.stop()) }()

	saturated, err := b.saturateWithGuesses(ctx, p.duration)
	if err != nil {
		return nil, err
	}
	capacity := saturated.perSecond
	progress("Capacity: %.0f guesses a second.", capacity)

	ledger := load.NewLedger()
	plan, err := p.plan(ctx, b, capacity, ledger)
	if err != nil {
		return nil, err
	}
	report, peakRSS, err := p.offer(ctx, b, plan)
	if err != nil {
		return nil, err
	}

	t := newTable("phase", "offered/s", "accepted/s", "of_capacity", "rejected/s", "deferred/s", "retried", "errors",
		"p50_ms", "p99_ms", "lag_p99_ms", "rss_mib")
	for i := phaseBefore; i < len(plan.Phases); i++ {
		tally := report.Phases[i]
		perSecond := func(n int64) float64 { return float64(n) / plan.Phases[i].For.Seconds() }
		t.add(phaseNames[i], plan.Phases[i].Rate, perSecond(tally.Accepted), perSecond(tally.Accepted)/capacity,
			perSecond(tally.Rejected), perSecond(tally.Deferred), tally.Retried,
			failures(&load.Result{Errors: tally.Errors}),
			percentileMS(tally.Response, 50), percentileMS(tally.Response, 99), percentileMS(tally.Lag, 99), peakRSS[i])
	}

	audited, errAudit := b.audit(ctx, ledger)
	if errAudit == nil {
		progress("Each of %d acknowledged guesses is stored once.", audited)
	}
	return t, errors.Join(errAudit, b.checkDowns(ctx, b.Name(victim)), checkRecovery(report, peakRSS))
}

// victim is the index of the node that is killed. As the first node, it usually also leads the controller.
const victim = 0

// plan returns the open loop. Its clients have already learned of their leaders.
func (p *overload) plan(ctx context.Context, b *limitedBed, capacity float64, l *load.Ledger) (load.Plan, error) {
	normal, excessive := normalLoad*capacity, p.times*capacity
	plan, err := b.guessPlan(ctx, min(int(excessive*clientPeriod.Seconds()), maxClients), l)
	if err != nil {
		return plan, err
	}
	plan.Run = b.newID()
	if _, err := load.Once(ctx, plan); err != nil {
		return plan, err
	}

	plan.Run = b.newID()
	plan.Polite = !p.impatient
	plan.Probe = true // thousands of new connections would be a load of their own
	plan.Phases = []load.Phase{
		phaseWarmup:   {For: limitedWarmup, Rate: normal},
		phaseBefore:   {For: p.duration, Rate: normal},
		phaseOverload: {For: p.duration, Rate: excessive},
		phaseKilled:   {For: p.duration, Rate: excessive},
		phaseRecovery: {For: 3 * p.duration, Rate: normal},
		phaseAfter:    {For: p.duration, Rate: normal},
	}
	return plan, nil
}

// offer runs the plan, and returns the peak memory of each phase in MiB.
func (p *overload) offer(
	ctx context.Context, b *limitedBed, plan load.Plan,
) (r *load.Report, peakRSS []float64, _ error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	// The quota begins once the clients have connected.
	followed := make(chan error, 1)
	followPhases := func() error {
		for i, phase := range plan.Phases {
			progress("%s: %.0f guesses a second ...", phaseNames[i], phase.Rate)
			if i == phaseKilled {
				go b.Kill(victim)
			}
			stop := watchRSS(ctx, b.PIDs())
			err := b.profile(ctx, b.profileDir(fmt.Sprint("phase", i)), phase.For)
			peakRSS = append(peakRSS, stop())
			if err != nil && i < phaseKilled {
				return err
			}
		}
		return nil
	}
	plan.OnStart = func() { go func() { followed <- b.limited(followPhases) }() }

	r, err := load.Run(ctx, plan)
	if err != nil {
		return nil, nil, err
	}
	err = <-followed
	return r, peakRSS, err
}

// checkDowns returns an error if the cluster has marked any node as down but the killed one.
func (b *testbed) checkDowns(ctx context.Context, killed string) error {
	members, errMembers := client.Call(ctx, b.client, rest.ListNodes, rest.Read{}, nil)
	history, errHistory := client.Call(ctx, b.client, rest.GetClusterHistory, rest.Read{}, nil)
	if err := errors.Join(errMembers, errHistory); err != nil {
		return err
	}
	names := map[fsm.NodeID]string{}
	for _, node := range members.Nodes {
		names[node.ID] = node.Name
	}

	var down []string
	events := map[string]int{}
	for _, event := range history.Events {
		events[event.Kind]++
		if event.Kind == "down" {
			down = append(down, names[event.Node])
		}
	}
	progress("The cluster's events since its start: %v.", events)
	if !slices.Equal(down, []string{killed}) {
		return fmt.Errorf("%s was killed, and the nodes that were marked as down are %v", killed, down)
	}
	return nil
}

func checkRecovery(r *load.Report, peakRSS []float64) (err error) {
	if peak := slices.Max(peakRSS); peak > maxGrowth*peakRSS[phaseBefore] {
		err = fmt.Errorf("a node's memory has grown from %.0f to %.0f MiB", peakRSS[phaseBefore], peak)
	}

	before, after := r.Phases[phaseBefore], r.Phases[phaseAfter]
	was, is := percentileMS(before.Response, 99), percentileMS(after.Response, 99)
	if failed := after.Rejected + after.Failed(); failed > 0 || is > latencyTolerance.eachRound*was {
		err = errors.Join(err, fmt.Errorf("the cluster has not recovered: the p99 was %.0f ms and is %.0f ms, "+
			"and %d guesses failed", was, is, failed))
	}
	return err
}
