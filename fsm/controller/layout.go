package controller

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// SpreadHunt records the layout of a hunt whose home slot is full; see fsm.Layout. It is a no-op unless the
// hunt exists and is small. The hunt keeps its version, because no edit can conflict with this.
type SpreadHunt struct {
	Hunt   fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	Layout fsm.Layout      `cbor:"2,keyasint,omitempty"`
}

func (c *SpreadHunt) apply(t *tx) Result {
	old := sorted.Get(t.byIncarnation, c.Hunt)
	if old == nil || !old.Layout.Small {
		return Result{}
	}
	if !c.Layout.Valid() || c.Layout.Small || c.Layout.Home != old.Layout.Home {
		return reject(fsm.Invalid, "the layout is not one to which hunt %s can have spread", old.ID)
	}
	h := *old
	h.Layout = c.Layout
	t.storeHunt(&h)
	return Result{Changed: true}
}

// Layout returns the layout of a hunt in the catalog, or of a deleted one that is not forgotten. For any
// other it is zero.
func (s *State) Layout(ref fsm.HuntRef) fsm.Layout {
	if h := cmp.Or(sorted.Get(s.byIncarnation, ref.Incarnation), sorted.Get(s.deleted, ref.Incarnation)); h != nil {
		return h.Layout
	}
	return fsm.Layout{}
}

// Predates reports whether a hunt was created after this state, if at all.
func (s *State) Predates(hunt fsm.Incarnation) bool { return hunt >= s.meta.NextHunt }

// SlotOf returns the slot of a team. If the hunt has just spread, it may still be the home slot, whose
// partition then rejects the request as Moved.
func (s *State) SlotOf(ref fsm.HuntRef, team fsm.TeamID) fsm.Slot {
	return s.Layout(ref).Slot(fsm.SlotOf(ref.ID, team))
}

// goldenRatio is 2^32 divided by the golden ratio. Its multiples divide a range evenly however many
// there are (Knuth, TAOCP volume 3, section 6.4), so later splits divide the hunts evenly too.
const goldenRatio = 0x9e3779b9

// chooseHome returns the home slot of a new hunt, in the partition that has the fewest hunts of its creator,
// and then the fewest of all. An organizer must therefore keep a hunt in every partition to get a second one
// into any, whichever hunts it deletes.
func (s *State) chooseHome(h *Hunt) fsm.Slot {
	own := make([]int, len(s.partitions))
	all := make([]int, len(s.partitions))
	for _, other := range sorted.All(s.hunts) {
		p := s.PartitionOf(other.Layout.Home)
		all[p]++
		if h.Creator != "" && other.Creator == h.Creator {
			own[p]++
		}
	}

	slots := slices.MinFunc(s.partitions, func(a, b Partition) int {
		return cmp.Or(cmp.Compare(own[a.ID], own[b.ID]), cmp.Compare(all[a.ID], all[b.ID]))
	}).Range

	// The product wraps to a 32-bit fraction of 1, which is then scaled to the range.
	fraction := uint64(uint32(h.Incarnation) * goldenRatio)
	return slots.First + fsm.Slot(fraction*uint64(slots.Width())>>32)
}
