package confine

import (
	"fmt"
	"os"
	"strconv"
	"syscall"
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
	_, mapped := measure("self")
	limit.Cur = min(limit.Cur, uint64(mapped+mappedFactor*memory))
	limit.Max = limit.Cur
	return nil, syscall.Setrlimit(syscall.RLIMIT_DATA, &limit)
}

// Resident returns the bytes that a worker uses, without the program's file, which it shares with the node. It
// returns 0 if that is unknown.
func Resident(pid int) int64 {
	resident, _ := measure(strconv.Itoa(pid))
	return resident
}

// measure returns the bytes of a process's private memory, or zeros; see proc_pid_statm(5).
func measure(process string) (resident, mapped int64) {
	statm, _ := os.ReadFile("/proc/" + process + "/statm") // the scan fails too
	var shared, unused int64
	if _, err := fmt.Sscan(string(statm), &unused, &resident, &shared, &unused, &unused, &mapped); err != nil {
		return 0, 0
	}
	page := int64(os.Getpagesize())
	return (resident - shared) * page, mapped * page
}
