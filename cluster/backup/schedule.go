package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

const (
	// stepInterval is how often the leader looks for work that is due.
	stepInterval = time.Second
	// checkInterval is the longest time between two comparisons with the destination, unless a task takes longer.
	checkInterval = time.Minute
	// firstRetry is the delay after a failure. It doubles up to the interval of the backups.
	firstRetry = 10 * time.Second
	// lastAttempts is how often the backup of a stopping node may fail, because the leader may be stopping too.
	lastAttempts = 3

	// Without Schedule.Every, a backup is taken after defaultInterval, and one of each defaultPeriod is kept.
	defaultInterval = time.Minute
	defaultPeriod   = time.Hour
)

// Destination is a directory, or a prefix in a bucket.
type Destination interface {
	repository.Store
	// URL identifies the destination in the backup history. It contains no secret.
	URL() string
	// Upload stores content under a name, durably and atomically. It stores nothing if reading fails. If it
	// pauses for long between two reads, it must detect a stall by itself.
	Upload(ctx context.Context, name string, content io.Reader) error
	// Open returns the content of a name, or fs.ErrNotExist. Reads may fail once ctx has ended.
	Open(ctx context.Context, name string) (io.ReadSeekCloser, error)
}

// Schedule configures periodic backups. The zero value disables them. Only the schedule of the
// controller's leader has an effect, so it should be the same on all nodes.
type Schedule struct {
	To Destination
	// Every is the least time between the starts of two backups. With 0 that is a minute, and older backups are
	// thinned out to one for each hour.
	Every time.Duration
	// Keep is the number of periods that the backups cover, at least 1. A period is Every, or else an hour.
	Keep int
	// Recipients are age public keys. Without any, backups are not encrypted.
	Recipients []string
	// Declined means that To is nil on purpose, which needs no warning.
	Declined bool
	// Unencrypted means that there are no Recipients on purpose, which needs no warning.
	Unencrypted bool
	// Local, if it is set, is the result of LocalDirectory. It takes the place of a nil To, unless that is Declined.
	Local Directory
	// OpenBucket, if it is set, returns a former destination that may be in the same store as To.
	OpenBucket func(url string) (Destination, error)
}

func (s Schedule) period() time.Duration { return cmp.Or(s.Every, defaultPeriod) }

// interval returns the least time between the starts of two scheduled backups.
func (s *Service) interval() time.Duration { return cmp.Or(s.conf.Schedule.Every, defaultInterval) }

// Run takes, prunes and verifies the scheduled backups while this node leads the controller, until ctx ends. The
// history says when the next backup is due, so the schedule continues across restarts and leader changes.
func (s *Service) Run(ctx context.Context) {
	if s.conf.Schedule.To == nil {
		return
	}

	var current *scheduler
	for meta := s.conf.Meta; ; {
		var stopping chan error // for the result of a last backup
		select {
		case <-ctx.Done():
			return
		case stopping = <-s.stopping:
		case <-s.conf.Clock.Tick(stepInterval):
		}

		term := meta.Raft().Term()
		if !meta.Raft().LeadsIn(term) || !meta.Synced() || !meta.State().Bootstrapped() || !s.scheduled() {
			if stopping != nil {
				stopping <- meta.NotLeader()
			}
			s.health.Store(new(health))
			s.noteSharedDirectory(ctx)
			continue
		}
		if current == nil || current.term != term {
			current = &scheduler{Service: s, term: term, elected: s.conf.Clock.Now()}
		}
		if stopping != nil {
			stopping <- current.takeLast(ctx)
			continue
		}
		current.step(ctx)
	}
}

