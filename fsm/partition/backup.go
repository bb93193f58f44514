package partition

import (
	"slices"

	"cairn/fsm"
)

// HuntContents summarizes what a partition holds of one hunt.
type HuntContents struct {
	Hunt    fsm.HuntRef
	Teams   int // without deleted ones
	Records int // in their journals
	Blobs   []Blob
}

// Contents summarizes the installed hunts, in the order of their ids. It visits every team and blob.
func (m *Machine) Contents() (all []HuntContents) {
	m.hunts.Scan(func(id fsm.HuntID, h *hunt) bool {
		if h.incarnation == 0 {
			return true
		}
		c := HuntContents{Hunt: fsm.HuntRef{ID: id, Incarnation: h.incarnation}, Blobs: h.blobs.refs.Items()}
		for id, j := range h.teams {
			if !h.state.Deleted(id) {
				c.Teams++
				c.Records += j.Len()
			}
		}
		all = append(all, c)
		return true
	})
	return all
}

// ForNewCluster returns the state with which a cluster that is restored from a backup begins. It
// has only the hunts for which keep returns true, and its blobs have no Location: the objects belong
// to the old cluster.
func (f *Frozen) ForNewCluster(keep func(fsm.HuntRef) bool) *Frozen {
	out := *f
	out.hunts = slices.DeleteFunc(slices.Clone(f.hunts), func(h frozenHunt) bool {
		return h.incarnation == 0 || !keep(fsm.HuntRef{ID: h.id, Incarnation: h.incarnation})
	})
	for i := range out.hunts {
		local := newBlobs().refs
		out.hunts[i].blobs.Scan(func(b Blob) bool {
			b.Location = ""
			local.Load(b)
			return true
		})
		out.hunts[i].blobs = local
	}
	return &out
}
