package engine

import (
	"sync"
	"time"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// LongestConfirmation is the longest period for which a clock must hold before data expires by it.
const LongestConfirmation = time.Hour

// readingTolerance is the difference up to which two readings are merged, so that drift does not add one per call.
const readingTolerance = fsm.Time(10 * time.Millisecond / time.Microsecond)

// ConfirmedClock gives a time for decisions that cannot be undone. It compares readings of the cluster's clock with
// the node's running time, and uses the least advanced reading of a recent period. A clock that is ahead for less than
// that period thus has no effect. The zero value is ready, and it is safe for concurrent use.
//
// The running time adds up over all runs of a node, so a shutdown looks like a jump of the clock. For example, if a
// laptop runs for 45 minutes every Monday, last Monday's date is confirmed 15 minutes into today's run.
type ConfirmedClock struct {
	mu   sync.Mutex
	last time.Time // of this process's last reading
	// readings are the candidates for the minimum of a sliding window: both of their fields ascend.
	readings []clockReading
}

type clockReading struct {
	Running time.Duration `cbor:"1,keyasint,omitempty"` // the running time since the first reading
	Offset  fsm.Time      `cbor:"2,keyasint,omitempty"` // the reading minus Running
}

// Confirm records a reading of the cluster's clock, and returns the time that all readings of a period confirm. A
// period beyond LongestConfirmation counts as that. The result is 0 until the clock has been observed for the period.
func (c *ConfirmedClock) Confirm(now fsm.Time, period time.Duration) fsm.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	running := c.record(now)

	period = min(period, LongestConfirmation)
	if running < period {
		return 0
	}

	// The offsets ascend, so the first reading within the period is its minimum.
	i := 0
	for c.readings[i].Running < running-period {
		i++
	}
	return c.readings[i].Offset + fsm.Time(running.Microseconds())
}

// record adds a reading, and returns the running time. The caller holds mu.
func (c *ConfirmedClock) record(now fsm.Time) (running time.Duration) {
	n := len(c.readings)
	if n > 0 {
		running = c.readings[n-1].Running
	}
	monotonic := time.Now()
	if !c.last.IsZero() {
		running += monotonic.Sub(c.last)
	}
	c.last = monotonic

	// An older reading that is as far ahead as this reading can never be the minimum again.
	offset := now - fsm.Time(running.Microseconds())
	for ; n > 0 && c.readings[n-1].Offset >= offset-readingTolerance; n-- {
		offset = min(offset, c.readings[n-1].Offset)
	}
	c.readings = append(c.readings[:n], clockReading{running, offset})

	for c.readings[0].Running < running-LongestConfirmation {
		c.readings = c.readings[1:]
	}
	return running
}

// Encode returns the readings, for ResumeConfirmedClock.
func (c *ConfirmedClock) Encode() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return wire.Marshal(c.readings)
}

// ResumeConfirmedClock continues from a result of Encode. Given anything else it starts anew, which is always safe.
func ResumeConfirmedClock(encoded []byte) *ConfirmedClock {
	c := new(ConfirmedClock)
	if wire.UnmarshalStrict(encoded, &c.readings) != nil {
		c.readings = nil
	}
	return c
}
