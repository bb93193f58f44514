package live

import (
	"sync"
	"sync/atomic"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Limits of the entries that wait for one stream. Beyond them, a team's stream
// reads the entries from the journal later, and an organizer's gets a reset.
const (
	maxTeamBacklog  = 64
	maxStaffBacklog = 8192
)

// The deltas that wait for a StateStream are limited by maxTeamBacklog, and by maxDeltaBacklog bytes. Only the first
// maxSharedDeltas of them are shared with teammates, so that a client that does not read cannot make the node keep
// its teammates' patches.
const (
	maxDeltaBacklog = 2 * partition.MaxDelta
	maxSharedDeltas = 4
)

// maxProgressBacklog limits the changes of teams that wait for an organizer. Further ones are reported as one.
const maxProgressBacklog = 256

// mailbox holds what the hub has left for a stream. It is safe for concurrent use.
type mailbox struct {
	ready      chan struct{} // capacity 1
	generation uint32        // of a team's token; 0 matches any
	ofState    bool          // it belongs to a StateStream

	onReady atomic.Pointer[func()] // see StateStream.OnReady

	mu       sync.Mutex
	pending  delivery
	client   position // of the client of a StateStream, once it has the deltas that were taken; zero during a read
	guessing bool     // see StateStream.BeginGuess
}

// position is the length of one of a team's timelines; see view.Tail.
type position struct{ epoch, length uint32 }

func (p position) includes(other position) bool {
	return p.epoch == other.epoch && p.length >= other.length
}
func (p position) next() position { return position{p.epoch, p.length + 1} }

// delivery is the content of a mailbox: everything that the hub has left since the stream last took it.
type delivery struct {
	// entries are those of the stream's own team or, for an organizer, the submissions of all teams.
	entries []teamEntry

	// deltas are those of a StateStream's team, in order. Some may be missing.
	deltas     []*delta
	deltaBytes int

	// progress has the changes of all teams, for an organizer, and those of the prizes, for a judge too.
	progress []Progress

	// These describe the timeline of the stream's own team. Of these three, a StateStream uses only length.
	length uint32 // it has at least this many entries; 0 if nothing has arrived
	epoch  uint32 // of the timeline that length and entries refer to; see view.Tail
	exact  bool   // length comes from a linearizable read

	verify  bool         // the team or its past entries may have changed without a new entry
	inbox   []fsm.TeamID // the teams whose inbox items have changed
	omitted bool         // submissions or changes of the inbox are missing
	err     error        // the stream must end
}

type teamEntry struct {
	team  fsm.TeamID // set for organizers
	entry *view.Entry
}

// wake signals Ready without blocking. Signals that the stream has not yet received merge into one.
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

// take empties the mailbox, except for its error, which is permanent.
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

// omit records that a stream of staff has missed events.
func (m *mailbox) omit() { m.update(func(d *delivery) { d.omitted = true }) }

// invalidate makes the stream read its team again.
func (m *mailbox) invalidate() { m.update(func(d *delivery) { d.verify = true }) }

// setPosition records which timeline the client has after a read.
func (m *mailbox) setPosition(p position) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.client = p
}

// newest returns the client's position after the waiting deltas. It requires m.mu.
func (m *mailbox) newest() position {
	if n := len(m.pending.deltas); n > 0 && !m.client.includes(m.pending.deltas[n-1].position) {
		return m.pending.deltas[n-1].position
	}
	return m.client
}

// addEntry records that the subscription has reported an entry of a StateStream's team, with its delta or with nil.
// After Publish, the stream usually has that delta already.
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

// offer accepts a delta that may have overtaken the subscription, but only if it is the next. Otherwise a teammate has
// played through another node, and the subscription is about to report both deltas.
func (m *mailbox) offer(d *delta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.newest().next() == d.position {
		m.addDelta(d)
	}
}

// addDelta returns false if the mailbox is full. It requires m.mu.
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

// takeDeltas removes the deltas, unless the hub has left something that could concern the team's past.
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

// setGuessing sets whether new deltas wait for Advance, instead of signaling Ready; see StateStream.BeginGuess.
func (m *mailbox) setGuessing(guessing bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.guessing = guessing
	if !guessing && len(m.pending.deltas) > 0 {
		m.wake()
	}
}

// addTail accepts a tail of a Stream's own team. A tail without entries follows a gap or a rewrite of the journal. It
// is exact if its read included every acknowledged write.
func (m *mailbox) addTail(t *view.Tail, exact bool) {
	m.update(func(d *delivery) {
		// A tail that is not exact may be older than the stream's token, so only a later generation proves that the
		// token was revoked.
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

// addSubmissions accepts the submissions among any team's entries, for an organizer.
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
