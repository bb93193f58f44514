//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
)

// Randomized fault tests in virtual time, with the workload and checkers of package clustertest. A run
// checks safety under faults, then heals them and checks liveness. The seed fixes the schedule of
// faults but not goroutine interleaving, so a failure may take several runs to reproduce.
//
//	go test -tags full -run TestFaultSeeds                       25 s of seeds
//	TIME=1h go test -tags full -run TestFaultSeeds -timeout 2h   more seeds
//	NEMESIS=power,partition ...                                  only these kinds of fault
//	LAYOUT=small ...                                             only this layout; see clustertest.Layout
//	REPLICAS=5 ...                                               only the seeds with five replicas
//	QUIET=1 ...                                                  hours with few faults
//	CAIRN_SEED=7 ... -v                                          one seed, with the nodes' logs
//	CAIRN_FAULTS_DIR=DIR ...                                     accumulate the results in DIR

// faultSize holds the parameters of a run, derived from its seed.
type faultSize struct {
	seed        uint64
	nodes, most int
	partitions  int // 0 selects the defaults, under which partitions split as nodes join
	replicas    int // see Config.Replicas
	kinds       []string
	play        clustertest.Workload
	maxPause    time.Duration // maximum pause between two faults of one kind
	look        time.Duration // interval of the invariant checks
	reassign    time.Duration // see Config.ReassignAfter
	trailing    int           // see Config.Trailing
	unloadAfter time.Duration // see Config.UnloadAfter; if set, hunts are also unloaded while they are in use
	quiet       bool
	accepted    *commandSet // optional
	// script, if set, replaces the random faults. The workload ends with it.
	script func(*faultWorld)
}

// sizeOf derives a run's parameters. only lists the kinds of fault to choose from.
func sizeOf(seed uint64, only []string, layout clustertest.Layout, quiet bool) faultSize {
	rng := rand.New(rand.NewPCG(seed, 1))
	s := faultSize{
		seed: seed, nodes: 3 + 2*rng.IntN(2), partitions: 2 + rng.IntN(3), maxPause: 10 * time.Second,
		look: 200 * time.Millisecond, quiet: quiet,
	}
	s.reassign = []time.Duration{5 * time.Second, cluster.DefaultReassignAfter}[rng.IntN(2)]
	s.trailing = shortTrailing * rng.IntN(2)
	s.play = clustertest.Workload{
		Seed: seed, Clients: 6, PerTeam: 2, Rounds: 2, Round: 20 * time.Second,
		Pause: 500 * time.Millisecond, Timeout: 8 * time.Second, Editors: 2, Edits: 4 * time.Second,
		TablePoll: time.Second / 2, Layout: layout,
	}
	if layout == clustertest.Spreading { // for more late teams
		s.play.Rounds *= 2
		s.play.Round /= 2
		s.play.SpreadRound = 1 + int(seed/4%2)
	}
	if quiet {
		s.nodes, s.partitions, s.maxPause, s.look = 3, 2, 10*time.Minute, 10*time.Second
		s.play.Rounds, s.play.Round, s.play.Pause = 9, 20*time.Minute, 30*time.Second
		s.play.Edits, s.play.TablePoll = 10*time.Minute, 5*time.Minute
	}
	if seed/4%3 > 0 && !quiet {
		s.unloadAfter = eagerUnload
	}
	s.most = s.nodes
	kinds := slices.Clone(only)
	rng.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	switch n := rng.IntN(4); {
	case n < 2:
		s.kinds = kinds[:1]
	case n == 2:
		s.kinds = kinds[:min(2, len(kinds))]
	default:
		s.kinds = kinds
		s.maxPause *= time.Duration(len(kinds)) / 2 // space the faults so that a majority is sometimes up
	}
	slices.Sort(s.kinds)
	if slices.Contains(s.kinds, "members") {
		s.most += 2
	}
	grows, splits := slices.Contains(s.kinds, "grow"), slices.Contains(s.kinds, "split")
	if grows {
		s.nodes, s.most = 3, s.most+2
	}
	if grows || rng.IntN(4) == 0 {
		s.partitions = 0
	} else if splits {
		s.partitions--
	}
	if (grows || splits) && !quiet { // a split is over within a second
		s.play.Edits, s.play.BoardPoll = time.Second, 300*time.Millisecond
	}
	if s.most >= 5 && rng.IntN(2) == 0 { // some of these reach five nodes only during the run
		s.replicas = 5
	}
	return s
}

