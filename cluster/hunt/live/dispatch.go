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

// dispatch passes a report of one partition to the streams that it concerns. The node's subscription calls it for each
// report, which has either changes or gaps. A gap means that changes of a topic may have been missed. A topic is one
// team, all teams of a hunt, or the hunt's home, which reports notices and edits.
//
// A change with a delta, which describes what a team's play has changed, goes to the mailboxes at once. Any other
// change only names a team and a position in its timeline. A StateStream then reads its team by itself. For the event
// streams, dispatch adds the entries that they need to a plan, which a task of their hunt reads; see feed.go.
func (h *Hub) dispatch(c engine.Changes) {
	for _, topic := range c.Gaps {
		h.withHunt(topic.Hunt, func(w *watchedHunt) { h.planGap(w, &c, topic) })
	}

	behind := false // the partition has a version of a hunt that this node's catalog still lacks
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

// withHunt calls f with h.mu held. It does nothing if the hunt has no stream on this node.
func (h *Hub) withHunt(ref fsm.HuntRef, f func(*watchedHunt)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if w := h.hunts[ref]; w != nil {
		f(w)
	}
}

// planChange passes a change of one team to the mailboxes of the streams that it concerns. If an event stream needs an
// entry that must be read first, planChange adds that entry to the plan instead. It requires h.mu.
func (h *Hub) planChange(w *watchedHunt, c *engine.Changes, change *partition.Change) {
	h.chargeStaff(w)
	judges := w.staff.following(w.judges)

	// A prize's ledger is stored like a team. Judges follow it too, because they hand prizes over.
	if rules.IsLedgerID(change.Team) {
		for s := range judges {
			s.mailbox.addProgress(Progress{})
		}
		return
	}

	if change.Tags&game.TagInbox != 0 {
		for s := range judges {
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

	// The team's journal was replaced, so any entry that was sent may now be wrong or gone. Staff get a reset, and
	// state streams read the team. Event streams get a tail without entries, which has the timeline's new length.
	if change.Tags&game.TagRewritten != 0 {
		for s := range judges {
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
	if len(w.staff.following(w.organizers)) > 0 || team.hasEventStreams() {
		h.planEntry(w, c, change)
	}
}

// planEntry passes a new timeline entry to the organizers' streams and to the team's event streams. It takes the entry
// from the change's delta if it can, and otherwise plans a read. Organizers get a Progress for every entry, and the
// entry itself only if it is a submission. planEntry requires h.mu.
func (h *Hub) planEntry(w *watchedHunt, c *engine.Changes, change *partition.Change) {
	d, err := game.DecodeDelta(change.Delta)
	hasDelta := err == nil

	progress := Progress{Team: change.Team}
	if hasDelta && !d.Advanced && len(d.Clues) == 1 {
		progress.Clue = d.Clues[0].ID
		progress.Attempts = d.Clues[0].Attempts
	}
	for s := range w.staff.following(w.organizers) {
		s.mailbox.addProgress(progress)
	}
	if change.Tags&game.TagSubmission == 0 && !w.teams[change.Team].hasEventStreams() {
		return
	}

	// The delta's entry cannot be used in two cases. In a dynamic hunt, where the values of clues depend on the solves
	// of all teams, its scores lack those values. And if an earlier entry of the team has yet to be read, the delta's
	// entry would overtake the earlier entry.
	hunt := h.huntCache.Cached(w.ref)
	hasScores := hasDelta && hunt != nil && hunt.Version == d.Version && !hunt.Summary.Dynamic
	if !hasScores || w.isUnread(c.Partition, change.Team) {
		h.plan(w, c).addEntry(change.Team, change.Seq)
		return
	}

	tail := &view.Tail{Epoch: d.Epoch, Len: d.Entry.Seq, Entries: []view.Entry{d.Entry}}
	w.deliverTail(change.Team, tail, tail, false)
}

// deliverTail leaves a range of a team's timeline in the mailboxes of event streams. The team's own streams get public,
// and organizers get the submissions in live. The two tails differ only during a freeze of a dynamic hunt; see
// readTails. exact means that the read included every acknowledged write. deliverTail requires Hub.mu.
func (w *watchedHunt) deliverTail(id fsm.TeamID, public, live *view.Tail, exact bool) {
	if team := w.teams[id]; team != nil {
		for s := range team.events {
			s.mailbox.addTail(public, exact)
		}
	}
	for s := range w.staff.following(w.organizers) {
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

// planGap handles a gap in a topic, after which anything in that topic may have changed. It requires h.mu.
//
// For a watched team, the state streams always read the team again. For the event streams, planGap plans a read of only
// the timeline's length, so that a stream reads entries only if it is behind. If the gap comes with an error, the
// team's streams end instead.
func (h *Hub) planGap(w *watchedHunt, c *engine.Changes, topic engine.Topic) {
	switch team := w.teams[topic.Team]; {
	case c.Err != nil && team != nil: // the partition is unreachable from this node; the client may resume on another
		for s := range team.events {
			s.mailbox.fail(c.Err)
		}
		for _, m := range team.stateMailboxes() {
			m.fail(c.Err)
		}
	case c.Err != nil: // the topic is not a watched team's, so it can wait for the gap that follows the error

	case topic.Home:
		h.plan(w, c).notices = true
	case topic.Team == "": // the topic of all teams, whose events cannot be read again
		w.staff.following(w.judges).omitStaffEvents(true)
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
