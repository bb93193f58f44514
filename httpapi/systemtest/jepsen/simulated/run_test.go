package simulated

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/fsm"
	"cairn/httpapi/systemtest/jepsen"
)

// plan holds the parameters of a run.
type plan struct {
	seed     uint64
	cluster  simulation.Config
	workload jepsen.Workload
	// checkInterval is the interval at which the cluster's invariants are checked.
	checkInterval time.Duration

	// The faults are either random, of the given kinds, or those of a script.
	kinds      []string
	maxPause   time.Duration // between two faults of one kind
	quiet      bool          // the run is long, and has few faults
	repeatWith string        // the settings that repeat the run, besides CAIRN_SEED
	// script, if set, replaces the random faults, and the workload ends with it. Its preconditions, such as the
	// number of log entries, do not allow for other hunts. The run therefore has neither jepsen.Scripts nor phones.
	script func(*rig)
}

// defaultWorkload returns the workload of a run of 40 seconds.
func defaultWorkload(seed uint64, layout jepsen.Layout) jepsen.Workload {
	return jepsen.Workload{
		Seed:      seed,
		Clients:   6,
		PerTeam:   2,
		Rounds:    2,
		Round:     20 * time.Second,
		Pause:     500 * time.Millisecond,
		Timeout:   callTimeout,
		Editors:   2,
		Edits:     4 * time.Second,
		TablePoll: time.Second / 2,
		Layout:    layout,
	}
}

// run is one run of a plan.
type run struct {
	*rig
	plan    plan
	quiz    inspectedClient
	scripts *jepsen.Scripts // nil if the plan has a script
	phones  *jepsen.Phones  // likewise
	backups []takenBackup   // see backUpForRestore
	periods jepsen.Periods  // see slowClocks
}

// outcome holds the results of a run.
type outcome struct {
	ops     []jepsen.Op
	stats   simulation.Stats
	virtual time.Duration // the length of the run
}

// runPlan runs a plan in a bubble. It plays the workloads during the faults, which tests safety. It then heals the
// faults, which tests liveness, audits the cluster, and checks the history.
func runPlan(t *testing.T, p plan) (out outcome) {
	t.Helper()
	p.cluster.SpreadHunts = p.workload.Layout == jepsen.Spread
	synctest.Test(t, func(t *testing.T) {
		r := &run{rig: newRig(t, p.cluster, rand.New(rand.NewPCG(p.seed, 2))), plan: p}
		defer r.Close()
		r.check(r.client.OpenQuiz(t.Context(), r.admin(0), p.workload))
		r.quiz = inspectedClient{r.client, r.rig, !p.has("partition", "silence", "delay", "disk")}

		// The history is written as the run proceeds, so that it also exists if the run hangs.
		dir, err := os.MkdirTemp("", fmt.Sprintf("cairn-seed-%d-", p.seed))
		r.check(err)
		file, err := os.Create(filepath.Join(dir, "history.ndjson"))
		r.check(err)
		defer file.Close()
		r.log = jepsen.NewLog(time.Now(), file)

		r.playAndAudit()
		out = outcome{ops: r.history(), stats: r.Stats(), virtual: r.log.Now()}
		r.checkHistory(out.ops, dir)
	})
	return out
}

// has reports whether the plan has any of the given kinds of fault.
func (p *plan) has(kinds ...string) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return slices.Contains(p.kinds, kind) })
}

// faultTime is the time for which random faults are injected. The workload continues for a little longer.
func (p *plan) faultTime() time.Duration { return p.workload.Duration() * 9 / 10 }

