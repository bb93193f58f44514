package backup

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/fsm/controller/table"
)

const (
	// manualInterval is how long a backup that a client has taken replaces a schedule.
	manualInterval = 7 * 24 * time.Hour
	// minSlowBackup is the duration up to which a backup never counts as slow, however short the interval.
	minSlowBackup = time.Minute
	// defaultTolerance takes the place of defaultInterval in warnings, because a few videos can take longer than that.
	defaultTolerance = 5 * time.Minute
	// warningInterval is how often new warnings are logged.
	warningInterval = time.Minute
)

var (
	warnAbsent = heartbeat.Warning{
		Code: "backup_absent",
		Message: "No backups are scheduled, and none was downloaded in the last 7 days. " +
			`Set --backup-to on every node, or take one in the console or with "cairn backup create".`,
	}
	warnUnencrypted = heartbeat.Warning{
		Code: "backup_unencrypted",
		Message: "Scheduled backups are not encrypted, and hold the answers and the players' data. " +
			"Set --backup-recipient.",
	}
	warnSlow = heartbeat.Warning{
		Code: "store_slow",
		Message: "The store for backups is slow: the latest backup took too long for the schedule. " +
			"Check the link to the store, or set a longer --backup-every.",
	}
	warnDamaged = heartbeat.Warning{
		Code: "backup_damaged",
		Message: "Parts of the stored backups are damaged or missing. The next backup replaces what the cluster " +
			"still has, but some older backups may stay damaged. Check the storage, " +
			"and that nothing else deletes from it.",
	}
	warnOverdue = heartbeat.Warning{
		Code: "backup_overdue",
		Message: "Changes have been waiting too long for a scheduled backup. " +
			"Unless backups fail, check that every node has --backup-to: only the controller's leader takes backups.",
	}
)

// Warnings returns the problems of this node's schedule. Every node reports its own, because any
// of them may become the controller's leader. It does not block.
func (s *Service) Warnings() (warnings []heartbeat.Warning) {
	schedule := s.conf.Schedule
	st := s.conf.Meta.State()
	scheduled := schedule.To != nil
	last, found := st.Backups().Last(func(b *table.Backup) bool { return (b.Destination != "") == scheduled })
	age := s.conf.Clock.Now().Sub(last.Finished.Std())
	tolerance := cmp.Or(schedule.Every, max(s.interval(), defaultTolerance))

	switch {
	case !s.conf.Meta.Synced(): // the backup history may be old
	case !scheduled && !schedule.Declined && st.HuntCount() > 0 && (!found || age > manualInterval):
		warnings = append(warnings, warnAbsent)
	case s.waiting() > 2*tolerance:
		warnings = append(warnings, warnOverdue)
	}

	took := last.Finished.Std().Sub(last.Started.Std())
	if scheduled && found && age < 2*tolerance && took > max(tolerance, minSlowBackup) {
		warnings = append(warnings, warnSlow)
	}
	health := s.health.Load()
	if health.damaged > 0 {
		warnings = append(warnings, warnDamaged)
	}
	if health.failure != "" {
		warnings = append(warnings, heartbeat.Warning{
			Code:    "backup_failed",
			Message: "The latest backup failed: " + strings.TrimSuffix(health.failure, ".") + ".",
		})
	}
	if scheduled && len(schedule.Recipients) == 0 && !schedule.BesideData {
		warnings = append(warnings, warnUnencrypted)
	}
	return warnings
}

// LogWarnings looks for changes that wait for a backup, and logs each of Warnings when it appears, until ctx ends.
func (s *Service) LogWarnings(ctx context.Context) {
	var previous []heartbeat.Warning
	for {
		s.notePendingChange()
		current := s.Warnings()
		for _, w := range current {
			level := slog.LevelWarn
			if w == warnAbsent && len(s.conf.Meta.State().Members()) == 1 { // usual for a trial
				level = slog.LevelInfo
			}
			if !slices.Contains(previous, w) {
				s.conf.Log.Log(ctx, level, w.Message, "code", w.Code)
			}
		}
		previous = current

		select {
		case <-ctx.Done():
			return
		case <-s.conf.Clock.Tick(min(warningInterval, s.interval())):
		}
	}
}
