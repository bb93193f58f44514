package backup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store/backup/repository"
)

// This file compares a destination with the controller's ledger. store/backup/repository/DESIGN.md has the reasoning.

// comparison is a destination's contents, divided into what the cluster has written and what it has not.
type comparison struct {
	own   repository.Name // the cluster's newest backup on its branch, or zero
	rival repository.Name // another server's newest backup on that branch, or zero
	// others are the branches of other histories that are new, or have advanced since the ledger noted them.
	others []table.BackupPosition
}

func compare(cluster string, history table.Backups, found repository.Contents) (c comparison) {
	for i, b := range found.Backups {
		// A virtual machine that was cloned with its memory even has the same writer.
		sameNumber := i > 0 && found.Backups[i-1].Sequence == b.Sequence && found.Backups[i-1].Writer == b.Writer
		if announced(history.Ledger, b) && !sameNumber {
			c.own = b.Name
		} else {
			c.rival = b.Name
		}
	}

	for _, other := range found.Others {
		noted := slices.ContainsFunc(history.Ledger.Others, func(p table.BackupPosition) bool {
			return p.ID == other.Branch && other.Sequence <= p.Sequence
		})
		if !noted && competes(cluster, history.Origin, other, found.Others) && len(c.others) < table.MaxLedgerRows-1 {
			c.others = append(c.others, table.BackupPosition{ID: other.Branch, Sequence: other.Sequence})
		}
	}

	// The cluster leaves a branch that has a rival, which makes that branch another history.
	if c.rival.ID != "" {
		newest := max(c.own.Sequence, c.rival.Sequence)
		c.others = append(c.others, table.BackupPosition{ID: c.rival.Branch, Sequence: newest})
	}
	return c
}

// announced reports whether a manifest is the cluster's own.
func announced(ledger table.BackupLedger, b repository.Listed) bool {
	writerEvicted := len(ledger.Writers) == table.MaxLedgerRows && b.Sequence < ledger.Writers[0].Sequence
	return writerEvicted || slices.ContainsFunc(ledger.Writers, func(w table.BackupPosition) bool {
		damaged := b.Writer == ""
		return (damaged || b.Writer == w.ID) && b.Sequence <= w.Sequence
	})
}

// competes reports whether another branch makes it doubtful that this cluster has the latest data. Besides a clone,
// that is any cluster that restores connect with this cluster, and that has written since this cluster began. Examples
// are a rehearsal with the settings of production, and an old server on which play went on after the move to a new
// server.
func competes(cluster string, origin table.Origin, other repository.Other, all []repository.Other) bool {
	id := repository.ClusterOf(other.Branch)
	if id == cluster || other.Origin.Cluster == cluster {
		return true
	}

	began := origin.Restored.Std()
	wroteSince := startOf(other.ID).After(began) || other.Origin.Restored.After(began)
	return wroteSince && related(cluster, origin, other, all)
}

// related reports whether another branch is of this cluster, or of a cluster that restores connect with it.
func related(cluster string, origin table.Origin, other repository.Other, all []repository.Other) bool {
	origins := map[string]repository.Origin{cluster: {Cluster: origin.Cluster}}
	for _, o := range all {
		if o.Origin.Cluster != "" {
			origins[repository.ClusterOf(o.Branch)] = o.Origin
		}
	}
	return firstAncestor(origins, repository.ClusterOf(other.Branch)) == firstAncestor(origins, cluster)
}

// errNewBranch ends a task whose branch the cluster has left. The task is repeated on the new branch.
var errNewBranch = errors.New("the cluster has begun a new branch of backups")

// confirm implements repository.Config.Confirm.
func (s *scheduler) confirm(ctx context.Context, found repository.Contents) error {
	// After this barrier, the ledger has the announcement of each manifest that the cluster has stored.
	if err := s.confirmTerm(ctx); err != nil {
		return err
	}
	st := s.conf.Meta.State()
	if st.BackupBranch() != s.branch {
		return errNewBranch
	}
	c := compare(st.Cluster(), st.Backups(), found)
	s.others = found.Others

	if len(c.others) > 0 {
		if err := s.reportOthers(ctx, st, c); err != nil {
			return err
		}
	}
	s.compared = true
	if c.rival.ID != "" {
		return errNewBranch
	}

	restorable := c.own.Sequence
	if found.ObjectsGone {
		restorable = 0
	}
	if restorable < s.expected && !s.local { // local backups give way when the disk fills
		return s.reportMismatch(ctx, table.DestinationBehind, &table.RecordBackupMismatch{Found: restorable})
	}
	return nil
}

func (s *scheduler) reportOthers(ctx context.Context, st *controller.State, c comparison) error {
	cmd := &table.RecordBackupMismatch{Others: c.others}
	if c.rival.ID != "" {
		cmd.Next = table.BackupBranch{
			ID:     repository.NewBranch(st.Cluster(), randomSuffix()),
			Parent: st.Backups().Ledger.Branch.Parent,
			Rival:  c.rival.String(),
		}
		if c.own.ID != "" {
			cmd.Next.Parent = c.own.String()
		}
	}

	// The backups that an old image lacks are there before it starts. Backups that appear later prove a second server.
	if s.compared {
		return s.reportMismatch(ctx, table.DestinationForked, cmd)
	}
	return s.reportMismatch(ctx, table.DestinationAhead, cmd)
}

