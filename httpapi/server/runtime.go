package server

import (
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// The garbage collector runs whenever the heap has grown by a percentage of the live data. A node chooses that
// percentage after each collection, unless GOGC sets it.
const (
	// gcPercent applies to a large heap. Most of that is journals, which have no pointers and cost the collector
	// little, so Go's default of 100 would spend much memory to save little CPU.
	gcPercent = 50
	// gcHeadroom is the bytes by which a small heap may grow. With gcPercent alone, a busy node with 20 MB of data
	// would collect several times a second. More headroom would cost as much resident memory.
	gcHeadroom = 48 << 20
	// gcHeadroomDivisor limits the headroom to a fraction of the memory of a small machine.
	gcHeadroomDivisor = 16
	// minHeap is the smallest heap that the runtime bases its percentage on, in bytes.
	minHeap = 4 << 20
)

// tuneRuntime sets the defaults of the Go runtime for a node. GOGC, GOMEMLIMIT and GOMAXPROCS override them. It keeps
// adjusting the garbage collector until stop is called.
func tuneRuntime(conf Config) (stop func()) {
	cgroup := readCgroupLimits(os.DirFS("/"))
	limitMemory(memlimit.FromCgroup)
	limitMemory(memlimit.Limit(cgroup.memoryHigh))
	limitCores(int(math.Ceil(cgroup.cores)))
	if conf.Debug == "" {
		disableHeapProfile()
	}
	if os.Getenv("GOGC") != "" {
		return func() {}
	}

	tuner := &gcTuner{headroom: gcHeadroom}
	if memory := availableMemory(); memory > 0 {
		tuner.headroom = min(gcHeadroom, uint64(memory)/gcHeadroomDivisor)
	}
	tuner.adjust()
	return tuner.stop
}

// cpuQuota returns the cores that the process's cgroup allows. Without a quota, that exceeds any machine.
func cpuQuota() float64 { return readCgroupLimits(os.DirFS("/")).cores }

// limitMemory lowers the runtime's memory limit to 90% of the cgroup's limit, unless GOMEMLIMIT is set.
func limitMemory(cgroup memlimit.Provider) {
	// A program that embeds the server may have set a limit. The library replaces it even if the cgroup has no limit.
	before := debug.SetMemoryLimit(-1)
	after, _ := memlimit.Set(memlimit.WithProvider(cgroup)) // without cgroups it fails, and changes nothing
	if after > before {
		debug.SetMemoryLimit(before)
	}
}

// limitCores lowers GOMAXPROCS to a CPU quota, unless the variable is set. A node sizes its pools by that number, and
// a partition is split only if its leader uses enough of those cores.
func limitCores(quota int) {
	const minCores = 2 // as in the runtime's own rule, so that a collection does not stop all other work
	if cores := max(quota, minCores); cores < runtime.GOMAXPROCS(0) && os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(cores)
	}
}

// gcTuner gives the heap a minimum of room to grow, for which the runtime has no setting. The usual substitute is a
// large allocation that is never used, but that would count as live data, and against the memory limit.
type gcTuner struct {
	headroom uint64 // bytes

	mu      sync.Mutex
	stopped bool
}

// adjust sets the percentage for the current heap, and runs again after the next collection.
func (t *gcTuner) adjust() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return
	}

	// The runtime applies the percentage to the sum of these.
	sizes := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"},
	}
	metrics.Read(sizes)
	var live uint64
	for _, size := range sizes {
		live += size.Value.Uint64()
	}
	debug.SetGCPercent(t.percentFor(live))

	// The next collection finds this object unreachable. It has a pointer, because the runtime combines small objects
	// without any, and might then never free it.
	runtime.AddCleanup(new(*byte), (*gcTuner).adjust, t)
}

// percentFor returns the value of GOGC for so many bytes of live data.
func (t *gcTuner) percentFor(live uint64) int {
	return max(int(100*t.headroom/max(live, minHeap)), gcPercent)
}

func (t *gcTuner) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped = true
	debug.SetGCPercent(gcPercent)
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
