package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	// scheduleAhead is how long before a scheduled start the hunt is opened.
	scheduleAhead = 5 * time.Second
	// playWarmup lets the watchers open the leaderboard, and the nodes close the HTTP/2 connections of the arrival,
	// which happens only once. Shorter measurements have a shorter warm-up.
	playWarmup = 17 * time.Second
	// failover is the time after a kill in which the partitions elect new leaders, and all phones notice it.
	failover = 3 * time.Second
	// crowdGCPercent leaves more of the CPU to the nodes.
	crowdGCPercent = 400
)

type crowdBench struct {
	*options
	nodes, phones                   int
	https, private, scheduled, idle bool
	every, steady, outage           time.Duration
	watchers                        float64
	profiles                        string

	bed     *testbed
	crowd   *crowd.Crowd
	results *table
}

// defaultCrowd returns the default settings, without options.
func defaultCrowd() crowdBench {
	return crowdBench{
		nodes:    3,
		phones:   2000,
		https:    true,
		idle:     true,
		every:    20 * time.Second,
		steady:   30 * time.Second,
		outage:   10 * time.Second,
		watchers: 0.1,
	}
}

func crowdCommand(o *options) *cobra.Command {
	p := defaultCrowd()
	p.options = o
	cmd := o.command("crowd", "Measure a hunt that a crowd of phones plays with the requests of the player app",
		`arrival: Phones join a draft in teams of four.
start:   The hunt opens with 20 of its 40 clues.
steady:  Teams guess in an open loop. A quarter of the guesses solve a clue, which unlocks another.
idle:    Play goes on until the nodes have closed the idle HTTP/2 connections.
kill:    Play goes on, and the first node is killed. A single node is restarted at once.
         CPU counts until all phones are back, with the play of that time. "Others" are the phones
         that kept their socket, from 3 s after the kill.

CPU and memory are summed over the nodes. Memory is live heap and stacks, less that before the arrival.
Bytes are those that phones receive, with headers and TLS. Latency counts from when a guess was due,
and a dash means that too many results never arrived. A phone needs two open files with HTTPS.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.nodes, "nodes", p.nodes, "`N` nodes")
	f.IntVar(&p.phones, "phones", p.phones, "`N` phones, a multiple of 4")
	f.BoolVar(&p.https, "https", p.https, "connect with TLS and HTTP/2; if false, connect as a reverse proxy does")
	f.BoolVar(&p.private, "private", false, "play a private hunt")
	f.BoolVar(&p.scheduled, "scheduled", false, "start at a scheduled time instead of by hand")
	f.DurationVar(&p.every, "every", p.every, "mean time between a team's guesses")
	f.Float64Var(&p.watchers, "watchers", p.watchers, "`SHARE` of the phones that show the leaderboard")
	f.DurationVar(&p.steady, "for", p.steady, "duration of the steady phase")
	f.BoolVar(&p.idle, "idle", p.idle, "include the idle phase, with --https")
	f.DurationVar(&p.outage, "outage", p.outage, "duration of the kill phase; 0 omits it")
	f.StringVar(&p.profiles, "profiles", "", "save the nodes' CPU profiles of the steady phase in `DIR`")
	return cmd
}

func (p *crowdBench) validate() error {
	switch {
	case p.phones < 1 || p.phones%crowd.TeamSize != 0:
		return fmt.Errorf("--phones must be a positive multiple of %d", crowd.TeamSize)
	case !(p.watchers >= 0 && p.watchers <= 1):
		return errors.New("--watchers must be from 0 to 1")
	case p.every <= 0 || p.steady <= 0:
		return errors.New("--every and --for must be positive")
	}
	return nil
}

func (p *crowdBench) run(ctx context.Context) (*table, error) {
	if err := p.validate(); err != nil {
		return nil, err
	}

	debug.SetGCPercent(crowdGCPercent)
	flags := []string{"--debug", "127.0.0.1:0"}
	if p.https {
		file, err := p.useTLS()
		if err != nil {
			return nil, fmt.Errorf("create a certificate: %w", err)
		}
		defer os.Remove(file)
		flags = append(flags, "--tls-cert", file, "--tls-key", file)
	}

	var err error
	if p.bed, err = p.start(ctx, p.nodes, flags...); err != nil {
		return nil, err
	}
	defer p.bed.discard()

	p.results = newTable("phase", "figure", "value")
	p.crowd = crowd.New(ctx, p.bed.URLs())
	defer p.crowd.Close()
	return p.results, p.play(ctx)
}

func (p *crowdBench) play(ctx context.Context) error {
	teams, err := p.createHunt(ctx)
	if err != nil {
		return err
	}
	empty, err := p.bed.liveMemory(ctx)
	if err != nil {
		return err
	}
	reportMemory := func(phase string) error {
		memory, err := p.bed.liveMemory(ctx)
		if err == nil {
			p.results.add(phase, "memory_kB/phone", (memory-empty)/1000/float64(p.phones))
		}
		return err
	}

	if _, err := p.measure("arrival", "phone", 1, func() error { return p.crowd.Arrive(teams) }); err != nil {
		return err
	}
	if err := p.startHunt(ctx); err != nil {
		return err
	}

	watchers := int(p.watchers * float64(p.phones))
	p.crowd.Play(p.every, watchers)
	if err := p.playSteadily(ctx); err != nil {
		return err
	}
	if err := reportMemory("steady"); err != nil {
		return err
	}

	if p.https && p.idle {
		progress("Waiting for idle connections to close ...")
		if !p.crowd.AwaitIdle(watchers) {
			return errors.New("the nodes have not closed the idle HTTP/2 connections")
		}
		if err := reportMemory("idle"); err != nil {
			return err
		}
	}

	if p.outage > 0 {
		return p.killNode(ctx)
	}
	return nil
}

func (p *crowdBench) createHunt(ctx context.Context) ([]rest.Team, error) {
	doc, err := crowd.Document(!p.private, time.Time{})
	if err != nil {
		return nil, err
	}
	if _, err := client.Call(ctx, p.bed.client, rest.CreateHunt, nil, doc); err != nil {
		return nil, fmt.Errorf("create the hunt: %w", err)
	}
	return crowd.Register(ctx, p.bed.client, crowd.Hunt, p.phones/crowd.TeamSize)
}

// measure runs a phase, and reports its costs for each phone, divided by n.
func (p *crowdBench) measure(name, unit string, n float64, run func() error) (*crowd.Phase, error) {
	progress("Measuring the %s phase ...", name)
	n *= float64(p.phones)
	phase := p.crowd.Begin()
	cpu, err := p.bed.cpuDuring(run)
	p.crowd.Begin()
	if err != nil {
		return nil, err
	}
	p.results.add(name, "cpu_ms/"+unit, cpu.Seconds()*1000/n)
	p.results.add(name, "kB/"+unit, float64(phase.Received.Load())/1000/n)
	p.results.add(name, "requests/"+unit, float64(phase.Requests.Load())/n)
	p.reportErrors(name, phase)
	return phase, nil
}

func (p *crowdBench) reportErrors(name string, phase *crowd.Phase) {
	kinds := phase.Errors()
	var unavailable int64
	for kind, n := range kinds {
		if strings.HasPrefix(kind, "503 ") {
			unavailable += n
		}
	}
	p.results.add(name, "errors", failures(&load.Result{Errors: kinds}))
	p.results.add(name, "errors_503", unavailable)
}

func (p *crowdBench) reportGuesses(ctx context.Context, name string, phase *crowd.Phase) {
	verdicts, shown := phase.Guesses(ctx)
	p.results.add(name, "verdict_p99_ms", verdicts.Percentile(99))
	p.results.add(name, "teammate_p99_ms", shown.Percentile(99))
}

func (p *crowdBench) startHunt(ctx context.Context) error {
	path := rest.HuntPath{Hunt: crowd.Hunt}
	open := func() error {
		_, err := client.Call(ctx, p.bed.client, rest.SetHuntState, path, rest.HuntState{State: "open"})
		return err
	}

	start := time.Now().Add(time.Second) // the last arrivals have settled by then
	if p.scheduled {
		start = time.Now().Add(scheduleAhead).Truncate(time.Second)
		if err := p.schedule(ctx, start); err != nil {
			return fmt.Errorf("schedule the start: %w", err)
		}
		if err := open(); err != nil {
			return err
		}
	}
	delay.Sleep(ctx, time.Until(start))

	var clues crowd.Latencies
	_, err := p.measure("start", "phone", 1, func() (err error) {
		if !p.scheduled {
			err = open()
		}
		if err == nil {
			clues = p.crowd.AwaitClues(start)
		}
		return errors.Join(err, ctx.Err())
	})
	p.results.add("start", "clues_p99_ms", clues.Percentile(99))
	return err
}

func (p *crowdBench) schedule(ctx context.Context, start time.Time) error {
	path := rest.HuntPath{Hunt: crowd.Hunt}
	var etag string
	if _, err := client.Call(ctx, p.bed.client, rest.GetHunt, path, nil, client.SaveETag(&etag)); err != nil {
		return err
	}
	doc, err := crowd.Document(!p.private, start)
	if err != nil {
		return err
	}
	_, err = client.Call(ctx, p.bed.client, rest.ReplaceHunt, path, doc, client.IfMatch(etag), client.Confirm())
	return err
}

func (p *crowdBench) playSteadily(ctx context.Context) error {
	delay.Sleep(ctx, min(playWarmup, p.steady))
	phase, err := p.measure("steady", "phone-minute", p.steady.Minutes(), func() error {
		return p.bed.profile(ctx, p.profiles, p.steady)
	})
	if err == nil {
		p.results.add("steady", "resident_MB", p.bed.residentMB())
		p.reportGuesses(ctx, "steady", phase)
	}
	return err
}

func (p *crowdBench) killNode(ctx context.Context) error {
	progress("Measuring the kill phase ...")
	phase := p.crowd.Begin()
	killed := time.Now()
	p.bed.Kill(0)
	if p.nodes == 1 {
		if err := p.bed.Restart(ctx, 0); err != nil {
			return err
		}
	}

	cpu, err := p.bed.cpuDuring(func() error {
		delay.Sleep(ctx, time.Until(killed.Add(failover)))
		p.crowd.AwaitSockets(killed)
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	delay.Sleep(ctx, time.Until(killed.Add(p.outage)))
	back := p.crowd.AwaitSockets(killed) // more phones may have lost their socket meanwhile
	p.crowd.Begin()

	p.results.add("kill", "phones_disconnected", back.Expected)
	p.results.add("kill", "first_back_ms", back.Percentile(0))
	p.results.add("kill", "half_back_ms", back.Percentile(50))
	p.results.add("kill", "all_back_ms", back.Percentile(100))
	p.results.add("kill", "most_back_in_100_ms", back.Peak(100*time.Millisecond))
	p.results.add("kill", "cpu_ms/returned", cpu.Seconds()*1000/float64(max(back.Expected, 1)))
	p.reportErrors("kill", phase)
	p.reportGuesses(ctx, "kill", phase)
	others := phase.VerdictsOfConnected(killed, killed.Add(failover))
	p.results.add("kill", "others_verdict_p99_ms", others.Percentile(99))
	return ctx.Err()
}
