package backup

import (
	"context"
	"slices"
	"time"

	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// changed reports whether a backup would differ from the scheduler's last backup. In doubt it does, and the attempt
// then shows what is wrong.
func (s *scheduler) changed(ctx context.Context) bool {
	// A new leader always takes a backup, because its directory and its recipients may differ from the last leader's.
	if s.last.ID == "" {
		return true
	}

	// A lost file can return without a log entry. A backup with a date in the future would keep its parent for as long.
	recheckLost := s.last.Lost > 0 && s.conf.Clock.Now().Sub(s.last.Started.Std()) >= s.conf.Schedule.period()
	flawed := s.repo.NeedsBackup() || s.last.Started > s.conf.Clock.Time() || recheckLost
	if flawed || s.repo.Dismissed() || s.conf.Meta.State().Version() != s.covered || s.actedSince(s.last) {
		return true
	}

	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	return slices.ContainsFunc(s.last.Partitions, func(position table.BackupPartition) bool {
		resp, err := changedMethod.CallLeader(ctx, s.conf.Router, rpc.GroupOf(position.ID), position)
		return err != nil || resp.Changed
	})
}

// changedMethod reports whether a partition has changed since a backup.
var changedMethod = rpc.Method[table.BackupPartition, changedResponse]{ID: rpc.IDBackupChanged}

type changedResponse struct {
	Changed bool `cbor:"1,keyasint,omitempty"`
}

func (s *Service) serveChanged(
	ctx context.Context, _ fsm.NodeID, group uint32, since table.BackupPartition,
) (resp changedResponse, _ error) {
	r, err := s.conf.Replicas.ServingGroup(group)
	if err != nil {
		return resp, err
	}
	err = r.Queue().Read(ctx)
	return changedResponse{hasChanged(r, since)}, err
}

// hasChanged compares a partition's leader with a backup. Another term counts as a change, because the new leader may
// have its commands from a snapshot, or a recovery may have replaced the log.
func hasChanged(leader *replica.Replica, since table.BackupPartition) bool {
	return leader.Raft().Term() != since.Term || leader.Machine().LastCommand() > since.Index
}

// pendingChange is a change on this node that no scheduled backup has.
type pendingChange struct {
	after string    // the id of the last backup, if any
	seen  time.Time // when the change was first noticed
}

func (s *Service) lastScheduled() (_ table.Backup, ok bool) {
	return s.conf.Meta.State().Backups().Last(func(b *table.Backup) bool { return b.Destination != "" })
}

// actedSince reports whether the controller has recorded an act, such as a revocation, since a backup began. The
// version of its state shows that only to the scheduler, which knows how many changes were its own.
//
// An act during the backup may be in it nevertheless. The scheduler then takes another, so that none seems overdue.
func (s *Service) actedSince(b table.Backup) bool {
	q := audit.Query{Since: b.Started + 1, Before: audit.Key{At: s.conf.Clock.Time()}, Limit: 1}
	return len(controller.Audit(s.conf.Meta.State(), &q).Records) > 0
}

// notePendingChange looks at the controller, and the partitions that this node leads. Every node does that by itself,
// so that a backup is known to be overdue even if the controller's leader has no schedule.
func (s *Service) notePendingChange() {
	if !s.scheduled() || !s.conf.Meta.Synced() || s.waiting() > 0 {
		return
	}

	last, found := s.lastScheduled()
	changedHere := func(position table.BackupPartition) bool {
		r := s.conf.Replicas.Get(position.ID)
		return r != nil && r.Leads() && hasChanged(r, position)
	}
	if !found || slices.ContainsFunc(last.Partitions, changedHere) || s.actedSince(last) {
		s.pending.Store(&pendingChange{after: last.ID, seen: time.Now()})
	}
}

// waiting returns for how long a change has been waiting for a scheduled backup, or 0.
func (s *Service) waiting() time.Duration {
	last, _ := s.lastScheduled()
	if change := s.pending.Load(); change != nil && change.after == last.ID && s.scheduled() {
		return time.Since(change.seen)
	}
	return 0
}
