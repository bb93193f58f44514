package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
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

// comparedPhases is the number of phases before the overload, and of those after the repair. On a node with a small
// quota a garbage collection takes half a second, so one phase can have twice the p99 of the next. Medians are
// therefore compared.
const comparedPhases = 3

// The first phases of an overload, in their order. The repair takes as many phases as it needs, and comparedPhases more
// show whether the cluster has recovered.
const (
	phaseWarmup   = 0
	phaseBefore   = 1
	phaseOverload = phaseBefore + comparedPhases
	phaseKilled   = phaseOverload + 1
	phaseRepair   = phaseKilled + 1
)

// phaseName names a phase. after is the first phase that follows the repair, or -1 while that is unknown.
func phaseName(phase, after int) string {
	switch {
	case phase == phaseWarmup:
		return "warm-up"
	case phase < phaseOverload:
		return "before"
	case phase == phaseOverload:
		return "overload"
	case phase == phaseKilled:
		return "overload, one node killed"
	case after < 0 || phase < after:
		return "repair"
	}
	return "after"
}

type overload struct {
	limits
	nodes     int
	capacity  float64
	times     float64
	duration  time.Duration
	impatient bool
}

func overloadCommand(o *options) *cobra.Command {
	p := &overload{limits: defaultLimits(o)}
	cmd := o.command("overload", "Offer a cluster more than it can serve, kill a node, and watch it recover",
		fmt.Sprintf(`The nodes have a CPU quota, and the capacity is measured first, as in "scale". An open loop then
offers %g of it, a multiple of it, the same after one node is killed, and %g again. That goes on until the
dead node's replicas have been replaced and no leader has moved for %v, and then for three more phases.
By default there is one partition fewer than nodes, so that the survivors can share the load evenly.

The column s is the end of a phase, in seconds from the kill. The times of the repair precede the table.

Latencies are those of accepted guesses, from sending. Lag is how long after their scheduled time
requests were sent. deferred/s counts those that clients did not send because of Retry-After. RSS is
the peak of the largest node.

The command fails if an acknowledged guess is lost or counted twice, if a living node is marked as down,
if a node's memory grows more than %d times, if the repair takes over %v, or if afterwards a guess fails
or the median of the p99 of those phases is over %g times that of the three phases before the overload.`,
			normalLoad, normalLoad, stableFor, maxGrowth, maxRepair, latencyTolerance.eachRound), p.run)
	p.addFlags(cmd)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 21, "`N` nodes")
	f.Float64Var(&p.capacity, "capacity", 0, "assume this `RATE` instead of measuring it, to give two builds the same load")
	f.Float64Var(&p.times, "times", 3, "the offered load, as a multiple `X` of the capacity")
	f.DurationVar(&p.duration, "for", 15*time.Second, "duration of each phase")
	f.BoolVar(&p.impatient, "impatient", false, "make clients ignore Retry-After")
	return cmd
}