// checkProgress begins a new branch if a partition has gone back since the previous backup, as when only some files
// of the data directory were replaced by old copies. The ledger does not show that, and the better backups would
// expire.
func (s *scheduler) checkProgress(ctx context.Context, previous, next table.Backup) error {
	before := map[fsm.PartitionID]uint64{}
	for _, p := range previous.Partitions {
		before[p.ID] = p.Index
	}
	wentBack := func(p table.BackupPartition) bool { return p.Index < before[p.ID] }
	if previous.Branch != s.branch || !slices.ContainsFunc(next.Partitions, wentBack) {
		return nil
	}

	st := s.conf.Meta.State()
	err := s.reportMismatch(ctx, table.DestinationAhead, &table.RecordBackupMismatch{
		Others: []table.BackupPosition{{ID: s.branch, Sequence: st.Backups().Ledger.Announced()}},
		Next:   table.BackupBranch{ID: repository.NewBranch(st.Cluster(), randomSuffix()), Rival: StoredName(previous)},
	})
	return cmp.Or(err, errNewBranch)
}

func (s *scheduler) reportMismatch(
	ctx context.Context, kind table.MismatchKind, cmd *table.RecordBackupMismatch,
) error {
	cmd.Branch = s.branch
	cmd.Mismatch = table.BackupMismatch{
		Kind:        kind,
		At:          s.conf.Clock.Time(),
		Node:        s.conf.Router.Self(),
		Destination: s.conf.Schedule.To.URL(),
	}

	s.conf.Log.Warn("the destination differs from what this cluster has backed up", "code", MismatchCode(kind))
	s.pass = nil // its objects may be gone
	return s.record(ctx, cmd)
}

// Accepted is what an admin has accepted.
type Accepted struct {
	table.BackupLedger          // as it was before
	Former             []string // the former destinations that were dismissed
}

// Accept ends the warnings about a destination that is behind, ahead or forked. If there is no such warning, it
// dismisses the former destinations, so that neither decision implies the other. It deletes nothing.
func (s *Service) Accept(ctx context.Context, act audit.Act) (Accepted, error) {
	history, err := s.History(ctx)
	accepted := Accepted{BackupLedger: history.Ledger}
	if err != nil {
		return accepted, err
	}

	var cmd controller.Command = &table.AcceptBackupDestination{}
	if former := s.formerURLs(nil); len(former) > 0 && len(history.Ledger.Mismatches) == 0 {
		accepted.Former = former
		cmd = &table.ForgetBackupDestinations{URLs: former}
	}
	act = act.Describe("backup.accept", "cluster", "")
	_, err = s.conf.Meta.Propose(ctx, &controller.Audited{Act: act, Command: cmd})
	return accepted, err
}

// dismissed returns the other histories that an admin has seen and accepted, for a manifest.
func dismissed(ledger table.BackupLedger) map[string]uint64 {
	sequences := map[string]uint64{}
	for _, other := range ledger.Dismissed {
		sequences[other.ID] = other.Sequence
	}
	return sequences
}

// noteSharedDirectory looks for the last backup in this node's directory, unless the node is known to share that with
// the backup's writer. If the node later leads and finds no backups, the ledger then says whether it has lost a mount,
// or has always had a directory of its own.
func (s *Service) noteSharedDirectory(ctx context.Context) {
	to, self := s.conf.Schedule.To, s.conf.Router.Self()
	last, _ := s.lastScheduled()
	isNew := !s.local && last.Sequence != 0 && last.Destination == to.URL() && last.ID != s.lookedFor
	if !isNew || s.conf.Meta.State().Backups().Ledger.Destination(to.URL(), last.Node).UsedBy(self) {
		return
	}

	found := to.Get(ctx, StoredName(last), io.Discard) == nil
	if !found && !s.isNewest(ctx, last) {
		return
	}

	s.missed.Store(!found)
	if !found || s.propose(ctx, &table.ShareBackupDirectory{Path: to.URL(), Node: self, With: last.Node}) == nil {
		s.lookedFor = last.ID
	}
}

// isNewest reports whether b is certainly the last scheduled backup, which is never pruned. The history of a node that
// is joining, starting or cut off can end with a backup that has expired.
func (s *Service) isNewest(ctx context.Context, b table.Backup) bool {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	current := s.conf.Meta.ReadIndex(ctx) == nil
	last, _ := s.lastScheduled()
	return current && last.ID == b.ID
}

// announce implements repository.Config.Announce.
func (s *scheduler) announce(ctx context.Context, writer string, sequence uint64) error {
	err := s.record(ctx, &table.AnnounceBackup{
		Branch: s.branch,
		Writer: table.BackupPosition{ID: writer, Sequence: sequence},
	})
	if fsm.KindOf(err) == fsm.Conflict { // an overtaken backup is no failure of the schedule
		return s.conf.Meta.NotLeader()
	}
	return err
}
