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
// Except for a guess with its result, a change only names a team and a position in its timeline. So dispatch
// first plans which entries the streams need, and then reads them, with one query for up to view.MaxTails teams of a
// hunt, however many streams they have.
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
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(c.Gaps) > 0 {
		return h.planResync(c)
	}
	return h.planChanges(c)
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

// planChanges returns the ranges of the timelines that streams need. Changes that need no read go to the mailboxes
// at once. It requires h.mu.
func (h *Hub) planChanges(c engine.Changes) map[*watchedHunt][]view.TailRange {
	type key struct {
		hunt *watchedHunt
		team fsm.TeamID
	}
	requests := map[*watchedHunt][]view.TailRange{}
	index := map[key]int{} // of a team's range in requests

	for _, change := range c.List {
		w := h.hunts[change.Hunt]
		if w == nil || change.OfHome() {
			continue
		}

		// A prize's ledger is stored like a team. Judges follow it too, because they hand prizes over.
		if rules.IsLedgerID(change.Team) {
			for s := range w.judges {
				s.mailbox.addProgress(Progress{})
			}
			continue
		}

		if change.Tags&game.TagInbox != 0 {
			for s := range w.judges {
				s.mailbox.addInbox(change.Team)
			}
			if change.Tags == game.TagInbox { // a judge has claimed an item, which adds no entry
				continue
			}
		}

		team := w.teams[change.Team]     // nil unless the team has a stream on this node
		if change.Tags == game.TagPage { // the state of an interactive clue, which adds no entry
			team.invalidateStates()
			continue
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
			if team != nil {
				requests[w] = append(requests[w], view.TailRange{Team: change.Team})
			}
			delete(index, key{w, change.Team})
			continue
		}

		// Most teams have no stream on this node, and most hunts no organizer.
		var guess *view.Submission
		withTeam := team != nil && team.stateStreams.Load() > 0
		if withTeam || len(w.organizers) > 0 {
			guess = guessOf(&change)
		}
		w.reportProgress(change.Team, guess)

		// A state stream can apply the result of a guess, unless it waits for a read that may include the guess.
		i, ok := index[key{w, change.Team}]
		if withTeam && !(ok && requests[w][i].WithTeam) && guess != nil {
			team.addGuess(guess)
			withTeam = false
		}

		forOrganizers := len(w.organizers) > 0 && change.Tags&game.TagSubmission != 0
		forEventStreams := team != nil && len(team.streams) > int(team.stateStreams.Load())
		if !withTeam && !forOrganizers && !forEventStreams {
			continue
		}

		// Changes are in commit order, so one range covers all of a team's.
		if !ok {
			i = len(requests[w])
			index[key{w, change.Team}] = i
			requests[w] = append(requests[w], view.TailRange{Team: change.Team, After: change.Seq - 1})
		}
		requests[w][i].Limit = int(change.Seq - requests[w][i].After)
		requests[w][i].WithTeam = withTeam
	}
	return requests
}

// guessOf returns the result of a change if that is a guess with a view.Effect, and otherwise nil.
func guessOf(change *partition.Change) *view.Submission {
	if change.Result == nil {
		return nil
	}
	guess, err := game.DecodeResult[view.Submission](change.Result)
	if err != nil || guess.Effect.Seq == 0 { // a later release may publish other results
		return nil
	}
	return guess
}

// reportProgress passes a team's change to the organizers' streams. guess may be nil. It requires Hub.mu.
func (w *watchedHunt) reportProgress(team fsm.TeamID, guess *view.Submission) {
	p := Progress{Team: team}
	if guess != nil {
		p.Clue = guess.Clue
		p.Attempts = guess.Attempts
	}
	for s := range w.organizers {
		s.mailbox.addProgress(p)
	}
}

// addGuess passes a guess to the team's state streams. It requires Hub.mu.
func (t *watchedTeam) addGuess(guess *view.Submission) {
	for s := range t.streams {
		if s.mailbox.wantsTeam {
			s.mailbox.addGuess(guess)
		}
	}
}

// invalidateStates makes the state streams of t, which may be nil, read the team again. It requires Hub.mu.
func (t *watchedTeam) invalidateStates() {
	if t == nil {
		return
	}
	for s := range t.streams {
		if s.mailbox.wantsTeam {
			s.mailbox.update(func(d *delivery) { d.verify = true })
		}
	}
}

// planResync handles gaps or an error, after which anything in their topics may
// have changed. It asks for the length of each watched timeline, so that only the
// streams that are behind read theirs. It requires h.mu.
func (h *Hub) planResync(c engine.Changes) map[*watchedHunt][]view.TailRange {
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
			requests[w] = append(requests[w], view.TailRange{Team: topic.Team})
		default: // the partition is unreachable from this node, and the client may resume on another
			for s := range team.streams {
				s.mailbox.fail(c.Err)
			}
		}
	}
	return requests
}

// deliver reads the tails and leaves them in the streams' mailboxes.
func (h *Hub) deliver(ctx context.Context, w *watchedHunt, requests []view.TailRange, c engine.Changes) error {
	now := h.meta.Now()
	tails, live, err := h.readTails(ctx, w, requests, now, c.Read)
	if fsm.KindOf(err) == fsm.NotFound && err != nil { // the hunt was deleted, which its streams learn from the catalog
		return nil
	} else if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	afterGap := len(c.Gaps) > 0 // then c.Read includes every acknowledged write
	for i := range tails {
		tail := &tails[i]
		id := requests[i].Team
		if team := w.teams[id]; team != nil {
			onlyGuesses := requests[i].Limit > 0 && !requests[i].WithTeam // which the state streams have got
			for s := range team.streams {
				if !onlyGuesses || !s.mailbox.wantsTeam {
					s.mailbox.addTail(tail, now, afterGap)
				}
			}
		}
		for s := range w.organizers {
			s.mailbox.addSubmissions(id, live[i].Entries)
		}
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
