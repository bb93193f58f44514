package fsm

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// SlotVersion is the version of the slot function and is recorded in the cluster's state. A node
// that does not implement the cluster's version must not serve.
const SlotVersion = 1

// Slot is the unit of partitioning. A hunt's Layout maps each team permanently to one slot, and each
// slot belongs to one partition.
type Slot uint16

// Slots is the number of slots.
const Slots = 1 << 16

// SlotOf returns the hash of a team. The hash is the team's slot, unless the hunt's Layout keeps the team in the hunt's
// home slot.
//
// The hash is the top 16 bits of XXH64 (seed 0) over both IDs, each prefixed with its length as four little-endian
// bytes. The prefixes distinguish ("ab", "c") from ("a", "bc").
func SlotOf(hunt HuntID, team TeamID) Slot {
	var buf [8 + 2*MaxID]byte
	b := binary.LittleEndian.AppendUint32(buf[:0], uint32(len(hunt)))
	b = append(b, hunt...)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(team)))
	b = append(b, team...)
	return Slot(xxhash.Sum64(b) >> 48)
}

// Range is an inclusive range of slots.
type Range struct {
	First Slot `cbor:"1,keyasint,omitempty"`
	Last  Slot `cbor:"2,keyasint,omitempty"`
}

// Contains reports whether s lies in r.
func (r Range) Contains(s Slot) bool { return r.First <= s && s <= r.Last }

// Intersect returns the slots that both ranges have, or false if there is no such slot.
func (r Range) Intersect(other Range) (Range, bool) {
	shared := Range{First: max(r.First, other.First), Last: min(r.Last, other.Last)}
	return shared, shared.First <= shared.Last
}

// Width returns the number of slots in r.
func (r Range) Width() int { return int(r.Last) - int(r.First) + 1 }

// SplitSlots divides all slots into n contiguous ranges whose sizes differ by at most one. n must
// be in 1..Slots.
func SplitSlots(n int) []Range {
	out := make([]Range, n)
	for i := range n {
		out[i] = Range{Slot(i * Slots / n), Slot((i+1)*Slots/n - 1)}
	}
	return out
}
