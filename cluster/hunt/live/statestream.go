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
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// valuesInterval is the least time between two reads of a team for the solves of other teams.
	valuesInterval = 10 * time.Second
	// maxSleep bounds a stream's timer, which does not follow corrections of the cluster's time.
	maxSleep = 10 * time.Minute
	// A read without a result is repeated after a delay that doubles from minRetry to maxRetry.
	minRetry, maxRetry = 250 * time.Millisecond, 4 * time.Second
	// pausePerItem is a stream's pause after it has compared states or leaderboards, for each clue or row and each
	// stream of its team. Comparing one takes at most a fifth of that, so no number of streams lets a team occupy
	// a core.
	pausePerItem = 50 * time.Microsecond
	// fixedItems is the rest of that work, as a number of items.
	fixedItems = 10
)

// StateSink receives the output of a StateStream. An error ends the stream.
type StateSink interface {
	// State reports the changes since the last call. The first call completes the client's copy.
	State(*Changes) error
	// Board reports the changes of the leaderboard that is watched.
	Board(*BoardChanges) error
	// Outdated reports that it has been unavailable since a time. Board follows once it is not.
	Outdated(since fsm.Time) error
}

// StateStream keeps a client's copy of a team's state current. It has no goroutine: the caller waits for
// Ready and calls Poll. Only Watch may be called concurrently.
//
// Invariants:
//
//  1. Each state is one that a default read could have returned: the team and its timeline come from one
//     query, under the version of the hunt whose texts are shown.
//  2. No state is older than one before it, on any node. It comes from a linearizable read, or else it was
//     pushed by the hub with entries that extend the timeline. A node whose catalog is behind the client's
//     copy catches up first.
//  3. Whatever may have changed the state causes a read, unless the hub has pushed its effect.
type StateStream struct {
	subscriber
	board boardWatch

	sent       version // of the client's copy
	state      *state  // likewise; nil until it has been read
	epoch      uint32  // of its timeline
	subscribed bool
	examined   int          // the hunt's notices before this index are in addressed, or for other teams
	addressed  []noticeRule // by id

	dirty    bool // a read is due
	failures int  // of consecutive reads
	retryAt  time.Time
	resumeAt time.Time              // see pausePerItem
	readAt   time.Time              // when the last read that succeeded began
	valued   *standings.Leaderboard // the last standings seen in a dynamic hunt
	revalued time.Time              // and when
	timer    *time.Timer            // see schedule
}

// noticeRule is a notice for the team, which is visible while the team has the clue, if any.
type noticeRule struct {
	id   int
	clue fsm.ClueID
}

