package live

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// valuesInterval is the least time between two reads of a team because of the solves of other teams. In a dynamic
	// hunt, each solve changes the values of clues, and so the state of every team.
	valuesInterval = 10 * time.Second
	// maxSleep bounds a stream's timer, which does not follow corrections of the cluster's time.
	maxSleep = 10 * time.Minute
	// A read without a result is repeated after a delay that doubles from minRetry to maxRetry.
	minRetry, maxRetry = 250 * time.Millisecond, 4 * time.Second
	// pausePerItem is how long a stream pauses after it has compared states or leaderboards, for each clue or row and
	// for each state stream of its team. For example, with 90 clues, 4 streams and fixedItems, each stream pauses for
	// 20 ms. Comparing an item takes at most a fifth of pausePerItem, so no number of streams lets a team occupy a
	// core.
	pausePerItem = 50 * time.Microsecond
	// fixedItems is the work of a comparison besides its clues or rows, as a number of items.
	fixedItems = 10
)

// StateSink receives the output of a StateStream. An error ends the stream.
type StateSink interface {
	// State reports the changes since the last call. The first call without More completes the client's copy.
	// The context is that of Poll or Advance.
	State(context.Context, *Changes) error
	// Board reports the changes of the leaderboard that is watched.
	Board(*BoardChanges) error
	// Outdated reports that the watched leaderboard has been unavailable since a time. A call of Board follows once the
	// leaderboard is available again.
	Outdated(since fsm.Time) error
}

// StateStream keeps a client's copy of a team's state current. It has no goroutine: the caller waits for Ready and
// calls Poll. Only Watch and Publish may be called concurrently with other methods.
//
// The copy has two parts. The timeline, which is the list of the team's events, normally only grows. So the stream
// remembers its length and a digest (a hash), and sends the entries that follow. Everything else (the team, its clues,
// the hunt, the notices) is shown anew after a read, and compared with the digests of what was last sent. The team's
// own play needs no read: its partition describes the change in a delta, and only the changed clues are shown; see
// update.go.
//
// Invariants:
//
//  1. Each state is a state that a default read could have returned: the team and its timeline come from one
//     query and the deltas that followed it, under the version of the hunt whose texts are shown. The exception
//     is that Publish may overtake the new state of an interactive page, which has no entry in the timeline.
//     Notices come from the hunt's home partition, and may lag.
//  2. No state is older than a state that the client got before, from any node. A state comes from a linearizable
//     read, or else it comes with entries that extend the timeline. A node whose catalog is behind the client's copy
//     catches up first. There are two exceptions: a restore from a backup, and the values of dynamic clues while one
//     of the hunt's partitions is unavailable.
//  3. Whatever may have changed the state causes a read, unless it has a delta.
type StateStream struct {
	subscriber
	board boardWatch

	subscribed bool // Poll has waited for the hub's subscription to the team

	// What the client has.
	sent  version
	state *state // nil until the first read has succeeded, even if the client came with a copy
	epoch uint32 // of the timeline; see view.Tail

	restored fsm.Time // the hunt's RestoredAt as sent; a loss of data changes it without a new version

	// The hunt's notices up to examined have been decoded. addressed has the notices among them that are for this team,
	// in the order of their ids.
	examined  fsm.NoticeCursor
	addressed []noticeRule

	// When to read.
	needsRead bool        // the client's copy may be out of date, and only a read of the partition can tell
	failures  int         // the number of consecutive reads without a result
	retryAt   time.Time   // no read begins before this, after a failure
	resumeAt  time.Time   // Poll does nothing before this; see pausePerItem
	postponed bool        // the last Poll was before resumeAt, so it has only set the timer
	readAt    time.Time   // when the last read that succeeded began
	timer     *time.Timer // signals Ready when one of these times has come; see schedule

	// In a dynamic hunt, new standings mean that clues may have new values; see valuesDue.
	lastStandings   *standings.Leaderboard
	standingsSeenAt time.Time // when the stream first saw lastStandings
	ownValuesAt     time.Time // from when the cached values are sure to include the team's last solve
}

// noticeRule is a notice that is addressed to the team. If clue is set, the notice is visible only while the team has
// that clue's task.
type noticeRule struct {
	shownNotice
	clue fsm.ClueID
}

