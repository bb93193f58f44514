package live

import (
	"context"
	"errors"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// A partition reports the changes of all of its hunts to one goroutine, which must not wait while one hunt is compiled
// or its tenant has no turn. So what has to be read is read by a task for each hunt and partition. The task makes one
// query for up to view.MaxTails teams, however many streams they have. Later changes form its next plan.

// feedReads is the work of one such task. Hub.mu guards it.
type feedReads struct{ current, next readPlan }

// readPlan is what must be read of one hunt from one partition. It has at most one range for each team.
type readPlan struct {
	reader   func(context.Context, fsm.HuntRef) engine.ReadFunc // of the last report; nil if the plan is empty
	tails    []view.TailRange
	index    map[fsm.TeamID]int // in tails
	entries  int                // in all tails
	notices  bool
	afterGap bool // the reader includes every write that was acknowledged before a gap
}

// plan returns the next plan for the partition of a report, and starts its task if necessary. It requires h.mu.
func (h *Hub) plan(w *watchedHunt, c *engine.Changes) *readPlan {
	reads := w.reads[c.Partition]
	if reads == nil {
		reads = new(feedReads)
		w.reads[c.Partition] = reads
		id := c.Partition
		w.start(func(ctx context.Context) { h.readFeed(ctx, w, id) })
	}
	reads.next.reader = c.Reader
	return &reads.next
}

// isUnread reports whether a tail of a team has yet to reach the mailboxes. It requires Hub.mu.
func (w *watchedHunt) isUnread(id fsm.PartitionID, team fsm.TeamID) bool {
	reads := w.reads[id]
	if reads == nil {
		return false
	}
	_, isCurrent := reads.current.index[team]
	_, isNext := reads.next.index[team]
	return isCurrent || isNext
}

// tailOf returns the range of a team. It is empty at first, and its tail then makes the team's streams check their
// timelines.
func (p *readPlan) tailOf(team fsm.TeamID) *view.TailRange {
	if _, planned := p.index[team]; !planned {
		if p.index == nil {
			p.index = map[fsm.TeamID]int{}
		}
		p.index[team] = len(p.tails)
		p.tails = append(p.tails, view.TailRange{Team: team})
	}
	return &p.tails[p.index[team]]
}

// addEntry includes an entry of a team. Changes are in commit order, so one range covers all of a team's, unless its
// timeline has been cut.
func (p *readPlan) addEntry(team fsm.TeamID, seq uint32) {
	tail := p.tailOf(team)
	if tail.Limit == 0 || seq <= tail.After {
		tail.After = seq - 1
	}
	tail.Limit = int(seq - tail.After)
	p.entries++
}

// readFeed reads the plans of a hunt for a partition, until none is left.
func (h *Hub) readFeed(ctx context.Context, w *watchedHunt, id fsm.PartitionID) {
	for plan := h.nextPlan(w, id); plan.reader != nil; plan = h.nextPlan(w, id) {
		err := engine.Contain(h.log, w.ref.ID, func() error { return h.deliver(ctx, w, plan) })
		if err != nil {
			h.abandon(w, plan, err)
		}
	}
}

// nextPlan makes the next plan the current one. If that is empty, the task must end.
func (h *Hub) nextPlan(w *watchedHunt, id fsm.PartitionID) readPlan {
	h.mu.Lock()
	defer h.mu.Unlock()
	reads := w.reads[id]
	reads.current, reads.next = reads.next, readPlan{}
	if reads.current.reader == nil {
		delete(w.reads, id)
	}
	return reads.current
}

var errBacklog = errors.New("more entries have arrived than a stream can hold")

// deliver reads what a plan asks for, and leaves it in the streams' mailboxes.
func (h *Hub) deliver(ctx context.Context, w *watchedHunt, plan readPlan) error {
	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()
	read := plan.reader(ctx, w.ref)

	if plan.notices {
		h.extendNotices(w, read)
	}
	if plan.entries > maxStaffBacklog {
		return errBacklog
	}

	for ranges := range slices.Chunk(plan.tails, view.MaxTails) {
		public, live, err := h.readTails(ctx, w, ranges, h.meta.Now(), read)
		if err != nil {
			return call.IgnoreNotFound(err) // the hunt was deleted, which its streams learn from the catalog
		}

		h.mu.Lock()
		for i := range public {
			w.deliverTail(ranges[i].Team, &public[i], &live[i], plan.afterGap)
		}
		h.mu.Unlock()
	}
	return nil
}

// abandon has the streams do without the tails of a plan: a team's streams read the timeline themselves, and the others
// get a reset. A failure that lasts, such as a quarantine, ends all streams of the hunt instead.
func (h *Hub) abandon(w *watchedHunt, plan readPlan, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	failure, known := errors.AsType[*fsm.Error](err)
	if known && (failure.Kind == fsm.Internal || failure.After >= partition.ErrQuarantined.After) {
		for s := range w.all {
			s.mailbox.fail(err)
		}
		return
	}

	for s := range w.organizers {
		s.mailbox.omit()
	}
	for _, tail := range plan.tails {
		w.teams[tail.Team].invalidateEvents()
	}
}

// readTails returns the tails at the values that teams see, and at those that organizers see.
func (h *Hub) readTails(
	ctx context.Context, w *watchedHunt, requests []view.TailRange, now fsm.Time, read engine.ReadFunc,
) (public, live []view.Tail, err error) {
	hunt, err := h.huntCache.Load(ctx, w.ref)
	if err != nil {
		return nil, nil, err
	}

	// In a dynamic hunt, the points of an entry depend on the solves of all teams up to a cutoff.
	readAt := func(cutoff fsm.Time) ([]view.Tail, error) {
		scope := view.Scope{Hunt: w.ref}
		if hunt.Summary.Dynamic {
			v, err := h.values.Shared(ctx, hunt, cutoff, engine.Default)
			if err != nil {
				return nil, err
			}
			scope = v.Scope(w.ref)
		}
		scope.Now = now

		tails, _, err := call.Read(read, scope, view.ListTails{Ranges: requests})
		if err == nil && len(tails) != len(requests) {
			err = wire.ErrMalformed
		}
		return tails, err
	}

	// A second read is needed only if a freeze hides some of those solves from teams.
	cutoff := hunt.FreezeInterval().At(now).Cutoff
	if public, err = readAt(cutoff); err != nil || cutoff == 0 || !hunt.Summary.Dynamic {
		return public, public, err
	}
	live, err = readAt(0)
	return public, live, err
}
