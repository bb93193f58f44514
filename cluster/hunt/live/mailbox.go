package live

import (
	"sync"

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

// mailbox holds what the hub has left for a stream. It is safe for concurrent use.
type mailbox struct {
	ready      chan struct{} // capacity 1
	generation uint32        // of a team's token; 0 matches any
	wantsTeam  bool          // it is that of a StateStream

	mu      sync.Mutex
	pending delivery
}

// delivery is the content of a mailbox.
type delivery struct {
	entries []teamEntry
	inbox   []fsm.TeamID // whose items have changed
	length  uint32       // the team's timeline has at least this many entries
	epoch   uint32       // of length and of a team's entries
	exact   bool         // length comes from a linearizable read
	team    *view.Team   // after the last of entries, if the hub has read it; not redacted
	teamAt  fsm.Time     // as of when
	changed bool         // there was a tail
	verify  bool         // past entries may have changed
	omitted bool         // submissions or changes of the inbox are missing
	err     error        // the stream must end
}

type teamEntry struct {
	team  fsm.TeamID // set for organizers
	entry *view.Entry
}

func (m *mailbox) wake() {
	select {
	case m.ready <- struct{}{}:
	default:
	}
}

func (m *mailbox) update(f func(*delivery)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(&m.pending)
	m.wake()
}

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

func (m *mailbox) fail(err error) { m.update(func(d *delivery) { d.err = err }) }

func (m *mailbox) omit() { m.update(func(d *delivery) { d.omitted = true }) }

// addTail accepts a tail of the stream's own team. Unless it is exact, it may be
// older than the stream's token. One without entries follows a gap or a rewrite of the journal.
func (m *mailbox) addTail(t *view.Tail, at fsm.Time, exact bool) {
	m.update(func(d *delivery) {
		if m.generation != 0 && t.Generation > m.generation {
			d.err = teams.ErrRevoked
		}
		d.changed = true
		d.verify = d.verify || len(t.Entries) == 0
		d.team = nil
		if n := len(t.Entries); n > 0 && t.Entries[n-1].Seq == t.Len {
			d.team = t.Team
			d.teamAt = at
		}
		if t.Epoch != d.epoch {
			d.entries = nil
			d.epoch = t.Epoch
		}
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

func (m *mailbox) addInbox(team fsm.TeamID) {
	m.update(func(d *delivery) {
		switch n := len(d.inbox); {
		case n > 0 && d.inbox[n-1] == team:
		case n == maxStaffBacklog:
			d.omitted = true
		default:
			d.inbox = append(d.inbox, team)
		}
	})
}
