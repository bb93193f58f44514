package confine

import (
	"os"
	"syscall"

	"github.com/prometheus/procfs"
)

// mappedFactor is how many times its limit a worker may map. Go returns memory without unmapping it, so a worker maps
// more than it uses.
const mappedFactor = 3

// Self confines the calling process. The channel is nil, because the node watches the memory with Resident.
func Self(memory int64) (exceeded <-chan struct{}, _ error) {
	lowerPriority()

	// A worker shares its node's cgroup. If that runs out of memory, the kernel would kill the node, which is larger.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) // /proc may be missing

	// This limit holds even while the node is stalled. Unlike RLIMIT_AS, it does not count the addresses that Go only
	// reserves.
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_DATA, &limit); err != nil {
		return nil, err
	}
	mapped := memoryOf(procfs.Self()).DataBytes()
	limit.Cur = min(limit.Cur, mapped+uint64(mappedFactor*memory))
	limit.Max = limit.Cur
	return nil, syscall.Setrlimit(syscall.RLIMIT_DATA, &limit)
}

// Resident returns the bytes that a worker uses, without the program's file, which it shares with the node. It
// returns 0 if that is unknown.
func Resident(pid int) int64 {
	memory := memoryOf(procfs.NewProc(pid))
	return int64(memory.ResidentBytes() - memory.SHRBytes())
}

// memoryOf returns the memory of a process that was looked up, or zeros if it has exited or /proc is missing.
func memoryOf(process procfs.Proc, lookupErr error) procfs.ProcStatm {
	if lookupErr != nil {
		return procfs.ProcStatm{}
	}
	memory, _ := process.Statm() // zeros after an error
	return memory
}
