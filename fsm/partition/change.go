package partition

import (
	"math"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// Tags classify a record for subscribers. The game defines the bits. They are not stored.
type Tags uint8

// Change reports that a record was appended to a team's journal, or that the journal was replaced.
type Change struct {
	Hunt fsm.HuntRef
	Team fsm.TeamID
	Seq  uint32 // the position of the journal's last record, from 1
	Tags Tags
}

// Changes returns the changes of the last Apply, in order. The slice is valid
// until the next Apply. Each Hunt.ID shares memory with a copy of the whole entry.
func (m *Machine) Changes() []Change { return m.changes }

// AppendChange encodes c for another node. The encoding is never stored.
func AppendChange(w *wire.Writer, c *Change) {
	w.String(string(c.Hunt.ID))
	w.Uvarint(uint64(c.Hunt.Incarnation))
	w.String(string(c.Team))
	w.Uvarint(uint64(c.Seq))
	w.U8(uint8(c.Tags))
}

// ReadChange decodes what AppendChange wrote.
func ReadChange(r *wire.Reader) Change {
	return Change{
		Hunt: fsm.HuntRef{ID: fsm.HuntID(r.String(fsm.MaxID)), Incarnation: fsm.Incarnation(r.Uvarint())},
		Team: fsm.TeamID(r.String(fsm.MaxID)), Seq: uint32(r.Int(math.MaxUint32)), Tags: Tags(r.U8()),
	}
}
