package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

const (
	// A verification reads at most this many bytes and objects per second, which is 21 GiB a day.
	verifyBytes   = 256 << 10
	verifyObjects = 16
	// maxVerifyPause is the time between two verifications, unless the backups are kept for less.
	maxVerifyPause = 24 * time.Hour
	// checkpointInterval is how often the position of a verification is recorded, for the next leader.
	checkpointInterval = time.Hour
)

// pass is one verification of all objects.
type pass struct {
	waiting    []repository.ObjectName // in ascending order
	checkpoint time.Time               // when the pass began, or last recorded its position
}

func (s *scheduler) verificationDue() bool {
	// Before this leader's first backup, its directory may be empty, which would pass as intact.
	age := s.conf.Clock.Now().Sub(s.conf.Meta.State().Backups().Verification.Finished.Std()).Abs()
	return (s.last.ID != "" && age >= s.verifyPause()) || s.pass != nil
}

func (s *scheduler) verifyPause() time.Duration {
	return min(s.conf.Schedule.retention(), maxVerifyPause)
}

// verify reads the objects of one second back. The next backup replaces those that are damaged.
func (s *scheduler) verify(ctx context.Context) error {
	recorded := s.conf.Meta.State().Backups().Verification
	if s.pass == nil {
		if err := s.beginPass(ctx, recorded.Next); err != nil {
			return fmt.Errorf("verify the backups: %w", err)
		}
	}

	p := s.pass
	read := 0
	for i := 0; i < verifyObjects && read < verifyBytes && len(p.waiting) > 0; i++ {
		size, err := s.repo.Verify(ctx, p.waiting[0])
		if err != nil {
			return fmt.Errorf("verify the backups: %w", err)
		}
		read += size
		p.waiting = p.waiting[1:]
	}
	s.verifying.postpone(time.Duration(read) * time.Second / verifyBytes)

	next := table.BackupVerification{Finished: recorded.Finished}
	switch {
	case len(p.waiting) > 0 && (time.Since(p.checkpoint) < checkpointInterval || s.repo.Damaged() > 0):
		return nil // damage is known only in memory, so another leader must find it again
	case len(p.waiting) > 0:
		next.Next = p.waiting[0]
		p.checkpoint = time.Now()
	case s.repo.NeedsBackup():
		return nil // the outcome depends on that repair
	case s.repo.Damaged() > 0:
		s.pass = nil
		s.verifying.postpone(s.verifyPause())
	default:
		s.pass = nil
		next.Finished = s.conf.Clock.Time()
	}
	return s.record(ctx, &table.RecordBackupVerification{Verification: next})
}

func (s *scheduler) beginPass(ctx context.Context, first repository.ObjectName) error {
	if err := s.openRepository(ctx); err != nil {
		return err
	}
	objects, err := s.repo.Objects(ctx)
	if err != nil {
		return err
	}

	verified, _ := slices.BinarySearchFunc(objects, first, repository.ObjectName.Compare)
	s.pass = &pass{waiting: objects[verified:], checkpoint: time.Now()}
	return nil
}
