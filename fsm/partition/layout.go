package partition

import (
	"iter"
	"slices"

	"cairn/fsm"
)

// A new hunt is small: all of its teams live in its home slot, and it is installed only in the partition of that
// slot; see fsm.Layout. That partition pins each new team, which means that the team stays in the home slot
// for good. When the slot is full, its layout is copied to the controller's catalog, and the other partitions get
// it from there together with the rules. So while the catalog shows a hunt as small, a change of it needs to
// reach only one partition.

// pin keeps the command's team in the home slot of a small hunt. It is called after the command has stored
// something of that team.
func (m *Machine) pin(h *hunt, c *Command) {
	if !h.layout.Small {
		return
	}
	h.layout = h.layout.Pin(fsm.SlotOf(c.Hunt, c.Team))

	// Used is 0 until the slot is full, and at least 1 afterwards.
	justFilled := !h.layout.Final().Small && h.layout.Used == 0
	if justFilled {
		h.layout.Used = max(h.usage(m.info.Range).Used, 1)
		m.spreads++
	}
}

// awaitsSpread reports whether a command must wait for the catalog's layout, because its team would be
// one too many for the home slot.
func (h *hunt) awaitsSpread(c *Command) bool {
	if !h.layout.Small || h.layout.Final().Small {
		return false
	}
	return !slices.Contains(h.layout.Pinned, fsm.SlotOf(c.Hunt, c.Team))
}

// mergeLayouts returns the layout of an installed hunt after the catalog's has arrived. The two have
// different teams only after a restore or an unsafe recovery, and none may then lose its slot.
func (m *Machine) mergeLayouts(installed, catalog fsm.Layout) fsm.Layout {
	if catalog.Small || !m.info.Range.Contains(installed.Home) {
		return installed
	}
	for _, hash := range installed.Pinned {
		catalog = catalog.Pin(hash)
	}
	return catalog
}

// Layout returns the layout of a hunt, and false if that incarnation is not installed.
func (m *Machine) Layout(ref fsm.HuntRef) (fsm.Layout, bool) {
	h, ok := m.hunts.Get(ref.ID)
	if !ok {
		if s := m.Stub(ref); s != nil {
			return s.layout, true
		}
	}
	if !ok || h.incarnation == 0 || h.incarnation != ref.Incarnation {
		return fsm.Layout{}, false
	}
	return h.layout, true
}

// Layouts yields the layouts of the loaded hunts, without those that are quarantined.
func (m *Machine) Layouts() iter.Seq2[fsm.HuntRef, fsm.Layout] {
	return func(yield func(fsm.HuntRef, fsm.Layout) bool) {
		m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
			return h.state == nil || yield(fsm.HuntRef{ID: id, Incarnation: h.incarnation}, h.layout)
		})
	}
}

// Spreads counts the hunts whose home slot Apply has filled. It is not part of the state.
func (m *Machine) Spreads() int { return m.spreads }

// slotOf returns the slot of a team of h, which has this id.
func (h *hunt) slotOf(id fsm.HuntID, team fsm.TeamID) fsm.Slot {
	return h.layout.Slot(fsm.SlotOf(id, team))
}

// covers reports whether a team's slot is in the range. No partition covers an overlong id.
func (m *Machine) covers(h *hunt, id fsm.HuntID, team fsm.TeamID) bool {
	return len(team) <= fsm.MaxID && m.info.Range.Contains(h.slotOf(id, team))
}

// CheckTeam returns Moved if the team belongs to another partition. Where the hunt is not installed that is
// unknown, and the caller must compare the slot that the catalog gives.
func (m *Machine) CheckTeam(ref fsm.HuntRef, team fsm.TeamID) error {
	return m.CheckHash(ref, fsm.SlotOf(ref.ID, team))
}

// CheckHash is CheckTeam for the teams whose fsm.SlotOf is hash.
func (m *Machine) CheckHash(ref fsm.HuntRef, hash fsm.Slot) error {
	if layout, ok := m.Layout(ref); ok && !m.info.Range.Contains(layout.Final().Slot(hash)) {
		return ErrMoved
	}
	return nil
}

// ErrMoved rejects a request for a slot of another partition.
var ErrMoved = fsm.Errorf(fsm.Moved, "the request reached the wrong partition and was not applied; retry it")
