package clock

import "time"

// CPUMeter measures the CPU usage of this process. The zero value is ready to use.
type CPUMeter struct {
	at   time.Time
	used time.Duration
}

// Read returns the mean number of cores used since the previous call, or 0 on the first call.
func (m *CPUMeter) Read() float64 {
	used, err := cpuTime()
	if err != nil {
		return 0
	}
	last := *m
	m.at = time.Now()
	m.used = used
	span := m.at.Sub(last.at)
	if last.at.IsZero() || span <= 0 {
		return 0
	}
	return float64(m.used-last.used) / float64(span)
}
