package live

import (
	"context"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// subscribeWait is how long a new stream waits for the node's subscription to reach its partitions. A partition
	// that is reached later reports a gap, which causes a reset for staff, and another read for a StateStream.
	subscribeWait = 2 * time.Second
	// catchUpPage is how many timeline entries a StateStream reads at a time when it is behind. streamPage is the same
	// for a Stream, which reads fewer entries because it reserves no memory for each read.
	catchUpPage, streamPage = 256, 64
)

// Sink receives the events of a Stream. The arguments must not be modified.
type Sink interface {
	// Reset reports that events were omitted, so the client must read everything again.
	Reset()
	// ResetStaff reports that calls of Submission and Progress were omitted, and perhaps also calls of Inbox.
	ResetStaff(inbox bool)
	// Hunt reports the hunt's version, at the start, after a change, and when a freeze begins or ends.
	Hunt(version uint64, state string, frozen bool)
	// Team reports the next entry in the timeline of the caller's team.
	Team(*view.Entry)
	// Submission reports any team's submission to an organizer.
	Submission(fsm.TeamID, *view.Entry)
	// Progress reports a change of a team or a prize to an organizer, and a change of a prize to a judge.
	Progress(Progress)
	// Inbox reports to a judge or organizer that a team's inbox items may have changed.
	Inbox(fsm.TeamID)
	// Notice reports a notice once, when the caller first may see it.
	Notice(*notices.Notice)
	// Leaderboard reports the first rows, at the start and after any row may have changed.
	Leaderboard(*standings.LeaderboardPage)
	// Outdated reports that the leaderboard has been unavailable since a time. A call of Leaderboard follows once the
	// leaderboard is available again.
	Outdated(since fsm.Time)
	// Flush sends any buffered events. Poll calls it last, and before a read that may be slow.
	Flush()
}

// Progress is a change of a team or a prize. It has the same fields as rest.ProgressEvent.
type Progress struct {
	Team     fsm.TeamID // empty for several teams, or for a prize
	Clue     fsm.ClueID // set only for a guess that has left this clue open; see view.Delta.Advanced
	Attempts uint32
}

// Stream yields the events of a hunt that one caller may see. It has no goroutine:
// the caller waits for Ready and calls Poll. It is not safe for concurrent use.
//
// The partitions and the catalog are the source of truth. What the hub pushes only
// saves reading them, so a stream that has missed a push loses nothing.
type Stream struct {
	subscriber

	// The timeline of the caller's team, which is the list of the team's events, numbered from 1.
	epoch   uint32    // see view.Tail
	seq     uint32    // of the last entry sent
	length  uint32    // as far as is known
	verify  bool      // the timeline may be shorter than seq, or of another epoch, so it must be read
	retryAt time.Time // of a read that was postponed

	withheld withheldTimeline

	notices noticeCursor
	reset   bool // a call of Sink.Reset is due

	// What the sink was last given.
	version  uint64 // of the hunt
	frozen   bool
	restored fsm.Time // a Reset follows when it changes
	board    *standings.LeaderboardPage
	outdated bool // Outdated was called after Leaderboard
}

// Position returns an opaque text from which a stream can be resumed on any node. Called from a Sink, it includes the
// current event.
//
// Its form is INCARNATION.SEQ.NOTICES. SEQ is the last timeline entry that was sent. NOTICES is the set of the notices
// that were sent, as a bit mask in base 36. A counter would not do, because a clue's notice may be sent out of order.
// For example, "7.12.5" means incarnation 7 of the hunt, 12 entries, and the first and third notices.
//
// Once a team has been reset or deleted, -EPOCH follows the incarnation. In a restored cluster rTIME follows too,
// because the old cluster may have used the same numbers for other events. A timeline without verdicts has numbers of
// its own, and its first part ends in -w.
func (s *Stream) Position() string {
	return fmt.Sprintf("%s.%d.%s", s.timeline(), s.seq, s.notices.sent.Text(36))
}

// timeline returns the first part of a Position, which identifies the timeline that seq counts in.
func (s *Stream) timeline() string {
	id := strconv.FormatUint(uint64(s.session.Ref().Incarnation), 10)
	if s.epoch != 0 {
		id += "-" + strconv.FormatUint(uint64(s.epoch), 10)
	}
	if at := s.hub.access.RestoredAt(); at != 0 {
		id += "r" + strconv.FormatInt(at, 36)
	}
	if s.withheld.until != 0 {
		id += "-w"
	}
	return id
}

