package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	// A hunt of the history has had playedTeams teams, and each has made guessesPerTeam guesses.
	playedTeams, guessesPerTeam = 8, 25
	// huntsAtOnce bounds the hunts that are being created or deleted.
	huntsAtOnce = 16
	// unloadAfter is the nodes' --unload-after. It is long enough for a team between two guesses.
	unloadAfter = 15 * time.Second
	// sampledHunts is the number of idle hunts whose first request is timed.
	sampledHunts = 21
)

type serviceBench struct {
	builds
	nodes            int
	history, playing []int
	rate             float64
	idleFor          time.Duration

	results *table
}

func serviceCommand(o *options) *cobra.Command {
	s := &serviceBench{builds: builds{options: o}}
	cmd := o.command("service", "Measure what a history of played hunts costs, and many small hunts in play",
		`The history grows to each of its sizes. A played hunt has 20 clues, 8 teams and 200 guesses. Then:

memory_MB:       Live heap and stacks, once the idle hunts have left memory, if the build unloads them.
kB/hunt:         The same for each hunt, less the memory at the first size.
idle_cpu_ms/s:   CPU without requests.
restart_cpu_ms:  CPU of one node from its start until the cluster has settled.
first_ms:        Median latency of a guess in an idle hunt. next_ms is that of the guess after it.
guess_cpu_ms/N:  CPU of all nodes for a guess while N further hunts are in play, each with a team of four phones
                 on sockets. Only the first size of the history is measured with every N.

Memory and idle CPU are means over the nodes. A build that rejects more hunts is measured as far as it goes.`, s.run)
	s.addFlags(cmd)
	f := cmd.Flags()
	f.IntVar(&s.nodes, "nodes", 1, "`N` nodes")
	f.IntSliceVar(&s.history, "history", []int{0, 1000, 9000, 30_000}, "ascending `SIZES` of the history")
	f.IntSliceVar(&s.playing, "playing", []int{200, 2000}, "`NUMBERS` of hunts in play")
	f.Float64Var(&s.rate, "rate", 400, "`GUESSES` per second of all hunts in play together")
	f.DurationVar(&s.idleFor, "idle", 30*time.Second, "duration of the measurement of idle CPU")
	return cmd
}

func (s *serviceBench) run(ctx context.Context) (*table, error) {
	switch {
	case len(s.history) == 0 || s.history[0] < 0 || !slices.IsSorted(s.history):
		return nil, errors.New("--history must be ascending, and not negative")
	case len(s.playing) == 0 || slices.Min(s.playing) < 1 || s.rate <= 0 || s.idleFor <= 0 || s.duration <= 0:
		return nil, errors.New("--playing, --rate, --idle and --for must be positive")
	}

	all, err := s.prepare(ctx)
	if err != nil {
		return nil, err
	}

	s.results = newTable("figure", "history", "build", "value")
	defer s.results.sortBy("figure")
	for _, of := range all {
		if err := s.measureBuild(ctx, of); err != nil {
			return s.results, fmt.Errorf("%s: %w", of.name, err)
		}
	}
	return s.results, nil
}

func (s *serviceBench) measureBuild(ctx context.Context, of build) error {
	flags := []string{"--debug", "127.0.0.1:0"}
	help, _ := exec.CommandContext(ctx, of.binary, "serve", "--help").CombinedOutput() // start reports a bad binary
	if bytes.Contains(help, []byte("--unload-after")) {
		flags = append(flags, "--unload-after", unloadAfter.String())
	}
	b, err := s.optionsOf(of).start(ctx, s.nodes, nil, flags...)
	if err != nil {
		return err
	}
	defer b.close()

	var firstMemory float64
	built := 0
	for step, size := range s.history {
		report := func(figure string, value float64) { s.results.add(figure, size, of.name, value) }

		progress("%s: building a history of %d hunts ...", of.name, size)
		err := forEach(ctx, size-built, func(ctx context.Context, i int) error { return b.playHunt(ctx, built+i) })
		if fsm.KindOf(err) == fsm.TooLarge {
			progress("%s: %v", of.name, err)
			return nil
		}
		if err != nil {
			return err
		}
		built = size

		memory, err := s.measureRest(ctx, b, report)
		if err != nil {
			return err
		}
		if step == 0 {
			firstMemory = memory
		} else {
			report("kB/hunt", (memory-firstMemory)/1e3/float64(size-s.history[0]))
		}

		if err := b.measureFirstRequests(ctx, size, report); err != nil {
			return err
		}
		for i, hunts := range s.playing {
			if i > 0 && step > 0 {
				break
			}
			if err := s.measurePlay(ctx, b, hunts, report); err != nil {
				return err
			}
		}
	}
	return nil
}

