package timeline

import (
	"cmp"
	"encoding/binary"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Position is what a client keeps between two pages: its cursors, and the state of the hunt on which the events that it
// has read depend.
type Position struct {
	cursors Cursors // nil before the first page
	origin  origin

	scores   uint64 // a hash of the hunt's version and of its clues' values
	departed uint64 // the number of deleted visitors
	// outdated means that the scores have changed, and that the client will be told so once it has caught up.
	outdated bool
}

// origin changes when a restore or a loss of writes may have taken away events.
type origin struct {
	incarnation fsm.Incarnation
	restored    fsm.Time
}

// Encode returns p in the form for a page token, which must fit in a URL even with a thousand partitions.
//
// After the fields of p come its cursors, in the order of their times. Each is the first slot of its range, and the
// difference from the previous time, doubled. That is odd if the cursor's other fields differ from the previous
// cursor's, and they then follow. A cursor thus takes 4 to 8 bytes, except that of the one range that is partly read.
func (p Position) Encode() []byte {
	var w wire.Writer
	w.Uvarint(uint64(p.origin.incarnation))
	w.Varint(int64(p.origin.restored))
	w.U64(p.scores)
	w.Uvarint(p.departed)
	w.Bool(p.outdated)

	cursors := slices.CompactFunc(slices.Clone(p.cursors), func(a, b view.RangeCursor) bool {
		return a.After == b.After
	})
	slices.SortStableFunc(cursors, func(a, b view.RangeCursor) int { return cmp.Compare(a.After.At, b.After.At) })

	var previous view.Cursor
	for _, r := range cursors {
		k := r.After
		step := uint64(k.At-previous.At) << 1
		previous.At = k.At

		w.B = binary.LittleEndian.AppendUint16(w.B, uint16(r.Slots.First))
		if k == previous {
			w.Uvarint(step)
			continue
		}
		w.Uvarint(step | 1)
		w.Bytes(wire.Marshal(view.Cursor{Team: k.Team, Seq: k.Seq, Rewind: k.Rewind, Window: k.Window}))
		previous = k
	}
	return w.B
}

// maxCursorFields bounds the bytes of a cursor's fields, of which the team's id is the largest.
const maxCursorFields = 256

// DecodePosition is the inverse of Position.Encode. It returns false for malformed data.
func DecodePosition(data []byte) (p Position, ok bool) {
	r := wire.NewReader(data)
	p.origin = origin{fsm.Incarnation(r.Uvarint()), fsm.Time(r.Varint())}
	p.scores = r.U64()
	p.departed = r.Uvarint()
	p.outdated = r.Bool()

	var k view.Cursor
	for r.Err() == nil && len(r.B) > 0 {
		first := fsm.Slot(r.U8()) | fsm.Slot(r.U8())<<8
		step := r.Uvarint()
		at := k.At + fsm.Time(step>>1)
		if step&1 != 0 {
			k = view.Cursor{}
			if wire.UnmarshalStrict(r.Bytes(maxCursorFields), &k) != nil {
				return Position{}, false
			}
		}
		if k.At = at; at < 0 || (k.Window != (view.Window{}) && k.Window.Until <= at) {
			return Position{}, false
		}
		p.cursors = append(p.cursors, view.RangeCursor{Slots: fsm.Range{First: first, Last: fsm.Slots - 1}, After: k})
	}

	// Each range ends where the next begins.
	slices.SortFunc(p.cursors, bySlot)
	if r.Err() != nil || len(p.cursors) == 0 || p.cursors[0].Slots.First != 0 {
		return Position{}, false
	}
	for i, next := range p.cursors[1:] {
		if next.Slots.First == p.cursors[i].Slots.First {
			return Position{}, false
		}
		p.cursors[i].Slots.Last = next.Slots.First - 1
	}
	return p, true
}
