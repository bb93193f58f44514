package backup

import (
	"cmp"
	"context"
	"io"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

const (
	// checkInterval is how often the leader checks whether work is due.
	checkInterval = time.Second
	// firstRetry is the delay after a failure. It doubles up to the interval of the backups.
	firstRetry = 10 * time.Second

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
	// BesideData means that To is exactly as private as the data directory, so a lack of Recipients needs no warning.
	BesideData bool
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
		select {
		case <-ctx.Done():
			return
		case <-s.conf.Clock.Tick(checkInterval):
		}

		term := meta.Raft().Term()
		if !meta.Raft().LeadsIn(term) || !meta.Synced() || !meta.State().Bootstrapped() {
			s.health.Store(new(health))
			continue
		}
		if current == nil || current.term != term {
			current = &scheduler{Service: s, term: term, elected: s.conf.Clock.Now()}
		}
		current.step(ctx)
	}
}

// health is what the controller's leader knows about the scheduled backups.
type health struct {
	failure string // why the last attempt to take, prune or verify them has failed, if it has
	damaged int    // see repository.Repository.Damaged
}

// scheduler is the state of the schedule in one term of the controller's leader. Its tasks take turns, as the
// repository requires.
type scheduler struct {
	*Service
	term    uint64
	elected time.Time
	repo    *repository.Repository // nil until it is needed

	taking, pruning, verifying task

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
	if s.taking.ready() && s.backupDue(ctx) {
		id := s.newID()
		s.finish(ctx, &s.taking, id, s.takeIncremental(ctx, id))
	}

	if s.pruning.ready() && s.pruningDue() {
		s.finish(ctx, &s.pruning, s.newID(), s.prune(ctx))
	}
	if s.verifying.ready() && s.verificationDue() {
		s.finish(ctx, &s.verifying, s.newID(), s.verify(ctx))
	}

	h := new(health)
	if err := cmp.Or(s.taking.failure, s.pruning.failure, s.verifying.failure); err != nil {
		h.failure = err.Error()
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
	if kind := fsm.KindOf(err); ctx.Err() != nil || kind == fsm.Overloaded || kind == fsm.NotLeader {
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

func (s *scheduler) backupDue(ctx context.Context) bool {
	// A new leader may not yet have applied the backup that its predecessor recorded last. The interval is therefore
	// checked again after a read barrier.
	if !s.intervalOver() || s.conf.Meta.ReadIndex(ctx) != nil || !s.intervalOver() {
		return false
	}
	if s.taking.failure != nil || s.changed(ctx) {
		return true
	}
	s.taking.postpone(min(s.interval(), defaultInterval))
	return false
}

func (s *scheduler) intervalOver() bool {
	url := s.conf.Schedule.To.URL()
	last, ok := s.conf.Meta.State().Backups().Last(func(b *table.Backup) bool { return b.Destination == url })
	// A clock that was ahead leaves an entry in the future. Without the absolute value, no backup would be due
	// until that time.
	return !ok || s.conf.Clock.Now().Sub(last.Started.Std()).Abs() >= s.interval()
}

// Stats describes the backups of the cluster, according to this node's copy of the backup history.
type Stats struct {
	Every    time.Duration // of this node's schedule; zero without one
	Last     table.Backup  // zero if there is none
	Failures uint64
	Verified fsm.Time      // see table.BackupVerification
	Waiting  time.Duration // for which this node has had a change that no scheduled backup has

	// These are set only on the controller's leader.
	Failing bool // its last attempt to take, prune or verify scheduled backups failed
	Damaged int  // objects in the destination
}

// Stats returns the current values.
func (s *Service) Stats() Stats {
	history := s.conf.Meta.State().Backups()
	h := s.health.Load()
	stats := Stats{
		Failures: history.Failures,
		Verified: history.Verification.Finished,
		Waiting:  s.waiting(),
		Failing:  h.failure != "",
		Damaged:  h.damaged,
	}
	if s.conf.Schedule.To != nil {
		stats.Every = s.interval()
	}
	if n := len(history.Entries); n > 0 {
		stats.Last = history.Entries[n-1]
	}
	return stats
}
