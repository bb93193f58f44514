package server

import (
	"fmt"
	"io/fs"
	"math"
	"path"
	"strings"
)

// cgroupLimits are those limits of a cgroup of version 2 that the libraries miss. automemlimit reads only memory.max,
// and Go's runtime reads cpu.max only of the process's own cgroup, and not of a systemd slice above it. See "Control
// Group v2" in the documentation of Linux.
type cgroupLimits struct {
	// memoryHigh is the bytes beyond which the kernel slows a process down. Without swap, a node then nearly stops.
	memoryHigh uint64
	// cores is the CPU quota.
	cores float64
}

// readCgroupLimits returns the lowest limits of this process's cgroup and its ancestors, from the root of the file
// system. A limit that is absent or unreadable is larger than any machine.
func readCgroupLimits(root fs.FS) cgroupLimits {
	limits := cgroupLimits{memoryHigh: math.MaxUint64, cores: math.MaxInt32}
	read := func(name string) string {
		content, _ := fs.ReadFile(root, name) // a cgroup has only the files of its controllers
		return string(content)
	}

	// The line of version 2 is the last. Its path begins with /.. if the cgroup is outside the process's namespace.
	_, own, _ := strings.Cut("\n"+read("proc/self/cgroup"), "\n0::")
	if !path.IsAbs(own) || strings.HasPrefix(own, "/..") {
		return limits
	}

	for group := strings.TrimSpace(own); ; group = path.Dir(group) {
		// Without a limit, a file has the word "max" in place of the number.
		dir := path.Join("sys/fs/cgroup", group)
		var bytes uint64
		if _, err := fmt.Sscan(read(dir+"/memory.high"), &bytes); err == nil {
			limits.memoryHigh = min(limits.memoryHigh, bytes)
		}
		var quota, period float64
		if _, err := fmt.Sscan(read(dir+"/cpu.max"), &quota, &period); err == nil {
			limits.cores = min(limits.cores, quota/period)
		}

		if group == "/" {
			return limits
		}
	}
}
