package clock

import "golang.org/x/sys/unix"

// The clocks that do and do not count a suspension; see clock_gettime(3).
const (
	clockWithSuspend    = unix.CLOCK_MONOTONIC_RAW
	clockWithoutSuspend = unix.CLOCK_UPTIME_RAW
)
