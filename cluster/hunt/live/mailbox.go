package live

import (
	"sync"
	"sync/atomic"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Limits of the timeline entries that wait in one mailbox. Beyond its limit, a team's stream reads the entries from the
// journal later, and an organizer's stream gets a reset.
const (
	maxTeamBacklog  = 64
	maxStaffBacklog = 8192
)

// A delta describes what a team's play has changed. The deltas that wait for a StateStream are limited to
// maxTeamBacklog in number, and to maxDeltaBacklog bytes.
//
// A delta that is shared with teammates also holds the patches that their streams have made of it. So only the first
// maxSharedDeltas in a mailbox are shared. Otherwise a client that does not read could make the node keep its
// teammates' patches.
const (
	maxDeltaBacklog = 2 * partition.MaxDelta
	maxSharedDeltas = 4
)

// maxProgressBacklog limits the changes of teams that wait for an organizer. Beyond it, the last change is replaced by
// an empty Progress, which stands for several teams.
const maxProgressBacklog = 256

// mailbox holds what the hub has left for a stream, until the stream's Poll takes it. The mailbox is bounded, so the
// hub never waits for a stream. It is safe for concurrent use.
//
// An event stream (Stream) sends each entry of a timeline, which is the list of a team's events. A StateStream keeps a
// client's copy of a team current, by applying deltas or else by reading the team from its partition.
type mailbox struct {
	ready      chan struct{} // capacity 1
	generation uint32        // of the team's token, which is revoked by a later generation; 0 matches any
	ofState    bool          // it belongs to a StateStream

	onReady atomic.Pointer[func()] // see StateStream.OnReady

	mu       sync.Mutex
	pending  delivery
	client   position // a StateStream's client is here once it has the taken deltas; zero during a read
	guessing bool     // see StateStream.BeginGuess
}

// position is how far a team's timeline has come. Each reset or deletion of the team starts a new timeline with a
// higher epoch, so lengths are comparable only within an epoch; see view.Tail.
type position struct{ epoch, length uint32 }

func (p position) includes(other position) bool {
	return p.epoch == other.epoch && p.length >= other.length
}
func (p position) next() position { return position{p.epoch, p.length + 1} }

// delivery is the content of a mailbox: everything that the hub has left since the stream last took it.
type delivery struct {
	// entries has the new entries of the stream's own team or, for an organizer, the submissions of all teams.
	entries []teamEntry

	// deltas has the deltas of a StateStream's team, in order. Some may be missing.
	deltas     []*delta
	deltaBytes int

	// progress has the changes of all teams and prizes for an organizer, and only the changes of prizes for a judge.
	progress []Progress

	// The next three fields describe the timeline of the stream's own team. A StateStream uses only length.
	length uint32 // it has at least this many entries; 0 if nothing has arrived
	epoch  uint32 // of the timeline that length and entries refer to; see view.Tail
	exact  bool   // length comes from a linearizable read

	verify  bool         // the team or its past entries may have changed without a new entry
	inbox   []fsm.TeamID // the teams whose inbox items have changed
	omitted bool         // events are missing, or events that were sent may be wrong
	err     error        // the stream must end

	omittedPlay, omittedInbox bool // see Sink.ResetStaff
}

type teamEntry struct {
	team  fsm.TeamID // set for organizers
	entry *view.Entry
}

// wake signals Ready without blocking. If the stream has not yet received the previous signal, wake does nothing.
func (m *mailbox) wake() {
	select {
	case m.ready <- struct{}{}:
		if f := m.onReady.Load(); f != nil {
			(*f)()
		}
	default:
	}
}

// update changes the pending delivery and wakes the stream.
func (m *mailbox) update(f func(*delivery)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.pending)
	m.wake()
}

// take returns the content of the mailbox, and empties it. The deltas that it returns count as sent, so the stream must
// send them or else read its team. An error stays, so every later call returns it too.
func (m *mailbox) take() delivery {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.client = m.newest()
	d := m.pending
	m.pending = delivery{err: d.err}
	return d
}

// failure returns why the stream must end, or nil.
func (m *mailbox) failure() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.pending.err
}

// fail makes the stream's next Poll return err.
func (m *mailbox) fail(err error) { m.update(func(d *delivery) { d.err = err }) }

// omit records that the stream of a judge or an organizer has missed events, so that its client gets a reset.
func (m *mailbox) omit() { m.update(func(d *delivery) { d.omitted = true }) }

// invalidate makes the stream read its team again. It is for changes that add no entry to the timeline, and for changes
// that the hub may have missed.
func (m *mailbox) invalidate() { m.update(func(d *delivery) { d.verify = true }) }

// setPosition records how much of the timeline the client has after a read of its team. Before the read, the stream
// sets the zero position, so that the mailbox drops no delta as already known.
func (m *mailbox) setPosition(p position) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.client = p
}

// newest returns the position that the client will have once it has been sent the waiting deltas. It requires m.mu.
func (m *mailbox) newest() position {
	if n := len(m.pending.deltas); n > 0 && !m.client.includes(m.pending.deltas[n-1].position) {
		return m.pending.deltas[n-1].position
	}
	return m.client
}