// seek moves the stream to a text that Position has returned. A plain number, such as "12", means that many entries of
// the current timeline and no notices. seek returns false, and changes nothing, if the position is malformed, belongs
// to another timeline, or lies beyond the timeline's end.
func (s *Stream) seek(position string) bool {
	parts := strings.Split(position, ".")
	if len(parts) == 1 {
		parts = []string{s.timeline(), position, "0"}
	}
	const maxMaskDigits = fsm.MaxNotices / 5 // a digit in base 36 holds more than 5 bits
	if len(parts) != 3 || parts[0] != s.timeline() || len(parts[2]) > maxMaskDigits {
		return false
	}

	seq, err := strconv.ParseUint(parts[1], 10, 32)
	sent, ok := new(big.Int).SetString(parts[2], 36)
	if err != nil || !ok || sent.Sign() < 0 || uint32(seq) > s.length {
		return false
	}
	s.seq = uint32(seq)
	s.notices.sent.Set(sent)
	return true
}

// Open opens a stream that continues after a Position, or that begins at the present if position is empty. If the
// position is unusable, the stream begins at the present with a reset. A judge or an organizer gets a reset for any
// position, because submissions and the inbox cannot be resumed.
//
// The stream takes over the session, which needs permission.Read. The caller must close the stream.
func (h *Hub) Open(ctx context.Context, session *access.Session, position string) (*Stream, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}

	stream := &Stream{restored: session.RestoredAt()}
	// Joining first ensures that every change is either read by start or pushed.
	h.join(ctx, &stream.subscriber, session)
	h.needBoards(&stream.subscriber, true)
	err := stream.start(ctx, position)
	if err == nil {
		err = stream.reserveHunts(session.Hunt())
	}
	if err != nil {
		stream.Close()
		return nil, err
	}

	stream.mailbox.wake()
	return stream, nil
}

// start moves a new stream to a position. If the position is empty or unusable, it moves the stream to the present.
func (s *Stream) start(ctx context.Context, position string) error {
	if s.team != nil {
		tail, err := s.readTail(ctx, 0)
		if err != nil {
			return err
		}
		s.epoch = tail.Epoch
		s.length = tail.Len
		s.withheld.until = tail.WithheldUntil
	}

	// A new subscription begins with a gap, which would cause a reset although the client has missed nothing. So the
	// stream waits for that gap, and discards it.
	judges := s.session.Judges()
	if judges {
		short, cancel := context.WithTimeout(ctx, subscribeWait)
		defer cancel()
		s.hub.sub.Await(short, engine.Topic{Hunt: s.hunt.ref})
		s.mailbox.take()
	}

	s.awaitNotices(ctx)
	resumed := s.seek(position)
	s.reset = position != "" && (judges || !resumed) // submissions and the inbox cannot be resumed
	if resumed {
		return nil
	}

	// The entries and notices that exist already count as sent.
	s.seq = s.length
	return s.pollNotices(ctx, func(*notices.Notice) {})
}

// readTail reads up to count entries that follow the last entry sent, linearizably. With a count of 0 it reads only the
// timeline's length and epoch. It returns teams.ErrRevoked if the team's token is no longer valid.
func (s *Stream) readTail(ctx context.Context, count int) (*view.Tail, error) {
	ctx, cancel := context.WithTimeout(ctx, cache.FetchTimeout)
	defer cancel()

	team := s.session.OwnTeam()
	want := view.TailRange{Team: team, After: s.seq, Limit: count, AsTeam: true}
	if s.mayWithhold() {
		// GetTail waits for the partition to install a closing, after which nothing else would cause a read.
		s.withheld.version = s.session.Version()
		tail, _, err := s.hub.teams.GetTail(ctx, s.session.ForTeam(team), want)
		return tail, err
	}

	scope, err := s.hub.values.Scope(ctx, s.session, engine.Default)
	if err != nil {
		return nil, err
	}
	tails, _, err := call.ReadTeam(ctx, s.hub.engine, scope, team, engine.Default,
		view.ListTails{Ranges: []view.TailRange{want}})
	switch {
	case err != nil:
		return nil, err
	case len(tails) != 1 || tails[0].Generation != s.mailbox.generation:
		return nil, teams.ErrRevoked
	}
	return &tails[0], nil
}

// Size estimates the most bytes that the stream holds while its client does not read.
func (s *Stream) Size() int {
	// A mailbox fills again while the stream sends what it has taken. The entries themselves are shared.
	const perPending = 2 * 48
	switch {
	case s.session.Judges():
		return perPending * maxStaffBacklog
	case s.team != nil:
		return entrySize / 2 * streamPage
	}
	return 0
}

// Close releases the stream.
func (s *Stream) Close() {
	s.notices.stop()
	s.withheld.stop()
	s.hub.leave(&s.subscriber)
}