func (p *overload) run(ctx context.Context) (_ *table, err error) {
	if p.times <= 0 || p.duration <= 0 || p.capacity < 0 {
		return nil, errors.New("--times, --for and --capacity must be positive")
	}
	if p.nodes <= replicas {
		return nil, fmt.Errorf("--nodes must be over %d, so that a node can take the dead node's replicas", replicas)
	}
	if err := p.validate(p.nodes); err != nil {
		return nil, err
	}

	// With a partition for each node, one survivor would lead two of them for good. It would have twice the load that
	// any node had before, and decide the p99 however well the cluster has recovered.
	b, err := p.startLimited(ctx, p.nodes, cmp.Or(p.partitions, p.nodes-1))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.stop()) }()

	capacity := p.capacity
	if capacity == 0 {
		saturated, err := b.saturateWithGuesses(ctx, p.duration)
		if err != nil {
			return nil, err
		}
		capacity = saturated.perSecond
	}
	progress("Capacity: %.0f guesses a second.", capacity)

	ledger := load.NewLedger()
	plan, err := p.plan(ctx, b, capacity, ledger)
	if err != nil {
		return nil, err
	}
	repair, err := b.newRepair(ctx)
	if err != nil {
		return nil, err
	}
	report, peakRSS, err := p.offer(ctx, b, plan, repair)
	if err != nil {
		return nil, err
	}

	t := newTable("phase", "s", "offered/s", "accepted/s", "of_capacity", "rejected/s", "deferred/s", "retried",
		"errors", "p50_ms", "p99_ms", "lag_p99_ms", "rss_mib")
	after := len(report.Phases) - comparedPhases
	for i := phaseBefore; i < len(report.Phases); i++ {
		tally := report.Phases[i]
		perSecond := func(n int64) float64 { return float64(n) / plan.Phases[i].For.Seconds() }
		end := time.Duration(i+1-phaseKilled) * p.duration
		t.add(phaseName(i, after), int(end.Seconds()), plan.Phases[i].Rate,
			perSecond(tally.Accepted), perSecond(tally.Accepted)/capacity,
			perSecond(tally.Rejected), perSecond(tally.Deferred), tally.Retried,
			failures(&load.Result{Errors: tally.Errors}),
			percentileMS(tally.Response, 50), percentileMS(tally.Response, 99), percentileMS(tally.Lag, 99), peakRSS[i])
	}

	audited, errAudit := b.audit(ctx, ledger)
	if errAudit == nil {
		progress("Each of %d acknowledged guesses is stored once.", audited)
	}
	errDowns := b.checkDowns(ctx, b.Name(repair.victim))
	return t, errors.Join(errAudit, repair.report(), errDowns, checkRecovery(report, peakRSS))
}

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

	// The run is stopped after the phases that it needs.
	const afterAndSpare = comparedPhases + 1
	phases := phaseRepair + int(maxRepair/p.duration) + 1 + afterAndSpare
	plan.Phases = slices.Repeat([]load.Phase{{For: p.duration, Rate: normal}}, phases)
	plan.Phases[phaseWarmup].For = limitedWarmup
	plan.Phases[phaseOverload].Rate = excessive
	plan.Phases[phaseKilled].Rate = excessive
	return plan, nil
}

// offer runs the plan until comparedPhases have followed the repair. It returns the report of the phases until then,
// and the peak memory of each in MiB.
func (p *overload) offer(
	ctx context.Context, b *limitedBed, plan load.Plan, repair *repair,
) (r *load.Report, peakRSS []float64, _ error) {
	running, stop := context.WithCancel(ctx)
	defer stop()
	var watching sync.WaitGroup

	followPhases := func() error {
		defer stop()
		end := time.Now()
		for i, after := 0, -1; after < 0 || i < after+comparedPhases; i++ {
			if i == phaseKilled {
				go b.Kill(repair.victim)
				watching.Go(func() { repair.watch(running) })
			}
			isOver := repair.isOver() || time.Duration(i-phaseKilled)*p.duration >= maxRepair
			if after < 0 && i >= phaseRepair && isOver {
				after = i
			}

			phase := plan.Phases[i]
			progress("%s: %.0f guesses a second ...", phaseName(i, after), phase.Rate)
			end = end.Add(phase.For)
			stopRSS := watchRSS(running, b.PIDs())
			err := b.profile(running, b.profileDir(fmt.Sprint("phase", i)), time.Until(end))
			peakRSS = append(peakRSS, stopRSS())
			if err != nil && (i < phaseKilled || running.Err() != nil) { // the killed node has no profile
				return err
			}
		}

		// A client may still have to send a guess that was due in the last phase.
		delay.Sleep(running, min(clientPeriod, p.duration))
		return nil
	}

	// The quota begins once the clients have connected.
	var following errgroup.Group
	plan.OnStart = func() { following.Go(func() error { return b.limited(followPhases) }) }
	r, errRun := load.Run(running, plan)
	stop()
	errFollow := following.Wait()
	watching.Wait()

	if r == nil { // otherwise the error only says that the run was stopped
		return nil, nil, errRun
	}
	r.Phases = r.Phases[:len(peakRSS)]
	return r, peakRSS, errFollow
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

	before, after := r.Phases[phaseBefore:phaseOverload], r.Phases[len(r.Phases)-comparedPhases:]
	var failed int64
	for _, phase := range after {
		failed += phase.Rejected + phase.Failed()
	}
	was, is := medianP99(before), medianP99(after)
	if failed > 0 || is > latencyTolerance.eachRound*was {
		err = errors.Join(err, fmt.Errorf("the cluster has not recovered: the p99 was %.0f ms and is %.0f ms, "+
			"and %d guesses failed", was, is, failed))
	}
	return err
}

// medianP99 returns the median of the p99 of some phases, in milliseconds.
func medianP99(phases []*load.Tally) float64 {
	var p99s []float64
	for _, phase := range phases {
		p99s = append(p99s, percentileMS(phase.Response, 99))
	}
	slices.Sort(p99s)
	return p99s[len(p99s)/2]
}
