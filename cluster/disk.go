package cluster

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/identity"
	"cairn/store"
)

const (
	// spaceInterval is the time between two checks of the disk.
	spaceInterval = 4 * time.Second
	// fileCheckInterval is the time for which a node may acknowledge writes to files that have been deleted.
	fileCheckInterval = time.Second
)

var spaceWarnings = map[store.Space]string{
	store.SpaceLow:  "the disk is nearly full",
	store.SpaceFull: "the disk is full",
}

// diskMonitor checks that the data directory has its files and free space, and that it can be written.
type diskMonitor struct {
	dir       *store.Dir
	clock     *clock.Clock
	log       *slog.Logger
	lostFiles func(error) // see Config.LostFiles

	quarantined atomic.Bool // the last result of Dir.HasQuarantine

	mu       sync.Mutex
	probedAt time.Time // the last test write; see probe
	probeErr error
}

// watchFiles stops the node if its data directory loses a file, until ctx ends.
func (m *diskMonitor) watchFiles(ctx context.Context) {
	for m.clock.AwaitTick(ctx, fileCheckInterval) {
		if err := m.dir.CheckInPlace(identity.File, identity.KeysFile); err != nil {
			m.lostFiles(err)
			return
		}
	}
}

// watchSpace refills the disk space that is set aside for a full disk, and logs each change of the disk's state,
// until ctx ends.
func (m *diskMonitor) watchSpace(ctx context.Context) {
	previous := store.SpaceOK
	for {
		m.dir.Preallocate()
		m.quarantined.Store(m.dir.HasQuarantine())

		space := m.dir.Space()
		switch space {
		case previous:
		case store.SpaceOK:
			m.log.Info("the disk has enough free space again")
		default:
			m.log.Error(spaceWarnings[space] + `; "cairn status" shows the consequences`)
		}
		previous = space

		if !m.clock.AwaitTick(ctx, spaceInterval) {
			return
		}
	}
}

// probe writes and syncs a small file, at most once per second. A full disk is no error.
func (m *diskMonitor) probe() (store.Space, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	// A full disk is not probed, because the probe would use up the space that is set aside for deletions.
	space := m.dir.Space()
	if space != store.SpaceFull && time.Since(m.probedAt) > time.Second {
		m.probeErr = m.dir.WriteFile("probe", []byte(time.Now().UTC().Format(time.RFC3339Nano)))
		m.probedAt = time.Now()
		if store.IsDiskFull(m.probeErr) {
			m.probeErr = nil
		}
	}
	return space, m.probeErr
}
