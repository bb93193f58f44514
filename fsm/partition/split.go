package partition

import (
	"cairn/fsm"
	"cairn/fsm/ordered"
	"cairn/fsm/wire"
)

// A split moves the upper slots of a partition, the parent, to a new one, the child. Between Split
// and FinishSplit the parent no longer owns those slots, but keeps their state, unchanged, as part
// of its own. Every replica of the parent can therefore seed a replica of the child, even if it
// received the parent as a snapshot, and the data is always on a majority of one of the two groups.

// Outgoing describes the slots that a partition has given up and still keeps the state of.
type Outgoing struct {
	Split uint64 // the id of the split
	Slots fsm.Range
}

// outgoing is the state of a child.
type outgoing struct {
	split  uint64
	frozen *Frozen
	live   *Machine // equal to frozen, or nil once Child has returned it; not part of the state
}

// Split returns the command that gives up the slots from at upward. The id distinguishes it from
// other splits of the same slots, which an unsafe recovery can cause. The command is a Conflict
// unless the partition owns exactly slots and has no Outgoing, and Invalid if a part would be empty.
//
// The parent keeps the audit log. Applying the command takes time in proportion to the teams.
func Split(id uint64, slots fsm.Range, at fsm.Slot) *Command {
	return &Command{Kind: KindSplit, Body: wire.Marshal(splitBody{id, slots, at})}
}

// splitBody is the body of Split and, with only the ID, of FinishSplit.
type splitBody struct {
	ID    uint64    `cbor:"1,keyasint,omitempty"`
	Slots fsm.Range `cbor:"2,keyasint,omitempty"`
	At    fsm.Slot  `cbor:"3,keyasint,omitempty"`
}

// FinishSplit returns the command that discards the state that a split has kept. It changes nothing
// if that is the state of another split.
func FinishSplit(id uint64) *Command {
	return &Command{Kind: KindFinishSplit, Body: wire.Marshal(splitBody{ID: id})}
}

func (m *Machine) split(body splitBody) *fsm.Error {
	slots := body.Slots
	at := body.At
	switch owned := m.info.Range; {
	case at <= slots.First || at > slots.Last:
		return fsm.Errorf(fsm.Invalid, "cannot split slots %d to %d at %d", slots.First, slots.Last, at)
	case slots != owned:
		return fsm.Errorf(fsm.Conflict, "partition %d has slots %d to %d, not %d to %d",
			m.info.Partition, owned.First, owned.Last, slots.First, slots.Last)
	case m.outgoing != nil:
		return fsm.Errorf(fsm.Conflict, "partition %d has not finished its previous split", m.info.Partition)
	}
	child := New(m.game)
	child.info = m.info
	child.level = m.level
	child.info.Range.First = at
	m.info.Range.Last = at - 1
	all := m.hunts
	m.hunts = ordered.NewMap[fsm.HuntID, *hunt]()
	all.Scan(func(id fsm.HuntID, h *hunt) bool {
		if h.layout.Small {
			m.keepSmall(id, h)
			child.keepSmall(id, h)
			return true
		}
		moved := h.split(func(team fsm.TeamID) bool { return h.slotOf(id, team) >= at })
		h.splitShare(moved, m.info.Range, child.info.Range)
		m.hunts.Load(id, h)
		child.hunts.Load(id, moved)
		return true
	})
	m.outgoing = &outgoing{split: body.ID, frozen: child.Freeze(), live: child}
	return nil
}

// keepSmall adds a small hunt to the side of a split that has its home slot. The other side remembers only
// the deletion of an earlier incarnation.
func (m *Machine) keepSmall(id fsm.HuntID, h *hunt) {
	if m.info.Range.Contains(h.layout.Home) {
		m.hunts.Load(id, h)
	} else if h.deleted != 0 {
		m.hunts.Load(id, &hunt{deleted: h.deleted})
	}
}

// split moves teams and their blobs to a copy of h.
func (h *hunt) split(moves func(fsm.TeamID) bool) *hunt {
	child := *h
	if h.incarnation == 0 {
		return &child
	}
	child.teams = make(map[fsm.TeamID]*Journal, len(h.teams)/2)
	child.bytes = 0
	for id, j := range h.teams {
		if moves(id) {
			delete(h.teams, id)
			child.teams[id] = j
			child.bytes += j.bytes()
		}
	}
	h.bytes -= child.bytes
	refs := h.blobs.refs
	h.blobs = newBlobs()
	child.blobs = newBlobs()
	refs.Scan(func(b Blob) bool {
		if moves(b.Owner) {
			child.blobs.add(b)
		} else {
			h.blobs.add(b)
		}
		return true
	})
	child.state = h.state.Split(moves)
	return &child
}

func (m *Machine) finishSplit(body splitBody) Result {
	if m.outgoing != nil && m.outgoing.split == body.ID {
		m.outgoing = nil
		m.discarded = true // an erasure in the child does not reach this log
	}
	return Result{}
}

// Outgoing reports whether the partition is between Split and FinishSplit.
func (m *Machine) Outgoing() (Outgoing, bool) {
	if m.outgoing == nil {
		return Outgoing{}, false
	}
	return Outgoing{m.outgoing.split, m.outgoing.frozen.info.Range}, true
}

// Child returns the first state of the partition p that a split creates, or nil unless that split
// is the Outgoing one. The first call also returns a machine in that state, which spares the caller
// a Restore. Child needs exclusive access.
func (m *Machine) Child(split uint64, p fsm.PartitionID) (*Frozen, *Machine) {
	if m.outgoing == nil || m.outgoing.split != split {
		return nil, nil
	}
	live := m.outgoing.live
	m.outgoing.live = nil
	if live != nil {
		live.info.Partition = p
	}
	return m.outgoing.frozen.As(p), live
}

// As returns f as the state of partition p, without Outgoing.
func (f *Frozen) As(p fsm.PartitionID) *Frozen {
	out := *f
	out.info.Partition = p
	out.split = 0
	out.outgoing = nil
	return &out
}

// Size is the amount of state in a partition, without Outgoing.
type Size struct {
	Teams int   // including deleted ones
	Bytes int64 // of their journals and cells
}

// Size takes constant time per hunt.
func (m *Machine) Size() (s Size) {
	m.hunts.Scan(func(_ fsm.HuntID, h *hunt) bool {
		if h.incarnation != 0 {
			s = Size{s.Teams + len(h.teams), s.Bytes + h.bytes}
		}
		return true
	})
	return s
}

// SizeBySlot returns the Size of each slot of the partition's range, in order. It visits every team.
func (m *Machine) SizeBySlot() []Size {
	first := m.info.Range.First
	sizes := make([]Size, m.info.Range.Width())
	m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
		for team, j := range h.teams {
			s := &sizes[h.slotOf(id, team)-first]
			s.Teams++
			s.Bytes += j.bytes()
		}
		return true
	})
	return sizes
}
