package live

import (
	"context"
	"errors"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// maxTailReads bounds the concurrent queries for one batch of changes.
const maxTailReads = 16

// dispatch passes one partition's changes to the streams that they concern.
//
// A change with a delta goes to the mailboxes at once. Any other change only names a team and a position in its
// timeline. A StateStream then reads its team. For the other streams, dispatch plans which entries they need, and then
// reads those, with one query for up to view.MaxTails teams of a hunt, however many streams they have.
func (h *Hub) dispatch(ctx context.Context, c engine.Changes) error {
	var reads engine.Group
	reads.SetLimit(maxTailReads)
	for w, list := range h.plan(c) {
		for len(list) > 0 {
			part := list[:min(len(list), view.MaxTails)]
			list = list[len(part):]
			reads.Go(ctx, func() error { return h.deliverOrEnd(ctx, w, part, c) })
		}
	}

	changed, behind := h.planHomes(c)
	if behind {
		h.engine.Go(ctx, "", h.catchUp)
	}
	for w := range changed {
		reads.Go(ctx, func() error {
			h.extendNotices(w, c.Read)
			return nil
		})
	}
	return reads.Wait(ctx)
}

func (h *Hub) plan(c engine.Changes) map[*watchedHunt][]view.TailRange {
	if len(c.Gaps) > 0 {
		return h.planResync(c)
	}

	p := &readPlan{ranges: map[*watchedHunt][]view.TailRange{}, index: map[huntTeam]int{}}
	for i := range c.List {
		if change := &c.List[i]; !change.OfHome() {
			h.planChange(p, change)
		}
	}
	return p.ranges
}

// readPlan collects the ranges of timelines that one batch of changes needs.
type readPlan struct {
	ranges map[*watchedHunt][]view.TailRange
	index  map[huntTeam]int // of a team's last range, while further entries extend it
}

type huntTeam struct {
	hunt *watchedHunt
	team fsm.TeamID
}

// add includes the entry of a change. Changes are in commit order, so one range covers all of a team's.
func (p *readPlan) add(key huntTeam, seq uint32) {
	i, planned := p.index[key]
	if !planned {
		i = len(p.ranges[key.hunt])
		p.index[key] = i
		p.ranges[key.hunt] = append(p.ranges[key.hunt], view.TailRange{Team: key.team, After: seq - 1})
	}
	entries := &p.ranges[key.hunt][i]
	entries.Limit = int(seq - entries.After)
}

// deliverOrEnd is deliver, except that a lasting failure of one hunt ends the streams of that hunt. As an error of
// dispatch, it would interrupt the streams of all hunts in the partition, and again at each new subscription.
func (h *Hub) deliverOrEnd(ctx context.Context, w *watchedHunt, requests []view.TailRange, c engine.Changes) error {
	err := engine.Contain(h.log, w.ref.ID, func() error { return h.deliver(ctx, w, requests, c) })
	failure, known := errors.AsType[*fsm.Error](err)
	lasts := known && (failure.Kind == fsm.Internal || failure.After >= partition.ErrQuarantined.After)
	if !lasts {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	for s := range w.all {
		s.mailbox.fail(err)
	}
	return nil
}

// planChange passes a team's change to the mailboxes, or adds its entry to the plan if a Stream needs that to be read.
func (h *Hub) planChange(plan *readPlan, change *partition.Change) {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.hunts[change.Hunt]
	if w == nil {
		return
	}

	// A prize's ledger is stored like a team. Judges follow it too, because they hand prizes over.
	if rules.IsLedgerID(change.Team) {
		for s := range w.judges {
			s.mailbox.addProgress(Progress{})
		}
		return
	}

	if change.Tags&game.TagInbox != 0 {
		for s := range w.judges {
			s.mailbox.addInbox(change.Team)
		}
		if change.Tags == game.TagInbox { // a judge has claimed an item, which adds no entry
			return
		}
	}

	key := huntTeam{w, change.Team}
	team := w.teams[change.Team]     // nil unless the team has a stream on this node
	if change.Tags == game.TagPage { // the state of an interactive clue, which adds no entry
		team.invalidateStates()
		return
	}
	if change.Tags&game.TagProgress != 0 && team != nil {
		team.clues.invalidate()
	}

	// The team's journal was replaced, so any entry that was sent may now be wrong or gone. A tail without
	// entries makes the team's streams check their timelines. Later changes of the team start a new range.
	if change.Tags&game.TagRewritten != 0 {
		for s := range w.judges {
			s.mailbox.omit()
		}
		if team.invalidateStates(); team.hasEventStreams() {
			plan.ranges[w] = append(plan.ranges[w], view.TailRange{Team: change.Team})
		}
		delete(plan.index, key)
		return
	}

	if team != nil {
		shared := newDelta(change.Delta)
		for _, m := range team.stateMailboxes() {
			m.addEntry(change.Seq, shared)
		}
	}
	if len(w.organizers) > 0 || team.hasEventStreams() {
		h.planEntry(plan, key, change)
	}
}

// planEntry passes a new entry to the organizers' streams and to the team's event streams. It requires h.mu.
func (h *Hub) planEntry(plan *readPlan, key huntTeam, change *partition.Change) {
	w, team := key.hunt, key.hunt.teams[key.team]
	d, err := game.DecodeDelta(change.Delta)
	hasDelta := err == nil

	progress := Progress{Team: key.team}
	if hasDelta && !d.Advanced && len(d.Clues) == 1 {
		progress.Clue = d.Clues[0].ID
		progress.Attempts = d.Clues[0].Attempts
	}
	for s := range w.organizers {
		s.mailbox.addProgress(progress)
	}
	if change.Tags&game.TagSubmission == 0 && !team.hasEventStreams() {
		return
	}

	// The scores in a delta lack the values of dynamic clues. And its entry must not overtake an earlier one of the
	// team that has yet to be read.
	hunt := h.huntCache.Cached(w.ref)
	hasScores := hasDelta && hunt != nil && hunt.Version == d.Version && !hunt.Summary.Dynamic
	if _, isWaiting := plan.index[key]; isWaiting || !hasScores {
		plan.add(key, change.Seq)
		return
	}

	tail := &view.Tail{Epoch: d.Epoch, Len: d.Entry.Seq, Entries: []view.Entry{d.Entry}}
	w.deliverTail(key.team, tail, tail, false)
}

// deliverTail leaves a team's tail in the mailboxes of event streams: public in those of the team, and live in those of
// organizers. It requires Hub.mu.
func (w *watchedHunt) deliverTail(id fsm.TeamID, public, live *view.Tail, exact bool) {
	if team := w.teams[id]; team != nil {
		for s := range team.events {
			s.mailbox.addTail(public, exact)
		}
	}
	for s := range w.organizers {
		s.mailbox.addSubmissions(id, live.Entries)
	}
}

// hasEventStreams reports whether t, which may be nil, has a Stream. It requires Hub.mu.
func (t *watchedTeam) hasEventStreams() bool { return t != nil && len(t.events) > 0 }

// invalidateStates makes the state streams of t, which may be nil, read the team again.
func (t *watchedTeam) invalidateStates() {
	if t == nil {
		return
	}
	for _, m := range t.stateMailboxes() {
		m.invalidate()
	}
}

// planResync handles gaps or an error, after which anything in their topics may
// have changed. It asks for the length of each watched timeline, so that only the
// event streams that are behind read theirs. State streams always read.
func (h *Hub) planResync(c engine.Changes) map[*watchedHunt][]view.TailRange {
	h.mu.Lock()
	defer h.mu.Unlock()

	requests := map[*watchedHunt][]view.TailRange{}
	for _, topic := range c.Gaps {
		w := h.hunts[topic.Hunt]
		if w == nil || topic.Home {
			continue
		}

		switch team := w.teams[topic.Team]; {
		case topic.Team == "" && c.Err == nil: // the topic of all teams, whose events cannot be read again
			for s := range w.judges {
				s.mailbox.omit()
			}
		case team == nil:
		case c.Err == nil:
			team.clues.invalidate()
			if team.invalidateStates(); team.hasEventStreams() {
				requests[w] = append(requests[w], view.TailRange{Team: topic.Team})
			}
		default: // the partition is unreachable from this node, and the client may resume on another
			for s := range team.events {
				s.mailbox.fail(c.Err)
			}
			for _, m := range team.stateMailboxes() {
				m.fail(c.Err)
			}
		}
	}
	return requests
}

// deliver reads the tails and leaves them in the streams' mailboxes.
func (h *Hub) deliver(ctx context.Context, w *watchedHunt, requests []view.TailRange, c engine.Changes) error {
	public, live, err := h.readTails(ctx, w, requests, h.meta.Now(), c.Read)
	if fsm.KindOf(err) == fsm.NotFound && err != nil { // the hunt was deleted, which its streams learn from the catalog
		return nil
	} else if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	afterGap := len(c.Gaps) > 0 // then c.Read includes every acknowledged write
	for i := range public {
		w.deliverTail(requests[i].Team, &public[i], &live[i], afterGap)
	}
	return nil
}

// readTails returns the tails at the values that teams see, and at those that organizers see.
func (h *Hub) readTails(
	ctx context.Context, w *watchedHunt, requests []view.TailRange, now fsm.Time, read engine.ReadFunc,
) (public, live []view.Tail, err error) {
	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()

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
