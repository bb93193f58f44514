//go:build full && linux

package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
	"cairn/store"
	"cairn/store/backup"
)

const (
	// unloadAfter is the nodes' --unload-after.
	unloadAfter = 500 * time.Millisecond
	// Of idleHuntCount hunts, the first busyHunts are played throughout a run. Each other hunt gets one guess, and then
	// stays unloaded until the audit. There are enough hunts that almost every partition has an unloaded hunt.
	idleHuntCount = 20
	busyHunts     = 3
	// backupPause is the time between two backups of the workload, unless a run would then exceed maxBackups.
	backupPause = 4 * time.Second
	maxBackups  = 75

	idleTeam fsm.TeamID = "solo"
)

// idleHunts is the workload of small hunts with pauses, which are unloaded and loaded during a run's faults, splits
// and upgrade. It erases nicknames and takes backups meanwhile. No guess may be lost, and no nickname may return.
type idleHunts struct {
	rig   *rig
	plan  *plan
	hunts []*idleHunt
	stops []func()

	mu       sync.Mutex // guards the hunts' fields too
	findings []string
}

type idleHunt struct {
	id     fsm.HuntID
	client int      // the number in the hunt's idempotency keys, which have the form that Archive.Keys finds
	keys   []string // of the acknowledged guesses
	erased int      // the number of those guesses that preceded the last acknowledged erasure
}

// startIdleHunts creates the hunts and starts to play them. It returns nil if all hunts are spread, because only small
// hunts are unloaded.
func (r *rig) startIdleHunts(p *plan) *idleHunts {
	if p.layout == jepsen.Spread {
		return nil
	}

	w := &idleHunts{rig: r, plan: p}
	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	rng := rand.New(rand.NewPCG(p.seed, 3))
	for i := range idleHuntCount {
		h := &idleHunt{id: fsm.HuntID(fmt.Sprint("idle-", i)), client: 9000 + i}
		if !w.create(ctx, rng, h) || !w.guess(ctx, rng, h) {
			r.t.Fatalf("cannot set up hunt %s: %v", h.id, w.findings)
		}
		w.hunts = append(w.hunts, h)
	}

	run := func(stream int, f func(context.Context, *rand.Rand)) {
		rng := rand.New(rand.NewPCG(p.seed, uint64(100+stream)))
		w.stops = append(w.stops, r.during(func(ctx context.Context) { f(ctx, rng) }))
	}
	for i, h := range w.hunts[:busyHunts] {
		run(i, func(ctx context.Context, rng *rand.Rand) { w.play(ctx, rng, h) })
	}
	run(busyHunts, w.backUp)
	if p.name == "short" { // the few faults of a short run need not include a split
		run(busyHunts+1, w.splitOnce)
	}
	r.t.Cleanup(w.stop)
	return w
}

func (w *idleHunts) stop() {
	for _, stop := range w.stops {
		stop()
	}
}

func (w *idleHunts) report(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.findings = append(w.findings, fmt.Sprintf(format, args...))
}

// retry repeats a request through random nodes, and reports whether it has succeeded before ctx ended. A definite
// rejection is a finding.
func (w *idleHunts) retry(ctx context.Context, rng *rand.Rand, what string, send func(*client.Client) error) bool {
	for {
		cl := w.rig.admin(1, rng.IntN(len(w.rig.nodes)))
		cl.Timeout = nodeTimeout
		err := send(cl)
		if err == nil {
			return true
		}

		outcome, _ := jepsen.OutcomeOf(err)
		if outcome != jepsen.Unknown && outcome != jepsen.NotApplied && ctx.Err() == nil {
			w.report("%s: %v", what, err)
			return false
		}
		if !delay.Sleep(ctx, 5*pollEvery) {
			return false
		}
	}
}

func (w *idleHunts) create(ctx context.Context, rng *rand.Rand, h *idleHunt) bool {
	const template = `{"id": %q, "attempts": {"cooldown": "none"}, "clues": [{"id": "a", "answers": ["x"]}]}`
	document := fmt.Appendf(nil, template, h.id)
	return w.retry(ctx, rng, "create "+string(h.id), func(cl *client.Client) error {
		_, err := client.Call(ctx, cl, rest.CreateHunt, nil, document)
		if err == nil {
			_, err = client.Call(ctx, cl, rest.CreateTeam, rest.HuntPath{Hunt: h.id},
				rest.NewTeam{ID: idleTeam, Name: "Solo"}, client.WithKey("create"))
		}
		return err
	})
}

func (w *idleHunts) guess(ctx context.Context, rng *rand.Rand, h *idleHunt) bool {
	key := fmt.Sprintf("c%d-%d", h.client, len(h.keys))
	ok := w.retry(ctx, rng, "guess in "+string(h.id), func(cl *client.Client) error {
		_, err := client.Call(ctx, cl, rest.SubmitGuess, rest.TeamPath{Hunt: h.id, Team: idleTeam},
			rest.NewSubmission{Clue: "a", Answer: key, Player: "Ada"}, client.WithKey(key))
		return err
	})
	if ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		h.keys = append(h.keys, key)
	}
	return ok
}

func (w *idleHunts) erase(ctx context.Context, rng *rand.Rand, h *idleHunt) bool {
	ok := w.retry(ctx, rng, "erase in "+string(h.id), func(cl *client.Client) error {
		erasure := rest.NewErasure{Nicknames: new(true)}
		result, err := client.Call(ctx, cl, rest.EraseHunt, rest.HuntPath{Hunt: h.id}, erasure)
		if err == nil && !result.Done {
			return fsm.Errorf(fsm.Unavailable, "the erasure is unfinished")
		}
		return err
	})
	if ok {
		h.erased = len(h.keys)
		w.rig.count.add("idle erasures", 1)
	}
	return ok
}

