package simulation

import (
	"fmt"
	"runtime/debug"
	"time"

	"cairn/cluster/internal/clock"
)

// endlessCPU is the CPU time after which a seed counts as livelocked. A normal seed takes seconds.
const endlessCPU = 5 * time.Minute

// WatchForLivelock panics with the stacks of all goroutines if a seed uses endlessCPU before ended is called. Virtual
// time stands still while any goroutine runs, so in a livelock no deadline inside the bubble would ever fire. Call it
// outside of the bubble. The nodes' data is kept.
func WatchForLivelock(seed uint64) (ended func()) {
	done := make(chan struct{})
	go func() {
		tick := time.NewTicker(5 * time.Second)
		defer tick.Stop()

		var used time.Duration
		var meter clock.CPUMeter
		for last := time.Now(); used < endlessCPU; {
			select {
			case <-done:
				return
			case <-tick.C: // the tick's own time is outdated if the process was paused
				now := time.Now()
				used += time.Duration(meter.Read() * float64(now.Sub(last)))
				last = now
			}
		}

		debug.SetTraceback("all")
		panic(fmt.Sprintf("CAIRN_SEED=%d does not end", seed))
	}()
	return func() { close(done) }
}
