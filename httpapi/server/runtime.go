package server

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// gcPercent is the default of GOGC. Most of a busy node's heap is journals, which have no pointers
// and cost the collector little, so Go's default of 100 would spend much memory to save little CPU.
const gcPercent = 50

// tuneRuntime sets the defaults of the Go runtime for a node. GOGC and GOMEMLIMIT override them.
func tuneRuntime(conf Config) {
	// GOMEMLIMIT becomes 90% of the cgroup's memory limit.
	memlimit.Set() //nolint:errcheck // without cgroups there is no limit to apply
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	if conf.Debug == "" {
		disableHeapProfile()
	}
}

// availableMemory returns the runtime's memory limit or the machine's memory, whichever is less, in bytes. It is 0 if
// neither is known.
func availableMemory() int64 {
	limit := debug.SetMemoryLimit(-1) // a negative value only reads it
	if machine, err := memlimit.FromSystem(); err == nil {
		limit = int64(min(uint64(limit), machine))
	}
	if limit == math.MaxInt64 {
		return 0
	}
	return limit
}

// disableHeapProfile saves the memory of a profile that only the debug port can serve.
var disableHeapProfile = sync.OnceFunc(func() { runtime.MemProfileRate = 0 })
