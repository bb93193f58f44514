//go:build full && linux

package process

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
	"cairn/httpapi/systemtest/jepsen/process/netns"
)

const (
	// shortTime is the default duration of a run.
	shortTime = 36 * time.Second
	// auditWithin bounds the whole audit, and auditTimeout one call in it.
	auditWithin  = 3 * time.Minute
	auditTimeout = 30 * time.Second
	// logTail is how much of a node's log is shown after a panic or a race.
	logTail = 4 << 10
)

func TestMain(m *testing.M) {
	// The test binary is also the program of a player.
	if path := os.Getenv(playVariable); path != "" {
		if err := playPart(path); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}

	// Network namespaces and mounts need root, which a user namespace provides. BeRoot runs the tests in a child
	// process there, and this process only passes on the result.
	flag.Parse()
	code, ran, err := netns.BeRoot()
	if ran {
		os.Exit(code)
	}
	if err != nil {
		machine.without = append(machine.without, "NO ROOT: "+err.Error())
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "cairn-jepsen-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = builds.make(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}

	commit()
	probe()
	code := m.Run()
	if code == 0 {
		if err := goleak.Find(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
	}
	return code
}

// TestFaults does one run for each nemesis in NEMESIS, or one short run by default. The package's comment lists the
// other variables.
func TestFaults(t *testing.T) {
	for _, line := range machine.without {
		t.Log("SKIPPED IN PART:", line)
	}

	duration := shortTime
	if text := os.Getenv("TIME"); text != "" {
		var err error
		if duration, err = time.ParseDuration(text); err != nil {
			t.Fatalf("TIME: %v", err)
		}
	}

	plans, err := plansOf(os.Getenv("NEMESIS"), os.Getenv("MUTANT"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plans {
		p.seed, p.duration = seed(t), max(duration, p.minTime)
		if err := p.chooseLayout(os.Getenv("LAYOUT")); err != nil {
			t.Fatalf("LAYOUT: %v", err)
		}
	}

	results := openResults(t)
	for _, p := range plans {
		t.Run(strings.TrimPrefix(p.mutant+"/"+p.name, "/"), func(t *testing.T) { faults(t, p, results) })
	}
	results.print(t)
}

// seed returns SEED, or a random seed.
func seed(t *testing.T) uint64 {
	t.Helper()
	text := os.Getenv("SEED")
	if text == "" {
		return rand.Uint64() >> 1
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("SEED: %v", err)
	}
	return n
}

// faults does one run, records its row, and fails the test on any finding.
func faults(t *testing.T, p *plan, results *resultStore) {
	if results.has(p) {
		t.Skip("already passed according to " + results.path)
	}
	if lacking := p.needs &^ machine.has; lacking&older != 0 || (lacking != 0 && !p.mix) {
		if asked := os.Getenv("NEMESIS"); asked != "" && asked != "every" {
			t.Fatal("this machine cannot run the requested nemesis: " + strings.Join(machine.without, "; "))
		}
		t.Skip("SKIPPED: unsupported on this machine: " + strings.Join(machine.without, "; "))
	}

	dir := results.dir(t, p)
	t.Logf("NEMESIS=%s SEED=%d TIME=%v LAYOUT=%s REPLICAS=%d, files in %s",
		p.name, p.seed, p.duration, p.layout, p.replicas(), dir)
	w := p.workload()
	begin := monotonic()
	begun := timeAt(begin)
	file, err := os.Create(filepath.Join(dir, "history-rig.ndjson"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	// Start the cluster, and create the hunts.
	r := newRig(t, p, dir, jepsen.NewLog(begun, file))
	r.open(w)
	r.eventually(startWithin, "the initial teams are placed", func() error {
		return r.checkPlacement(len(r.clusterInfo.Tokens), w.Layout != jepsen.Spread)
	})
	r.openScripts(w)
	r.idle = r.startIdleHunts(p)
	if p.soak {
		r.soak = r.startSoak(p)
	}

	// Play under faults.
	r.logf("starting %s", w)
	r.elections.begin()
	r.loads.begin()
	until := r.log.Now() + w.Duration()
	played := r.play(w, begin)
	r.streams = r.subscribe(w, p.slowed(maxConnection))
	r.scripts.Start(r.ctx, w.Duration()*3/4, w.Duration()-coolDown)
	r.startPhones(p)
	r.runNemesis(p, until)
	r.streams.stopNotices()
	if err := played(); err != nil {
		t.Error(err)
	}

	// Audit, and check the histories.
	row := r.check(p, w)
	row.Wall = time.Since(begun).Round(time.Second).String()
	results.add(t, row)
	if p.mutant != "" {
		r.requireKilled(row)
	} else if len(row.Findings) > 0 {
		verdict := "UNVERIFIED"
		if n := len(row.Findings) - row.Anomalies[jepsen.Unverified]; n > 0 {
			verdict = fmt.Sprintf("%d findings", n)
		}
		t.Fatalf("%s with SEED=%d, see %s:\n%s", verdict, p.seed, dir, strings.Join(row.Findings, "\n"))
	}
	r.discardFiles = !t.Failed() && os.Getenv("CAIRN_FAULTS_KEEP") == ""
}

// requireKilled fails the test unless the run has detected its mutant. Findings about minimums or logs do not count,
// and neither does an audit without responses, because a correct cluster on a busy machine can have those too.
func (r *rig) requireKilled(row *row) {
	r.t.Logf("the mutant %s:\n%s", row.Mutant, strings.Join(row.Findings, "\n"))
	if len(row.Findings) == row.Anomalies["minimums"]+row.Anomalies["logs"]+row.Anomalies[jepsen.Unverified] {
		r.t.Errorf("the mutant %s survived", row.Mutant)
	}
}

// checkPlacement checks the layout of the quiz from outside. The partitions together must report at least the given
// number of teams, and a single partition must have that many exactly if the hunt is small. The partitions also count
// the teams of other hunts, but those are too few to change the result.
func (r *rig) checkPlacement(teams int, small bool) error {
	// Partitions report only the teams in memory, so the hunt must be in use.
	cl := r.admin(1, r.wanted()...)
	team := rest.TeamParams{Hunt: jepsen.HuntID, Team: slices.Min(slices.Collect(maps.Keys(r.clusterInfo.Tokens)))}
	if _, err := client.Call(r.ctx, cl, rest.GetTeam, team, nil); err != nil {
		return err
	}

	list, err := client.Call(r.ctx, cl, rest.ListPartitions, rest.Read{}, nil)
	if err != nil {
		return err
	}

	var counts []int
	total := 0
	for _, p := range list.Partitions {
		counts = append(counts, p.Teams)
		total += p.Teams
	}
	if total < teams || (slices.Max(counts) >= teams) != small {
		return fmt.Errorf("the partitions have %v teams; the hunt has %d and should be small: %t", counts, teams, small)
	}
	return nil
}

// open creates the hunt and its initial teams.
func (r *rig) open(w jepsen.Workload) {
	r.t.Helper()
	admin := r.admin(50, r.wanted()...)
	admin.Timeout = startWithin / 2
	if err := r.clusterInfo.OpenQuiz(r.ctx, admin, w); err != nil {
		r.t.Fatal(err)
	}
	r.client = r.clusterInfo.newClient(r.http, nodeTimeout)
}

// openScripts creates the hunts of the workloads that play beside the quiz.
func (r *rig) openScripts(w jepsen.Workload) {
	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	scripts, err := jepsen.OpenScripts(ctx, w, r.client, r.log)
	if err != nil {
		r.t.Fatal(err)
	}
	r.scripts = scripts
}

// startPhones starts phones for the teams whose event streams are followed. The subscribers of those streams register
// the late teams, through the same client, and so provide the phones' tokens.
func (r *rig) startPhones(p *plan) {
	var teams []fsm.TeamID
	for _, sub := range r.streams.subscribers {
		teams = append(teams, sub.team)
	}
	model := &jepsen.Phone{Client: r.client, Live: r.scripts.Live, Skewed: p.needs&clocks != 0}
	r.phones = jepsen.StartPhones(r.ctx, model, teams, p.slowed(movePause), p.slowed(maxConnection))
	r.t.Cleanup(func() { r.phones.Stop() })
}

// deletePrizeHunts removes the hunts that have enough teams to mislead checkPlacement.
func (r *rig) deletePrizeHunts() error {
	for _, id := range []fsm.HuntID{jepsen.PrizeClaimsID, jepsen.StaffPrizesID} {
		_, err := client.Call(r.ctx, r.admin(1, r.wanted()...), rest.DeleteHunt, rest.HuntPath{Hunt: id}, nil)
		if err != nil && fsm.KindOf(err) != fsm.NotFound {
			return err
		}
	}
	return nil
}

// check waits for the cluster to recover, audits it, and runs the checkers.
func (r *rig) check(p *plan, w jepsen.Workload) *row {
	row := &row{
		Commit: commit(), Nemesis: p.name, Mutant: p.mutant, Race: racing(), Seed: p.seed, Time: p.duration.String(),
		Layout: p.layout.String(), Date: time.Now().UTC().Format(time.RFC3339), Without: machine.without,
		Counts: map[string]int{}, Anomalies: map[string]int{}, Five: p.replicas() == 5,
	}
	report := func(checker, format string, args ...any) {
		row.Findings = append(row.Findings, checker+": "+fmt.Sprintf(format, args...))
		row.Anomalies[checker]++
	}

	// Liveness: the cluster must recover, and the background work must finish.
	begun, timeout := time.Now(), p.slowed(auditWithin)
	if err := r.poll(healWithin, r.healthy); err != nil {
		timeout = 10 * callTimeout // the run has already failed
		report("heals", "the cluster is not healthy %v after the last fault: %v", healWithin, err)
	} else if err := r.poll(healWithin, r.noQuarantines); err != nil {
		report("heals", "%v", err)
	}
	row.Healed = time.Since(begun).Round(100 * time.Millisecond).String()
	r.logf("healthy after %s", row.Healed)
	if err := r.awaitKeys(); err != nil {
		report("keys", "%v", err)
	}
	if p.soak {
		r.soak.finish(p, report)
	}
	r.idle.finish(p, timeout, report)
	scriptErr := r.scripts.Await(timeout)

	begun = time.Now()
	r.audit(w, timeout, report)
	row.Audited = time.Since(begun).Round(100 * time.Millisecond).String()

	// The checks of the clients also need responses. If the audit got none, they would only report that again.
	if audit, _ := r.log.Ops(); len(jepsen.Unanswered(audit)) == 0 {
		if scriptErr != nil {
			report("scripts", "%v", scriptErr)
		}
		r.checkPeriods(report)
		r.checkClients(w, timeout, report)
	}

	// Safety: check the nodes' logs and the merged history.
	ops, err := r.histories()
	if err != nil {
		report("history", "%v", err)
	}
	r.checkPanics(report)
	r.finish(p, row, report)
	checks := jepsen.Check(ops, r.dir)
	for _, v := range checks {
		for _, f := range v.Findings {
			report(v.Checker, "%s", f)
		}
	}

	row.Summary, row.Workloads = jepsen.Summarize(ops), jepsen.Tallies(ops)
	for _, f := range r.minimums(p, w).Missing(row.Summary) {
		report("minimums", "%s", f)
	}
	if r.t.Failed() {
		report("run", "the test reported errors during the run; see its output")
	}
	if len(row.Findings) > 0 {
		r.draw(p, ops, checks)
	}
	return row
}

// checkClients compares the phones and the streams with the final state, and checks the hunt's layout.
func (r *rig) checkClients(w jepsen.Workload, timeout time.Duration, report reportFunc) {
	if err := r.poll(auditTimeout, r.deletePrizeHunts); err != nil {
		report("scripts", "%v", err)
	}

	teams := len(r.clusterInfo.Tokens)
	for n := range w.Teams() {
		if w.Late(n) {
			teams++
		}
	}
	small := w.Layout == jepsen.Small
	if err := r.poll(auditTimeout, func() error { return r.checkPlacement(teams, small) }); err != nil {
		report("minimums", "%v", err)
	}

	if err := r.phones.Check(r.ctx, r.wanted(), min(timeout, 2*deliverWithin)); err != nil {
		report("phones", "%v", err)
	}
	if err := r.checkWarehouses(); err != nil {
		report("warehouse", "%v", err)
	}
	pushed, polled := r.phones.Stop()
	r.count.add("pushed states", pushed)
	r.count.add("polled states", polled)
	for _, f := range r.streams.check(timeout) {
		report("events", "%s", f)
	}
}

// checkWarehouses checks nothing at a feature level without the timeline. A run with the older program can end there.
func (r *rig) checkWarehouses() error {
	const timelineLevel = 7
	var status *rest.Cluster
	err := r.poll(auditTimeout, func() (err error) {
		status, err = client.Call(r.ctx, r.admin(1, r.wanted()...), rest.GetCluster, rest.Read{}, nil)
		return err
	})
	if err != nil || status.FeatureLevel < timelineLevel {
		return err
	}
	return r.scripts.CheckWarehouses(r.ctx, r.wanted(), auditTimeout)
}

// reportFunc adds a finding to the row of a run.
type reportFunc func(checker, format string, args ...any)

// audit reads the final state through every node that should be running.
func (r *rig) audit(w jepsen.Workload, within time.Duration, report reportFunc) {
	ctx, cancel := context.WithTimeout(r.ctx, within)
	defer cancel()
	w.Timeout = auditTimeout
	c := r.clusterInfo.newClient(r.http, auditTimeout/2)

	r.scripts.Audit(ctx, r.wanted())
	w.Audit(ctx, c, r.log, r.wanted())
	played, _ := r.histories() // check reports an error
	w.AuditMedia(ctx, c, r.log, r.wanted(), played)
	if ctx.Err() != nil {
		r.reportLostFiles(r.admin(3, r.wanted()...), "the cluster", report)
	}
	r.auditRestores(ctx, w, played, report)
	r.logf("audit complete")
}

// reportLostFiles looks for the reason why an audit ran out of time. A hunt that has lost a file is unavailable, which
// the audit cannot tell from a slow node.
func (r *rig) reportLostFiles(admin *client.Client, where string, report reportFunc) {
	admin.Timeout = auditTimeout
	lost, err := client.Call(r.ctx, admin, rest.ListLostFiles, rest.Page{}, nil)
	if err != nil {
		report(jepsen.Unverified, "the lost files of %s: %v", where, err)
		return
	}
	for _, file := range lost.Files {
		report("files", "%s has lost the %s of hunt %s", where, file.Kind, file.Hunt)
	}
}

// minimums returns the counts that a run must reach.
func (r *rig) minimums(p *plan, w jepsen.Workload) jepsen.Minimums {
	seconds := int(w.Duration() / p.slowed(time.Second))
	f := jepsen.Minimums{
		Acked: 10 * seconds, Since: 5 * seconds, Under: seconds, Faults: max(1, seconds/30), Replayed: seconds / 4,
		Boards: seconds / 6, RanOut: 1,
	}
	if p.noQuorum {
		f.Acked, f.Since, f.Under = 2*seconds, seconds, 0
	}
	if w.Layout == jepsen.Spreading {
		f.Late = f.Since / 5
	}
	return f
}

// finish adds the counts of the faults to the row, and requires that the faults had an effect. It then checks the
// nodes' exits and logs.
func (r *rig) finish(p *plan, row *row, report reportFunc) {
	for _, what := range []string{"leader changes", huntLoads, dropped, delayed, "packets passed"} {
		row.Counts[what] = r.counted(what)
	}
	r.count.mu.Lock()
	for what, n := range r.count.m {
		row.Counts[what] = n
	}
	r.count.mu.Unlock()

	if r.counted(p.counter) == 0 {
		report("minimums", "%s had no effect: the count of %q is zero", p.name, p.counter)
	}
	hitsLeader := strings.HasSuffix(p.name, "-leader") || p.name == "kill-majority" || p.name == "kill-all"
	if hitsLeader && r.elections.total() == 0 {
		report("minimums", "%s caused no leader change", p.name)
	}
	if n := r.count.of("failed decommissions"); n > 0 && !p.mix {
		report("leave", "%d decommissions failed", n)
	}

	for _, d := range r.deaths() {
		row.Counts["unexpected exits"]++
		if !slices.ContainsFunc(p.allowedExits, func(how string) bool { return strings.HasSuffix(d, how) }) {
			report("alive", "%s", d)
		}
	}

	led := terms{}
	for i := range r.Nodes() {
		text, err := os.ReadFile(r.Log(i))
		if err != nil {
			report("logs", "%v", err)
		}
		for _, f := range led.add(r.Name(i), text) {
			report("leaders", "%s", f)
		}
		for _, sign := range []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: "} {
			if at := bytes.Index(text, []byte(sign)); at >= 0 {
				report("logs", "the log of %s contains %q:\n%s", r.Name(i), sign, text[at:min(len(text), at+logTail)])
			}
		}
	}
	if len(led) == 0 {
		report("minimums", "no log records a leader, so leader uniqueness was not checked")
	}
}

// draw writes the timeline of a run with findings.
func (r *rig) draw(p *plan, ops []jepsen.Op, checks []jepsen.CheckResult) {
	path := filepath.Join(r.dir, "timeline.html")
	file, err := os.Create(path)
	if err == nil {
		err = jepsen.WriteTimeline(file, fmt.Sprintf("%s, seed %d", p.name, p.seed), ops, checks)
		file.Close()
	}
	if err != nil {
		r.t.Error(err)
	}
}
