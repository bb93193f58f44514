package live

import (
	"context"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// dispatch passes one partition's changes to the streams that they concern.
//
// A change with a delta goes to the mailboxes at once. Any other change only names a team and a position in its
// timeline. A StateStream then reads its team. For the other streams, dispatch plans which entries they need, and
// leaves reading those to a task of their hunt; see feed.go.
func (h *Hub) dispatch(c engine.Changes) {
	for _, topic := range c.Gaps {
		h.withHunt(topic.Hunt, func(w *watchedHunt) { h.planGap(w, &c, topic) })
	}

	behind := false // a partition has a version of a hunt that the catalog lacks
	for i := range c.List {
		change := &c.List[i]
		h.withHunt(change.Hunt, func(w *watchedHunt) {
			if !change.OfHome() {
				h.planChange(w, &c, change)
			} else if change.Notices {
				h.plan(w, &c).notices = true
			}
			behind = behind || (change.Edited && change.Seq > uint32(w.version))
		})
	}
	if behind {
		h.engine.Go(context.Background(), "", h.catchUp)
	}
}

// withHunt calls f with h.mu held, if the hunt has a stream.
func (h *Hub) withHunt(ref fsm.HuntRef, f func(*watchedHunt)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if w := h.hunts[ref]; w != nil {
		f(w)
	}
}

// planChange passes a team's change to the mailboxes, or adds its entry to the plan if a Stream needs that to be read.
// It requires h.mu.
func (h *Hub) planChange(w *watchedHunt, c *engine.Changes, change *partition.Change) {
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

	team := w.teams[change.Team]     // nil unless the team has a stream on this node
	if change.Tags == game.TagPage { // the state of an interactive clue, which adds no entry
		team.invalidateStates()
		return
	}
	if change.Tags&game.TagProgress != 0 && team != nil {
		team.clues.invalidate()
	}

	// The team's journal was replaced, so any entry that was sent may now be wrong or gone.
	if change.Tags&game.TagRewritten != 0 {
		for s := range w.judges {
			s.mailbox.omit()
		}
		team.invalidateStates()
		if team.hasEventStreams() || w.isUnread(c.Partition, change.Team) {
			h.plan(w, c).tailOf(change.Team).Limit = 0
		}
		return
	}

	if team != nil {
		shared := newDelta(change.Delta)
		for _, m := range team.stateMailboxes() {
			m.addEntry(change.Seq, shared)
		}
	}
	if len(w.organizers) > 0 || team.hasEventStreams() {
		h.planEntry(w, c, change)
	}
}

// planEntry passes a new entry to the organizers' streams and to the team's event streams. It requires h.mu.
func (h *Hub) planEntry(w *watchedHunt, c *engine.Changes, change *partition.Change) {
	d, err := game.DecodeDelta(change.Delta)
	hasDelta := err == nil

	progress := Progress{Team: change.Team}
	if hasDelta && !d.Advanced && len(d.Clues) == 1 {
		progress.Clue = d.Clues[0].ID
		progress.Attempts = d.Clues[0].Attempts
	}
	for s := range w.organizers {
		s.mailbox.addProgress(progress)
	}
	if change.Tags&game.TagSubmission == 0 && !w.teams[change.Team].hasEventStreams() {
		return
	}

	// The scores in a delta lack the values of dynamic clues. And its entry must not overtake an earlier one of the
	// team that has yet to be read.
	hunt := h.huntCache.Cached(w.ref)
	hasScores := hasDelta && hunt != nil && hunt.Version == d.Version && !hunt.Summary.Dynamic
	if !hasScores || w.isUnread(c.Partition, change.Team) {
		h.plan(w, c).addEntry(change.Team, change.Seq)
		return
	}

	tail := &view.Tail{Epoch: d.Epoch, Len: d.Entry.Seq, Entries: []view.Entry{d.Entry}}
	w.deliverTail(change.Team, tail, tail, false)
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

// invalidateEvents makes each Stream of t, which may be nil, read its timeline. It requires Hub.mu.
func (t *watchedTeam) invalidateEvents() {
	if t == nil {
		return
	}
	for s := range t.events {
		s.mailbox.invalidate()
	}
}

// invalidateStates makes the state streams of t, which may be nil, read the team again.
func (t *watchedTeam) invalidateStates() {
	if t == nil {
		return
	}
	for _, m := range t.stateMailboxes() {
		m.invalidate()
	}
}

// planGap handles a gap or an error, after which anything in its topic may have changed. It asks for the length of a
// watched timeline, so that only the event streams that are behind read theirs. State streams always read. It requires
// h.mu.
func (h *Hub) planGap(w *watchedHunt, c *engine.Changes, topic engine.Topic) {
	switch team := w.teams[topic.Team]; {
	case c.Err != nil && team != nil: // the partition is unreachable from this node; the client may resume on another
		for s := range team.events {
			s.mailbox.fail(c.Err)
		}
		for _, m := range team.stateMailboxes() {
			m.fail(c.Err)
		}
	case c.Err != nil: // another gap follows

	case topic.Home:
		h.plan(w, c).notices = true
	case topic.Team == "": // the topic of all teams, whose events cannot be read again
		for s := range w.judges {
			s.mailbox.omit()
		}
	case team != nil:
		team.clues.invalidate()
		if team.invalidateStates(); team.hasEventStreams() {
			plan := h.plan(w, c)
			plan.afterGap = true
			if plan.tailOf(topic.Team).Limit > 0 { // a tail with entries does not show what follows them
				team.invalidateEvents()
			}
		}
	}
}
