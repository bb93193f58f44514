package clock

import "golang.org/x/sys/unix"

// The clocks that do and do not count a suspension; see clock_gettime(2).
const (
	clockWithSuspend    = unix.CLOCK_BOOTTIME
	clockWithoutSuspend = unix.CLOCK_MONOTONIC
)
