package partition

import "cairn/fsm"

// Tags classify a record for subscribers. The game defines the bits. They are not stored.
type Tags uint8

// Change reports that a record was appended to a team's journal, or that the journal was replaced. If OfHome is true,
// it instead reports a change of the hunt itself, and Team is empty.
type Change struct {
	Hunt fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Team fsm.TeamID  `cbor:"2,keyasint,omitempty"`
	Seq  uint32      `cbor:"3,keyasint,omitempty"` // the position of the journal's last record, from 1
	Tags Tags        `cbor:"4,keyasint,omitempty"`

	Notices bool `cbor:"6,keyasint,omitempty"` // the hunt's notices have changed
	Edited  bool `cbor:"7,keyasint,omitempty"` // the hunt has a new version, whose low 32 bits are in Seq

	// Delta describes the change in the game's terms, and may be nil; see Tx.Publish. Key 5 must not be reused.
	Delta []byte `cbor:"8,keyasint,omitempty"`
}

// OfHome reports whether the change concerns the hunt itself, and not a team. Only the partition that has the hunt's
// home slot, where its notices and its first teams live, reports such changes.
func (c *Change) OfHome() bool { return c.Notices || c.Edited }

// Slot returns the slot in which the change has happened, given the layout of its hunt.
func (c *Change) Slot(l fsm.Layout) fsm.Slot {
	if c.OfHome() {
		return l.Home
	}
	return l.Slot(fsm.SlotOf(c.Hunt.ID, c.Team))
}

// MaxDelta is the size of the largest Change.Delta in bytes.
const MaxDelta = 16 << 10

// Subscribers stands for the streams that wait for a machine's changes. Subscribers are not replicated, and only a
// leader has any.
type Subscribers interface {
	// WantDelta reports whether a change of a team would reach a subscriber that uses deltas.
	WantDelta(hunt fsm.Incarnation, team fsm.TeamID) bool
}

// SetSubscribers sets the subscribers that Tx.Publish asks whether a change needs a delta, a description that saves
// them a query. They affect no replicated state. Like Apply, SetSubscribers needs exclusive access.
func (m *Machine) SetSubscribers(s Subscribers) { m.subscribers = s }

// Changes returns the changes of the last Apply, in order. The slice is valid
// until the next Apply. Each Hunt.ID shares memory with a copy of the whole entry.
func (m *Machine) Changes() []Change { return m.changes }
