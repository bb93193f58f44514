package cluster

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/delay"
	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/heartbeat"
)

const (
	// storeCheckInterval is long because object stores charge for each request.
	storeCheckInterval = time.Minute
	// storeRetryInterval replaces it while a store is failing.
	storeRetryInterval = 10 * time.Second
	// backupStoreInterval replaces it for the store of backups, which the controller's leader checks each minute
	// anyway.
	backupStoreInterval = time.Hour
	storeCheckTimeout   = 20 * time.Second
)

// Values of ExternalStore.Use.
const (
	StoreMedia   = "media"
	StoreBackups = "backups"
)

// ExternalStore is a bucket or a backup directory whose health a node reports. Its failure never
// affects readiness: all nodes would fail at once, and most requests do not need it.
type ExternalStore struct {
	// Use is what the store holds.
	Use string
	// URL contains no secret.
	URL string
	// Check returns an error unless the store is usable.
	Check func(context.Context) error
	// Retention returns why the store keeps what is deleted from it, or "". It does not block, and may be nil.
	Retention func() string
}

// storeMonitor checks one store periodically.
type storeMonitor struct {
	store    ExternalStore
	blobs    *blobs.Service
	schedule backup.Schedule
	last     atomic.Pointer[heartbeat.Store]
}

// storeMonitors has a monitor for each of Config.Stores.
type storeMonitors []*storeMonitor

func newStoreMonitors(stores []ExternalStore, files *blobs.Service, schedule backup.Schedule) (all storeMonitors) {
	for _, s := range stores {
		m := &storeMonitor{store: s, blobs: files, schedule: schedule}
		m.last.Store(&heartbeat.Store{Use: s.Use, URL: s.URL})
		all = append(all, m)
	}
	return all
}

// run checks the store until ctx ends, and logs each change of its health.
func (m *storeMonitor) run(ctx context.Context, log *slog.Logger, backups *backup.Service) {
	for {
		attempt, cancel := context.WithTimeout(ctx, storeCheckTimeout)
		err := m.store.Check(attempt)
		cancel()
		if ctx.Err() != nil {
			return
		}

		result := heartbeat.Store{Use: m.store.Use, URL: m.store.URL, Checked: true}
		if err != nil {
			result.Error = err.Error()
		}

		wasFailing := m.last.Swap(&result).Error != ""
		if err != nil && !wasFailing {
			log.Error("an external store is failing; the node keeps running", "use", result.Use, "err", err)
		} else if err == nil && wasFailing {
			log.Info("an external store works again", "use", result.Use)
		}

		for checked := time.Now(); time.Since(checked) < m.interval(backups); {
			if !delay.Sleep(ctx, storeRetryInterval) {
				return
			}
		}
	}
}

// interval returns the time between two checks.
func (m *storeMonitor) interval(backups *backup.Service) time.Duration {
	forBackups := m.store.Use == StoreBackups
	switch {
	case m.last.Load().Error != "", forBackups && backups.Stats().Failing:
		return storeRetryInterval
	case forBackups:
		return backupStoreInterval
	}
	return storeCheckInterval
}

// results returns the last result of each external store.
func (all storeMonitors) results() (results []heartbeat.Store) {
	for _, m := range all {
		// The periodic check only lists, which a store that is full or read-only still allows.
		result := *m.last.Load()
		if result.Use == StoreMedia && result.Error == "" {
			result.Error = m.blobs.StoreFailure()
		}
		if result.Use == StoreBackups {
			result.Settings = m.schedule.Settings()
		}
		results = append(results, result)
	}
	return results
}

// warnings names the stores in which deleted data remains.
func (all storeMonitors) warnings() (warnings []condition.Warning) {
	for _, m := range all {
		s := m.store
		if s.Retention == nil {
			continue
		}
		if reason := strings.TrimSuffix(s.Retention(), "."); reason != "" {
			warnings = append(warnings, condition.StoreKeepsVersions.Warn(
				"The store for %s, %s, keeps deleted objects as old versions: %s.", s.Use, s.URL, reason,
			))
		}
	}
	return warnings
}
