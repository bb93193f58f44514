package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/placement"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// This file has a leader's periodic work for idle hunts. Unloading moves an idle hunt's state from memory to a state
// file, and leaves a stub that names the file. A hunt is due, and is loaded again, when it has periodic work such as an
// erasure. unloading.md describes the protocol.

const (
	// The time between two rounds is half of the idle time, within these bounds.
	minUnloadInterval = 100 * time.Millisecond
	maxUnloadInterval = 2 * time.Second
	// idleWithoutMemory is the longest idle time on a node that lacks memory. A crawler of public leaderboards could
	// otherwise fill the node with old hunts.
	idleWithoutMemory = time.Minute
	// huntsPerRound limits three numbers of hunts, per partition and round: the hunts that are unloaded, the hunts that
	// are loaded because they are due, and the hunts that are loaded for a missed edit.
	huntsPerRound = 256
	// maxDueLoads limits a partition's dueLoads. A hunt counts for at most dueLoadTimeout, so that work which never
	// ends cannot keep other hunts from being erased.
	maxDueLoads    = 8
	dueLoadTimeout = 90 * time.Minute
	// stubsPerRound is the number of stubs that a partition compares with the catalog in one round.
	stubsPerRound = 256
	// unloadTimeout bounds the loads of a partition in one round, and likewise its unloads. It must be far below the
	// time for which a file without a reference is kept.
	unloadTimeout = 5 * time.Second
)

// idleTracker is a leader's record of when its loaded hunts were last used. The zero value is ready.
type idleTracker struct {
	mu    sync.Mutex
	hunts map[fsm.Incarnation]idleHunt
}

type idleHunt struct {
	since   time.Time
	logTime fsm.Time // every command for a team moves it, so commands need not call touch
}

// touch records a use of a hunt, such as a query. Without its entry, the hunt's idle time starts again at the next
// update.
func (t *idleTracker) touch(hunt fsm.Incarnation) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.hunts, hunt)
}

// setIdle makes a hunt count as idle until its next use.
func (t *idleTracker) setIdle(hunt fsm.Incarnation, logTime fsm.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.hunts == nil {
		t.hunts = map[fsm.Incarnation]idleHunt{}
	}
	t.hunts[hunt] = idleHunt{logTime: logTime}
}

func (t *idleTracker) reset() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hunts = nil
}

// update returns the small hunts of m that have been unused for at least after. A small hunt has all its teams in one
// slot, and no other hunt is ever unloaded. update visits every loaded hunt, and starts the idle time again for a hunt
// that was touched, or whose log time has moved, since the last call.
func (t *idleTracker) update(m *partition.Machine, after time.Duration) (idle []fsm.HuntRef) {
	t.mu.Lock()
	defer t.mu.Unlock()

	now := time.Now()
	next := make(map[fsm.Incarnation]idleHunt, len(t.hunts))
	for ref, layout := range m.Layouts() {
		if !layout.Small {
			continue
		}
		h, known := t.hunts[ref.Incarnation]
		if logTime := m.HuntTime(ref.ID); !known || h.logTime != logTime {
			h = idleHunt{since: now, logTime: logTime}
		}
		next[ref.Incarnation] = h
		if now.Sub(h.since) >= after {
			idle = append(idle, ref)
		}
	}
	t.hunts = next
	return idle
}

// UnloadIdle runs until ctx ends. In the partitions that this node leads, it unloads the hunts that have been unused
// for the time after, and loads the unloaded hunts that have work to do. If after is 0, it unloads nothing, but still
// loads the hunts that other leaders have unloaded when they have work to do.
func (s *Set) UnloadIdle(ctx context.Context, after time.Duration) {
	interval := maxUnloadInterval
	if after > 0 {
		interval = min(max(after/2, minUnloadInterval), maxUnloadInterval)
	}

	for s.conf.Clock.AwaitTick(ctx, interval) {
		unloads := after > 0
		idleTime := after
		if s.hooks.LacksMemory() {
			idleTime = min(after, idleWithoutMemory)
		}

		for _, r := range s.All() {
			if !r.Leads() || s.Serving(r.id) == nil {
				r.idle.reset() // a follower does not see the leader's queries
				r.scan = editScan{}
				r.due = nil
				continue
			}

			// The context ends with the leadership, so that an Unload is proposed only in the term in which its file
			// was stored. By a later term, another leader may have changed the voters.
			_ = r.whileLeading(ctx, func(ctx context.Context) error {
				if unloads {
					r.unloadAndLoad(ctx, s.conf.Clock.Time(), idleTime)
				} else {
					r.loadDue(ctx, s.conf.Clock.Time(), huntsPerRound)
					r.loadForMaintenance(ctx, r.missedEdits(s.conf.Clock.Time()), huntsPerRound, busyTenants{})
				}
				return nil
			})
		}
		s.countLoaded()
	}
}