func (r *run) playAndAudit() {
	w := r.plan.workload
	ctx, stop := context.WithCancel(r.t.Context())
	var monitor sync.WaitGroup
	defer monitor.Wait()
	defer stop()
	monitor.Go(func() { r.CheckInvariants(ctx, r.plan.checkInterval) })
	r.requireSmall("before", w.Layout != jepsen.Spread)

	// Play under faults.
	if r.plan.script == nil {
		r.startScripts(ctx)
		defer r.phones.Stop()
	}
	r.playUnderFaults(ctx)
	if r.scripts != nil {
		if err := r.scripts.Await(simulation.HealTime); err != nil {
			r.t.Error(err)
		}
	}
	r.AwaitKeys()

	// With five replicas, every acknowledged write must survive the loss of two nodes.
	if r.plan.cluster.Replicas == 5 && len(r.Running()) >= 5 {
		r.LoseTwo(rand.New(rand.NewPCG(r.plan.seed, 3)))
	}
	if len(r.Running()) > 0 { // otherwise Heal has failed the test
		r.audit(ctx)
	}
}

// startScripts starts the workloads that play beside the quiz, and the phones.
func (r *run) startScripts(ctx context.Context) {
	w := r.plan.workload
	opening, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	scripts, err := jepsen.OpenScripts(opening, w, r.client, r.log)
	r.check(err)
	r.scripts = scripts
	r.scripts.Start(ctx, r.plan.faultTime(), r.plan.faultTime())

	var teams []fsm.TeamID
	for n := range w.Teams() {
		teams = append(teams, jepsen.TeamID(n))
	}
	model := &jepsen.Phone{Client: r.client, Live: scripts.Live, Skewed: r.plan.has("clock", "slow-clock")}
	r.phones = jepsen.StartPhones(ctx, model, teams, w.Pause/2, 8*w.Pause)
}

// playUnderFaults returns when the workload has ended and the cluster is healthy again.
func (r *run) playUnderFaults(ctx context.Context) {
	w := r.plan.workload
	ctx, stop := context.WithCancel(ctx)
	var playing sync.WaitGroup
	defer playing.Wait()
	defer stop()
	playing.Go(func() { w.Run(ctx, r.quiz, r.log, w.Clients) })
	playing.Go(func() { w.RunAdmin(ctx, r.client, r.log) })
	playing.Go(func() { w.RunMedia(ctx, r.client, r.log) })

	if r.plan.script != nil {
		over := r.log.Fault(r.t.Name())
		r.plan.script(r.rig)
		over()
		r.Heal()
		return
	}

	r.injectFaults(ctx)
	r.Heal()
	playing.Wait()
}

// injectFaults runs one schedule for each of the plan's kinds of fault, and returns when all schedules have ended.
func (r *run) injectFaults(ctx context.Context) {
	ctx, stop := context.WithTimeout(ctx, r.plan.faultTime())
	defer stop()

	schedule := simulation.Schedule{
		MaxPause: r.plan.maxPause,
		Before:   r.scripts.Claims.Rush,
		After: func(description string, took time.Duration) {
			r.log.Add(jepsen.Op{Kind: jepsen.Fault, Text: description, Call: r.log.Now() - took, Return: r.log.Now()})
		},
	}
	if w := r.plan.workload; w.Layout == jepsen.Spreading {
		// A fault should meet the registration of the first late team, which spreads the hunt.
		schedule.Due = time.Now().Add(time.Duration(w.SpreadRound) * w.Round)
	}

	var faults sync.WaitGroup
	for i, kind := range r.plan.kinds {
		own := schedule
		own.Nemeses = r.nemeses()[kind]
		faults.Go(func() { r.InjectFaults(ctx, rand.New(rand.NewPCG(r.plan.seed, uint64(10+i))), own) })
	}
	faults.Go(func() { r.UnloadConstantly(ctx, rand.New(rand.NewPCG(r.plan.seed, 4))) })
	faults.Wait()
}

// nemeses returns the faults of the simulation by kind, and the kinds that record something for the checkers.
func (r *run) nemeses() map[string][]simulation.Nemesis {
	all := maps.Clone(simulation.Nemeses)
	all["backup"] = []simulation.Nemesis{{Name: "backup", Inject: r.backUpDuringCrash}}
	all["restore"] = []simulation.Nemesis{{Name: "restore", Inject: r.backUpForRestore}}
	all["clock"] = []simulation.Nemesis{{Name: "clock", Inject: r.skewClocks}}
	all["slow-clock"] = []simulation.Nemesis{{Name: "clocks behind", Inject: r.slowClocks}}
	return all
}

