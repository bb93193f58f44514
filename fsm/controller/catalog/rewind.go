package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// RewindHunt repairs the times in a hunt's entry after a clock was ahead. Each move maps a time in the future to an
// earlier time, and the times in between are interpolated. The command stores the moves as the Rewind of a new version,
// with which they reach the partitions. It is PreconditionFailed unless the hunt has version IfVersion, so a retry
// moves nothing twice.
type RewindHunt struct {
	Hunt      fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	IfVersion uint64      `cbor:"2,keyasint,omitempty"`
	Moves     []fsm.Move  `cbor:"3,keyasint,omitempty"`
}

// Kind allows a retry, because IfVersion rejects a late retry.
func (*RewindHunt) Kind() command.Kind { return command.Kind{Number: 38, RetrySafe: true} }

func (r *RewindHunt) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, r.Hunt.ID)
	if old == nil || old.Incarnation != r.Hunt.Incarnation {
		return rejected(errNoHunt(r.Hunt.ID))
	}
	if old.Version != r.IfVersion {
		return reject(fsm.PreconditionFailed, "hunt %s is at version %d, not %d", old.ID, old.Version, r.IfVersion)
	}
	rewind := fsm.Rewind{Number: old.Rewind.Number + 1, Moves: r.Moves}
	if !rewind.Valid() {
		return reject(fsm.Invalid, "a rewind must have 1 to %d moves, in order and backward", fsm.MaxMoves)
	}

	// The times are changed in place, so the hunt must not share its pauses with the published State.
	h := copyOf(old)
	for _, at := range h.timestamps() {
		*at = rewind.Apply(*at)
	}
	h.Rewind = rewind
	h.Version++
	t.storeHunt(h)
	return huntResult(h, true)
}

// timestamps returns pointers to the fields of h that were read from a node's clock, and that a rewind must therefore
// move.
func (h *Hunt) timestamps() []*fsm.Time {
	all := []*fsm.Time{&h.Created, &h.Transitioned, &h.Opened}
	for i := range h.Pauses {
		all = append(all, &h.Pauses[i].From, &h.Pauses[i].Until)
	}
	if h.Freeze.Immediate {
		all = append(all, &h.Freeze.At)
	}
	for _, optional := range []*fsm.Time{&h.PeriodsRestarted, &h.Returned, &h.Closed} {
		if *optional != 0 {
			all = append(all, optional)
		}
	}
	if h.InTrash() {
		all = append(all, &h.Trashed)
	}
	return all
}

// Timestamps returns the times to which RewindHunt applies its moves. They may include fsm.Never. The moves are planned
// from these times together with the times in the partitions.
func (cat *Catalog) Timestamps(h Hunt) (all []fsm.Time) {
	for _, at := range h.timestamps() {
		all = append(all, *at)
	}
	return all
}
