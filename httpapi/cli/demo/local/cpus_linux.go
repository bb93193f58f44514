package local

import (
	"fmt"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// CPUs returns the CPUs that this process may run on, in order.
func CPUs() ([]int, error) {
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(0, &set); err != nil {
		return nil, fmt.Errorf("get the CPU affinity: %w", err)
	}
	var cpus []int
	for i := 0; len(cpus) < set.Count(); i++ {
		if set.IsSet(i) {
			cpus = append(cpus, i)
		}
	}
	return cpus, nil
}

// Pin restricts all current and future threads of a process to the given CPUs.
func Pin(pid int, cpus []int) error {
	// New threads inherit their creator's affinity, so a pass that finds no new thread is the
	// last.
	pinned := map[int]bool{}
	for foundNew := true; foundNew; {
		foundNew = false
		threads, err := procfs.AllThreads(pid)
		if err != nil {
			return fmt.Errorf("list the threads of process %d: %w", pid, err)
		}

		// ESRCH means that a thread has exited since it was listed.
		for _, t := range threads {
			id := t.PID
			if pinned[id] {
				continue
			}
			if err := pinThread(id, cpus); err != nil && err != unix.ESRCH { //nolint:errorlint // it is a bare errno
				return fmt.Errorf("run on CPUs %v: %w", cpus, err)
			}
			pinned[id] = true
			foundNew = true
		}
	}
	return nil
}

// pinThread restricts a thread, or the calling thread if id is 0, to the given CPUs.
func pinThread(id int, cpus []int) error {
	var set unix.CPUSet
	for _, c := range cpus {
		set.Set(c)
	}
	return unix.SchedSetaffinity(id, &set)
}
