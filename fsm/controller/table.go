package controller

import (
	"cmp"
	"slices"

	"cairn/fsm"
)

// HasTarget reports whether the partition's target includes a replica on node.
func (p *Partition) HasTarget(node fsm.NodeID) bool { return p.replicaOn(node) != nil }

func (p *Partition) replicaOn(node fsm.NodeID) *TargetReplica {
	for i := range p.Target {
		if p.Target[i].Replica.Node == node {
			return &p.Target[i]
		}
	}
	return nil
}

// SetTargets atomically changes the desired replicas of partitions. A node that is already in the
// target keeps its replica, and any other node gets a new incarnation. Each change carries the
// Epoch it was planned from (Conflict on a mismatch) and increments it. A target needs at least
// one voter and may list only current members, each once. The table stores it sorted by node.
type SetTargets struct {
	Changes []TargetChange `cbor:"1,keyasint,omitempty"`
}

// TargetChange is the new target of one partition.
type TargetChange struct {
	Partition fsm.PartitionID  `cbor:"1,keyasint,omitempty"`
	Epoch     uint64           `cbor:"2,keyasint,omitempty"`
	Target    []DesiredReplica `cbor:"3,keyasint,omitempty"`
	Preferred fsm.NodeID       `cbor:"4,keyasint,omitempty"` // preferred leader; must be a voter in Target
	// Renew lists the nodes in Target whose replica is corrupt or lost and must be replaced by a
	// new incarnation.
	Renew []fsm.NodeID `cbor:"5,keyasint,omitempty"`
}

// DesiredReplica is one replica requested by a TargetChange.
type DesiredReplica struct {
	Node  fsm.NodeID `cbor:"1,keyasint,omitempty"`
	Voter bool       `cbor:"2,keyasint,omitempty"`
}

func (c *SetTargets) apply(t *tx) Result { return t.setTargets(c.Changes, nil) }

// setTargets applies changes, reusing the replicas in kept.
func (t *tx) setTargets(changes []TargetChange, kept []ReusedReplica) Result {
	if len(changes) == 0 {
		return reject(fsm.Invalid, "no partitions to change")
	}
	rows := slices.Clone(t.partitions)
	for i := range changes {
		ch := &changes[i]
		if int(ch.Partition) >= len(rows) {
			return rejected(errNoPartition(ch.Partition))
		}
		row := &rows[ch.Partition]
		if row.Epoch != t.partitions[ch.Partition].Epoch {
			return reject(fsm.Invalid, "partition %d is listed twice", ch.Partition)
		}
		if row.Epoch != ch.Epoch {
			return reject(fsm.Conflict,
				"partition %d is at epoch %d, but the change was planned at epoch %d: plan it again",
				ch.Partition, row.Epoch, ch.Epoch)
		}
		if row.Base > 0 && !row.Bootstrapped {
			return reject(fsm.Conflict, "partition %d is being recreated", ch.Partition)
		}
		if row.Splitting() {
			return reject(fsm.Conflict, "partition %d has not finished the split that created it", ch.Partition)
		}
		if err := t.validTarget(ch); err != nil {
			return rejected(err)
		}
		row.Target = t.target(row, ch, kept)
		row.Preferred = ch.Preferred
		row.Epoch++
	}
	t.putTable(rows)
	return Result{Changed: true}
}

// target builds a row's new target. A node gets its replica from kept if there is one. Otherwise
// it keeps its current replica, or gets a new incarnation if it has none or is listed in Renew.
func (t *tx) target(row *Partition, ch *TargetChange, kept []ReusedReplica) []TargetReplica {
	desired := slices.Clone(ch.Target)
	slices.SortFunc(desired, func(a, b DesiredReplica) int { return cmp.Compare(a.Node, b.Node) })
	out := make([]TargetReplica, len(desired))
	for i, w := range desired {
		old := row.replicaOn(w.Node)
		back := slices.IndexFunc(kept, func(k ReusedReplica) bool {
			return k.Partition == row.ID && k.Replica.Node == w.Node
		})
		switch {
		case back >= 0:
			out[i] = TargetReplica{kept[back].Replica, w.Voter}
		case old == nil || slices.Contains(ch.Renew, w.Node):
			out[i] = TargetReplica{fsm.Replica{Node: w.Node, Incarnation: t.replica()}, w.Voter}
		default:
			out[i] = TargetReplica{old.Replica, w.Voter}
		}
	}
	return out
}

// ReuseReplicas is SetTargets for nodes that still hold a replica from an earlier target. Reusing
// the replica avoids rebuilding it.
//
// Each entry of Keep must belong to a changed partition and to a node that the change adds, and
// its incarnation must have been allocated and not be fenced; otherwise the result is Invalid. An
// incarnation that is in use returns Conflict.
type ReuseReplicas struct {
	Changes []TargetChange  `cbor:"1,keyasint,omitempty"`
	Keep    []ReusedReplica `cbor:"2,keyasint,omitempty"`
}

// ReusedReplica is an existing replica that returns to a partition's target.
type ReusedReplica struct {
	Partition fsm.PartitionID `cbor:"1,keyasint,omitempty"`
	Replica   fsm.Replica     `cbor:"2,keyasint,omitempty"`
}

func (c *ReuseReplicas) apply(t *tx) Result {
	for i, k := range c.Keep {
		if slices.ContainsFunc(c.Keep[:i], func(o ReusedReplica) bool {
			return o.Replica.Incarnation == k.Replica.Incarnation ||
				o.Partition == k.Partition && o.Replica.Node == k.Replica.Node
		}) {
			return reject(fsm.Invalid, "replica %s is reused twice, or its node is listed twice", k.Replica)
		}
		if err := t.checkReuse(c.Changes, k); err != nil {
			return rejected(err)
		}
	}
	return t.setTargets(c.Changes, c.Keep)
}