// TakeLast has the controller's leader back up any changes, because this node is stopping. Every member does
// that, since it cannot know whether the others are stopping too. It returns an error if that fails or ctx ends.
// The lack of a quorum is no error, because the last nodes of a cluster always stop without one.
func (s *Service) TakeLast(ctx context.Context) error {
	if !s.scheduled() || s.yielding() {
		return nil
	}

	s.conf.Log.Info("taking a last backup", "to", s.conf.Schedule.To.URL())
	var err error
	for attempt, failures := 0, 0; failures < lastAttempts; attempt++ {
		// The last nodes of a cluster have no quorum, and must not wait long for it.
		barrier, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
		noQuorum := s.conf.Meta.ReadIndex(barrier)
		cancel()
		if ctx.Err() != nil {
			err = cmp.Or(err, ctx.Err())
			break
		} else if noQuorum != nil {
			s.conf.Log.Warn("no quorum is left for a last backup; keep the data directories, unless another node " +
				"has logged since the end of play that all changes are backed up")
			return nil
		}

		leader := s.conf.Meta.Raft().Leader().Node
		if _, err = lastMethod.Await(ctx, s.conf.Router, leader, rpc.ControllerGroup, struct{}{}); err == nil {
			break
		}

		// A leader that has only just started takes no backups until it has synced, which is no failure.
		if fsm.KindOf(err) == fsm.NotLeader {
			delay.Backoff(ctx, attempt)
		} else {
			failures++
		}
	}

	switch {
	case err != nil && s.local: // no operator has asked for it, or relies on it to give up the disk
		s.conf.Log.Warn("the last local backup failed", "err", err)
	case err != nil:
		// The cause is not wrapped, because its kind would choose an exit code that invites a retry.
		return fmt.Errorf(
			"the last backup failed, so the latest changes may be only in the data directory; keep it: %v", err,
		)
	case s.Stats().Mismatches > 0:
		s.conf.Log.Warn("the destination of the last backup is behind, ahead or forked; keep the data directory")
	default:
		s.conf.Log.Info("all changes are backed up")
	}
	return nil
}

// lastMethod returns once the controller's leader has backed up all changes.
var lastMethod = rpc.Method[struct{}, struct{}]{ID: rpc.IDLastBackup}

func (s *Service) serveLast(ctx context.Context, _ fsm.NodeID, _ uint32, none struct{}) (struct{}, error) {
	if !s.scheduled() {
		return none, fsm.Errorf(fsm.Conflict, "the controller's leader has no --backup-to")
	}

	result := make(chan error, 1)
	select {
	case s.stopping <- result:
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		return none, err
	case <-ctx.Done():
		return none, errors.New("it did not finish in time")
	}
}

// health is what the controller's leader knows about the scheduled backups.
type health struct {
	failure string // why the last attempt to take, prune or verify them has failed, if it has
	damaged int    // see repository.Repository.Damaged
	others  []repository.Other

	lacksRecipient bool // the failure is ErrNeedsRecipient
}

// scheduler is the state of the schedule in one term of the controller's leader. Its tasks take turns, as the
// repository requires.
type scheduler struct {
	*Service
	term    uint64
	elected time.Time

	taking, pruning, verifying task
	soon                       task // limits the backups for soonMethod
	freeing                    task // limits the attempts of makeRoom

	compared bool   // the destination has been compared with the ledger in this term
	expected uint64 // the sequence number of the backup that the next comparison must find

	others []repository.Other // the destination's other branches at the last comparison

	branchState
}

// branchState is the part of a scheduler that starts afresh on a new branch.
type branchState struct {
	branch string
	repo   *repository.Repository // nil until it is needed

	last table.Backup // this scheduler's last backup, or zero
	// covered is the version that the controller's state has if only the scheduler has changed it since that backup.
	covered uint64

	pruned   bool     // a pruning has succeeded since the scheduler's first backup
	archives []Stored // that SaveForUpgrade has left in the destination
	pass     *pass    // the verification in progress, or nil
}

// task is the timing of a recurring piece of work.
type task struct {
	notBefore time.Time
	failure   error         // of the last attempt
	delay     time.Duration // after that failure
}

func (t *task) ready() bool              { return !time.Now().Before(t.notBefore) }
func (t *task) postpone(d time.Duration) { t.notBefore = time.Now().Add(d) }

func (s *scheduler) step(ctx context.Context) {
	if s.yielding() {
		s.makeRoom(ctx)
		s.health.Store(new(health))
		return
	}

	if urgent := s.taking.failure == nil && s.conf.Meta.State().Backups().Ledger.Due; urgent || s.taking.ready() {
		id := s.newID()
		s.finish(ctx, &s.taking, id, s.checkAndBackUp(ctx, id))
	}
	if s.taking.failure == nil && s.soon.ready() && s.wantedSoon.Swap(false) {
		s.finish(ctx, &s.taking, s.newID(), s.takeLast(ctx))
		s.soon.postpone(soonInterval)
	}

	if s.pruning.ready() && s.pruningDue() {
		s.finish(ctx, &s.pruning, s.newID(), s.prune(ctx))
	}
	if s.verifying.ready() && s.verificationDue() {
		s.finish(ctx, &s.verifying, s.newID(), s.verify(ctx))
	}

	h := &health{others: s.others}
	if err := cmp.Or(s.taking.failure, s.pruning.failure, s.verifying.failure); err != nil {
		h.failure, h.lacksRecipient = err.Error(), errors.Is(err, ErrNeedsRecipient)
	}
	if s.repo != nil {
		h.damaged = s.repo.Damaged()
	}
	s.health.Store(h)
}

