package controller

import (
	"fmt"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// ForBackup returns s without the cluster's keys and without the sessions, which a backup must not hold.
func ForBackup(s *State) *State {
	return &State{Table: table.ForBackup(s.Table), Catalog: catalog.ForBackup(s.Catalog), audit: s.audit}
}

// Repeat applies to s, the state in a backup, an act that happened after the backup was taken, such as the revocation
// of a token. c is the act's command, or nil if the act is only to be recorded. Repeat returns the new state, or s
// itself if the command is rejected. A restore calls it before the cluster starts, so that no node ever has what the
// act has removed.
//
// Unlike a log entry, Repeat can revoke the last admin token, because the backup may lack the token that has succeeded
// it.
func Repeat(s *State, act audit.Act, c Command) (*State, Result) {
	t := begin(table.Begin(s.Table), s)
	if revoke, ok := c.(*catalog.RevokeToken); ok && t.catalog.DropToken(revoke.ID) {
		c = nil
	}
	res := t.apply(&Audited{Act: act, Command: c})
	if res.Err != nil {
		return s, res
	}
	return t.commit(), res
}

// NewCluster describes the cluster that a backup is restored into.
type NewCluster struct {
	Cluster string
	Keys    table.Keys
	Member  table.Member // the only member
	// Ranges are the slot ranges of the backup's snapshots, and become the partitions in this order. The old table has
	// more rows than that if a partition split after its snapshot was taken.
	Ranges []fsm.Range
	Origin table.Origin
	Act    audit.Act // continues the old cluster's audit log
	// Skip is added to all counters, as in table.Resume. The old cluster may have continued after the backup, and
	// clients may hold the incarnations and versions that it assigned.
	Skip         uint64
	KeepWebhooks bool
}

// FromBackup returns the first state of a new cluster that continues from a backup's state. All
// partitions are bootstrapped, with one replica on c.Member.
//
// What belongs to the old cluster is dropped: members, keys, join tokens, the snapshot registry and
// the backup history. So are the remains of deleted hunts, which the caller must also remove from
// the partitions. Everything else is kept.
func FromBackup(old *State, c NewCluster) (*State, error) {
	now := c.Origin.Restored
	cluster := table.NewCluster{ID: c.Cluster, Now: now, Member: c.Member, Keys: c.Keys}
	next, err := table.FromBackup(old.Table, cluster, c.Ranges, c.Origin)
	if err != nil {
		return nil, err
	}
	t := begin(next, old)
	t.catalog.LeaveOldCluster(c.KeepWebhooks)
	if old.Level() >= 7 { // version 2.1 must be able to run a cluster that was not finalized
		t.catalog.KeepRetentionPeriods(now)
	}

	// To the clients of the old cluster, a restore is a loss of the log's end, which is what Resume handles.
	resume := &table.Resume{Now: now, Node: c.Member.ID, Skip: c.Skip}
	if res := t.apply(&Audited{Act: c.Act, Command: resume}); res.Err != nil {
		return nil, res.Err
	}

	restored := t.commit()
	if err := restored.check(); err != nil {
		return nil, fmt.Errorf("the restored state is invalid: %w", err)
	}
	return restored, nil
}
