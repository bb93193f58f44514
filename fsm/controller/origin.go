package controller

import (
	"fmt"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/internal/sorted"
)

// Origin says from which backup a cluster was restored. It is zero if the cluster was bootstrapped.
type Origin struct {
	Cluster  string   `cbor:"1,keyasint,omitempty"` // that took the backup
	Backup   string   `cbor:"2,keyasint,omitempty"` // its id
	Started  fsm.Time `cbor:"3,keyasint,omitempty"` // see Backup.Started
	Restored fsm.Time `cbor:"4,keyasint,omitempty"`
}

// RestoredAt returns when a hunt was last restored from a backup, alone or with the whole cluster, or 0. Writes that
// were acknowledged before that time may be lost.
func (s *State) RestoredAt(h *Hunt) fsm.Time {
	if cluster := s.backups.Origin.Restored; h.Created < cluster {
		return max(h.Restored, cluster)
	}
	return h.Restored
}

// NewCluster describes the cluster that a backup is restored into.
type NewCluster struct {
	Cluster string
	Keys    Keys
	Member  Member // the only one
	// Ranges are those of the backup's snapshots, and become the partitions in this order. The old
	// table has more rows if a partition split after its snapshot.
	Ranges []fsm.Range
	Origin Origin
	Act    audit.Act // continues the old cluster's audit log
	// Skip is as in Resume: the old cluster may have continued after the backup, and clients may
	// hold the incarnations and versions that it assigned.
	Skip         uint64
	KeepWebhooks bool
}

// FromBackup returns the first state of a new cluster that continues from a backup's state. All
// partitions are bootstrapped, with one replica on c.Member.
//
// What belongs to the old cluster is dropped: members, keys, join tokens, and the catalogs of
// snapshots and backups. So are the remains of deleted hunts, which the caller must also remove from
// the partitions. Everything else is kept.
func FromBackup(old *State, c NewCluster) (*State, error) {
	switch {
	case !old.Bootstrapped():
		return nil, fsm.Errorf(fsm.Invalid, "the controller's state is empty")
	case !validName(c.Cluster) || c.Cluster == old.meta.Cluster:
		return nil, fsm.Errorf(fsm.Invalid, "a restored cluster needs a new id, not %.80q", c.Cluster)
	}

	t := &tx{State: *old}
	now := c.Origin.Restored
	t.meta.Cluster = c.Cluster
	t.meta.Created = now
	t.meta.Keys = c.Keys
	t.meta.UpgradeWaited = 0
	t.backups = Backups{Origin: c.Origin}
	t.snapshots = sorted.Map[fsm.PartitionID, Snapshot]{}

	m := c.Member
	m.State = Alive
	m.Since = now
	m.Joined = now
	m.AdminState = Serving
	t.members = sorted.With(sorted.Map[fsm.NodeID, Member]{}, m.ID, &m)

	t.partitions = make([]Partition, len(c.Ranges))
	for i, slots := range c.Ranges {
		replica := fsm.Replica{Node: m.ID, Incarnation: t.allocateIncarnation()}
		t.partitions[i] = Partition{
			ID:           fsm.PartitionID(i),
			Range:        slots,
			Epoch:        old.partitions[old.PartitionOf(slots.First)].Epoch,
			Target:       []TargetReplica{{Replica: replica, Voter: true}},
			Preferred:    m.ID,
			Bootstrapped: true,
		}
	}
	t.slots = slotTable(t.partitions)

	for _, k := range sorted.All(t.tokens) {
		// A join token names the old CA, and an invitation may have been used since the backup.
		if k.Role == "join" || k.Pending() {
			t.dropToken(k)
		}
	}
	t.deleted = sorted.Map[fsm.Incarnation, Hunt]{}
	t.countUses()
	for _, d := range sorted.All(t.documents) {
		if d.refs == 0 {
			t.setDocument(d.Hash, nil)
		}
	}
	if !c.KeepWebhooks {
		t.webhooks = sorted.Map[string, Webhook]{}
	}

	// To the clients of the old cluster, a restore is a loss of the log's end, which is what Resume handles.
	if res := t.apply(&Audited{c.Act, &Resume{Now: now, Node: m.ID, Skip: c.Skip}}); res.Err != nil {
		return nil, res.Err
	}
	if err := t.check(); err != nil {
		return nil, fmt.Errorf("the restored state is invalid: %w", err)
	}
	return &t.State, nil
}