// label names the run's kinds of fault in the results table.
func (s faultSize) label() string {
	if len(s.kinds) > 2 {
		return "several at once"
	}
	return strings.Join(s.kinds, " + ")
}

// faultResult holds the results of a run.
type faultResult struct {
	clustertest.Summary
	virtual   time.Duration
	elections int64
	snapshots int64
	caught    int
	ops       []clustertest.Op
	findings  []string
}

// runFaults runs one seed in a synctest bubble.
func runFaults(t *testing.T, s faultSize) (res faultResult) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(s.seed, 2))
		w := newFaultWorldOf(t, s, rng)
		defer w.close()
		w.look = s.look
		w.reserve(s.most)
		if s.quiet {
			w.stretch = 20
		}
		res = w.play(s)
	})
	return res
}

// play runs the workload and the faults concurrently, heals the faults, and audits the cluster.
func (w *faultWorld) play(s faultSize) (res faultResult) {
	begin := time.Now()
	w.elect.Store(0)
	dir, history := createHistory(w.t, s.seed)
	defer history.Close()
	w.log = clustertest.NewLog(begin, history)
	w.dates = !slices.ContainsFunc(s.kinds, func(kind string) bool { // these prevent nodes from comparing clocks
		return slices.Contains([]string{"partition", "silence", "delay", "disk"}, kind)
	})
	ctx, stop := context.WithCancel(w.t.Context())
	var observers sync.WaitGroup
	observers.Go(func() { w.observe(ctx) })
	defer observers.Wait() // after a fatal error, like the next line
	defer stop()
	w.requireSmall("before", s.play.Layout != clustertest.Spread)
	phones := w.startPhones(ctx, s)
	defer phones.close()
	awaitScripts := w.startScripts(ctx, &observers, s)
	w.playUnderFaults(ctx, s)
	phones.awaitTrail()
	awaitScripts()
	w.auditKeys()
	if s.replicas == 5 && len(w.running()) >= 5 {
		w.loseTwo(rand.New(rand.NewPCG(s.seed, 3)))
	}
	audit, end := context.WithTimeout(ctx, 2*time.Minute)
	defer end()
	if w.giveaway != nil {
		w.giveaway.Audit(audit, w.running())
		w.gala.Audit(audit, w.running())
	}
	s.play.Audit(audit, w, w.log, w.running())
	played, _ := w.log.Ops() // an error is reported below
	s.play.AuditMedia(audit, w, w.log, w.running(), played)

	// The remaining checks also need answers, so on a silent cluster they would only repeat that it is.
	if audited, _ := w.log.Ops(); len(clustertest.Unanswered(audited)) == 0 {
		w.requireSmall("after", s.play.Layout == clustertest.Small)
		phones.check(ctx, s.play.Pause)
		if slices.Contains(s.kinds, "backup") {
			w.auditBackup()
		}
		w.auditRestores(s.play, played)
	}
	stop()
	observers.Wait()
	ops, err := w.log.Ops()
	if err != nil {
		w.t.Error(err)
	}
	res = faultResult{
		Summary: clustertest.Summarize(ops), virtual: time.Since(begin), elections: w.elect.Load(),
		snapshots: w.snaps.Load(), caught: w.caught, ops: ops,
	}
	checks := clustertest.Check(ops, dir)
	res.findings = clustertest.Findings(checks)
	for _, f := range res.findings {
		w.t.Error(f)
	}
	if missing := s.minimums().Missing(res.Summary); len(missing) > 0 && !w.t.Failed() {
		w.t.Errorf("precondition failed: %v", missing)
	}
	if !w.t.Failed() {
		os.RemoveAll(dir)
		return res
	}
	w.t.Logf("the history and the logs of CAIRN_SEED=%d are in %s", s.seed, dir)
	if err := errors.Join(drawSeed(dir, s, ops, checks), w.logs.save(filepath.Join(dir, "nodes.log"))); err != nil {
		w.t.Error(err)
	}
	return res
}

// requireSmall checks the hunt's layout on the running nodes. They must have read the hunt.
func (w *faultWorld) requireSmall(when string, want bool) {
	for _, i := range w.running() {
		if w.isSmall(i) != want {
			w.t.Errorf("%s the run of a %s hunt, node %d has the layout %+v",
				when, w.layout, i, w.nodeAt(i).Meta.State().Layout(w.hunt))
		}
	}
}

