package controller

import (
	"cmp"
	"slices"

	"cairn/fsm"
)

// Seed says where the first replicas of a new partition get their state: from the outgoing state
// of their node's replica of the parent. It is zero once a majority of them has it.
type Seed struct {
	Parent fsm.PartitionID `cbor:"1,keyasint,omitempty"`
	Split  uint64          `cbor:"2,keyasint,omitempty"` // the id of the split in the parent's log; never 0
}

// Splitting reports whether the partition is between PublishSplit and FinishSplit. Its target is
// then the group's initial configuration, and cannot change.
func (p *Partition) Splitting() bool { return p.Seed.Split != 0 }

// PublishSplit records a split that the parent has committed to its own log. The slots from At
// upward go to a new partition with the next id. Its target has a new replica on each of the Voters
// that is still a member, and prefers the Leader.
//
// It is a no-op if a partition begins at At, and a Conflict if another partition owns that slot or
// the parent is Splitting itself. It is TooLarge if there are MaxPartitions.
type PublishSplit struct {
	Seed   Seed         `cbor:"1,keyasint,omitempty"`
	At     fsm.Slot     `cbor:"2,keyasint,omitempty"`
	Voters []fsm.NodeID `cbor:"3,keyasint,omitempty"`
	Leader fsm.NodeID   `cbor:"4,keyasint,omitempty"`
}

func (s *PublishSplit) apply(t *tx) Result {
	switch owner := t.partitions[t.PartitionOf(s.At)]; {
	case s.Seed.Split == 0:
		return reject(fsm.Invalid, "the split has no id")
	case owner.Range.First == s.At:
		return Result{}
	case owner.ID != s.Seed.Parent:
		return reject(fsm.Conflict, "slot %d belongs to partition %d, not %d", s.At, owner.ID, s.Seed.Parent)
	}
	child := Partition{Seed: s.Seed, Preferred: s.Leader}
	for _, node := range slices.Sorted(slices.Values(s.Voters)) {
		child.Target = append(child.Target, TargetReplica{fsm.Replica{Node: node, Incarnation: t.replica()}, true})
	}
	return appendPartition(t, child, s.At)
}

// FinishSplit records that a majority of a new partition's replicas has its first state, so that
// the parent can discard it. It is idempotent.
type FinishSplit struct {
	Partition fsm.PartitionID `cbor:"1,keyasint,omitempty"`
}

func (f *FinishSplit) apply(t *tx) Result {
	switch row, ok := t.Partition(f.Partition); {
	case !ok:
		return rejected(errNoPartition(f.Partition))
	case !row.Splitting():
		return Result{}
	}
	rows := slices.Clone(t.partitions)
	rows[f.Partition].Seed = Seed{}
	rows[f.Partition].Epoch++
	t.putTable(rows)
	return Result{Changed: true}
}

// RestorePartition adds the row of a running partition whose PublishSplit was lost in an unsafe
// recovery of the controller. It is a Conflict unless the partition has the next id: a partition's
// first slot never changes, so restoring the rows in order repeats the lost splits.
type RestorePartition struct {
	Partition fsm.PartitionID `cbor:"1,keyasint,omitempty"`
	First     fsm.Slot        `cbor:"2,keyasint,omitempty"`
	Voters    []fsm.Replica   `cbor:"3,keyasint,omitempty"` // those on nodes that are not members are left out
	Leader    fsm.NodeID      `cbor:"4,keyasint,omitempty"`
}

func (r *RestorePartition) apply(t *tx) Result {
	if int(r.Partition) != len(t.partitions) || t.partitions[t.PartitionOf(r.First)].Range.First == r.First {
		return reject(fsm.Conflict, "partition %d, which begins at slot %d, does not continue the table",
			r.Partition, r.First)
	}
	row := Partition{Preferred: r.Leader}
	for _, v := range slices.SortedFunc(slices.Values(r.Voters), func(a, b fsm.Replica) int {
		return cmp.Compare(a.Node, b.Node)
	}) {
		taken := slices.ContainsFunc(row.Target, func(o TargetReplica) bool {
			return o.Replica.Incarnation == v.Incarnation
		})
		if v.Incarnation == 0 || v.Incarnation >= t.meta.NextReplica || taken || t.inUse(v.Incarnation) {
			return reject(fsm.Invalid, "replica %s was never allocated or is in use", v)
		}
		row.Target = append(row.Target, TargetReplica{v, true})
	}
	return appendPartition(t, row, r.First)
}

// appendPartition gives a new row the slots from at to the end of their current owner's range.
func appendPartition(t *tx, row Partition, at fsm.Slot) Result {
	rows := slices.Clone(t.partitions)
	parent := &rows[t.PartitionOf(at)]
	switch {
	case len(rows) == MaxPartitions:
		return reject(fsm.TooLarge, "the cluster has reached the limit of %d partitions", MaxPartitions)
	case parent.Splitting():
		return reject(fsm.Conflict, "partition %d has not finished the split that created it", parent.ID)
	}
	parent.Epoch++
	row.ID = fsm.PartitionID(len(rows))
	row.Epoch = parent.Epoch
	row.Bootstrapped = true
	row.Range = fsm.Range{First: at, Last: parent.Range.Last}
	parent.Range.Last = at - 1
	row.Target = slices.DeleteFunc(row.Target, func(r TargetReplica) bool {
		_, err := t.currentMember(r.Replica.Node)
		return err != nil
	})
	change := TargetChange{Partition: row.ID, Preferred: row.Preferred}
	for _, r := range row.Target {
		change.Target = append(change.Target, DesiredReplica{r.Replica.Node, true})
	}
	if err := t.validTarget(&change); err != nil {
		return rejected(err)
	}
	t.putTable(append(rows, row))
	t.slots = slotTable(t.partitions)
	return Result{Changed: true}
}