// unloadAndLoad is one round of a leader that unloads hunts. It unloads the idle hunts, and then loads hunts that have
// missed an edit or are due.
//
// All stubs can need a load at once: they are due after a year's shutdown, and they have missed an edit after a restore
// or a recovery of the controller. The hunts must then enter memory no faster than they leave it. So missed edits wait
// until all idle hunts are unloaded, and at most maxDueLoads due hunts are in memory.
func (r *Replica) unloadAndLoad(ctx context.Context, now fsm.Time, after time.Duration) {
	finished := r.finishDueLoads(now)
	if r.unloadIdle(ctx, now, after) {
		// Each finished hunt has left memory, or stays for another reason, such as a subscriber.
		for _, hunt := range finished {
			delete(r.due, hunt)
		}
		r.loadForMaintenance(ctx, r.missedEdits(now), huntsPerRound, busyTenants{})
	}

	if r.due == nil {
		r.due = dueLoads{}
	}
	for _, hunt := range r.loadDue(ctx, now, maxDueLoads-len(r.due)) {
		r.due[hunt] = &dueLoad{began: time.Now()}
	}
}

// dueLoads are the hunts that a leader has loaded because their work was due, and that are still in memory. The work
// need not follow at once: an erasure waits for up to an hour, until the application trusts the clock.
type dueLoads map[fsm.HuntRef]*dueLoad

type dueLoad struct {
	began    time.Time
	finished bool // the work is done
}

// finishDueLoads returns the hunts of r.due whose work was done since the last call, and makes them idle. The commands
// of that work would otherwise count as a use. It also forgets the hunts that are not in memory or have timed out.
func (r *Replica) finishDueLoads(now fsm.Time) (finished []fsm.HuntRef) {
	for hunt, load := range r.due {
		r.View(func(m *partition.Machine) {
			logTime := m.HuntTime(hunt.ID)
			switch {
			case logTime == 0 || time.Since(load.began) > dueLoadTimeout:
				delete(r.due, hunt)

			// For unfinished work, the hook may return its own reading of the clock, which is a little after now.
			case !load.finished && r.hooks.NextWork(m, hunt) > now+fsm.MaxLead:
				load.finished = true
				r.idle.setIdle(hunt.Incarnation, logTime)
				finished = append(finished, hunt)
			}
		})
	}
	return finished
}

// loadDue loads up to limit of the hunts whose periodic work is due, and returns the hunts that it has loaded.
func (r *Replica) loadDue(ctx context.Context, now fsm.Time, limit int) (loaded []fsm.HuntRef) {
	ctx, cancel := context.WithTimeout(ctx, unloadTimeout)
	defer cancel()

	// The hunts of a tenant without a free turn can fill the whole list, and would then keep a neighbor's data from
	// being erased. So whenever a tenant turns out to be busy, the list is made again without that tenant.
	busy := busyTenants{}
	for len(loaded) < limit {
		knownBusy := len(busy)
		loaded = append(loaded, r.loadForMaintenance(ctx, r.dueHunts(now, busy), limit-len(loaded), busy)...)
		if len(busy) == knownBusy {
			break
		}
	}
	return loaded
}

// dueHunts returns up to huntsPerRound of the unloaded hunts whose periodic work is due. It skips the hunts of busy
// tenants, and a hunt whose state file was recently found to be unreadable.
func (r *Replica) dueHunts(now fsm.Time, busy busyTenants) (due []fsm.HuntRef) {
	st := r.meta.State()
	r.View(func(m *partition.Machine) {
		for stub := range m.DueStubs(now) {
			if len(due) == huntsPerRound {
				break
			}
			if !busy[st.Tenant(stub.Hunt.ID)] && !r.loader.recentlyLost(stub.Hunt) {
				due = append(due, stub.Hunt)
			}
		}
	})
	return due
}

// editScan is a leader's progress in comparing its stubs with the catalog.
type editScan struct {
	after   fsm.HuntID // the last stub compared; empty between two passes
	version uint64     // of the catalog when the latest pass began, or 0 if that pass must be repeated
}