// playUnderFaults returns when the workload has ended and the cluster is healthy again.
func (w *faultWorld) playUnderFaults(ctx context.Context, s faultSize) {
	var playing, faults sync.WaitGroup
	defer playing.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	playing.Go(func() { s.play.Run(ctx, w, w.log, s.play.Clients) })
	playing.Go(func() { s.play.RunAdmin(ctx, w, w.log) })
	playing.Go(func() { s.play.RunMedia(ctx, w, w.log) })
	if s.script != nil {
		over := w.log.Fault(w.t.Name())
		s.script(w)
		over()
		w.heal()
		return
	}
	faultCtx, stopFaults := context.WithTimeout(ctx, s.play.Duration()*9/10)
	defer stopFaults()
	if s.play.Layout == clustertest.Spreading {
		w.spreads = time.Now().Add(time.Duration(s.play.SpreadRound) * s.play.Round)
	}
	for i, kind := range s.kinds {
		rng := rand.New(rand.NewPCG(s.seed, uint64(10+i)))
		faults.Go(func() { w.injectFaults(faultCtx, rng, nemeses[kind], s.maxPause) })
	}
	faults.Go(func() { w.unloadConstantly(faultCtx, rand.New(rand.NewPCG(s.seed, 4))) })
	faults.Wait()
	w.heal()
	playing.Wait()
}

// minimums are low, because a majority may be down for most of a run. With crashes, power cuts and
// membership changes combined, one run in a hundred acknowledged only 9 submissions.
func (s faultSize) minimums() clustertest.Minimums {
	m := clustertest.Minimums{Acked: 2 * s.play.Rounds, Faults: 1}
	if s.play.Layout == clustertest.Spreading { // its rounds are half as long
		m.Acked /= 2
	}
	return m
}

