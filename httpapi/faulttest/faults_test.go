//go:build linux

package faulttest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cairn/cluster/simtest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/faulttest/netns"
	"cairn/httpapi/rest"
)

const (
	// shortTime is how long the run lasts that "go test" has.
	shortTime = 36 * time.Second
	// auditWithin bounds the reading of everything at the end, auditTimeout one call.
	auditWithin  = 3 * time.Minute
	auditTimeout = 30 * time.Second
	// logTail is how much of a node's log is shown of what it should not say.
	logTail = 4 << 10
)

func TestMain(m *testing.M) {
	if path := os.Getenv(playVariable); path != "" {
		if err := playPart(path); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	flag.Parse()
	if !testing.Short() {
		code, ran, err := netns.BeRoot()
		if ran {
			os.Exit(code)
		}
		if err != nil {
			machine.without = append(machine.without, "NO ROOT: "+err.Error())
		}
	}
	os.Exit(run(m))
}

func run(m *testing.M) int {
	if testing.Short() {
		return m.Run() // what needs programs is skipped
	}
	dir, err := os.MkdirTemp("", "cairn-faulttest-")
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

// TestFaults has one run for each nemesis that NEMESIS names (separated by commas, or
// "every"), of TIME each, with SEED; without it, one short run. With MUTANT the program
// is a mutant, which must be convicted; "every" is each with the nemesis of its trial.
func TestFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("runs real processes")
	}
	for _, line := range machine.without {
		t.Log(line)
	}
	lasts := shortTime
	if text := os.Getenv("TIME"); text != "" {
		var err error
		if lasts, err = time.ParseDuration(text); err != nil {
			t.Fatalf("TIME: %v", err)
		}
	}
	plans, err := plansOf(os.Getenv("NEMESIS"), os.Getenv("MUTANT"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plans {
		p.seed, p.lasts = seed(t), lasts
	}
	book := openBook(t)
	for _, p := range plans {
		t.Run(strings.TrimPrefix(p.mutant+"/"+p.name, "/"), func(t *testing.T) { faults(t, p, book) })
	}
	book.print(t)
}

// seed is SEED, or else drawn.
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

// faults is one run. What it found is in its row, and fails the test.
func faults(t *testing.T, p *plan, book *book) {
	if book.has(p) {
		t.Skip("the results have it: " + book.path)
	}
	if lacking := p.needs &^ machine.has; lacking&older != 0 || lacking != 0 && !p.mix {
		if asked := os.Getenv("NEMESIS"); asked != "" && asked != "every" {
			t.Fatal("this machine cannot do what was asked for: " + strings.Join(machine.without, "; "))
		}
		t.Skip("THIS MACHINE CANNOT: " + strings.Join(machine.without, "; "))
	}
	dir := book.dir(t, p)
	t.Logf("NEMESIS=%s SEED=%d TIME=%v, files in %s", p.name, p.seed, p.lasts, dir)
	w := workloadOf(p.seed, p.lasts)
	begun, begin := time.Now(), monotonic()
	file, err := os.Create(filepath.Join(dir, "history-rig.ndjson"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	r := newRig(t, p, dir, simtest.NewLog(begun, file))
	r.open(w)
	r.say("%s begin to play", w)
	r.meter.begin()
	until := r.log.Now() + w.Duration()
	played := r.play(w, begin, r.mixed(p))
	r.haunt(p, until)
	if err := played(); err != nil {
		t.Error(err)
	}
	row := r.judge(p, w)
	row.Wall = time.Since(begun).Round(time.Second).String()
	book.add(t, row)
	if p.mutant != "" {
		r.convict(row)
	} else if len(row.Findings) > 0 {
		t.Fatalf("%d findings, see %s:\n%s", len(row.Findings), dir, strings.Join(row.Findings, "\n"))
	}
	r.worthless = !t.Failed() && os.Getenv("CAIRN_FAULTS_KEEP") == ""
}

// convict fails if a program with a deliberate fault was not found guilty. That too
// little happened convicts nobody, nor does what its nodes say.
func (r *rig) convict(row *row) {
	r.t.Logf("the mutant %s:\n%s", row.Mutant, strings.Join(row.Findings, "\n"))
	if len(row.Findings) == row.Anomalies["floors"]+row.Anomalies["logs"] {
		r.t.Errorf("the mutant %s was not convicted", row.Mutant)
	}
}

// open makes the hunt and all teams.
func (r *rig) open(w simtest.Workload) {
	r.t.Helper()
	cl, ctx := r.admin(50, r.wanted()...), r.ctx
	if _, _, err := cl.CreateHunt(ctx, simtest.Document(0)); err != nil {
		r.t.Fatal(err)
	}
	_, etag, err := cl.Hunt(ctx, simtest.HuntID)
	if err != nil {
		r.t.Fatal(err)
	}
	var version uint64
	if _, err := fmt.Sscanf(etag, `"v%d-%d"`, &version, &r.known.Hunt); err != nil {
		r.t.Fatalf("the ETag %s: %v", etag, err)
	}
	teams := make([]rest.NewTeam, w.Teams())
	for i := range teams {
		teams[i] = rest.NewTeam{ID: simtest.TeamID(i), Name: fmt.Sprint("Team ", i)}
	}
	cl.Timeout = startWithin / 2
	r.known.Tokens = map[fsm.TeamID]string{}
	err = cl.CreateTeams(ctx, simtest.HuntID, slices.Values(teams), func(l rest.TeamLine) error {
		if l.Error != nil {
			return client.ProblemError(l.Error)
		}
		r.known.Tokens[l.Team.ID] = l.Token
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
}

// judge waits until the cluster is whole, asks it for everything, and holds the
// histories against its promises.
func (r *rig) judge(p *plan, w simtest.Workload) *row {
	row := &row{
		Commit: commit(), Nemesis: p.name, Mutant: p.mutant, Race: racing(), Seed: p.seed, Time: p.lasts.String(),
		Date: time.Now().UTC().Format(time.RFC3339), Without: machine.without,
		Counts: map[string]int{}, Anomalies: map[string]int{},
	}
	say := func(checker, format string, args ...any) {
		row.Findings = append(row.Findings, checker+": "+fmt.Sprintf(format, args...))
		row.Anomalies[checker]++
	}
	begun, patience := time.Now(), auditWithin
	if err := r.poll(healWithin, r.whole); err != nil {
		patience = 10 * callTimeout // it is convicted already
		say("heals", "nothing is wrong any more for %v, and the cluster is not whole: %v", healWithin, err)
	}
	row.Healed = time.Since(begun).Round(100 * time.Millisecond).String()
	r.say("whole after %s", row.Healed)
	r.audit(p, w, patience)
	ops, err := r.histories()
	if err != nil {
		say("history", "%v", err)
	}
	r.finish(p, row, say)
	verdicts := simtest.Check(ops, r.dir)
	for _, v := range verdicts {
		for _, f := range v.Findings {
			say(v.Checker, "%s", f)
		}
	}
	row.Summary, row.Workloads = simtest.Summarize(ops), simtest.Tallies(ops)
	for _, f := range r.floors(p, w).Missing(row.Summary) {
		say("floors", "%s", f)
	}
	if r.t.Failed() {
		say("run", "what went wrong meanwhile is in the test's output")
	}
	if len(row.Findings) > 0 {
		r.draw(p, ops, verdicts)
	}
	return row
}

// audit asks every node that should run for everything.
func (r *rig) audit(p *plan, w simtest.Workload, within time.Duration) {
	ctx, cancel := context.WithTimeout(r.ctx, within)
	defer cancel()
	w.Timeout = auditTimeout
	c := &remote{known: r.known, http: r.http, asked: auditTimeout / 2, replicas: r.wanted(), old: r.mixed(p)}
	w.Audit(ctx, c, r.log, r.wanted())
	r.say("the audit is through")
}

// mixed reports whether some nodes run the older program.
func (r *rig) mixed(p *plan) bool { return r.has&p.needs&older != 0 }

// floors are what a run must have had.
func (r *rig) floors(p *plan, w simtest.Workload) simtest.Minimums {
	seconds := int(w.Duration().Seconds())
	f := simtest.Minimums{Acked: 10 * seconds, Since: 5 * seconds, Under: seconds, Faults: max(1, seconds/30), Replayed: seconds / 4}
	if p.dark {
		f.Acked, f.Since, f.Under = 2*seconds, seconds, 0
	}
	return f
}

// finish counts what was done, ends the nodes, and reads what they said.
func (r *rig) finish(p *plan, row *row, say func(checker, format string, args ...any)) {
	for _, what := range []string{"leader changes", dropped, delayed, "packets passed"} {
		row.Counts[what] = r.counted(what)
	}
	r.count.mu.Lock()
	for what, n := range r.count.m {
		row.Counts[what] = n
	}
	r.count.mu.Unlock()
	if r.counted(p.proof) == 0 {
		say("floors", "%s was to show in %q, and there is none: this run proves nothing", p.name, p.proof)
	}
	if (strings.HasSuffix(p.name, "-leader") || p.name == "kill-majority" || p.name == "kill-all") && r.meter.total() == 0 {
		say("floors", "%s, and no leadership changed: this run proves nothing", p.name)
	}
	if n := r.count.of("not left"); n > 0 && !p.mix {
		say("leave", "%d times the new node could not leave", n)
	}
	for _, d := range r.deaths() {
		row.Counts["ended by themselves"]++
		if !slices.ContainsFunc(p.excuses, func(how string) bool { return strings.HasSuffix(d, how) }) {
			say("alive", "%s", d)
		}
	}
	led := terms{}
	for i := range r.Nodes() {
		text, err := os.ReadFile(r.Log(i))
		if err != nil {
			say("logs", "%v", err)
		}
		for _, f := range led.add(r.Name(i), text) {
			say("leaders", "%s", f)
		}
		for _, sign := range []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: "} {
			if at := bytes.Index(text, []byte(sign)); at >= 0 {
				say("logs", "%s says %q:\n%s", r.Name(i), sign, text[at:min(len(text), at+logTail)])
			}
		}
	}
	if len(led) == 0 && p.needs&older == 0 { // an older program does not log terms
		say("floors", "no log tells who led: nothing is known of two leaders at once")
	}
}

// draw leaves a picture of a run that found something.
func (r *rig) draw(p *plan, ops []simtest.Op, verdicts []simtest.CheckResult) {
	path := filepath.Join(r.dir, "timeline.html")
	file, err := os.Create(path)
	if err == nil {
		err = simtest.WriteTimeline(file, fmt.Sprintf("%s, seed %d", p.name, p.seed), ops, verdicts)
		file.Close()
	}
	if err != nil {
		r.t.Error(err)
	}
}
