package hunt

import (
	"runtime/metrics"
	"time"
)

const (
	// overflowWarning is how long a node reports that its cache of compiled hunts has overflowed.
	overflowWarning = 5 * time.Minute
	// maxLivePercent is the share of a node's memory that live data may take. Beyond it, the garbage collector has so
	// little room that it takes much of the CPU.
	maxLivePercent = 80
)

// LacksMemory implements engine.Hooks.
func (k *hooks) LacksMemory() bool {
	if time.Since(k.catalog.LastOverflow()) < overflowWarning {
		return true
	}

	memory := uint64(k.catalog.Memory())
	if memory == 0 {
		return false
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64() > memory/100*maxLivePercent
}
