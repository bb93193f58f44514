package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/shell"
	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

const (
	// manualInterval is how long a backup that a client has taken replaces a schedule.
	manualInterval = 7 * 24 * time.Hour
	// minSlowBackup is the duration up to which a backup never counts as slow, however short the interval.
	minSlowBackup = time.Minute
	// defaultTolerance takes the place of defaultInterval in warnings, because a few videos can take longer than that.
	defaultTolerance = 5 * time.Minute
	// restoredFor is how long the status reports a restore. A server's script or window may have done that unseen.
	restoredFor = 24 * time.Hour
	// maxForeignShown is the number of other clusters and histories that a warning names.
	maxForeignShown = 3
	// warningInterval is how often new warnings are logged.
	warningInterval = time.Minute
)

var (
	warnAbsent = condition.BackupAbsent.Warn(
		"No backups are scheduled, and none was downloaded in the last 7 days.",
	)
	warnYielding = condition.BackupAbsent.Warn(
		"The disk is nearly full, so the local backups have stopped, and give their space to play.",
	)
	warnUnencrypted = condition.BackupUnencrypted.Warn(
		"Scheduled backups are not encrypted, and hold the answers and the players' data.",
	)
	warnSlow = condition.StoreSlow.Warn("The store for backups is slow: the latest backup took too long for the " +
		"schedule. A longer --backup-every gives it more time.")
	warnDamaged = condition.BackupDamaged.Warn("Parts of the stored backups are damaged or missing. " +
		"The next backup replaces what the cluster still has, but some older backups may stay damaged.")
	warnUnshared = condition.BackupUnshared.Warn("The directory of --backup-to lacks the backup that another node " +
		"has written. Each node's backups would be lost with its machine, and only the leader prunes its own.")
	warnOverdue = condition.BackupOverdue.Warn("Changes have been waiting too long for a scheduled backup.")
)

// mismatchMessages are formats whose arguments are the destination, the time at which the mismatch was noticed, and
// the destination as a word of a command.
var mismatchMessages = map[table.MismatchKind]string{
	table.DestinationBehind: "At %[2]s, %[1]s no longer had this cluster's last backup. " +
		"Its disk may not be mounted, or it was emptied or replaced. Backups go on there. " +
		"If you have changed the store, the former one keeps its backups for good, with data that is erased later.",
	table.DestinationAhead: "At %[2]s, %[1]s had backups of this cluster that its data does not know. " +
		"This server may run on an old disk image, be a clone, or have been restored while the old server went on. " +
		"Those backups are kept, and new backups go beside them. " +
		`To return to them, stop Cairn and run "cairn backup restore %[3]s --data NEW_DIR --keep-webhooks" ` +
		"with this node's settings for the store.",
	table.DestinationForked: "At %[2]s, another server was writing backups of this cluster to %[1]s. " +
		"One of the two is a clone or a rehearsal. Both histories are kept, and a restore asks which to use.",
}

// MismatchCode returns the code of the warning about a mismatch, such as backup_behind.
func MismatchCode(kind table.MismatchKind) string { return "backup_" + string(kind) }

func mismatchWarning(m table.BackupMismatch) condition.Warning {
	noticed := m.At.Std().UTC().Format(time.RFC3339)
	mismatch := condition.Lookup(MismatchCode(m.Kind), "")
	return mismatch.Warn(mismatchMessages[m.Kind], m.Destination, noticed, shell.Quote(m.Destination))
}

// Settings describes the schedule without its destination, so that nodes can compare theirs. Keys are long, so a short
// hash stands for them.
func (s Schedule) Settings() string {
	keys := "no key"
	if len(s.Recipients) > 0 {
		sorted := slices.Compact(slices.Sorted(slices.Values(s.Recipients)))
		keys = fmt.Sprintf("the keys with hash %.4x", sha256.Sum256([]byte(strings.Join(sorted, " "))))
	}
	return fmt.Sprintf("%d periods of %v with %s", s.Keep, s.period(), keys)
}

