package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"slices"
	"sync"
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
	// unloadAfter is the nodes' --unload-after. With a longer time, a node would unload hunts more slowly than the
	// history grows. A hunt in play stays loaded, because its phones are subscribed.
	unloadAfter = time.Second
	// sampledHunts is the number of idle hunts whose first request is timed.
	sampledHunts = 51
	// restarts is the number of times that each node is restarted.
	restarts = 3
	// progressEvery is the number of hunts between two lines of progress.
	progressEvery = 5000
)

type serviceBench struct {
	builds
	nodes              int
	quick              bool
	sizes, playing     []int
	compareUpTo        int
	rate               float64
	idleFor, purgeWait time.Duration

	mu      sync.Mutex
	results *table
}

// history is a cluster of one build with a number of played hunts.
type history struct {
	*testbed
	build  string
	size   int
	report func(figure string, value float64)
}

func serviceCommand(o *options) *cobra.Command {
	s := &serviceBench{builds: builds{options: o}}
	cmd := o.command("service", "Measure what a history of played hunts costs, and many small hunts in play",
		`Each build gets a cluster for each size of the history, and the clusters are measured in turns. A played hunt
has a document of 7 kB with 20 clues, 8 teams and 200 guesses.

Two things build a history faster. With --quick, an idle hunt has a document of the same size and as many teams,
but a smaller state file; the hunts of first_ms are still played in full. With TMPDIR=/dev/shm, no latency
includes a disk.

deletion_written_MB: What one node writes from the deletion of one hunt until its data has been purged.
restart_cpu_ms:      CPU of one node from its start until the cluster has settled; the median of three.
restart_written_MB:  What it writes in that time.
memory_MB:           Live heap and stacks, once the idle hunts have left memory, if the build unloads them.
kB/hunt:             The same for each hunt, less the memory at the first size.
idle_cpu_ms/s:       CPU without requests.
first_ms:            Median latency of a guess in an idle hunt. next_ms is that of the guess after it.
guess_cpu_ms/N:      CPU of all nodes for a guess while N further hunts are in play, each with a team of four
                     phones on sockets. Only the first size of the history is measured with every N.

Memory and idle CPU are means over the nodes.`, s.run)
	s.addFlags(cmd)
	f := cmd.Flags()
	f.IntVar(&s.nodes, "nodes", 1, "`N` nodes")
	f.IntSliceVar(&s.sizes, "history", []int{0, 30_000, 100_000}, "ascending `SIZES` of the history")
	f.IntVar(&s.compareUpTo, "compare-up-to", 30_000, "measure the baseline, and a deletion, only up to this `SIZE`")
	f.BoolVar(&s.quick, "quick", false, "build the history from hunts with one long clue and no guesses")
	f.IntSliceVar(&s.playing, "playing", []int{200, 2000}, "`NUMBERS` of hunts in play")
	f.Float64Var(&s.rate, "rate", 400, "`GUESSES` per second of all hunts in play together")
	f.DurationVar(&s.idleFor, "idle", 30*time.Second, "duration of the measurement of idle CPU")
	f.DurationVar(&s.purgeWait, "purge-wait", 8*time.Minute,
		"how long writes count after a deletion, whose purge ends within 7.5 minutes; 0 omits the deletion")
	return cmd
}

func (s *serviceBench) validate() error {
	switch {
	case len(s.sizes) == 0 || s.sizes[0] < 0 || !slices.IsSorted(s.sizes):
		return errors.New("--history must be ascending, and not negative")
	case len(s.playing) == 0 || slices.Min(s.playing) < 1 || s.rate <= 0 || s.idleFor <= 0 || s.duration <= 0:
		return errors.New("--playing, --rate, --idle and --for must be positive")
	}
	return nil
}

