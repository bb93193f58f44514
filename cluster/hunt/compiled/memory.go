package compiled

import (
	"runtime/metrics"
	"time"

	"cairn/fsm"
)

// Pressure says how close a node's live data is to its memory. Near that limit, the garbage collector takes much of the
// CPU. Beyond it the process may be killed, and would load the same data again when it restarts.
type Pressure int32

const (
	MemoryOK    Pressure = iota
	MemoryLow            // the status warns
	MemoryTight          // new hunts and teams are rejected, so that those in play can finish
	MemoryFull           // so is everything else that adds data
)

// ErrMemory rejects a request because of a node's Pressure.
var ErrMemory = &fsm.Error{
	Kind:  fsm.Overloaded,
	After: 5 * time.Second,
	Msg:   "more hunts are in play than the node has memory for; retry later",
}

// pressureOf compares sizes in bytes. A memory of 0 is unknown.
func pressureOf(live, memory int64) Pressure {
	switch {
	case memory == 0 || live < memory/100*80:
		return MemoryOK
	case live < memory/100*90:
		return MemoryLow
	case live < memory:
		return MemoryTight
	}
	return MemoryFull
}

// Pressure returns the node's pressure as of the last Maintain.
func (c *Cache) Pressure() Pressure { return Pressure(c.pressure.Load()) }

func (c *Cache) measurePressure() {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	c.pressure.Store(int32(pressureOf(int64(live[0].Value.Uint64()), int64(c.memory))))
}
