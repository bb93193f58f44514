package cluster

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/store"
)

// logPurger removes erased data from the log that the partitions share.
type logPurger struct {
	dir       *store.Dir
	clock     *clock.Clock
	log       *slog.Logger
	delay     time.Duration // see Config.PurgeDelay
	started   time.Time     // of the node
	restarted bool          // this process has not created the cluster
}

// run purges the log periodically, until ctx ends.
func (p *logPurger) run(ctx context.Context) {
	purge := func() {
		logs, err := p.dir.Logs()
		if err == nil {
			err = logs.Purge()
		}
		if err != nil && ctx.Err() == nil {
			p.log.Warn("cannot remove erased data from the disk; will retry", "err", err)
		}
	}

	early := time.After(p.delay / 3) // after the early purges of the groups

	// A purge copies the whole live log. Nodes that were started together must not do that at the same time, because a
	// commit would then find no fast majority.
	regular := time.After(rand.N(p.delay))
	for {
		select {
		case <-ctx.Done():
			return
		case <-early:
			if p.purgesEarly() {
				purge()
			}
		case <-regular:
			purge()
			regular = time.After(p.delay)
		}
	}
}

// purgesEarly reports whether it is time to purge what the last run has left. A single node may be a laptop on which
// no run lasts for PurgeDelay.
func (p *logPurger) purgesEarly() bool {
	return p.restarted && p.clock.Alone() && time.Since(p.started) >= p.delay/6
}