// checkReuse validates one entry of ReuseReplicas.Keep.
func (t *tx) checkReuse(changes []TargetChange, k ReusedReplica) *fsm.Error {
	if int(k.Partition) >= len(t.partitions) {
		return errNoPartition(k.Partition)
	}
	row := &t.partitions[k.Partition]
	i := slices.IndexFunc(changes, func(ch TargetChange) bool { return ch.Partition == k.Partition })
	switch {
	case i < 0 || !slices.ContainsFunc(changes[i].Target, func(w DesiredReplica) bool {
		return w.Node == k.Replica.Node
	}) ||
		slices.Contains(changes[i].Renew, k.Replica.Node) || row.HasTarget(k.Replica.Node):
		return fsm.Errorf(fsm.Invalid,
			"cannot reuse replica %s of partition %d: the change does not add its node, or renews it",
			k.Replica, k.Partition)
	case k.Replica.Incarnation == 0 || k.Replica.Incarnation >= t.meta.NextReplica || row.Fenced(k.Replica):
		return fsm.Errorf(fsm.Invalid, "replica %s of partition %d was never allocated or is fenced",
			k.Replica, k.Partition)
	case t.inUse(k.Replica.Incarnation):
		return fsm.Errorf(fsm.Conflict, "the incarnation of replica %s of partition %d is already in use",
			k.Replica, k.Partition)
	}
	return nil
}

// inUse reports whether a member or a target has the incarnation.
func (t *tx) inUse(incarnation uint64) bool {
	for _, m := range t.members.all() {
		if m.Incarnation == incarnation {
			return true
		}
	}
	return slices.ContainsFunc(t.partitions, func(p Partition) bool {
		return slices.ContainsFunc(p.Target, func(r TargetReplica) bool { return r.Replica.Incarnation == incarnation })
	})
}

// validTarget validates a change, except for its epoch. Choosing a sensible number of voters is
// left to the planner.
func (t *tx) validTarget(ch *TargetChange) *fsm.Error {
	if n := len(ch.Target); n < 1 || n > MaxReplicas {
		return fsm.Errorf(fsm.Invalid, "partition %d: a target must have 1 to %d replicas, got %d",
			ch.Partition, MaxReplicas, n)
	}
	leads := false
	for i, w := range ch.Target {
		if _, err := t.currentMember(w.Node); err != nil {
			return fsm.Errorf(err.Kind, "partition %d: %s", ch.Partition, err.Msg)
		}
		if slices.ContainsFunc(ch.Target[:i], func(o DesiredReplica) bool { return o.Node == w.Node }) {
			return fsm.Errorf(fsm.Invalid, "partition %d: node %s is in the target twice", ch.Partition, w.Node)
		}
		leads = leads || w.Voter && w.Node == ch.Preferred
	}
	if !leads {
		return fsm.Errorf(fsm.Invalid, "partition %d: the preferred leader %.80q must be a voter of the target",
			ch.Partition, ch.Preferred)
	}
	for _, node := range ch.Renew {
		if !slices.ContainsFunc(ch.Target, func(w DesiredReplica) bool { return w.Node == node }) {
			return fsm.Errorf(fsm.Invalid, "partition %d: cannot renew node %.80q, which is not in the target",
				ch.Partition, node)
		}
	}
	return nil
}

// MarkBootstrapped records that the initial node bootstrapped the partitions' Raft groups, so that
// they are never bootstrapped again. It increments the epoch of each partition it changes. A
// partition that is being recreated returns Conflict; see MarkRecreated.
type MarkBootstrapped struct {
	Partitions []fsm.PartitionID `cbor:"1,keyasint,omitempty"`
}

func (c *MarkBootstrapped) apply(t *tx) Result {
	rows := slices.Clone(t.partitions)
	changed := false
	for _, id := range c.Partitions {
		if int(id) >= len(rows) {
			return rejected(errNoPartition(id))
		}
		row := &rows[id]
		if row.Base > 0 && !row.Bootstrapped {
			return reject(fsm.Conflict, "partition %d is being recreated by %s", id, row.Bootstrapper())
		}
		if !row.Bootstrapped {
			row.Bootstrapped = true
			row.Epoch++
			changed = true
		}
	}
	if changed {
		t.putTable(rows)
	}
	return Result{Changed: changed}
}

func (t *tx) putTable(rows []Partition) {
	t.partitions = rows
	t.meta.TableVersion = t.meta.Version
}

func errNoPartition(id fsm.PartitionID) *fsm.Error {
	return fsm.Errorf(fsm.NotFound, "there is no partition %d", id)
}

// RegisterSnapshots records hunt-state snapshots, keeping the one with the highest index for each
// partition.
type RegisterSnapshots struct {
	Snapshots []Snapshot `cbor:"1,keyasint,omitempty"`
}

func (c *RegisterSnapshots) apply(t *tx) Result {
	changed := false
	for i := range c.Snapshots {
		s := c.Snapshots[i]
		switch {
		case int(s.Partition) >= len(t.partitions):
			return rejected(errNoPartition(s.Partition))
		case !validName(string(s.Replica.Node)) || s.Replica.Incarnation == 0 || s.Index == 0 ||
			s.Size < 0 || s.Taken <= 0:
			return reject(fsm.Invalid, "the snapshot of partition %d lacks its replica, index, size or time",
				s.Partition)
		}
		if old := t.snapshots.get(s.Partition); old == nil || s.Index > old.Index {
			t.snapshots = t.snapshots.with(s.Partition, &s)
			changed = true
		}
	}
	return Result{Changed: changed}
}