func (s *serviceBench) run(ctx context.Context) (*table, error) {
	if err := s.validate(); err != nil {
		return nil, err
	}
	programs, err := s.prepare(ctx)
	if err != nil {
		return nil, err
	}

	debug.SetGCPercent(crowdGCPercent)
	s.results = newTable("figure", "history", "build", "value")
	defer s.results.sortBy("figure")

	// A cluster waits for its purge while the next histories are built, which does not change what it writes.
	ctx, cancel := context.WithCancel(ctx)
	var deletions errgroup.Group
	var all []*history
	defer func() {
		cancel()
		_ = deletions.Wait() // its error has been returned, or follows from another
		for _, h := range all {
			h.discard()
		}
	}()

	for _, size := range s.sizes {
		for _, of := range programs {
			if size > s.compareUpTo && of.name != thisBuild {
				continue
			}
			h, err := s.newHistory(ctx, of, size)
			if err != nil {
				return s.results, fmt.Errorf("%s with %d hunts: %w", of.name, size, err)
			}
			all = append(all, h)
			if size > 0 && size <= s.compareUpTo && s.purgeWait > 0 {
				deletions.Go(func() error { return h.measureDeletion(ctx, s.purgeWait) })
			}
		}
	}

	progress("Waiting for the purges ...")
	if err := deletions.Wait(); err != nil {
		return s.results, err
	}
	return s.results, s.measure(ctx, all)
}

// newHistory starts a cluster, plays hunts on it, and waits until they have left memory.
func (s *serviceBench) newHistory(ctx context.Context, of build, size int) (*history, error) {
	flags := []string{"--debug", "127.0.0.1:0", "--unload-after", unloadAfter.String()}
	b, err := s.optionsOf(of).start(ctx, s.nodes, flags...)
	if err != nil {
		return nil, err
	}
	b.client.GiveUp = settleTimeout // a busy node may shed a request, which must not end a long run

	h := &history{testbed: b, build: of.name, size: size}
	h.report = func(figure string, value float64) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.results.add(figure, size, of.name, value)
		progress("%s with %d hunts: %s is %.2f.", of.name, size, figure, value)
	}

	err = b.addHistory(ctx, of, size, s.quick)
	if err == nil {
		err = b.awaitUnloaded(ctx)
	}
	if err != nil {
		b.discard()
		return nil, err
	}
	return h, nil
}

// addHistory adds played hunts to the cluster of a build.
func (b *testbed) addHistory(ctx context.Context, of build, size int, quick bool) error {
	began := time.Now()
	return forEach(ctx, size, func(ctx context.Context, i int) error {
		if i%progressEvery == 0 {
			progress("%s: %d of %d hunts after %v ...", of.name, i, size, time.Since(began).Round(time.Second))
		}
		if quick && i >= sampledHunts {
			_, _, err := crowd.CreateSmallHunt(ctx, b.client, playedHunt(i), 1, playedTeams)
			return err
		}
		return b.playHunt(ctx, i)
	})
}

