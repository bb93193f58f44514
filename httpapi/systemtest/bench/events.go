package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/load"
)

const (
	// solveInterval is the time between the solves whose delivery is measured.
	solveInterval = 100 * time.Millisecond
	// calmRate is the submissions per second of the phase that leaves the machine mostly idle.
	calmRate = 200
	// deliveryWait is how long after a phase its last events may arrive. Later ones count as lost.
	deliveryWait = 3 * time.Second
)

type events struct {
	*options
	nodes, streams, phones int
	duration               time.Duration

	bed      *testbed
	hunt     fsm.HuntID
	unsolved []play.Team // watched teams that have not solved yet
}

func eventsCommand(o *options) *cobra.Command {
	p := &events{options: o}
	cmd := o.command("events", "Measure the cost and the latency of event streams",
		`Opens the streams on one node, with the tokens of teams, and measures submissions with them
and, before and after, without them. In every phase ten teams per second solve a clue, so every
stream gets a leaderboard each second. The load of wrong answers comes either from other teams
of the hunt, or from the watched teams, whose streams then also carry each of those answers.

team_p99_ms and board_p99_ms run from the leader's timestamp of a solve to its arrival on each of
the team's streams, and on all streams as a leaderboard. kB/stream is the growth of the node's
peak resident set over the first phase. It includes the submissions stored since.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", 3, "`N` nodes")
	f.IntVar(&p.streams, "streams", 10_000, "`N` streams")
	f.IntVar(&p.phones, "phones", 4, "`N` streams per team")
	f.DurationVar(&p.duration, "for", 10*time.Second, "duration of each measurement")
	return cmd
}

// eventPhase is the result of one measurement.
type eventPhase struct {
	name    string
	streams int
	result  *load.Result
	rss     float64 // MiB
	delays  deliveries
}

func (p *events) run(ctx context.Context) (_ *table, err error) {
	if p.phones < 1 || p.streams < p.phones {
		return nil, errors.New("--phones must be between 1 and --streams")
	}
	if p.bed, err = p.start(ctx, p.nodes, nil); err != nil {
		return nil, err
	}
	defer p.bed.close()
	teams := p.streams / p.phones
	own, err := p.bed.workload(ctx, 1, 2*teams+defaultTeams, p.duration)
	if err != nil {
		return nil, err
	}
	all := own.Teams
	others := own
	p.hunt = own.Hunt
	own.Teams = all[:teams]
	others.Teams = all[teams:]
	own.Hunts = nil
	others.Hunts = nil
	own.Concurrency = min(own.Concurrency, teams)
	others.Concurrency = own.Concurrency

	p.unsolved = others.Teams[:len(others.Teams)/2]
	before, err := p.measure(ctx, "no streams", others, nil)
	if err != nil {
		return nil, err
	}
	p.unsolved = own.Teams
	phases, err := p.measureStreams(ctx, own, others, before.result.PerSecond())
	if err != nil {
		return nil, err
	}
	p.unsolved = others.Teams[len(others.Teams)/2:]
	after, err := p.measure(ctx, "no streams", others, nil)
	if err != nil {
		return nil, err
	}
	return eventTable(before, phases, after)
}

func (p *events) measureStreams(
	ctx context.Context, own, others load.Config, capacity float64,
) (phases []eventPhase, err error) {
	progress("Opening %d streams ...", len(own.Teams)*p.phones)
	w, err := watch(ctx, p.bed.URLs()[0], p.hunt, own.Teams, p.phones)
	defer w.close()
	if err != nil {
		return nil, err
	}
	calm := own
	paced := own
	calm.Rate = calmRate
	paced.Rate = capacity / 4
	for _, step := range []struct {
		name string
		conf load.Config
	}{{"watched teams, calm", calm}, {"other teams", others}, {"watched teams", own}, {"watched teams, 25 %", paced}} {
		phase, err := p.measure(ctx, step.name, step.conf, w)
		if err != nil {
			return nil, err
		}
		phases = append(phases, phase)
	}
	return phases, nil
}

// measure runs a load and the solves. w is nil if no streams are open.
func (p *events) measure(
	ctx context.Context, name string, conf load.Config, w *watchers,
) (phase eventPhase, err error) {
	progress("Measuring: %s ...", name)
	phase.name = name
	peak := watchRSS(ctx, p.bed.PIDs()[:1])
	stop := make(chan struct{})
	solved := make(chan error)
	var solves []fsm.Time
	go func() { solved <- p.solve(ctx, stop, &solves) }()
	phase.result, err = p.bed.run(ctx, conf)
	close(stop)
	err = errors.Join(err, <-solved)
	phase.rss = peak()
	if err == nil && w != nil {
		delay.Sleep(ctx, deliveryWait)
		err = ctx.Err()
		phase.streams = len(w.streams)
		phase.delays = w.collect(solves, p.phones)
	}
	return phase, err
}

// solve has one team solve a clue every solveInterval, and records the times of the solves.
func (p *events) solve(ctx context.Context, stop <-chan struct{}, solves *[]fsm.Time) error {
	for tick := time.Tick(solveInterval); len(p.unsolved) > 0; p.unsolved = p.unsolved[1:] {
		select {
		case <-stop:
			return nil
		case <-tick:
		}
		s, err := client.Call(ctx, p.bed.client, rest.SubmitGuess,
			rest.TeamPath{Hunt: p.hunt, Team: p.unsolved[0].ID}, rest.NewSubmission{
				Clue: load.FirstClue, Answer: load.FirstAnswer,
			})
		if err != nil {
			return fmt.Errorf("solve: %w", err)
		}
		*solves = append(*solves, s.At)
	}
	return errors.New("every team has solved the clue; use more --streams or a shorter --for")
}

func eventTable(before eventPhase, phases []eventPhase, after eventPhase) (*table, error) {
	t := newTable(chart{
		x: "streams", series: "load", panels: [][]string{{"accepted/s"}, {"team_p99_ms", "board_p99_ms"}},
	},
		"load", "streams", "accepted/s", "vs_none", "cpu_ms/1000", "submit_p99_ms", "team_p99_ms", "board_p99_ms",
		"kB/stream", "lost", "errors")
	baseline := (before.result.PerSecond() + after.result.PerSecond()) / 2
	var failed int64
	for _, ph := range append(append([]eventPhase{before}, phases...), after) {
		var team, board, memory any
		if ph.streams > 0 {
			team = percentileMS(ph.delays.team, 99)
			board = percentileMS(ph.delays.board, 99)
			memory = (ph.rss - before.rss) * mib / 1e3 / float64(ph.streams)
		}
		errs := failures(ph.result)
		failed += errs + ph.delays.lost
		t.add(ph.name, ph.streams, ph.result.PerSecond(), ph.result.PerSecond()/baseline,
			ph.result.CPUPerThousand().Seconds()*1e3,
			percentileMS(ph.result.Latency, 99), team, board, memory, ph.delays.lost, errs)
	}
	if failed > 0 {
		return t, fmt.Errorf("%d requests failed or events were lost", failed)
	}
	return t, nil
}