// audit reads the final state of the healed cluster into the history, and compares the phones with it.
func (r *run) audit(ctx context.Context) {
	w, nodes := r.plan.workload, r.Running()
	reading, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if r.scripts != nil {
		r.scripts.Audit(reading, nodes)
	}
	w.Audit(reading, r.quiz, r.log, nodes)
	played := r.history()
	w.AuditMedia(reading, r.client, r.log, nodes, played)

	// The remaining checks also need responses. If the audit got none, they would only report that again.
	if len(jepsen.Unanswered(r.history())) > 0 {
		return
	}

	r.checkPeriods()
	r.requireSmall("after", w.Layout == jepsen.Small)
	if r.phones != nil {
		// A phone may try several stopped nodes before it finds a running node.
		if err := r.phones.Check(ctx, nodes, time.Minute+16*w.Pause); err != nil {
			r.t.Errorf("phones: %v", err)
		}
		r.phones.Stop()
	}
	if r.scripts != nil {
		if err := r.scripts.CheckWarehouses(ctx, nodes, callTimeout); err != nil {
			r.t.Error(err)
		}
	}
	if r.plan.has("backup") {
		if err := r.recordBackup(nodes[0]); err != nil {
			r.t.Errorf("a backup after the last fault: %v", err)
		}
	}
	r.auditRestores(played)
}

// requireSmall checks the layout of the quiz in the catalog of each running node.
func (r *run) requireSmall(when string, want bool) {
	quiz := fsm.HuntRef{ID: jepsen.HuntID, Incarnation: r.client.Target.Hunt}
	for _, i := range r.Running() {
		if layout := r.NodeAt(i).Meta.State().Layout(quiz); layout.Small != want {
			r.t.Errorf("%s the run of a %s hunt, node %d has the layout %+v", when, r.plan.workload.Layout, i, layout)
		}
	}
}

// checkHistory runs the checkers. If the run has failed, it adds a timeline and the nodes' logs to dir. Otherwise it
// removes dir.
func (r *run) checkHistory(ops []jepsen.Op, dir string) {
	checks := jepsen.Check(ops, dir)
	for _, finding := range jepsen.Findings(checks) {
		r.t.Error(finding)
	}
	if missing := r.plan.minimums().Missing(jepsen.Summarize(ops)); len(missing) > 0 && !r.t.Failed() {
		r.t.Errorf("precondition failed: %v", missing)
	}
	if !r.t.Failed() {
		os.RemoveAll(dir)
		return
	}

	r.t.Logf("the history and the logs of CAIRN_SEED=%d are in %s", r.plan.seed, dir)
	r.check(r.SaveLogs(filepath.Join(dir, "nodes.log")))
	timeline, err := os.Create(filepath.Join(dir, "timeline.html"))
	r.check(err)
	defer timeline.Close()
	r.check(jepsen.WriteTimeline(timeline, fmt.Sprintf("%s, seed %d", r.plan.label(), r.plan.seed), ops, checks))
}

// minimums are low, because a majority may be down for most of a run. With crashes, power cuts and changes of
// membership combined, one run in a hundred acknowledged only 9 submissions.
func (p *plan) minimums() jepsen.Minimums {
	m := jepsen.Minimums{Acked: 2 * p.workload.Rounds, Faults: 1}
	if p.workload.Layout == jepsen.Spreading { // its rounds are half as long
		m.Acked /= 2
	}
	return m
}

// label names the plan's kinds of fault in the table of results.
func (p *plan) label() string {
	if len(p.kinds) > 2 {
		return "several at once"
	}
	return strings.Join(p.kinds, " + ")
}
