package fsm

import "slices"

// HomeTeams is the number of teams at which a hunt spreads. Deleted teams count, and so do the hunt's own files.
const HomeTeams = 64

// Layout maps the teams of one incarnation of a hunt to slots. A hunt begins small: all of its teams live
// in its home slot. Once HomeTeams are there it spreads, and later teams live in the slots of their hashes.
// No team ever changes its slot.
//
// It spreads in three steps. The partition of the home slot takes the last team that fits, and no more. The
// catalog records the Final layout. Then each partition installs that, and accepts the teams of its slots.
//
// A Layout is immutable. The zero value places every team by its hash.
type Layout struct {
	Home  Slot `cbor:"1,keyasint,omitempty"`
	Small bool `cbor:"2,keyasint,omitempty"`
	// Pinned are the sorted hashes of the teams in the home slot. A later team with one of them lives
	// there too, so a hash is enough to find a team, as that of a join code. They are empty in the
	// catalog while the hunt is small.
	Pinned []Slot `cbor:"3,keyasint,omitempty"`
	// Used is the bytes of the hunt's budget that were in use when the home slot became full.
	Used int64 `cbor:"4,keyasint,omitempty"`
}

// Slot returns the slot of the teams whose SlotOf is hash.
func (l Layout) Slot(hash Slot) Slot {
	if l.Small {
		return l.Home
	}
	if _, pinned := slices.BinarySearch(l.Pinned, hash); pinned {
		return l.Home
	}
	return hash
}

// Final returns the layout to which a small hunt spreads once its home slot is full, and otherwise l.
func (l Layout) Final() Layout {
	l.Small = l.Small && len(l.Pinned) < HomeTeams
	return l
}

// Pin returns a layout in which the teams with this hash live in the home slot.
func (l Layout) Pin(hash Slot) Layout {
	if i, pinned := slices.BinarySearch(l.Pinned, hash); !pinned {
		l.Pinned = slices.Insert(slices.Clone(l.Pinned), i, hash)
	}
	return l
}

// Valid reports whether Pinned is sorted and within its limit. That leaves room for the teams that an
// unsafe recovery of the home partition can add.
func (l Layout) Valid() bool {
	return len(l.Pinned) <= 4*HomeTeams && slices.IsSorted(l.Pinned) && l.Used >= 0
}