// Warnings returns the problems of this node's schedule. Every node reports its own, because any
// of them may become the controller's leader. It does not block.
func (s *Service) Warnings() (warnings []condition.Warning) {
	schedule := s.conf.Schedule
	st := s.conf.Meta.State()
	scheduled := s.scheduled()
	last, found := st.Backups().Last(func(b *table.Backup) bool { return (b.Destination != "") == scheduled })
	age := s.conf.Clock.Now().Sub(last.Finished.Std())
	tolerance := cmp.Or(schedule.Every, max(s.interval(), defaultTolerance))

	// A node that has just started replays its log, and so passes through states whose problems have long been solved.
	synced := s.conf.Meta.Synced()
	leads := synced && s.conf.Meta.Raft().Leads()

	// The status names the nodes that report a warning. That should be the node whose disk may not be mounted, but the
	// warning must outlast that node.
	for _, m := range st.Backups().Ledger.Mismatches {
		if synced && (m.Node == s.conf.Router.Self() || leads) {
			warnings = append(warnings, mismatchWarning(m))
		}
	}

	download, downloaded := st.Backups().Last(func(b *table.Backup) bool { return b.Destination == "" })
	downloaded = downloaded && s.conf.Clock.Now().Sub(download.Finished.Std()) <= manualInterval
	needsCopy := !schedule.Declined && st.HuntCount() > 0 && !downloaded
	switch {
	case !synced:
	case !scheduled && needsCopy:
		warnings = append(warnings, warnAbsent)
	case scheduled && s.yielding():
		warnings = append(warnings, warnYielding)
	case s.waiting() > 2*tolerance:
		warnings = append(warnings, warnOverdue)
	case s.local && needsCopy:
		warnings = append(warnings, condition.BackupLocal.Warn(
			"The backups in %s share this server's disk, and would be lost with it.", schedule.To.URL(),
		))
	}
	if leads {
		warnings = append(warnings, s.formerWarnings()...)
	}

	took := last.Finished.Std().Sub(last.Started.Std())
	if scheduled && found && age < 2*tolerance && took > max(tolerance, minSlowBackup) {
		warnings = append(warnings, warnSlow)
	}
	if leads && last.Lost > 0 {
		warnings = append(warnings, condition.BackupIncomplete.Warn(
			"The last backup lacks %d files, of which the cluster has no copy.", last.Lost,
		))
	}
	health := s.health.Load()
	if health.damaged > 0 {
		warnings = append(warnings, warnDamaged)
	}
	if health.failure != "" {
		cause := strings.TrimSuffix(health.failure, ".")
		warnings = append(warnings, condition.BackupFailed.Warn("The latest backup failed: %s.", cause))
	}
	if !s.local && schedule.lacksRecipient() && !health.lacksRecipient {
		warnings = append(warnings, warnUnencrypted)
	}
	if s.missed.Load() && !st.Backups().Ledger.Destination(last.Destination, last.Node).UsedBy(s.conf.Router.Self()) {
		warnings = append(warnings, warnUnshared)
	}
	if branches := s.foreignBranches(health.others); len(branches) > 0 {
		// Until this cluster has accepted data and a complete backup of it, the others may be the only good copy.
		backedUp := found && last.Branch == st.BackupBranch() && last.Lost == 0 && health.damaged == 0
		dispensable := backedUp && st.HuntCount() > 0 && len(st.Backups().Ledger.Mismatches) == 0
		warnings = append(warnings, foreignWarning(branches, dispensable))
	} else if unrelated, ok := s.unrelatedBranch(health.others); ok {
		warnings = append(warnings, condition.BackupForeign.Warn("The destination has backups of another cluster, "+
			"with the ID %s, so a restore cannot choose by itself. One of the two may have started without its disk. "+
			"Delete nothing yet.", unrelated))
	}
	origin := st.Backups().Origin
	if s.conf.Clock.Now().Sub(origin.Restored.Std()).Abs() < restoredFor && leads {
		warnings = append(warnings, restoredWarning(origin))
	}
	return warnings
}

// foreignBranches returns those of the destination's other branches that need an admin. No server prunes them, so they
// keep erased data for longer than the retention. And if this cluster is empty, it may have formed by itself after the
// nodes of such a branch lost their disks.
func (s *Service) foreignBranches(others []repository.Other) (branches []string) {
	empty := s.conf.Meta.State().HuntCount() == 0
	for _, other := range others {
		if other.ID != "" && (empty || s.conf.Clock.Now().Sub(startOf(other.ID)) > s.conf.Schedule.retention()) {
			branches = append(branches, other.Branch)
		}
	}
	slices.Sort(branches)
	return branches[:min(len(branches), maxForeignShown)]
}

// unrelatedBranch returns a branch that has the hunts of another cluster, which no restore connects with this cluster.
func (s *Service) unrelatedBranch(others []repository.Other) (branch string, found bool) {
	st := s.conf.Meta.State()
	for _, other := range others {
		if other.MayHaveHunts && !related(st.Cluster(), st.Backups().Origin, other, others) {
			branch = max(branch, other.Branch) // the others are in no order
		}
	}
	return branch, branch != ""
}

// foreignWarning never mentions --media. A cluster's first branch has the cluster's id, which is also the prefix of its
// live files there, and another cluster may still be running.
func foreignWarning(branches []string, dispensable bool) condition.Warning {
	advice := "Delete nothing yet."
	if dispensable {
		advice = "They are never pruned, and keep erased data. Unless a server still uses " +
			"them, delete only these from the destination:"
		for _, id := range branches {
			advice += fmt.Sprintf(" cairn-%s-* objects-%[1]s/", id)
		}
		advice += " (keep all other files)."
	}
	return condition.BackupForeign.Warn("The destination has backups of another cluster or history, with the ID %s. %s",
		strings.Join(branches, " or "), advice)
}

func restoredWarning(o table.Origin) condition.Warning {
	return condition.BackupRestored.Warn("This server was restored from a backup of %s. What staff did after that "+
		"time is undone, except the erasures, revocations and deletions that the restore has found in later backups. "+
		"Erased data, hidden photos, disqualified teams and revoked tokens may be back.",
		o.Started.Std().UTC().Format(time.RFC3339))
}

// LogWarnings looks for changes that wait for a backup, and logs each of Warnings when it appears, until ctx ends.
func (s *Service) LogWarnings(ctx context.Context) {
	var previous []condition.Warning
	for {
		s.notePendingChange()
		current := s.Warnings()
		for _, w := range current {
			level := slog.LevelWarn
			if w.Code == condition.BackupLocal.Code { // usual for a trial
				level = slog.LevelInfo
			}
			if !slices.Contains(previous, w) {
				s.conf.Log.Log(ctx, level, w.Message, "code", w.Code)
			}
		}
		previous = current

		if !s.conf.Clock.AwaitTick(ctx, min(warningInterval, s.interval())) {
			return
		}
	}
}
