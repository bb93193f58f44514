//go:build linux || darwin

package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// suspendedTime returns how long the machine has been suspended since it booted, or 0 if that is
// unknown. Go's monotonic clock does not count that time.
func suspendedTime() time.Duration {
	var with, without unix.Timespec
	if unix.ClockGettime(clockWithSuspend, &with) != nil || unix.ClockGettime(clockWithoutSuspend, &without) != nil {
		return 0
	}
	return time.Duration(with.Nano() - without.Nano())
}