// OpenState opens a stream of the state of the session's team. known is the Changes.Version of the copy that the client
// has, or empty if the client has no copy. Staff get what the team would get.
//
// The session needs permission.Play. A team's token is not checked here, but by the first read of Poll. The caller must
// close the stream.
func (h *Hub) OpenState(ctx context.Context, session *access.Session, known string) (*StateStream, error) {
	if err := session.RequireTeam(permission.Play); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil {
		return nil, err
	}

	// The client's copy may come from a node that has seen a later edit than this one. Sending this node's
	// state would then move the client backwards (invariant 2), so the catalog catches up first. If the copy is
	// still ahead after that, the cluster was restored from a backup, and the copy is replaced.
	s := &StateStream{sent: parseVersion(known, session.Ref().Incarnation), needsRead: true}
	if s.sent.huntVersion > session.Version() {
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
	}

	if session.IsStaff() {
		session = session.AsPlayer(session.Team(), "")
	}
	s.mailbox.ofState = true
	h.join(ctx, &s.subscriber, session)
	s.timer = time.AfterFunc(0, s.mailbox.wake) // causes the first Poll
	if err := s.updateReservations(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// updateReservations reserves the memory of the compiled hunts that the stream refers to, and releases any other
// reservation. The stream refers to the session's version of the hunt, and to the version of the client's copy. The two
// differ after an edit, until the edit has been sent.
func (s *StateStream) updateReservations() error {
	if s.state == nil {
		return s.reserveHunts(s.session.Hunt())
	}
	return s.reserveHunts(s.session.Hunt(), s.state.hunt)
}

// OnReady arranges for f to be called whenever Ready has received a value, so that the caller needs no goroutine that
// waits for Ready. f must not block, and the caller must still take the value from Ready. f is not called for a value
// that has arrived before OnReady.
func (s *StateStream) OnReady(f func()) { s.mailbox.onReady.Store(&f) }

// Close releases the stream.
func (s *StateStream) Close() {
	s.timer.Stop()
	s.hub.leave(&s.subscriber)
}

// Size estimates the bytes that the stream holds between two calls of Poll.
func (s *StateStream) Size() int {
	const perNotice = 96
	size := perNotice * len(s.addressed)
	if s.state != nil {
		size += s.state.size()
	}
	if s.board.sent != nil {
		size += perWatchedRow * s.board.watch.Size
	}
	return size
}

// Poll sends to sink whatever has changed since the last call: first the team's state, then the watched leaderboard.
// It may send nothing. If it must wait or repeat a read, it returns nil and signals Ready again later.
//
// Poll reserves the memory of the changes in the account of ctx, which the caller must release once they are sent. An
// error ends the stream. The errors are the same as for Stream.Poll, plus Overloaded and any error of the sink.
func (s *StateStream) Poll(ctx context.Context, sink StateSink) error {
	// A new subscription begins with a gap, which makes the team's streams read. If the first read came before that
	// gap, it would be repeated at once.
	if !s.subscribed {
		short, cancel := context.WithTimeout(ctx, subscribeWait)
		defer cancel()
		s.hub.sub.Await(short, engine.Topic{Hunt: s.hunt.ref, Team: s.session.Team()})
		s.awaitNotices(short)
		s.subscribed = true
	}

	// The stream is throttled after costly comparisons. Changes collect in the mailbox meanwhile, and are then sent
	// together. Only an error, such as the loss of the partition, does not wait.
	wait := time.Until(s.resumeAt)
	s.postponed = wait > 0
	if s.postponed {
		s.timer.Reset(wait)
		return s.mailbox.failure()
	}

	d := s.mailbox.take()
	if d.err != nil {
		return d.err
	}

	// The session moves to the hunt's latest version first, so that pollState notices an edit.
	if err := s.followHunt(ctx); err != nil {
		return err
	}
	if err := s.pollState(ctx, &d, sink); err != nil {
		return err
	}

	// The session or the client's copy may now refer to another version of the hunt.
	if err := s.updateReservations(); err != nil {
		return err
	}
	s.schedule()

	// The read of the team is also the check of its token. Until a read has succeeded, the caller must not see the
	// leaderboard.
	if s.state == nil {
		return nil
	}
	return s.pollBoard(sink)
}

// pollState sends the changes of the team's state, if there are any. It applies the deltas of d to the last state if
// the deltas are sure to be all that has changed. Otherwise it reads the team from its partition. If that read has no
// result, pollState returns nil, and sets s.retryAt for the next attempt.
func (s *StateStream) pollState(ctx context.Context, d *delivery, sink StateSink) error {
	// isOutdated comes first, because it must note new standings even if a read is due anyway.
	s.needsRead = s.isOutdated() || s.needsRead || d.verify

	if !s.needsRead {
		if err := s.sendDeltas(ctx, d.deltas, sink); err != nil {
			return err
		}
		if len(d.deltas) > 0 {
			s.throttle(len(d.deltas))
		}
		s.needsRead = s.needsRead || s.sent.length < d.length // an entry has no delta, or the mailbox was full
	}
	if !s.needsRead {
		if err := s.sendTimedChanges(ctx, sink); err != nil {
			return err
		}
	}
	if !s.needsRead || time.Now().Before(s.retryAt) {
		return nil
	}

	// After an unsafe recovery, the read may return a shorter timeline than the client has. Until its result is known,
	// the mailbox must therefore keep every change.
	s.mailbox.setPosition(position{})
	r, err := s.read(ctx)
	if call.Unconfirmed(err) && ctx.Err() == nil {
		// The partition is overloaded or has no leader. Ending the stream would add a reconnection to the load, so
		// the stream stays open, and schedule sets its timer for the retry.
		s.retryAt = time.Now().Add(delay.Exponential(minRetry, maxRetry, s.failures))
		s.failures++
		return nil
	} else if err != nil {
		return err
	}

	s.failures = 0
	s.readAt = r.began
	s.retryAt = time.Time{}
	return s.send(ctx, r, sink)
}

// hasNewNotices reports whether the hunt's notices have changed since the stream last examined them, or the stream is
// waiting for a read of them; see listNotices.
func (s *StateStream) hasNewNotices() bool {
	stored, _ := s.hunt.notices.List() // followHunt reports a deletion
	return stored.End() != s.examined || s.noticeRequest.Load() != 0
}

// isOutdated reports whether the state may have changed without an entry in the timeline: by an edit or a restore of
// the hunt, by the solves of other teams, or by the passage of time. It is also true before the first read. In a
// dynamic hunt, it records when the stream first sees new standings; see valuesDue.
func (s *StateStream) isOutdated() bool {
	if s.state == nil || s.state.hunt.Version != s.session.Version() || s.restored != s.session.RestoredAt() {
		return true
	}

	now := time.Now()
	if head := s.hunt.head.Load(); s.state.dynamic && head != nil && head.Leaderboard != s.lastStandings {
		s.lastStandings = head.Leaderboard
		s.standingsSeenAt = now
	}
	return !now.Before(s.valuesDue()) || s.state.nextChange <= s.hub.meta.Now()
}

// valuesDue returns when the team must be read again because other teams' solves may have changed the values of its
// clues. That is valuesInterval after the last read. If the values cannot have changed, it returns the time that is
// maxSleep from now.
func (s *StateStream) valuesDue() time.Time {
	// The read that showed the team's own solve took its values from a cache, which may predate that solve. The team
	// would then lack its bonus, so it is read again as soon as the cache has expired.
	if s.readAt.Before(s.ownValuesAt) {
		return s.ownValuesAt
	}

	// The last read took its values from a cache. The cache may have lacked the solves of the preceding cache.MaxAge,
	// or any number of solves if it was outdated because a partition was unavailable.
	outdated := s.state.dynamic && s.state.values.Outdated
	includesStandings := s.standingsSeenAt.Before(s.readAt.Add(-cache.MaxAge))
	if !outdated && includesStandings {
		return time.Now().Add(maxSleep)
	}
	return s.readAt.Add(valuesInterval)
}

// read returns the team and the next page of its timeline. If the client's entries no longer have the digest with
// which they were sent, as after a reset or an erasure, the page starts again at the first entry. The
// partition checks that only for the last page, so a client that is far behind may first get pages in vain.
func (s *StateStream) read(ctx context.Context) (r *teamRead, err error) {
	// The node that sent a resumed client's copy may have had newer values of clues than this node's cache. The cache
	// is refreshed, so that the client does not move backwards (invariant 2).
	resuming := s.state == nil && len(s.sent.parts) > 0
	if resuming && s.session.Hunt().Summary.Dynamic {
		short, cancel := context.WithTimeout(ctx, 2*cache.MaxAge)
		defer cancel()
		_, _ = s.hub.values.WithCounts(short, s.session, engine.Strong) // the team can play without other partitions
	}

	// If the caller belongs to another tenant, AsHost runs the read in a turn of the hunt's own tenant, because the
	// team's phones may wait for the same read.
	page := view.TailRange{After: s.sent.length, Limit: catchUpPage, Verify: true, Digest: s.sent.digest}
	err = admission.AsHost(ctx, s.hub.huntCache.Holder(s.hunt.ref.ID), func(ctx context.Context) (err error) {
		r, err = s.team.reads.get(ctx, s.hub, s.session, page)
		return err
	})
	return r, err
}

// entrySize is about the bytes of an entry of a timeline, as it was read and as it is sent.
const entrySize = 768

// bytesPerItem is how many bytes of text take as long to hash as an item takes to compare; see pausePerItem.
const bytesPerItem = 32 << 10

// send passes the differences between r and the client's copy to sink, and updates s.sent to match.
//
// The entries of r continue the client's timeline or replace it from the start, so they are sent as they are.
// Everything else is shown anew, and compared with what the client has. s.sent is updated before the sink has
// succeeded, which is safe because any error ends the stream.
func (s *StateStream) send(ctx context.Context, r *teamRead, sink StateSink) error {
	// The texts must come from the version of the hunt under which the team was read (invariant 1).
	s.session.SetHunt(r.hunt)
	if err := s.updateReservations(); err != nil {
		return err
	}

	before := s.sent
	c := newChanges(r.tail.Entries)
	s.sent.incarnation = r.hunt.Incarnation
	s.epoch = r.tail.Epoch
	s.sent.extend(r.tail.Entries, r.tail.Digest)
	s.mailbox.setPosition(position{s.epoch, s.sent.length})

	// A long timeline is read in pages. Until the last page, r's team is ahead of the entries that the client has, so
	// only entries are sent, and needsRead makes the next Poll read on. After the last page, no read is due.
	s.needsRead = s.sent.length < r.tail.Len
	if s.needsRead {
		c.More = true
		c.Version = s.sent.String()
		if err := admission.Reserve(ctx, entrySize*len(c.Timeline)); err != nil {
			return err
		}
		return sink.State(ctx, c)
	}

	// The timeline is complete, so show everything else.
	old := s.state // nil until the stream has sent a complete state, and so always for a new long poll
	if err := s.replaceState(ctx, c, r); err != nil {
		return err
	}

	// Many reads find nothing new, and send nothing. The stream's first read is reported even then, so that a client
	// which has reconnected learns that its copy is current.
	if old != nil && s.sent.equal(&before) {
		return nil
	}
	c.Version = s.sent.String()

	// The changes stay in memory until the client has read them, which a slow client can delay until it times out.
	size := s.state.size() + teams.ShownSize(s.state.hunt, r.tail.Team) + entrySize*len(c.Timeline)
	if err := admission.Reserve(ctx, size); err != nil {
		return err
	}
	return sink.State(ctx, c)
}

// replaceState shows the team of r as the client sees it, and makes the result the stream's state. It adds to c the
// parts that differ from the client's copy, and updates the digests in s.sent.
func (s *StateStream) replaceState(ctx context.Context, c *Changes, r *teamRead) error {
	// r may have been read for a teammate with another language, and then has that language in the titles of prizes.
	hunt, team := s.session.Hunt(), r.tail.Team
	if hunt != r.hunt {
		team = s.hub.teams.Complete(s.session, team)
	}
	shown, err := s.hub.teams.ShowClues(ctx, s.session, hunt, team, r.values)
	if err != nil {
		return err
	}
	overview := s.hub.views.Get(s.session)
	s.restored = overview.RestoredAt

	h := &hasher{seed: seedOf(s.hub.meta.Version(), overview)}
	if hunt.Pauses.Paused() {
		h.pausedNow = r.at
	}
	old := s.state
	s.state = newState(r, hunt, overview, shown, h)
	if s.state.dynamic && old != nil && old.team.Solves != s.state.team.Solves {
		s.ownValuesAt = time.Now().Add(cache.MaxAge)
	}
	had := s.sent.parts
	has := digestsOf(s.state, overview, shown, h)

	var known []shownNotice
	if old != nil {
		known = old.notices
	}
	if has[partNotices], err = s.diffNotices(ctx, c, known, h); err != nil {
		return err
	}
	s.throttle(len(shown.Clues) + h.bytes/bytesPerItem)

	if !slices.Equal(had, has) {
		s.state.diff(c, old, had, has, overview, shown)
	}
	s.sent.huntVersion = hunt.Version
	s.sent.parts = has
	return nil
}

// throttle postpones the next Poll after a comparison of that many clues or rows; see pausePerItem.
func (s *StateStream) throttle(items int) {
	wait := pausePerItem * time.Duration(fixedItems+items) * time.Duration(len(s.team.stateMailboxes()))
	s.resumeAt = time.Now().Add(max(0, time.Until(s.resumeAt)) + wait)
}

// findNotices returns the notices that the team may see, given the clues in the stream's state. It remembers which
// notices are addressed to the team, so each notice is decoded only once. It starts again if the stored notices have
// been replaced.
func (s *StateStream) findNotices(ctx context.Context, stored fsm.Notices) (visible []shownNotice, _ error) {
	if !stored.Continues(s.examined) {
		s.examined = fsm.NoticeCursor{}
		s.addressed = nil
	}
	for i := s.examined.Count; i < len(stored); i++ {
		n, err := notices.Decode(stored, i)
		if err != nil {
			return nil, err
		}
		if addressed, _ := notices.Audience(s.session, n); addressed {
			s.addressed = append(s.addressed, noticeRule{shownNotice{n.ID, n.At}, n.Clue})
		}
	}
	s.examined = stored.End()

	hasTask := func(id fsm.ClueID) bool {
		i := s.state.indexOf(id)
		return i >= 0 && s.state.clues[i].hasTask
	}
	for _, n := range s.addressed {
		if n.clue == "" || hasTask(n.clue) {
			visible = append(visible, n.shownNotice)
		}
	}
	return visible, nil
}

// resumedNotices returns the visible notices that a reconnected client has already received from another stream. The
// client usually has all visible notices up to the last notice in its version, and the version's digest can confirm
// that. If the digest differs, resumedNotices returns nil, so that all notices are sent again.
func (s *StateStream) resumedNotices(visible []shownNotice, h *hasher) []shownNotice {
	n, _ := slices.BinarySearchFunc(visible, s.sent.lastNotice+1, compareID)
	if s.sent.hasNotices(visible[:n], h) {
		return visible[:n]
	}
	return nil
}

func compareID(n shownNotice, id int) int { return n.id - id }

// diffNotices sets the visible notices of the stream's state, and returns their digest. If they differ from the
// client's notices, it adds all of their ids to c, and the content of each notice that the client lacks. known has the
// notices that this stream has sent, and is nil if the stream does not know what the client has.
func (s *StateStream) diffNotices(
	ctx context.Context, c *Changes, known []shownNotice, h *hasher,
) (digest uint32, _ error) {
	// This node is behind if the client has a notice that the node does not know yet. The client then keeps its notices
	// (invariant 2), and itself drops the notices of a clue that it loses. The stream cannot know what the client has
	// after that, so the client gets the digest 0, and later all notices again.
	stored, behind, err := s.listNotices(s.sent.lastNotice)
	if err != nil || behind {
		s.state.notices = nil
		return 0, err
	}

	visible, err := s.findNotices(ctx, stored)
	if err != nil {
		return 0, err
	}
	if known == nil {
		known = s.resumedNotices(visible, h)
	}
	s.state.notices = visible
	s.sent.lastNotice = s.state.lastNotice()
	if s.sent.hasNotices(visible, h) {
		return s.sent.parts[partNotices], nil
	}

	c.NoticeIDs = make([]int, len(visible)) // never nil, which would mean no change
	for i, n := range visible {
		c.NoticeIDs[i] = n.id
	}
	c.Notices = func(yield func(*notices.Notice) bool) {
		for _, shown := range visible {
			if i, found := slices.BinarySearchFunc(known, shown.id, compareID); found && known[i] == shown {
				continue
			}
			n, _ := notices.Decode(stored, shown.id-1) // findNotices has decoded it
			if !yield(notices.Redact(s.session, n)) {
				return
			}
		}
	}
	return uint32(h.sum(visible)), nil
}

// schedule sets the timer to signal Ready when the state may change although the hub has reported nothing.
func (s *StateStream) schedule() {
	if s.needsRead { // a read has failed, or the timeline has another page, for which retryAt has passed
		s.timer.Reset(time.Until(s.retryAt))
		return
	}

	wait := time.Until(s.valuesDue())
	if next := min(s.state.nextChange, s.state.cooldownEnd); next != fsm.Never {
		wait = min(wait, next.Std().Sub(s.hub.meta.Now().Std()))
	}
	s.timer.Reset(max(wait, minTimerWait-time.Since(s.readAt)))
}
