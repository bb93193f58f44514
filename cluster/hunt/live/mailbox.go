package live

import (
	"slices"
	"sync"
	"sync/atomic"

	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Limits of the entries that wait for one stream. Beyond them, a team's stream
// reads the entries from the journal later, and an organizer's gets a reset.
const (
	maxTeamBacklog  = 64
	maxStaffBacklog = 8192
)

// maxProgressBacklog limits the changes of teams that wait for an organizer. Further ones are reported as one.
const maxProgressBacklog = 256

// mailbox holds what the hub has left for a stream. It is safe for concurrent use.
type mailbox struct {
	ready      chan struct{} // capacity 1
	generation uint32        // of a team's token; 0 matches any
	wantsTeam  bool          // it belongs to a StateStream, which needs the team along with its entries

	onReady atomic.Pointer[func()] // see StateStream.OnReady

	mu      sync.Mutex
	pending delivery
	// The timeline that the client of a StateStream has; see view.Tail.
	epoch, length uint32
	guessing      bool // see StateStream.BeginGuess
}

// delivery is the content of a mailbox: everything that the hub has left since the stream last took it.
type delivery struct {
	// entries are those of the stream's own team or, for an organizer, the submissions of all teams.
	entries []teamEntry

	// guesses are those of a StateStream's team that have a view.Effect. No tail need have their entries.
	guesses []*view.Submission

	// progress has the changes of all teams, for an organizer, and those of the prizes, for a judge too.
	progress []Progress

	// These describe the last tail of the stream's own team.
	hasTail bool       // a tail has arrived; otherwise the next five fields are zero
	length  uint32     // the team's timeline has at least this many entries
	epoch   uint32     // of the timeline that length and entries refer to; see view.Tail
	exact   bool       // length comes from a linearizable read
	team    *view.Team // the team after the tail's last entry, or nil; it has more than the caller may see
	teamAt  fsm.Time   // team includes the changes by time up to this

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

// isSettled reports whether the hub has left nothing that could concern the team's past.
func (m *mailbox) isSettled() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !m.pending.verify && m.pending.err == nil
}

// setPosition records which timeline the client has.
func (m *mailbox) setPosition(epoch, length uint32) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.epoch = epoch
	m.length = length
}

// addGuess accepts a guess of the stream's own team. The client that has made it usually has it already.
func (m *mailbox) addGuess(guess *view.Submission) {
	m.mu.Lock()
	defer m.mu.Unlock()

	switch {
	case m.clientHas(guess):
	case len(m.pending.guesses) == maxTeamBacklog:
		m.pending.verify = true
		m.wake()
	default:
		m.pending.guesses = append(m.pending.guesses, guess)
		if !m.guessing {
			m.wake()
		}
	}
}

// clientHas requires m.mu.
func (m *mailbox) clientHas(guess *view.Submission) bool {
	return guess.Effect.Epoch == m.epoch && guess.Effect.Seq <= m.length
}

func (m *mailbox) holdGuesses() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.guessing = true
}

func (m *mailbox) releaseGuesses() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.guessing = false
	if m.pending.guesses = slices.DeleteFunc(m.pending.guesses, m.clientHas); len(m.pending.guesses) > 0 {
		m.wake()
	}
}

// addTail accepts a tail of the stream's own team, which was read at a time. A tail without entries follows a gap or
// a rewrite of the journal. It is exact if its read included every acknowledged write.
func (m *mailbox) addTail(t *view.Tail, at fsm.Time, exact bool) {
	m.update(func(d *delivery) {
		// A tail that is not exact may be older than the stream's token, so only a later generation proves that the
		// token was revoked.
		if m.generation != 0 && t.Generation > m.generation {
			d.err = teams.ErrRevoked
		}

		d.hasTail = true
		d.verify = d.verify || len(t.Entries) == 0

		// The tail has the team as it is at the end of the timeline, which suits the entries only if they reach it.
		d.team = nil
		if n := len(t.Entries); n > 0 && t.Entries[n-1].Seq == t.Len {
			d.team = t.Team
			d.teamAt = at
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