// Poll sends the pending events to sink. An error ends the stream:
//
//	Unauthenticated  the team's token was revoked
//	NotFound         the hunt was deleted, or is no longer visible to the caller
//	HuntPaused       the team's hunt was moved to the trash
//	other            this node cannot continue, but the stream can be resumed
func (s *Stream) Poll(ctx context.Context, sink Sink) error {
	d := s.mailbox.take()
	if d.err != nil {
		return d.err
	}
	defer sink.Flush()

	restored := s.session.RestoredAt()
	if s.reset || d.omitted || restored > s.restored { // first, so that no event's position skips it
		s.reset = false
		s.restored = restored
		sink.Reset()
	} else if d.omittedPlay {
		sink.ResetStaff(d.omittedInbox)
	}
	if err := s.pollHunt(ctx, sink); err != nil {
		return err
	}

	if s.team != nil {
		if err := s.pollTeam(ctx, &d, sink); err != nil {
			return err
		}
	} else {
		for _, e := range d.entries {
			sink.Submission(e.team, e.entry)
		}
	}
	for _, p := range d.progress {
		if s.session.Organizes() || !s.session.Frozen() { // a win would reveal a solve to a judge
			sink.Progress(p)
		}
	}
	for _, team := range d.inbox {
		sink.Inbox(team)
	}
	s.pollBoard(sink)

	// Notices about clues may need a read of the team, for which the other events must not wait.
	sink.Flush()
	return s.pollNotices(ctx, sink.Notice)
}

// pollBoard sends the leaderboard if it has changed or is available again, or reports that it is outdated.
func (s *Stream) pollBoard(sink Sink) {
	if !s.session.SeesRanks() {
		return
	}
	board := &s.hunt.public
	if s.session.SeesLive() {
		board = &s.hunt.live
	}

	since := fsm.Time(s.hunt.outdated.Load())
	recovered := s.outdated && since == 0
	if page := board.Load(); page != nil && (page != s.board || recovered) {
		s.board = page
		s.outdated = false
		sink.Leaderboard(page)
	}
	if since != 0 && !s.outdated {
		s.outdated = true
		sink.Outdated(since)
	}
}

// pollHunt reports an edit of the hunt, and the beginning or end of a freeze. It also moves the session to the hunt's
// latest version, and returns an error if the hunt is gone or hidden, or there is no memory for that version.
func (s *Stream) pollHunt(ctx context.Context, sink Sink) error {
	if err := s.followHunt(ctx); err != nil {
		return err
	}
	h := s.session.Hunt()
	if err := s.reserveHunts(h); err != nil {
		return err
	}

	if frozen := s.session.Frozen(); h.Version != s.version || frozen != s.frozen {
		s.version = h.Version
		s.frozen = frozen
		sink.Hunt(h.Version, h.State, frozen)
	}
	return nil
}

// pollTeam sends the new entries of the timeline of the caller's team. It takes them from the delivery d as far as they
// continue the timeline, and reads the partition only if entries are missing or the timeline may have changed. If the
// read shows that entries which the client has are gone, it sends a reset. If the read is shed, it returns nil, and the
// stream is woken for a retry.
func (s *Stream) pollTeam(ctx context.Context, d *delivery, sink Sink) error {
	// An entry may arrive both by a push and by a read, and pushed entries may be missing. So only the entry that
	// directly follows the last entry sent is passed on.
	send := func(e *view.Entry) {
		if e.Seq == s.seq+1 {
			s.seq++
			sink.Team(e)
		}
	}

	if s.mayWithhold() {
		s.verify = s.verify || d.verify || d.length > 0 || s.mayHaveEnded()
		d = &delivery{}
		defer s.wakeAtEnd()
	}

	// A delivery from another epoch means that the team was reset, or that the delivery is older than the stream. Only
	// a read can tell which. A read is also needed if the timeline is shorter than what the client has.
	if d.length > 0 && d.epoch != s.epoch {
		s.verify = true
		d = &delivery{}
	}
	s.verify = s.verify || d.verify || (d.exact && d.length < s.seq)

	for _, e := range d.entries {
		send(e.entry)
	}
	s.length = max(s.length, d.length)

	caughtUp := s.seq >= s.length && !s.verify
	if caughtUp || time.Now().Before(s.retryAt) {
		return nil
	}

	tail, err := s.readTail(ctx, streamPage)
	if fsm.KindOf(err) == fsm.Overloaded { // ending the stream would add a reconnection to the load
		wait := time.Second + rand.N(time.Second)
		s.retryAt = time.Now().Add(wait)
		time.AfterFunc(wait, s.mailbox.wake)
		return nil
	} else if err != nil {
		return err
	}

	s.verify = false
	s.length = tail.Len
	renumbered := (tail.WithheldUntil != 0) != (s.withheld.until != 0)
	s.withheld.until = tail.WithheldUntil
	if renumbered || tail.Len < s.seq || tail.Epoch != s.epoch { // or an unsafe recovery or a reset has removed entries
		s.epoch = tail.Epoch
		s.seq = tail.Len
		sink.Reset()
	}
	for i := range tail.Entries {
		send(&tail.Entries[i])
	}
	if s.seq < s.length { // there is another page
		s.mailbox.wake()
	}
	return nil
}
