package cluster

import (
	"context"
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

	"cairn/cluster/simtest"
)

// The fault suite in virtual time: the workload and the checkers of package faulttest
// over whole nodes in a bubble. Safety first; then everything is healed, and liveness is
// demanded. The seed decides what is done when; what the cluster makes of it is up to
// the scheduler, so a seed that failed may need several runs to fail again.
//
//	go test ./cluster -run TestFaultSeeds                     25 s of seeds
//	TIME=1h go test ./cluster -run TestFaultSeeds -timeout 2h  more of them, with a table
//	NEMESIS=power,partition ...                                these kinds only
//	QUIET=1 ...                                                hours with few faults
//	CAIRN_SEED=7 ... -v                                        one seed, with the nodes' logs
//	CAIRN_FAULTS_DIR=DIR ...                                   the table is of all runs that had this DIR

// faultSize is what a seed makes of a run.
type faultSize struct {
	seed                    uint64
	nodes, most, partitions int
	kinds                   []string
	play                    simtest.Workload
	calm                    time.Duration // between two harms of a kind, at most
	look                    time.Duration // between two looks at the nodes
	reassign                time.Duration // a node that is down is replaced after that
	quiet                   bool
}

// sizeOf draws the size of a run. only are the kinds of harm to draw from.
func sizeOf(seed uint64, only []string, quiet bool) faultSize {
	rng := rand.New(rand.NewPCG(seed, 1))
	s := faultSize{seed: seed, nodes: 3 + 2*rng.IntN(2), partitions: 2 + rng.IntN(3), calm: 10 * time.Second, look: 200 * time.Millisecond, quiet: quiet}
	s.reassign = []time.Duration{5 * time.Second, DefaultReassignAfter}[rng.IntN(2)]
	s.play = simtest.Workload{
		Seed: seed, Clients: 6, PerTeam: 2, Rounds: 2, Round: 20 * time.Second,
		Pause: 500 * time.Millisecond, Timeout: 8 * time.Second, Editors: 2, Edits: 4 * time.Second, TablePoll: time.Second / 2,
	}
	if quiet {
		s.nodes, s.partitions, s.calm, s.look = 3, 2, 10*time.Minute, 10*time.Second
		s.play.Rounds, s.play.Round, s.play.Pause = 9, 20*time.Minute, 30*time.Second
		s.play.Edits, s.play.TablePoll = 10*time.Minute, 5*time.Minute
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
		s.calm *= time.Duration(len(kinds)) / 2 // all at once, and a majority lives now and then
	}
	slices.Sort(s.kinds)
	if slices.Contains(s.kinds, "members") {
		s.most += 2
	}
	return s
}

// label names the kinds of harm of a run, for the table.
func (s faultSize) label() string {
	if len(s.kinds) > 2 {
		return "several at once"
	}
	return strings.Join(s.kinds, " + ")
}

// faultResult is what came of a run.
type faultResult struct {
	simtest.Summary
	virtual   time.Duration
	elections int64
	snapshots int64
	caught    int
	findings  []string
}

// runFaults plays one seed in a bubble.
func runFaults(t *testing.T, s faultSize) (res faultResult) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(s.seed, 2))
		w := newFaultWorld(t, s.nodes, s.partitions, s.play.Teams(), s.reassign, rng)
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

// play is a run: the workload and the harm at once, then healing, then the audit.
func (w *faultWorld) play(s faultSize) (res faultResult) {
	begin := time.Now()
	w.elect.Store(0)
	dir, history := evidence(w.t, s.seed)
	defer history.Close()
	w.log = simtest.NewLog(begin, history)
	w.dates = !slices.ContainsFunc(s.kinds, func(kind string) bool { // that keep nodes from comparing their clocks
		return slices.Contains([]string{"partition", "silence", "delay", "disk"}, kind)
	})
	ctx, stop := context.WithCancel(w.t.Context())
	defer stop()
	var observers, playing, harm sync.WaitGroup
	observers.Go(func() { w.observe(ctx) })
	playing.Go(func() { s.play.Run(ctx, w, w.log, s.play.Clients) })
	playing.Go(func() { s.play.RunAdmin(ctx, w, w.log) })
	harmed, calm := context.WithTimeout(ctx, s.play.Duration()*9/10)
	defer calm()
	for i, kind := range s.kinds {
		rng := rand.New(rand.NewPCG(s.seed, uint64(10+i)))
		harm.Go(func() { w.harm(harmed, rng, nemeses[kind], s.calm) })
	}
	harm.Wait()
	w.heal()
	playing.Wait()
	audit, end := context.WithTimeout(ctx, 2*time.Minute)
	defer end()
	s.play.Audit(audit, w, w.log, w.running())
	stop()
	observers.Wait()
	ops, err := w.log.Ops()
	if err != nil {
		w.t.Error(err)
	}
	res = faultResult{Summary: simtest.Summarize(ops), virtual: time.Since(begin), elections: w.elect.Load(), snapshots: w.snaps.Load(), caught: w.caught}
	verdicts := simtest.Check(ops, dir)
	res.findings = simtest.Findings(verdicts)
	for _, f := range res.findings {
		w.t.Error(f)
	}
	if missing := s.floors().Missing(res.Summary); len(missing) > 0 && !w.t.Failed() {
		w.t.Errorf("this shows nothing: %v", missing)
	}
	if !w.t.Failed() {
		os.RemoveAll(dir)
		return res
	}
	w.t.Logf("the history is in %s", dir)
	if err := drawSeed(dir, s, ops, verdicts); err != nil {
		w.t.Error(err)
	}
	return res
}