// measure takes all figures but that of a deletion.
func (s *serviceBench) measure(ctx context.Context, all []*history) error {
	// The restarts come first. They empty a node's caches, as some minutes without requests would.
	steps := []func(context.Context, []*history) error{
		measureRestarts, s.measureIdle, s.measureMemory, measureFirstRequests,
	}
	for _, step := range steps {
		if err := step(ctx, all); err != nil {
			return err
		}
	}

	for i, hunts := range s.playing {
		for _, h := range all {
			if i > 0 && h.size != s.sizes[0] {
				continue
			}
			if err := s.measurePlay(ctx, h.testbed, hunts, h.report); err != nil {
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

// playHunt adds a hunt to the history. Each team answers its clues wrongly, and then rightly.
func (b *testbed) playHunt(ctx context.Context, i int) error {
	_, teams, err := crowd.CreateSmallHunt(ctx, b.client, playedHunt(i), crowd.SmallClues, playedTeams)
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

// measureDeletion deletes the last hunt, and reports what the first node writes in the given time.
func (h *history) measureDeletion(ctx context.Context, wait time.Duration) error {
	// The last hunts may have made a snapshot due, which nodes check every 5 s.
	const snapshotWait = 20 * time.Second
	delay.Sleep(ctx, snapshotWait)

	before, err := written(h.PID(0))
	if err != nil {
		return err
	}
	last := rest.HuntPath{Hunt: playedHunt(h.size - 1)}
	if _, err := client.Call(ctx, h.client, rest.DeleteHunt, last, nil); err != nil {
		return err
	}
	if !delay.Sleep(ctx, wait) {
		return ctx.Err()
	}

	after, err := written(h.PID(0))
	if err == nil {
		h.report("deletion_written_MB", (after-before)/1e6)
	}
	return err
}

// measureRestarts restarts the first node of each cluster, in turns.
func measureRestarts(ctx context.Context, all []*history) error {
	progress("Measuring restarts ...")
	milliseconds := make([][]float64, len(all))
	megabytes := make([][]float64, len(all))
	for range restarts {
		for i, h := range all {
			h.Terminate(0)
			if err := h.Restart(ctx, 0); err != nil {
				return err
			}
			if err := h.settle(ctx); err != nil {
				return err
			}

			cpu, cpuErr := load.CPU([]int{h.PID(0)})
			size, sizeErr := written(h.PID(0))
			if err := errors.Join(cpuErr, sizeErr); err != nil {
				return err
			}
			milliseconds[i] = append(milliseconds[i], cpu.Seconds()*1000)
			megabytes[i] = append(megabytes[i], size/1e6)
		}
	}

	for i, h := range all {
		h.report("restart_cpu_ms", median(milliseconds[i]))
		h.report("restart_written_MB", median(megabytes[i]))
	}
	return nil
}

// measureIdle measures all clusters at once, without requests.
func (s *serviceBench) measureIdle(ctx context.Context, all []*history) error {
	return forEach(ctx, len(all), func(ctx context.Context, i int) error {
		if err := all[i].awaitUnloaded(ctx); err != nil {
			return err
		}
		idle, err := all[i].cores(ctx, s.idleFor)
		if err == nil {
			all[i].report("idle_cpu_ms/s", mean(idle)*1000)
		}
		return err
	})
}

func (s *serviceBench) measureMemory(ctx context.Context, all []*history) error {
	atFirstSize := map[string]float64{} // by build
	for _, h := range all {
		memory, err := h.liveMemory(ctx)
		if err != nil {
			return err
		}
		memory /= float64(h.Nodes())

		h.report("memory_MB", memory/1e6)
		if h.size == s.sizes[0] {
			atFirstSize[h.build] = memory
		} else {
			h.report("kB/hunt", (memory-atFirstSize[h.build])/1e3/float64(h.size-s.sizes[0]))
		}
	}
	return nil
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

// measureFirstRequests times two guesses in each of the oldest hunts. The clusters take turns.
func measureFirstRequests(ctx context.Context, all []*history) error {
	all = slices.DeleteFunc(slices.Clone(all), func(h *history) bool { return h.size <= sampledHunts })
	latencies := make([][2][]float64, len(all))
	clue, answer := crowd.Guess(crowd.SmallClues-1, false)
	for hunt := range sampledHunts {
		team := rest.TeamPath{Hunt: playedHunt(hunt), Team: "t0"}
		for i, h := range all {
			for n := range latencies[i] {
				began := time.Now()
				guess := rest.NewSubmission{Clue: clue, Answer: fmt.Sprint(answer, n)}
				if _, err := client.Call(ctx, h.client, rest.SubmitGuess, team, guess); err != nil {
					return err
				}
				latencies[i][n] = append(latencies[i][n], time.Since(began).Seconds()*1000)
			}
		}
	}

	for i, h := range all {
		h.report("first_ms", median(latencies[i][0]))
		h.report("next_ms", median(latencies[i][1]))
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
		_, teams[i], err = crowd.CreateSmallHunt(ctx, b.client, id(i), crowd.SmallClues, 1)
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