// finish records the outcome of an attempt.
func (s *scheduler) finish(ctx context.Context, t *task, id string, err error) {
	if err == nil {
		t.failure, t.delay = nil, 0
		return
	}
	// Overloaded means that another backup is in progress.
	kind, outdated := fsm.KindOf(err), errors.Is(err, errNewBranch) || errors.Is(err, errFinalized)
	if ctx.Err() != nil || kind == fsm.Overloaded || kind == fsm.NotLeader || outdated {
		return
	}

	t.failure = err
	t.delay = min(max(2*t.delay, firstRetry), s.interval())
	t.postpone(t.delay)

	// While no backup succeeds, the other tasks fail for the same reason, and must not hide it.
	if t == &s.taking || s.taking.failure == nil {
		s.conf.Log.Error("the scheduled backup failed", "to", s.conf.Schedule.To.URL(), "retry_in", t.delay, "err", err)
		if s.recordFailure(ctx, id, err) {
			s.covered++
		}
	}
}

// check compares the destination with the ledger, and records a mismatch.
func (s *scheduler) check(ctx context.Context) error {
	if err := s.openRepository(ctx); err != nil {
		return err
	}
	return s.repo.Check(ctx)
}

// checkAndBackUp checks the destination, and takes a backup if that is due.
func (s *scheduler) checkAndBackUp(ctx context.Context, id string) error {
	if err := s.check(ctx); err != nil {
		return err
	}

	// The check has included a read barrier, so the history has the backup that the previous leader recorded last.
	urgent := s.conf.Meta.State().Backups().Ledger.Due
	wait := s.restOfInterval()
	switch {
	case !urgent && wait > 0:
	case !urgent && s.taking.failure == nil && !s.changed(ctx):
		wait = s.interval()
	default:
		if err := s.takeIncremental(ctx, id); err != nil {
			return err
		}
		wait = s.restOfInterval()
	}
	s.taking.postpone(min(wait, checkInterval))
	return nil
}

// takeLast is checkAndBackUp without regard to the interval.
func (s *scheduler) takeLast(ctx context.Context) error {
	err := s.check(ctx)
	if err != nil && !errors.Is(err, errNewBranch) {
		return err
	}
	if !s.conf.Meta.State().Backups().Ledger.Due && !s.changed(ctx) {
		return nil
	}
	return s.takeIncremental(ctx, s.newID())
}

// restOfInterval returns the time until the next backup may begin, which may be negative.
func (s *scheduler) restOfInterval() time.Duration {
	url := s.conf.Schedule.To.URL()
	last, ok := s.conf.Meta.State().Backups().Last(func(b *table.Backup) bool { return b.Destination == url })
	if !ok {
		return 0
	}
	// A clock that was ahead leaves an entry in the future. Without the absolute value, no backup would be due
	// until that time.
	return s.interval() - s.conf.Clock.Now().Sub(last.Started.Std()).Abs()
}

// Stats describes the backups of the cluster, according to this node's copy of the backup history.
type Stats struct {
	Every      time.Duration // of this node's schedule; zero without one
	Last       table.Backup  // zero if there is none
	Failures   uint64
	Verified   fsm.Time      // see table.BackupVerification
	Waiting    time.Duration // for which this node has had a change that no scheduled backup has
	Mismatches int           // between the destination and the ledger, which no admin has accepted

	// These are set only on the controller's leader.
	Failing bool // its last attempt to take, prune or verify scheduled backups failed
	Damaged int  // objects in the destination
}

// Stats returns the current values.
func (s *Service) Stats() Stats {
	history := s.conf.Meta.State().Backups()
	h := s.health.Load()
	stats := Stats{
		Failures:   history.Failures,
		Verified:   history.Verification.Finished,
		Waiting:    s.waiting(),
		Mismatches: len(history.Ledger.Mismatches),
		Failing:    h.failure != "",
		Damaged:    h.damaged,
	}
	if s.scheduled() {
		stats.Every = s.interval()
	}
	if n := len(history.Entries); n > 0 {
		stats.Last = history.Entries[n-1]
	}
	return stats
}
