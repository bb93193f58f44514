package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/engine"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/meta"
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

// clockMonitor finds out how far the node's clock can be trusted. It confirms the time for deletions by age, and
// warns if the clock is behind the stored data.
type clockMonitor struct {
	clock   *clock.Clock
	meta    *meta.Group
	dir     *store.Dir
	log     *slog.Logger
	started time.Time // of the node

	confirmed atomic.Pointer[engine.ConfirmedClock] // nil until the clock is worth observing
	logged    time.Time                             // see logIfBehind
}

// run observes the clock and saves the readings, until ctx ends.
func (m *clockMonitor) run(ctx context.Context) {
	// A machine without a clock battery begins each run in the past. If those readings counted, runs of less than
	// an hour would never confirm the present.
	awaitsTime := func() bool { return len(m.warnings()) > 0 && time.Since(m.started) < clockSetWithin }
	for !m.meta.Synced() || !m.clock.Settled() || awaitsTime() {
		if !m.clock.AwaitTick(ctx, SyncInterval) {
			return
		}
	}

	encoded, _ := m.dir.ReadFile(clockFile) // if it is missing or corrupt, the confirmation starts anew
	m.confirmed.Store(engine.ResumeConfirmedClock(encoded))
	for saved := time.Now(); ; {
		m.confirmedNow(0)
		if time.Since(saved) >= clockSaveInterval {
			m.save(ctx)
			saved = time.Now()
		}
		if !m.clock.AwaitTick(ctx, SyncInterval) {
			return
		}
	}
}

// save writes the readings, unless ctx has ended.
func (m *clockMonitor) save(ctx context.Context) {
	// A node may be stopping because its directory was deleted. A failed write would end the process before the repair.
	if store.Empty(m.dir.Path()) {
		return
	}
	if c := m.confirmed.Load(); c != nil && ctx.Err() == nil {
		_ = m.dir.WriteFile(clockFile, c.Encode()) // a full disk keeps the older readings, which confirm less
	}
}

// confirmedNow implements engine.Metadata.ConfirmedNow.
func (m *clockMonitor) confirmedNow(period time.Duration) fsm.Time {
	if c := m.confirmed.Load(); c != nil {
		return c.Confirm(m.clock.Time(), period)
	}
	return 0
}

// warnings returns a warning if the node's clock is far behind the times in the controller's state. Comparing
// the members' clocks does not show that on a single node, or if all clocks are wrong alike.
func (m *clockMonitor) warnings() []condition.Warning {
	st := m.meta.State()
	if !m.clock.Settled() || !st.ClockBehind(m.clock.Time()) {
		return nil
	}

	latest, hunt := st.LatestTime()
	event := "the cluster was created"
	if hunt != "" {
		event = fmt.Sprintf("hunt %s was changed", hunt)
	}
	return []condition.Warning{condition.ClockBehind.Warn(
		"The clock is behind the stored data: %s at %s, which is in its future.",
		event, latest.Std().Format(time.RFC3339),
	)}
}

// logIfBehind logs the warning at most once per timeLogInterval. It is not safe for concurrent use.
func (m *clockMonitor) logIfBehind() {
	if behind := m.warnings(); len(behind) > 0 && time.Since(m.logged) >= timeLogInterval {
		m.log.Error(behind[0].Message)
		m.logged = time.Now()
	}
}