// forEach calls f for 0 to n-1, huntsAtOnce at a time, until one call fails.
func forEach(ctx context.Context, n int, f func(context.Context, int) error) error {
	calls, callCtx := errgroup.WithContext(ctx)
	calls.SetLimit(huntsAtOnce)
	for i := 0; i < n && callCtx.Err() == nil; i++ {
		calls.Go(func() error { return f(callCtx, i) })
	}
	return errors.Join(calls.Wait(), ctx.Err())
}

func playedHunt(i int) fsm.HuntID { return fsm.HuntID(fmt.Sprint("played-", i)) }

// createSmallHunt creates a hunt of crowd.SmallDocument, and returns its teams.
func (b *testbed) createSmallHunt(ctx context.Context, id fsm.HuntID, n int, public bool) ([]rest.Team, error) {
	doc, err := crowd.SmallDocument(id, public)
	if err != nil {
		return nil, err
	}
	if _, err := client.Call(ctx, b.client, rest.CreateHunt, nil, doc); err != nil {
		return nil, fmt.Errorf("create hunt %s: %w", id, err)
	}

	lines := make([]rest.NewTeam, n)
	for i := range lines {
		lines[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("t", i)), Name: fmt.Sprint("The team number ", i)}
	}
	teams := make([]rest.Team, n)
	err = b.client.CreateTeams(ctx, id, lines, func(i int, line rest.TeamLine) error {
		if line.Error != nil {
			return fmt.Errorf("register a team: %w", client.ProblemError(line.Error))
		}
		teams[i] = *line.Team
		return nil
	})
	return teams, err
}

// playHunt adds a hunt to the history. Each team answers its clues wrongly, and then rightly.
func (b *testbed) playHunt(ctx context.Context, i int) error {
	teams, err := b.createSmallHunt(ctx, playedHunt(i), playedTeams, false)
	if err != nil {
		return err
	}

	var lines []rest.BatchLine
	for n := range guessesPerTeam {
		clue, answer := crowd.Guess(n/2, n%2 == 1)
		for _, t := range teams {
			lines = append(lines, rest.BatchLine{Key: fmt.Sprint("k", n), Team: t.ID, Clue: clue, Answer: answer})
		}
	}
	_, err = b.client.SubmitBatch(ctx, playedHunt(i), lines, func(_ int, r rest.BatchResult) error {
		if r.Error != nil {
			return fmt.Errorf("submit a guess: %w", client.ProblemError(r.Error))
		}
		return nil
	})
	return err
}

// measureRest restarts a node, and measures the cluster without requests. It returns the bytes of a node's memory.
func (s *serviceBench) measureRest(ctx context.Context, b *testbed, report func(string, float64)) (float64, error) {
	progress("Measuring at rest ...")
	if err := b.awaitUnloaded(ctx); err != nil {
		return 0, err
	}

	b.Terminate(0)
	if err := b.Restart(ctx, 0); err != nil {
		return 0, err
	}
	if err := b.settle(ctx); err != nil {
		return 0, err
	}
	restart, err := load.CPU([]int{b.PID(0)})
	if err != nil {
		return 0, err
	}
	report("restart_cpu_ms", restart.Seconds()*1000)

	// The restart has emptied the node's caches, as some minutes without requests would.
	if err := b.awaitUnloaded(ctx); err != nil {
		return 0, err
	}
	memory, err := b.liveMemory(ctx)
	if err != nil {
		return 0, err
	}
	nodes := float64(b.Nodes())
	report("memory_MB", memory/1e6/nodes)

	idle, err := b.cpuDuring(func() error {
		delay.Sleep(ctx, s.idleFor)
		return ctx.Err()
	})
	report("idle_cpu_ms/s", idle.Seconds()*1000/s.idleFor.Seconds()/nodes)
	return memory / nodes, err
}

