package replay

import (
	"time"

	"cairn/fsm"
)

// Pace schedules lines. The zero Pace sends them immediately.
type Pace struct {
	// Speed is the replay speed relative to the lines' "at" times; 0 means unlimited. A line
	// without "at" is due with the previous one.
	Speed float64
	// AtLeast spreads Total lines evenly over this duration. If Speed is also set, the later time
	// applies.
	AtLeast time.Duration
	Total   int
}

// clock is the state of a Pace during a run.
type clock struct {
	Pace
	first  fsm.Time      // "at" of the first line that has one
	offset time.Duration // of the last line, by Speed
}

// due returns how long after the start the n-th line (from 0) is due.
func (c *clock) due(n int, at *fsm.Time) time.Duration {
	if c.Speed > 0 && at != nil {
		if c.first == 0 {
			c.first = *at
		}
		since := time.Duration(*at-c.first) * time.Microsecond
		c.offset = max(c.offset, time.Duration(float64(since)/c.Speed))
	}

	due := c.offset
	if c.Total > 0 {
		due = max(due, time.Duration(float64(c.AtLeast)*float64(n)/float64(c.Total)))
	}
	return due
}
