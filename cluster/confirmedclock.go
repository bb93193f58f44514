package cluster

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/store"
)

const (
	// clockFile is the small file with the readings of the node's engine.ConfirmedClock.
	clockFile = "clock"
	// clockSaveInterval is the most running time that a crash takes from the confirmation.
	clockSaveInterval = engine.LongestConfirmation / 60
	// clockSetWithin is how long after a start a machine may take to get its time from the network.
	clockSetWithin = 5 * time.Minute
)

// confirmClock observes the clock and saves the readings, until ctx ends.
func (n *Node) confirmClock(ctx context.Context) {
	tick := func() bool {
		select {
		case <-ctx.Done():
			return false
		case <-n.clock.Tick(SyncInterval):
			return true
		}
	}

	// A machine without a clock battery begins each run in the past. If those readings counted, runs of less than
	// an hour would never confirm the present.
	awaitsTime := func() bool { return len(n.clockWarnings()) > 0 && time.Since(n.started) < clockSetWithin }
	for !n.meta.Synced() || !n.clock.Settled() || awaitsTime() {
		if !tick() {
			return
		}
	}

	encoded, _ := n.conf.Dir.ReadFile(clockFile) // if it is missing or corrupt, the confirmation starts anew
	n.confirmed.Store(engine.ResumeConfirmedClock(encoded))
	for saved := time.Now(); ; {
		n.confirmedNow(0)
		if time.Since(saved) >= clockSaveInterval {
			n.saveClock()
			saved = time.Now()
		}
		if !tick() {
			return
		}
	}
}

func (n *Node) saveClock() {
	// A node may be stopping because its directory was deleted. A failed write would end the process before the repair.
	if store.Empty(n.conf.Dir.Path()) {
		return
	}
	if c := n.confirmed.Load(); c != nil && n.ctx.Err() == nil {
		_ = n.conf.Dir.WriteFile(clockFile, c.Encode()) // a full disk keeps the older readings, which confirm less
	}
}

// confirmedNow implements engine.Metadata.ConfirmedNow.
func (n *Node) confirmedNow(period time.Duration) fsm.Time {
	if c := n.confirmed.Load(); c != nil {
		return c.Confirm(n.clock.Time(), period)
	}
	return 0
}
