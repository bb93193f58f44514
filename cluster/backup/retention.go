package backup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"cairn/store/backup/repository"
)

const (
	// Without Schedule.Every, all backups of the last keepAllFor are kept, and one of each thinStep for keepThinFor.
	keepAllFor  = 15 * time.Minute
	keepThinFor = 3 * time.Hour
	thinStep    = 10 * time.Minute

	// pruneInterval is the time between two prunings of those backups, because each lists all objects.
	pruneInterval = 10 * time.Minute
	// pruneSlack makes them expire so early that erased data is gone within the retention. It allows for
	// defaultInterval, pruneInterval and the work.
	pruneSlack = 15 * time.Minute
)

// retention is the longest time for which erased data remains in the backups, while they succeed.
func (s Schedule) retention() time.Duration {
	return s.period() * min(time.Duration(s.Keep), math.MaxInt64/s.period())
}

// expired is the repository.Policy at a time.
//
// A backup has the cluster's state until its successor begins, and ages only from then on. For example, if a hunt is
// deleted after a week without a change, the last backup with that hunt is a week old, and is kept for another day.
func (s Schedule) expired(backups []repository.Description, now time.Time) []bool {
	expired := make([]bool, len(backups))

	// A date in the future is that of a clock that was ahead. The successor's date is the best that is known.
	starts := append(make([]time.Time, len(backups)), now)
	for i, b := range slices.Backward(backups) {
		if starts[i] = b.Started; b.Started.After(now) {
			starts[i] = starts[i+1]
		}
	}

	for i := range len(backups) - 1 {
		// If later backups lack more files, this backup may have the last copies, and they do not replace it.
		lost := backups[i].LostFiles
		skipped := slices.IndexFunc(backups[i+1:], func(b repository.Description) bool { return b.LostFiles <= lost })
		if skipped < 0 {
			continue
		}
		replaced := starts[i+1+skipped]

		// The first backup after such a loss is the evidence of it, so it is not thinned out either.
		nextToLoss := skipped > 0 || (i > 0 && backups[i-1].LostFiles < lost)
		if replaced.Before(starts[i]) { // the successor's clock was behind
			expired[i] = s.tooOld(starts[i], now)
		} else {
			thinned := s.Every == 0 && !nextToLoss && thinnedOut(starts[i], replaced, now)
			expired[i] = s.tooOld(replaced, now) || thinned
		}
	}
	return expired
}

func (s Schedule) tooOld(replaced, now time.Time) bool {
	// Data can be erased up to Every before the backup that lacks it.
	if s.Every != 0 {
		return now.Sub(replaced) >= s.retention()-s.Every
	}
	// The backup's real successor may have been thinned out, but began in the same hour as the next that remains.
	// With a retention of one hour, that alone would leave only the newest backup in the last minutes of each hour.
	return now.Sub(replaced.Truncate(defaultPeriod)) >= s.retention()-pruneSlack && now.Sub(replaced) > keepAllFor
}

// thinnedOut keeps the backups that had the current state at a full hour or, while they are younger, at a multiple of
// thinStep. So it always keeps the last backup before a long pause, which has the results of an event.
func thinnedOut(started, replaced, now time.Time) bool {
	step := thinStep
	if now.Sub(replaced) > keepThinFor {
		step = defaultPeriod
	}
	return now.Sub(replaced) > keepAllFor && started.Truncate(step).Equal(replaced.Truncate(step))
}

// confirmedNow returns the time by which backups expire. It is not known for a while after the node's first start.
func (s *scheduler) confirmedNow() (now time.Time, known bool) {
	confirmed := s.conf.ConfirmedNow(s.conf.Schedule.retention())
	return confirmed.Std(), confirmed != 0
}

func (s *scheduler) policy(backups []repository.Description) []bool {
	for i, b := range backups {
		if b.Started.IsZero() { // its manifest cannot be read
			backups[i].Started = startOf(b.ID)
		}
	}
	now, _ := s.confirmedNow()
	return s.conf.Schedule.expired(backups, now)
}

// archiveExpired decides on one of s.archives.
func (s *scheduler) archiveExpired(archive Stored) bool {
	// While the incremental backups lack a file, the archive may have its last copy.
	if s.last.ID == "" || s.repo.LacksFiles() {
		return false
	}

	// An archive with a date in the future is at least as old as this term.
	now, _ := s.confirmedNow()
	if archive.Started.After(now) {
		archive.Started = s.elected
	}
	return now.Sub(archive.Started) >= s.conf.Schedule.retention()
}

func (s *scheduler) pruningDue() bool {
	if _, known := s.confirmedNow(); !known || (s.repo != nil && s.repo.NeedsBackup()) {
		return false
	}
	return !s.pruned || s.repo.Prunable(s.policy) || slices.ContainsFunc(s.archives, s.archiveExpired)
}

func (s *scheduler) prune(ctx context.Context) error {
	if err := s.openRepository(ctx); err != nil {
		return err
	}

	s.pruned = false
	needed, err := s.repo.Prune(ctx, s.policy)
	if s.pass != nil && needed != nil {
		deleted := func(name repository.ObjectName) bool { return !needed[name] }
		s.pass.waiting = slices.DeleteFunc(s.pass.waiting, deleted)
	}
	if errors.Is(err, repository.ErrNeedsBackup) {
		return nil
	}
	if err == nil {
		err = s.expireArchives(ctx)
	}
	if err != nil {
		return fmt.Errorf("older backups cannot be deleted: %w", err)
	}

	s.pruned = true
	if s.conf.Schedule.Every == 0 {
		s.pruning.postpone(pruneInterval)
	}
	return nil
}

func (s *scheduler) expireArchives(ctx context.Context) error {
	byBranch, err := listArchives(ctx, s.conf.Schedule.To, s.conf.Clock.Now())
	if err != nil {
		return err
	}

	var kept []Stored
	s.archives = byBranch[s.branch]
	for _, archive := range s.archives {
		if !s.archiveExpired(archive) {
			kept = append(kept, archive)
		} else if err := s.conf.Schedule.To.Delete(ctx, archive.Name); err != nil {
			return err
		}
	}
	s.archives = kept
	return nil
}