// awaitUnloaded waits until no node has a hunt in memory. A build that does not unload hunts lacks that metric.
func (b *testbed) awaitUnloaded(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 4*settleTimeout)
	defer cancel()
	for {
		metrics, err := b.scrape(ctx)
		if err != nil {
			return fmt.Errorf("wait for idle hunts to leave memory: %w", err)
		}
		if metrics["cairn_hunts_loaded"] == 0 {
			return nil
		}
		delay.Sleep(ctx, time.Second)
	}
}

// measureFirstRequests times two guesses in each of some hunts of a history.
func (b *testbed) measureFirstRequests(ctx context.Context, history int, report func(string, float64)) error {
	samples := min(sampledHunts, history)
	if samples == 0 {
		return nil
	}

	var latencies [2][]float64
	clue, answer := crowd.Guess(crowd.SmallClues-1, false)
	for i := range samples {
		team := rest.TeamPath{Hunt: playedHunt(i * history / samples), Team: "t0"}
		for n := range latencies {
			began := time.Now()
			guess := rest.NewSubmission{Clue: clue, Answer: fmt.Sprint(answer, history, n)}
			if _, err := client.Call(ctx, b.client, rest.SubmitGuess, team, guess); err != nil {
				return err
			}
			latencies[n] = append(latencies[n], time.Since(began).Seconds()*1000)
		}
	}

	for n, figure := range []string{"first_ms", "next_ms"} {
		slices.Sort(latencies[n])
		report(figure, latencies[n][samples/2])
	}
	return nil
}

// measurePlay creates hunts, lets phones play them, and deletes them.
func (s *serviceBench) measurePlay(ctx context.Context, b *testbed, n int, report func(string, float64)) error {
	progress("Measuring %d hunts in play ...", n)
	prefix := b.newID()
	id := func(i int) fsm.HuntID { return fsm.HuntID(fmt.Sprint(prefix, "-", i)) }
	teams := make([][]rest.Team, n)
	err := forEach(ctx, n, func(ctx context.Context, i int) (err error) {
		teams[i], err = b.createSmallHunt(ctx, id(i), 1, false)
		return err
	})
	if fsm.KindOf(err) == fsm.TooLarge {
		progress("%v", err)
		return nil
	}
	if err != nil {
		return err
	}

	hunts := map[fsm.HuntID][]rest.Team{}
	for i := range teams {
		hunts[id(i)] = teams[i]
	}
	if err := s.play(ctx, b, hunts, report); err != nil {
		return err
	}

	return forEach(ctx, n, func(ctx context.Context, i int) error {
		_, err := client.Call(ctx, b.client, rest.DeleteHunt, rest.HuntPath{Hunt: id(i)}, nil)
		return err
	})
}

func (s *serviceBench) play(
	ctx context.Context, b *testbed, hunts map[fsm.HuntID][]rest.Team, report func(string, float64),
) error {
	phones := crowd.New(ctx, b.URLs())
	defer phones.Close()
	if err := phones.ArriveIn(hunts); err != nil {
		return err
	}

	// The rate is the same for any number of hunts, because a higher one makes batches larger and guesses cheaper.
	phones.Play(time.Duration(float64(len(hunts))/s.rate*float64(time.Second)), 0)
	delay.Sleep(ctx, warmup(s.duration))
	phase := phones.Begin()
	cpu, err := b.cpuDuring(func() error {
		delay.Sleep(ctx, s.duration)
		return ctx.Err()
	})
	phones.Begin()
	if err != nil {
		return err
	}

	verdicts, _ := phase.Guesses(ctx)
	perGuess := cpu.Seconds() * 1000 / float64(verdicts.Expected)
	if math.IsInf(verdicts.Percentile(99), 0) { // an overloaded cluster has not done the work of those guesses
		perGuess = math.NaN()
	}
	report(fmt.Sprint("guess_cpu_ms/", len(hunts)), perGuess)
	report(fmt.Sprint("guess_p99_ms/", len(hunts)), verdicts.Percentile(99))
	report(fmt.Sprint("errors/", len(hunts)), float64(failures(&load.Result{Errors: phase.Errors()})))
	return nil
}