// OpenState opens a stream for a client whose copy has a Changes.Version, or for one without a copy. Staff get
// what the team would. The token of a team is checked by Poll. It needs permission.Play, and must be closed.
func (h *Hub) OpenState(ctx context.Context, session *access.Session, known string) (*StateStream, error) {
	if err := session.RequireTeam(permission.Play); err != nil {
		return nil, err
	}
	if err := session.Load(ctx); err != nil {
		return nil, err
	}
	s := &StateStream{sent: parseVersion(known, session.Ref().Incarnation), dirty: true}
	if s.sent.hunt > session.Version() || s.sent.notice > len(h.meta.State().Notices(s.sent.incarnation)) {
		// After a restore from a backup, the client's copy is still ahead, and is replaced.
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
	}
	if session.IsStaff() {
		session = session.AsPlayer(session.Team(), "")
	}
	s.mailbox.wantsTeam = true
	h.join(ctx, &s.subscriber, session)
	s.timer = time.AfterFunc(0, s.mailbox.wake)
	if err := s.keepHunts(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// keepHunts keeps the hunt of the session, and that of the client's copy. They differ until an edit has been sent.
func (s *StateStream) keepHunts() error {
	if s.state == nil {
		return s.keep(s.session.Hunt())
	}
	return s.keep(s.session.Hunt(), s.state.hunt)
}

// Close releases the stream.
func (s *StateStream) Close() {
	s.timer.Stop()
	s.hub.leave(&s.subscriber)
}

// Size estimates the bytes that the stream holds between two calls of Poll.
func (s *StateStream) Size() int {
	const perNotice = 64
	size := perNotice * len(s.addressed)
	if s.state != nil {
		size += s.state.size()
	}
	if s.board.sent != nil {
		size += perWatchedRow * s.board.watch.Size
	}
	return size
}

// Poll sends the pending changes to sink. It repeats a read that has no result later, by itself. It charges
// its work to the account of ctx, and reserves the memory of the changes there, which the caller must release
// once they are sent. Its errors are those of Stream.Poll and of the sink, and Overloaded.
func (s *StateStream) Poll(ctx context.Context, sink StateSink) error {
	if !s.subscribed {
		// The first gap of the topic would otherwise cause a second read.
		short, cancel := context.WithTimeout(ctx, subscribeWait)
		defer cancel()
		s.hub.sub.Await(short, engine.Topic{Hunt: s.hunt.ref, Team: s.session.Team()})
		s.subscribed = true
	}
	// A team that has used up its quota gets its changes later, and several at once.
	if wait := max(time.Until(s.resumeAt), admission.Debt(ctx)); wait > 0 {
		s.timer.Reset(wait)
		return s.mailbox.failure()
	}
	d := s.mailbox.take()
	if d.err != nil {
		return d.err
	}
	if err := s.followHunt(); err != nil {
		return err
	}
	if err := s.pollState(ctx, &d, sink); err != nil {
		return err
	}
	if err := s.keepHunts(); err != nil {
		return err
	}
	s.schedule()
	if s.state == nil { // the token may not have been checked
		return nil
	}
	return s.pollBoard(ctx, sink)
}

func (s *StateStream) pollState(ctx context.Context, d *delivery, sink StateSink) error {
	s.dirty = s.isOutdated() || s.dirty || d.verify
	if !s.dirty {
		entries, complete := s.continuation(d)
		switch {
		case !complete:
			s.dirty = true
		case len(entries) > 0:
			tail := &view.Tail{Team: s.hub.teams.Complete(s.session, d.team), Entries: entries}
			tail.Digest = s.sent.digest.Append(entries)
			return s.send(ctx, &teamRead{hunt: s.state.hunt, values: s.state.values, tail: tail, at: d.teamAt}, sink)
		case s.examined < len(s.hub.meta.State().Notices(s.hunt.ref.Incarnation)):
			tail := &view.Tail{Team: s.state.team, Digest: s.sent.digest}
			return s.send(ctx, &teamRead{hunt: s.state.hunt, values: s.state.values, tail: tail, at: s.state.at}, sink)
		}
	}
	if !s.dirty || time.Now().Before(s.retryAt) {
		return nil
	}
	r, err := s.read(ctx)
	if call.Unconfirmed(err) && ctx.Err() == nil { // ending the stream would add a reconnection to the load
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

// isOutdated reports whether the state may have changed without an entry in the timeline.
func (s *StateStream) isOutdated() bool {
	if s.state == nil || s.state.hunt.Version != s.session.Version() {
		return true
	}
	now := time.Now()
	if head := s.hunt.head.Load(); s.state.view.Dynamic && head != nil && head.Leaderboard != s.valued {
		s.valued = head.Leaderboard
		s.revalued = now
	}
	return !now.Before(s.valuesDue()) || s.state.nextChange <= s.hub.meta.Now()
}

// valuesDue returns when the team must be read for the solves of other teams. The cached values of the last read
// were up to cache.MaxAge old, unless they were outdated.
func (s *StateStream) valuesDue() time.Time {
	outdated := s.state.view.Dynamic && s.state.values.Outdated
	if !outdated && s.revalued.Before(s.readAt.Add(-cache.MaxAge)) {
		return time.Now().Add(maxSleep)
	}
	return s.readAt.Add(valuesInterval)
}

// continuation returns the pushed entries that extend the client's timeline. If it is complete, nothing has
// changed without them, and d.team is the team after them.
func (s *StateStream) continuation(d *delivery) (entries []view.Entry, complete bool) {
	switch {
	case !d.changed || d.epoch == s.epoch && d.length <= s.sent.length:
		return nil, true
	case d.team == nil || d.epoch != s.epoch || d.teamAt < s.state.at:
		return nil, false
	case d.team.Version != s.state.hunt.Version || s.state.view.Dynamic: // the hub may have had other values
		return nil, false
	}
	length := s.sent.length
	for _, e := range d.entries {
		if e.entry.Type == view.EntryUpdated { // another start, limit or division changes past entries
			return nil, false
		}
		if e.entry.Seq == length+1 {
			entries = append(entries, *e.entry)
			length++
		}
	}
	return entries, length == d.length
}

// read returns the team and the next page of its timeline.
func (s *StateStream) read(ctx context.Context) (*teamRead, error) {
	if s.state == nil && s.sent.rest != 0 && s.session.Hunt().Summary.Dynamic {
		// The node that sent the client's copy may have had newer values than this one's cache.
		short, cancel := context.WithTimeout(ctx, 2*cache.MaxAge)
		defer cancel()
		_, _ = s.hub.values.WithCounts(short, s.session, engine.Strong) // the team can play without other partitions
	}
	return s.team.reads.get(ctx, s.hub, s.session,
		view.TailRange{After: s.sent.length, Limit: catchUpPage, Verify: true, Digest: s.sent.digest})
}

// entrySize is about the bytes of an entry of a timeline, as it was read and as it is sent.
const entrySize = 768

// bytesPerItem is the size of the texts that take as long to hash as an item takes to compare; see pausePerItem.
const bytesPerItem = 32 << 10

// hashWork is the work of hashing bytesPerItem.
const hashWork admission.Work = 5 * time.Microsecond

// send passes the differences between r and the client's copy to sink, and updates s.sent to match.
//
// The timeline is append-only, so its part of the changes is simply the entries of r. Everything else is shown
// anew, and compared with what the client has.
func (s *StateStream) send(ctx context.Context, r *teamRead, sink StateSink) error {
	// The texts must come from the version of the hunt under which the team was read (invariant 1).
	s.session.SetHunt(r.hunt)
	if err := s.keepHunts(); err != nil {
		return err
	}

	before := s.sent
	c := &Changes{Timeline: r.tail.Entries, Notices: func(func(*notices.Notice) bool) {}}
	s.advanceTimeline(r)

	// A long timeline is read in pages. Until the last one, r's team is ahead of the entries that the client has,
	// so only entries are sent, and dirty makes the next poll read on.
	s.dirty = s.sent.length < r.tail.Len
	if s.dirty {
		s.sent.rest = 0 // a client that reconnects with this version still needs the rest
		c.More = true
		c.Version = s.sent.String()
		if err := admission.Reserve(ctx, entrySize*len(c.Timeline)); err != nil {
			return err
		}
		return sink.State(c)
	}

	old := s.state // nil until the stream has sent its first changes
	next, shown, err := s.show(ctx, r)
	if err != nil {
		return err
	}
	s.state = next
	s.sent.hunt = next.hunt.Version
	s.sent.notice = slices.Max(append([]int{0}, next.notices...))
	s.sent.rest = next.hash(s.hub.meta.Version())

	// Many reads find nothing new. The first is reported even then, so that a client which has reconnected learns
	// that its copy is current.
	if s.sent == before && old != nil {
		return nil
	}

	// If the hashes are equal, the client has this state, perhaps from another node. If they differ and old is
	// nil, the stream cannot know which parts the client has, and sends all of them.
	c.Version = s.sent.String()
	if s.sent.rest != before.rest {
		next.diff(c, old, shown)
	}
	if err := s.addNotices(ctx, c, old); err != nil {
		return err
	}

	// The changes stay in memory until the client has read them, which a slow one may never do.
	size := next.size() + teams.ShownSize(next.hunt, next.team) + entrySize*len(c.Timeline)
	if err := admission.Reserve(ctx, size); err != nil {
		return err
	}
	return sink.State(c)
}

// advanceTimeline records that the client is about to get the entries of r.
func (s *StateStream) advanceTimeline(r *teamRead) {
	s.sent.incarnation = r.hunt.Incarnation
	s.sent.digest = r.tail.Digest
	if n := len(r.tail.Entries); n > 0 {
		s.sent.length = r.tail.Entries[n-1].Seq
	}

	// A tail that pollState has made up continues the current timeline, and has neither a length nor an epoch.
	if fromPartition := r.tail.Len > 0; fromPartition {
		s.epoch = r.tail.Epoch
	}
}

// show returns what the team may see of r, and what the stream must remember of that. It charges for the work.
func (s *StateStream) show(ctx context.Context, r *teamRead) (*state, *show.State, error) {
	hunt := s.session.Hunt() // r may have been read for a phone with another language
	shown, err := s.hub.teams.ShowClues(ctx, s.session, hunt, r.tail.Team, r.values)
	if err != nil {
		return nil, nil, err
	}

	next := &state{hunt: hunt, team: r.tail.Team, values: r.values, at: r.at, view: s.hub.views.Get(s.session)}
	next.nextChange = next.findNextChange(shown)
	if next.notices, err = s.findNotices(ctx, shown); err != nil {
		return nil, nil, err
	}

	var hashed int
	next.digests, hashed = digestsOf(shown)
	admission.Spend(ctx, hashWork*admission.Work(hashed/bytesPerItem))
	s.pause(len(shown.Clues) + hashed/bytesPerItem)
	return next, shown, nil
}

// pause postpones the next changes after a comparison of that many clues or rows.
func (s *StateStream) pause(items int) {
	wait := pausePerItem * time.Duration(fixedItems+items) * time.Duration(s.team.states.Load())
	s.resumeAt = time.Now().Add(max(0, time.Until(s.resumeAt)) + wait)
}

// findNotices returns the ids of the notices that the team may see. Notices are only ever appended, so each is
// decoded once to learn its recipients.
func (s *StateStream) findNotices(ctx context.Context, shown *show.State) (ids []int, _ error) {
	for stored := s.hub.meta.State().Notices(s.hunt.ref.Incarnation); s.examined < len(stored); s.examined++ {
		n, err := notices.Decode(ctx, stored, s.examined)
		if err != nil {
			return nil, err
		}
		if addressed, _ := notices.Audience(s.session, n); addressed {
			s.addressed = append(s.addressed, noticeRule{n.ID, n.Clue})
		}
	}

	for _, n := range s.addressed {
		if n.clue == "" || shown.HasTask(n.clue) {
			ids = append(ids, n.id)
		}
	}
	return ids, nil
}

// addNotices adds those of c.NoticeIDs that old lacks.
func (s *StateStream) addNotices(ctx context.Context, c *Changes, old *state) error {
	stored := s.hub.meta.State().Notices(s.hunt.ref.Incarnation)
	if len(stored) < s.examined {
		return catalog.Deleted(s.hunt.ref.ID)
	}
	c.Notices = func(yield func(*notices.Notice) bool) {
		for _, id := range c.NoticeIDs {
			if old != nil {
				if _, known := slices.BinarySearch(old.notices, id); known {
					continue
				}
			}
			n, _ := notices.Decode(ctx, stored, id-1) // findNotices has decoded it
			if !yield(notices.Redact(s.session, n)) {
				return
			}
		}
	}
	return nil
}

// schedule arranges for the stream to be woken when a read may be due.
func (s *StateStream) schedule() {
	if s.dirty {
		s.timer.Reset(time.Until(s.retryAt))
		return
	}
	wait := time.Until(s.valuesDue())
	if next := s.state.nextChange; next != fsm.Never {
		wait = min(wait, next.Std().Sub(s.hub.meta.Now().Std()))
	}
	s.timer.Reset(max(wait, minClueWait-time.Since(s.readAt)))
}
