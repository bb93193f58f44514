// Package cores measures CPU usage and aligns periodic timers.
package cores

import (
	"syscall"
	"time"
)

// Meter tells how many cores this process used since it was last read.
type Meter struct {
	at   time.Time
	used time.Duration
}

// Read returns the mean number of cores since the last Read; 0 the first time.
func (m *Meter) Read() float64 {
	var all syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &all); err != nil {
		return 0
	}
	last := *m
	m.at, m.used = time.Now(), time.Duration(all.Utime.Nano()+all.Stime.Nano())
	span := m.at.Sub(last.at)
	if last.at.IsZero() || span <= 0 {
		return 0
	}
	return float64(m.used-last.used) / float64(span)
}
