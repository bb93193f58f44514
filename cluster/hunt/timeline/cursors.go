package timeline

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Cursors holds how far a reader has come, for disjoint ranges of slots in ascending order. A range that spans several
// partitions is divided by the next read, and each part continues from its position. No method changes its receiver.
type Cursors []view.RangeCursor

// Start returns cursors that cover all slots with the given number of ranges, each at the same position. The zero
// position precedes all events.
func Start(after view.Cursor, ranges int) (c Cursors) {
	for _, slots := range fsm.SplitSlots(ranges) {
		c = append(c, view.RangeCursor{Slots: slots, After: after})
	}
	return c
}

// At returns the position of a slot.
func (c Cursors) At(slot fsm.Slot) view.Cursor {
	if i := c.search(slot); i < len(c) && c[i].Slots.Contains(slot) {
		return c[i].After
	}
	return view.Cursor{}
}

// search returns the index of the first range that does not end before a slot.
func (c Cursors) search(slot fsm.Slot) int {
	i, _ := slices.BinarySearchFunc(c, slot, func(r view.RangeCursor, slot fsm.Slot) int {
		return cmp.Compare(r.Slots.Last, slot)
	})
	return i
}

// Advance returns cursors in which the given slots have a new position.
func (c Cursors) Advance(slots fsm.Range, to view.Cursor) Cursors {
	return c.replace(Cursors{{Slots: slots, After: to}})
}

// replace returns cursors in which the ranges of moved have their new positions.
func (c Cursors) replace(moved Cursors) (next Cursors) {
	unmoved := 0 // the first slot that next lacks
	for _, r := range moved {
		if int(r.Slots.First) > unmoved {
			next = append(next, c.within(fsm.Range{First: fsm.Slot(unmoved), Last: r.Slots.First - 1})...)
		}
		next = append(next, r)
		unmoved = int(r.Slots.Last) + 1
	}
	if unmoved < fsm.Slots {
		next = append(next, c.within(fsm.Range{First: fsm.Slot(unmoved), Last: fsm.Slots - 1})...)
	}
	return next
}

// within returns the cursors of the given slots.
func (c Cursors) within(slots fsm.Range) (part Cursors) {
	for _, r := range c[c.search(slots.First):] {
		shared, ok := r.Slots.Intersect(slots)
		if !ok {
			break
		}
		part = append(part, view.RangeCursor{Slots: shared, After: r.After})
	}
	return part
}

func bySlot(a, b view.RangeCursor) int { return cmp.Compare(a.Slots.First, b.Slots.First) }
