package clock

import "time"

// epoch is the start of the process. Aligning timers to it, and not to the wall clock, keeps
// different processes from waking at the same time.
var epoch = time.Now()

// Next returns the time until the next multiple of d since the process started, in (0, d].
// Periodic tasks that sleep for Next share their wakeups, which cuts the CPU usage of an idle
// node by about a third.
//
// phase shifts the multiples. It is nonzero only in tests that run several nodes in one process.
func Next(d, phase time.Duration) time.Duration {
	return d - ((time.Since(epoch)+phase)%d+d)%d // in a synctest bubble the epoch can be in the future
}
