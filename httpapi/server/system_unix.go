//go:build unix

package server

import (
	"math"
	"syscall"
)

// openFileLimit returns the number of files that this process may have open.
func openFileLimit() uint64 {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return math.MaxUint64
	}
	return uint64(files.Cur)
}
