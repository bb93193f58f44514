package load

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// CPU is the time, user and system, that the processes have used so far. It
// reads /proc and so works on Linux only.
func CPU(pids []int) (time.Duration, error) {
	var total time.Duration
	for _, pid := range pids {
		process, err := procfs.NewProc(pid)
		if err != nil {
			return 0, fmt.Errorf("find process %d: %w", pid, err)
		}
		stat, err := process.Stat()
		if err != nil {
			return 0, fmt.Errorf("read the CPU time of process %d: %w", pid, err)
		}
		total += time.Duration(stat.CPUTime() * float64(time.Second))
	}
	return total, nil
}