// floors are what a run must have had to prove anything: little, because a majority may have been
// dead most of the time. (Of crashes, power cuts and members at once, one run in a hundred had 9.)
func (s faultSize) floors() simtest.Minimums {
	return simtest.Minimums{Acked: 2 * s.play.Rounds, Faults: 1}
}

// evidence is where a history is written as it happens. The directory stays if the run fails, or
// never ends.
func evidence(t *testing.T, seed uint64) (dir string, history *os.File) {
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

// drawSeed leaves a picture of a run that failed.
func drawSeed(dir string, s faultSize, ops []simtest.Op, verdicts []simtest.CheckResult) error {
	file, err := os.Create(filepath.Join(dir, "timeline.html"))
	if err != nil {
		return err
	}
	defer file.Close()
	return simtest.WriteTimeline(file, fmt.Sprintf("%s, seed %d", s.label(), s.seed), ops, verdicts)
}

// harm does one thing after another until ctx ends.
func (w *faultWorld) harm(ctx context.Context, rng *rand.Rand, from []nemesis, calm time.Duration) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(span(rng, calm/20, calm)):
		}
		if ctx.Err() != nil || w.t.Failed() {
			return
		}
		n := from[rng.IntN(len(from))]
		if rng.IntN(4) > 0 {
			w.ambush(ctx, rng)
		}
		since := w.log.Now()
		if did := n.do(w, rng); did != "" {
			w.log.Add(simtest.Op{Kind: simtest.Fault, Text: n.name + ": " + did, Call: since, Return: w.log.Now()})
		}
		w.farewells()
	}
}

// healTime bounds how long a cluster may take to be whole after the last fault.
const healTime = 3 * time.Minute

// heal ends all harm and waits until everything is whole.
func (w *faultWorld) heal() {
	w.net.repair()
	for i, sn := range w.nodes {
		sn.disk.Slow(0)
		sn.skew.Store(0)
		w.revive(i)
	}
	for begin := time.Now(); time.Since(begin) < healTime; time.Sleep(500 * time.Millisecond) {
		w.farewells()
		for i := range w.nodes {
			w.revive(i)
		}
		if len(w.running()) > 0 && w.isWhole() {
			return
		}
	}
	if len(w.running()) > 0 {
		if v := w.view(); v != nil {
			w.t.Logf("at the end: %+v", *v)
		}
	}
	w.t.Errorf("liveness: %v after the last fault the cluster is not whole", healTime)
}

// TestFaultSeeds plays seeds for as long as there is time.
func TestFaultSeeds(t *testing.T) {
	limit, seed, single := 25*time.Second, rand.Uint64()>>32, false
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
	book := openSeedBook(t)
	before := len(book.rows)
	for begin := time.Now(); time.Since(begin) < limit && !t.Failed(); seed++ {
		size := sizeOf(seed, kinds, os.Getenv("QUIET") == "1")
		fmt.Printf("CAIRN_SEED=%d %d nodes, %d partitions, %v\n", seed, size.nodes, size.partitions, size.kinds)
		var res faultResult
		ended := mustEnd(seed)
		ok := t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { res = runFaults(t, size) })
		ended()
		book.add(t, seedRow{Seed: seed, Nemesis: size.label(), Quiet: size.quiet, Failed: !ok, Virtual: res.virtual, Elections: res.elections, Snapshots: res.snapshots, Caught: res.caught, Summary: res.Summary})
		if single {
			break
		}
	}
	fmt.Print(book.table())
	if missing := thin(book.rows[before:]); missing != "" && !t.Failed() && os.Getenv("NEMESIS") == "" {
		t.Errorf("%s: this shows nothing", missing)
	}
}

// thin says what too little happened of in many seeds together; empty: nothing.
func thin(rows []seedRow) string {
	var sum seedSum
	for i := range rows {
		sum.add(&rows[i])
	}
	if sum.seeds < 8 { // a few may have been unlucky
		return ""
	}
	for _, x := range []struct {
		what        string
		least, have int
	}{
		{"submissions acknowledged under a fault", 5, sum.Summary.Under},
		{"keys that were known", 5, sum.Summary.Replayed},
		{"errands of organizers", 1, sum.Summary.AdminTasks},
		{"elections", 1, int(sum.Elections)},
	} {
		if x.have < x.least*sum.seeds {
			return fmt.Sprintf("%d seeds had %d %s, at least %d are needed", sum.seeds, x.have, x.what, x.least*sum.seeds)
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
