package replica

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// maxChanged limits the hunts in a changedHunts. Beyond it, every hunt counts as changed.
const maxChanged = 4096

// changedHunts collects the hunts for engine.Replica.TakeChanged. Unlike a subscription, it costs nothing for a hunt
// that does not change, and keeps no hunt in memory. The zero value is ready.
type changedHunts struct {
	mu    sync.Mutex
	hunts map[fsm.Incarnation]fsm.HuntRef // nil if any hunt may have changed
}

// add records the changes of an entry that has just been applied.
func (c *changedHunts) add(changes []partition.Change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := 0; i < len(changes) && c.hunts != nil; i++ {
		hunt := changes[i].Hunt
		if _, known := c.hunts[hunt.Incarnation]; known {
			continue
		}

		hunt.ID = fsm.HuntID(strings.Clone(string(hunt.ID))) // it shares memory with the whole entry
		c.hunts[hunt.Incarnation] = hunt
		if len(c.hunts) > maxChanged {
			c.hunts = nil
		}
	}
}

// reset makes every hunt count as changed.
func (c *changedHunts) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hunts = nil
}

// take returns the hunts that have changed since the previous call, or false if they are unknown.
func (c *changedHunts) take() (hunts []fsm.HuntRef, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hunts == nil {
		c.hunts = map[fsm.Incarnation]fsm.HuntRef{}
		return nil, false
	}
	defer clear(c.hunts)
	return slices.Collect(maps.Values(c.hunts)), true
}

// TakeChanged implements engine.Replica.
func (r *Replica) TakeChanged() []fsm.HuntRef {
	hunts, known := r.machine.changed.take()
	if !known {
		r.View(func(m *partition.Machine) {
			for hunt := range m.Layouts() {
				hunts = append(hunts, hunt)
			}
		})
	}
	return hunts
}
