package clock

import (
	"time"

	"golang.org/x/sys/windows"
)

// cpuTime returns the user and system time of this process.
func cpuTime() (time.Duration, error) {
	var created, exited, system, user windows.Filetime
	err := windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &system, &user)
	return duration(system) + duration(user), err
}

// duration converts an interval in units of 100 ns. Filetime.Nanoseconds would subtract an epoch.
func duration(t windows.Filetime) time.Duration {
	return 100 * (time.Duration(t.HighDateTime)<<32 | time.Duration(t.LowDateTime))
}