// addEntry records that the node's subscription has reported the entry seq of a StateStream's team. d is the entry's
// delta, or nil if the change has no delta. If the guess was made on this node, StateStream.Publish has usually
// delivered d already, and addEntry does nothing. If d is nil or does not fit, the mailbox keeps only the timeline's
// new length, which makes the stream read its team.
func (m *mailbox) addEntry(seq uint32, d *delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if d != nil && m.newest().includes(d.position) {
		return
	}

	m.pending.length = max(m.pending.length, seq)
	if d == nil || !m.addDelta(d) {
		m.wake()
	}
}

// offer adds a delta that has come with the result of a guess, and so may have overtaken the subscription. It ignores
// the delta unless it directly follows the client's newest position. For example, if the client has entry 6 and the
// delta is for entry 8, a teammate has played through another node, and the subscription is about to report both
// deltas.
func (m *mailbox) offer(d *delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.newest().next() == d.position {
		m.addDelta(d)
	}
}

// addDelta appends a delta, and wakes the stream unless its client is guessing; see setGuessing. It returns false, and
// does neither, if the mailbox is full. It requires m.mu.
func (m *mailbox) addDelta(d *delta) bool {
	waiting := &m.pending
	if len(waiting.deltas) == maxTeamBacklog || waiting.deltaBytes+len(d.encoded) > maxDeltaBacklog {
		return false
	}

	if len(waiting.deltas) >= maxSharedDeltas {
		d = &delta{position: d.position, encoded: d.encoded}
	}
	waiting.deltas = append(waiting.deltas, d)
	waiting.deltaBytes += len(d.encoded)
	if !m.guessing {
		m.wake()
	}
	return true
}

// takeDeltas removes and returns the waiting deltas, and leaves everything else for take. It returns nil, and keeps the
// deltas, if the stream must first read its team again or must end.
func (m *mailbox) takeDeltas() (deltas []*delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if waiting := &m.pending; !waiting.verify && waiting.err == nil {
		m.client = m.newest()
		deltas, waiting.deltas = waiting.deltas, nil
		waiting.deltaBytes = 0
	}
	return deltas
}

// setGuessing sets whether the stream's own client has a guess in flight. New deltas then do not signal Ready, because
// StateStream.Advance is about to send them with the guess's result. Clearing it signals any deltas that remain.
func (m *mailbox) setGuessing(guessing bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.guessing = guessing
	if !guessing && len(m.pending.deltas) > 0 {
		m.wake()
	}
}

// addTail adds a range of the timeline of an event stream's own team. After a gap or a rewrite of the journal, the tail
// has no entries, and only gives the timeline's length. exact means that the tail's read included every acknowledged
// write. If the tail shows that the stream's token was revoked, the stream ends.
func (m *mailbox) addTail(t *view.Tail, exact bool) {
	m.update(func(d *delivery) {
		// Each new token of a team raises the team's generation, and revokes the earlier tokens. A tail that is not
		// exact may be older than the stream's token, so only a later generation proves that the token was revoked.
		if m.generation != 0 && t.Generation > m.generation {
			d.err = teams.ErrRevoked
		}

		// A reset of the team starts a new timeline, to which the waiting entries do not belong.
		if t.Epoch != d.epoch {
			d.entries = nil
			d.epoch = t.Epoch
		}

		// Entries beyond the backlog are dropped. They still count in length, so the stream will read them.
		d.length = t.Len
		d.exact = exact
		for i := 0; i < len(t.Entries) && len(d.entries) < maxTeamBacklog; i++ {
			d.entries = append(d.entries, teamEntry{entry: &t.Entries[i]})
		}
		if n := len(t.Entries); n > 0 { // later entries arrive with the next batch
			d.length = t.Entries[n-1].Seq
		}
	})
}

// addSubmissions adds the submissions among a team's entries to an organizer's mailbox, and ignores the other entries.
func (m *mailbox) addSubmissions(team fsm.TeamID, entries []view.Entry) {
	m.update(func(d *delivery) {
		for i := range entries {
			switch {
			case entries[i].Type != view.EntrySubmission:
			case len(d.entries) == maxStaffBacklog:
				d.omitted = true
			default:
				d.entries = append(d.entries, teamEntry{team, &entries[i]})
			}
		}
	})
}

// addProgress records a change of any team or prize.
func (m *mailbox) addProgress(p Progress) {
	m.update(func(d *delivery) {
		switch n := len(d.progress); {
		case n > 0 && d.progress[n-1] == p: // already recorded
		case n == maxProgressBacklog:
			d.progress[n-1] = Progress{}
		default:
			d.progress = append(d.progress, p)
		}
	})
}

// addInbox records that a team's inbox items may have changed, for a judge or an organizer.
func (m *mailbox) addInbox(team fsm.TeamID) {
	m.update(func(d *delivery) {
		switch n := len(d.inbox); {
		case n > 0 && d.inbox[n-1] == team: // already recorded
		case n == maxStaffBacklog:
			d.omitted = true
		default:
			d.inbox = append(d.inbox, team)
		}
	})
}
