package compiled

import (
	"context"
	"iter"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
)

// MaintainTimeout bounds the work of background maintenance for one partition or one deleted hunt.
const MaintainTimeout = 3 * time.Second

// LoadedHunts yields the entries in st of the hunts that a replica has in memory. Periodic work goes through these
// and never through the catalog, which also holds years of history. The replica is not locked during the loop.
func LoadedHunts(r engine.Replica, st *controller.State) iter.Seq2[fsm.HuntRef, catalog.Hunt] {
	return func(yield func(fsm.HuntRef, catalog.Hunt) bool) {
		var refs []fsm.HuntRef
		r.View(func(m *partition.Machine) {
			for ref := range m.Layouts() {
				refs = append(refs, ref)
			}
		})

		for _, ref := range refs {
			entry, exists := st.HuntByIncarnation(ref.Incarnation)
			if exists && entry.ID == ref.ID && !yield(ref, entry) {
				return
			}
		}
	}
}

// Maintain measures the node's Pressure, and evicts the hunts that are unused or deleted.
func (c *Cache) Maintain(context.Context) {
	c.measurePressure()

	st := c.meta.State()
	c.lru.RemoveUnused(unusedAfter)
	c.lru.RemoveFunc(func(inc fsm.Incarnation) bool {
		_, exists := st.HuntByIncarnation(inc)
		return !exists
	})
}

// EvictObsolete evicts what is cached about documents that no hunt has any more.
func (c *Cache) EvictObsolete() {
	st := c.meta.State()
	obsolete := func(hash [32]byte) bool { return !st.Referenced(hash) }
	c.summaries.RemoveFunc(obsolete)
	c.visibility.RemoveFunc(obsolete)
}