// missedEdits returns some of the unloaded hunts that have missed an edit, which may have brought their periodic work
// forward. A missed edit is rare, so each call compares only the next stubsPerRound stubs with the catalog. A new pass
// over the stubs begins only if the catalog has changed, or if the previous pass has found a missed edit.
func (r *Replica) missedEdits(now fsm.Time) (hunts []fsm.HuntRef) {
	if r.scan.after == "" {
		version := r.meta.State().CatalogVersion()
		if version == r.scan.version {
			return nil
		}
		r.scan.version = version
	}

	var page []*partition.Stub
	r.View(func(m *partition.Machine) {
		for stub := range m.Stubs(r.scan.after) {
			if page = append(page, stub); len(page) == stubsPerRound {
				break
			}
		}
	})

	r.scan.after = ""
	for i, stub := range page {
		if _, missed := r.missedEdit(stub); missed && stub.Due > now { // a due hunt gets the edit in its turn
			hunts = append(hunts, stub.Hunt)
			r.scan.version = 0 // the load may fail
		}
		if len(hunts) == huntsPerRound || i+1 == stubsPerRound {
			r.scan.after = stub.Hunt.ID
			break
		}
	}
	return hunts
}

// loadForMaintenance loads up to limit of the given hunts, which no request has asked for, and returns the hunts that
// it has loaded. They count as idle at once, and so stay in memory only if they have work to do. A later round retries
// what fails. A tenant that has no free turn is added to busy, and its hunts are skipped.
func (r *Replica) loadForMaintenance(
	ctx context.Context, hunts []fsm.HuntRef, limit int, busy busyTenants,
) (loaded []fsm.HuntRef) {
	if len(hunts) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, unloadTimeout)
	defer cancel()
	for _, hunt := range hunts {
		if ctx.Err() != nil || len(loaded) >= limit {
			break
		}
		if didLoad, _ := r.load(ctx, hunt, busy); didLoad { // it reports a lost file itself
			r.View(func(m *partition.Machine) { r.idle.setIdle(hunt.Incarnation, m.HuntTime(hunt.ID)) })
			loaded = append(loaded, hunt)
		}
	}
	return loaded
}

// unloadIdle unloads up to huntsPerRound of the hunts that have been unused for the time after. It skips a hunt that
// has a subscriber. It returns false if idle hunts are left for a later round: there were too many, a voter is
// unreachable, or an unload has failed.
func (r *Replica) unloadIdle(ctx context.Context, now fsm.Time, after time.Duration) (all bool) {
	var idle []fsm.HuntRef
	r.View(func(m *partition.Machine) { idle = r.idle.update(m, after) })
	if len(idle) == 0 {
		return true
	}

	// Every voter must store the file, so there is no point in trying while a voter is unreachable.
	v, err := Observe(r.group)
	if err != nil || slices.ContainsFunc(v.Members, func(m placement.Member) bool { return m.Voter && !m.Alive }) {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, unloadTimeout)
	defer cancel()
	subscribed := r.machine.feed.hunts()
	for _, hunt := range idle[:min(len(idle), huntsPerRound)] {
		// A hunt that stays loaded, for whatever reason, is considered again after another idle period.
		r.idle.touch(hunt.Incarnation)
		if subscribed[hunt.Incarnation] {
			continue
		}

		if err := r.unload(ctx, hunt, now, after); err != nil {
			if ctx.Err() == nil {
				r.log.Warn("cannot unload an idle hunt; will retry", "hunt", hunt.ID, "partition", r.id, "err", err)
			}
			return false
		}
	}
	return len(idle) <= huntsPerRound
}

// unload stores a hunt's state file on all voters, and then commits the command that removes the hunt from memory. It
// returns nil without unloading if the hunt cannot be unloaded, has work to do within the next idle period, or was used
// in the meantime.
func (r *Replica) unload(ctx context.Context, hunt fsm.HuntRef, now fsm.Time, after time.Duration) error {
	// The due time and the file come from one state, so the file's hash protects both against a later command.
	var (
		due     fsm.Time
		file    partition.Blob
		content []byte
	)
	r.View(func(m *partition.Machine) {
		due = r.hooks.NextWork(m, hunt)
		ahead := m.HuntTime(hunt.ID)-now > fsm.MaxLead // a log time that is ahead is repaired only in a loaded hunt
		if due > now+fsm.Time(after.Microseconds()) && !ahead {
			file, content = m.StateFile(hunt)
		}
	})
	if content == nil {
		return nil
	}

	// The state in memory is discarded only for a file that is known to load.
	if _, _, err := r.machine.conf.ReadStateFile(hunt, content); errors.Is(err, partition.ErrQuarantined) {
		return nil // the panic has been logged, and must not keep other hunts from being unloaded
	} else if err != nil {
		return err
	}
	return r.files.StoreState(ctx, r, hunt, file, content, func() error {
		_, err := r.Propose(ctx, partition.Unload(hunt, file, due)) // a rejection means that the hunt was used
		return err
	})
}