// play guesses in a hunt, and erases its nicknames at every fourth step. It pauses for about as long as it takes to
// unload the hunt, so that some requests race with the unloading.
func (w *idleHunts) play(ctx context.Context, rng *rand.Rand, h *idleHunt) {
	for step := 1; delay.Sleep(ctx, w.plan.slowed(between(rng, unloadAfter, 3*unloadAfter))); step++ {
		send := w.guess
		if step%4 == 0 {
			send = w.erase
		}
		if !send(ctx, rng, h) {
			return
		}
	}
}

// backUp takes backups until ctx ends. Each backup must have the guesses that were acknowledged before it began.
func (w *idleHunts) backUp(ctx context.Context, rng *rand.Rand) {
	for delay.Sleep(ctx, max(w.plan.slowed(backupPause), w.plan.duration/maxBackups)) {
		var want []string
		w.mu.Lock()
		for _, h := range w.hunts {
			want = append(want, h.keys...)
		}
		w.mu.Unlock()

		var content bytes.Buffer
		attempt, cancel := context.WithTimeout(ctx, backupWithin/2)
		_, err := w.rig.admin(1, rng.IntN(len(w.rig.nodes))).CreateBackup(attempt, rest.NewBackup{}, &content)
		cancel()
		if err != nil {
			continue
		}

		// Once an upgrade to the next release is finalized, this tree cannot decode the cluster's states.
		_, err = backup.NewReader(bytes.NewReader(content.Bytes()), uint32(feature.Latest))
		if errors.Is(err, store.ErrIncompatible) && w.plan.name == "upgrade" && builds.newerLevel > feature.Latest {
			return
		}

		archive, err := clustertest.ReadArchive(content.Bytes())
		if err != nil {
			w.report("a backup cannot be read: %v", err)
			return
		}
		have := archive.Keys()
		lacks := slices.DeleteFunc(want, func(key string) bool { return slices.Contains(have, key) })
		if len(lacks) > 0 {
			w.report("a backup lacks the guesses %v", lacks)
			return
		}
		if len(archive.States) > 0 {
			w.rig.count.add("backups of unloaded hunts", 1)
		}
	}
}

// splitOnce splits a random partition as soon as the hunts are unloaded.
func (w *idleHunts) splitOnce(ctx context.Context, rng *rand.Rand) {
	var before []rest.RoutePartition
	for delay.Sleep(ctx, 3*unloadAfter) {
		table := w.rig.table(rng)
		if before == nil {
			before = table
		}
		if len(table) > len(before) {
			w.rig.count.add("idle splits", 1)
			return
		}
		if len(table) > 0 {
			p := table[rng.IntN(len(table))]
			at := rest.NewSplit{At: p.Slots[0] + (p.Slots[1]-p.Slots[0])/2 + 1}
			cl := w.rig.admin(1, rng.IntN(len(w.rig.nodes)))
			_, _ = client.Call(ctx, cl, rest.SplitPartition, rest.PartitionPath{Partition: p.ID}, at)
		}
	}
}

// finish waits until the workload has had an erasure, a load and a backup of an unloaded hunt. Only a run that hardly
// ever had a quorum has to wait for that. finish then stops the workload, and audits every hunt.
func (w *idleHunts) finish(p *plan, within time.Duration, report reportFunc) {
	if w == nil {
		return
	}

	r := w.rig
	needed := []string{"idle erasures", "backups of unloaded hunts", huntLoads}
	if p.name == "short" {
		needed = append(needed, "idle splits")
	}
	err := r.poll(within, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		i := slices.IndexFunc(needed, func(what string) bool { return r.counted(what) == 0 })
		if i >= 0 && len(w.findings) == 0 {
			return fmt.Errorf("the count of %q is zero", needed[i])
		}
		return nil
	})
	if err != nil {
		report("minimums", "%v", err)
	}
	w.stop()

	ctx, cancel := context.WithTimeout(r.ctx, within)
	defer cancel()
	rng := rand.New(rand.NewPCG(p.seed, 4))
	for _, h := range w.hunts {
		if err := w.audit(ctx, rng, h); errors.Is(err, context.DeadlineExceeded) {
			report(jepsen.Unverified, "hunt %s cannot be read", h.id)
		} else if err != nil {
			w.report("hunt %s: %v", h.id, err)
		}
	}
	for _, finding := range w.findings {
		report("idle", "%s", finding)
	}
}

// audit compares a hunt with what was acknowledged. One more guess may have been applied when the workload ended.
func (w *idleHunts) audit(ctx context.Context, rng *rand.Rand, h *idleHunt) error {
	var list []rest.Submission
	read := w.retry(ctx, rng, "read "+string(h.id), func(cl *client.Client) error {
		list = nil
		for params := (rest.TeamPage{Hunt: h.id, Team: idleTeam}); ; {
			page, err := client.Call(ctx, cl, rest.ListTeamSubmissions, params, nil)
			if err != nil {
				return err
			}
			list = append(list, page.Submissions...)
			if params.PageToken = page.NextPageToken; params.PageToken == "" {
				return nil
			}
		}
	})
	if !read {
		return ctx.Err() // or retry has reported a rejection
	}

	slices.Reverse(list)
	if len(list) < len(h.keys) || len(list) > len(h.keys)+1 {
		return fmt.Errorf("it has %d guesses, and %d were acknowledged", len(list), len(h.keys))
	}
	for i, key := range h.keys {
		if list[i].Key != key || (i < h.erased && list[i].Player != "") {
			return fmt.Errorf("guess %s, of which the first %d were erased, is %+v", key, h.erased, list[i])
		}
	}
	return nil
}