// createHistory creates the run's history file. Its directory is kept if the run fails or hangs.
func createHistory(t *testing.T, seed uint64) (dir string, history *os.File) {
	t.Helper()
	dir, err := os.MkdirTemp("", fmt.Sprintf("cairn-seed-%d-", seed))
	if err == nil {
		history, err = os.Create(filepath.Join(dir, "history.ndjson"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir, history
}

// drawSeed writes the timeline of a failed run.
func drawSeed(dir string, s faultSize, ops []clustertest.Op, checks []clustertest.CheckResult) error {
	file, err := os.Create(filepath.Join(dir, "timeline.html"))
	if err != nil {
		return err
	}
	defer file.Close()
	return clustertest.WriteTimeline(file, fmt.Sprintf("%s, seed %d", s.label(), s.seed), ops, checks)
}

// injectFaults injects one fault after another until ctx is done. A pause ends early when the hunt is due to
// spread, so that the next fault meets the first registration.
func (w *faultWorld) injectFaults(ctx context.Context, rng *rand.Rand, from []nemesis, maxPause time.Duration) {
	for {
		pause := span(rng, maxPause/20, maxPause)
		if due := time.Until(w.spreads); due > 0 {
			pause = min(pause, due)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		if ctx.Err() != nil || w.t.Failed() {
			return
		}
		n := from[rng.IntN(len(from))]
		if rng.IntN(4) > 0 {
			w.awaitInFlight(ctx, rng)
		} else {
			w.giveaway.Rush()
		}
		since := w.log.Now()
		if did := n.do(w, rng); did != "" {
			w.log.Add(clustertest.Op{
				Kind: clustertest.Fault, Text: n.name + ": " + did, Call: since, Return: w.log.Now(),
			})
		}
		w.stopDeparted()
	}
}

// healTime bounds the recovery after the last fault.
const healTime = 3 * time.Minute

// heal ends all faults and waits until the cluster is healthy.
func (w *faultWorld) heal() {
	w.net.repair()
	for i, sn := range w.nodes {
		sn.disk.Slow(0)
		sn.skew.Store(0)
		w.revive(i)
	}
	for begin := time.Now(); time.Since(begin) < healTime; time.Sleep(500 * time.Millisecond) {
		w.stopDeparted()
		for i := range w.nodes {
			w.revive(i)
		}
		if len(w.running()) > 0 && w.isHealthy() && w.unfinishedSplit() == "" {
			return
		}
	}
	if len(w.running()) > 0 {
		if v := w.view(); v != nil {
			w.t.Logf("at the end: %+v", *v)
		}
	}
	w.t.Errorf("liveness: the cluster is not healthy %v after the last fault. %s", healTime, w.unfinishedSplit())
}

const shortSeedTime = 25 * time.Second

// TestFaultSeeds runs consecutive seeds until its time limit. Except in a short run, every fifth is also one of
// TestRepairsUnderFaults.
func TestFaultSeeds(t *testing.T) {
	limit, seed, single := shortSeedTime, rand.Uint64()>>32&^1, false // the first seed's hunt spreads
	if os.Getenv("CAIRN_LONG") == "1" {
		limit = 10 * time.Minute
	}
	if s := os.Getenv("TIME"); s != "" {
		limit = duration(t, s)
	}
	if s := os.Getenv("CAIRN_SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		seed, single = n, true
	}
	kinds := sortedKeys(nemeses)
	if s := os.Getenv("NEMESIS"); s != "" {
		kinds = strings.Split(s, ",")
	}
	results := openSeedResults(t)
	before := len(results.rows)
	accepted := new(commandSet)
	chosen := os.Getenv("NEMESIS") != "" || os.Getenv("LAYOUT") != ""
	repairs := limit != shortSeedTime && !chosen
	for begin := time.Now(); time.Since(begin) < limit && !t.Failed(); seed++ {
		layout, err := clustertest.ChooseLayout(os.Getenv("LAYOUT"), seed)
		if err != nil {
			t.Fatal(err)
		}
		size := sizeOf(seed, kinds, layout, os.Getenv("QUIET") == "1")
		if os.Getenv("REPLICAS") == "5" && size.replicas != 5 && !single {
			continue
		}
		fmt.Printf("CAIRN_SEED=%d %d nodes, %d replicas, %d partitions, a %s hunt, %v\n",
			seed, size.nodes, max(3, size.replicas), size.partitions, layout, size.kinds)
		size.accepted = accepted
		var res faultResult
		ended := mustEnd(seed)
		ok := t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { res = runFaults(t, size) })
		ended()
		results.add(t, seedRow{
			Seed: seed, Nemesis: size.label(), Quiet: size.quiet, Failed: !ok, Virtual: res.virtual,
			Elections: res.elections, Snapshots: res.snapshots, Caught: res.caught, Summary: res.Summary,
		})
		if repairs && ok && seed%5 == 0 {
			t.Run(fmt.Sprint(seed, "-repairs"), func(t *testing.T) {
				runRepairs(t, seed, clustertest.Spread, accepted)
			})
			t.Run(fmt.Sprint(seed, "-unloading"), func(t *testing.T) {
				runRepairs(t, seed, clustertest.Small, accepted)
			})
		}
		if single {
			break
		}
	}
	fmt.Print(results.table())
	fmt.Println("commands that no run accepted:", accepted.missing())
	if repairs && len(results.rows)-before >= seedsForAllCommands && !t.Failed() {
		accepted.require(t, nil)
	}
	if missing := missingCoverage(results.rows[before:]); missing != "" && !t.Failed() && !chosen {
		t.Errorf("precondition failed: %s", missing)
	}
}

// missingCoverage describes a minimum that the seeds did not reach in total, or returns "".
func missingCoverage(rows []seedRow) string {
	var sum seedSum
	for i := range rows {
		sum.add(&rows[i])
	}
	if sum.seeds < 8 { // too few for an average
		return ""
	}
	for _, x := range []struct {
		what        string
		least, have int
	}{
		{"submissions acknowledged under a fault", 5, sum.Summary.Under},
		{"replayed keys", 5, sum.Summary.Replayed},
		{"submissions acknowledged after a hunt spread", 5, sum.Summary.Late},
		{"default boards", 5, sum.Summary.Boards},
		{"prizes that ran out during a fault", 1, sum.Summary.RanOut},
		{"organizer tasks", 1, sum.Summary.AdminTasks},
		{"elections", 1, int(sum.Elections)},
	} {
		if x.have < x.least*sum.seeds {
			return fmt.Sprintf("%d seeds had %d %s, at least %d are needed",
				sum.seeds, x.have, x.what, x.least*sum.seeds)
		}
	}
	return ""
}

func duration(t *testing.T, s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func sortedKeys[V any](m map[string]V) (keys []string) {
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
