package live

import (
	"sync"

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
	generation uint32        // of a team's token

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

func (m *mailbox) fail(err error) { m.update(func(d *delivery) { d.err = err }) }

func (m *mailbox) omit() { m.update(func(d *delivery) { d.omitted = true }) }

var errRevoked = fsm.Errorf(fsm.Unauthenticated, "the team's token was revoked; use the latest one")

// addTail accepts a tail of the stream's own team. Unless it is exact, it may be
// older than the stream's token.
func (m *mailbox) addTail(t *view.Tail, exact bool) {
	m.update(func(d *delivery) {
		if t.Generation > m.generation {
			d.err = errRevoked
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
			case entries[i].Type != "submission":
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
