package controller

import (
	"slices"

	"cairn/fsm"
)

func (t *tx) recover(c *Recover) Result {
	if len(c.Partitions) == 0 {
		return reject(fsm.Invalid, "no partitions to recover")
	}
	rows := slices.Clone(t.partitions)
	for i := range c.Partitions {
		r := &c.Partitions[i]
		if int(r.Partition) >= len(rows) {
			return rejected(errNoPartition(r.Partition))
		}
		row := &rows[r.Partition]
		switch {
		case row.Epoch != t.partitions[r.Partition].Epoch:
			return reject(fsm.Invalid, "partition %d is listed twice", r.Partition)
		case row.Epoch != r.Epoch:
			return reject(fsm.Conflict,
				"partition %d is at epoch %d, but the recovery was planned at epoch %d: plan it again",
				r.Partition, row.Epoch, r.Epoch)
		case !row.Bootstrapped:
			return reject(fsm.Conflict, "partition %d is not bootstrapped yet", r.Partition)
		case r.Survivor.Incarnation == 0 || r.Survivor.Incarnation >= t.nextReplica || row.Fenced(r.Survivor):
			return reject(fsm.Invalid, "replica %s of partition %d was never allocated or is fenced",
				r.Survivor, r.Partition)
		}
		if _, err := t.currentMember(r.Survivor.Node); err != nil {
			return reject(err.Kind, "partition %d: %s", r.Partition, err.Msg)
		}
		row.Base = t.replica()
		row.Adopt = r.Survivor
		row.Seed = Seed{}
		row.Target = []TargetReplica{{Replica: row.Adopter(), Voter: true}}
		row.Preferred = r.Survivor.Node
		row.Epoch++
		t.snapshots = t.snapshots.without(row.ID) // it belongs to the old history
	}
	t.putTable(rows)
	return Result{Changed: true}
}

func (t *tx) recreate(c *Recreate) Result {
	if len(c.Partitions) == 0 {
		return reject(fsm.Invalid, "no partitions to recreate")
	}
	rows := slices.Clone(t.partitions)
	for i := range c.Partitions {
		r := &c.Partitions[i]
		if int(r.Partition) >= len(rows) {
			return rejected(errNoPartition(r.Partition))
		}
		row := &rows[r.Partition]
		switch {
		case row.Epoch != t.partitions[r.Partition].Epoch:
			return reject(fsm.Invalid, "partition %d is listed twice", r.Partition)
		case row.Epoch != r.Epoch:
			return reject(fsm.Conflict,
				"partition %d is at epoch %d, but the recreation was planned at epoch %d: plan it again",
				r.Partition, row.Epoch, r.Epoch)
		case !row.Bootstrapped && row.Base == 0:
			return reject(fsm.Conflict, "partition %d is not bootstrapped yet", r.Partition)
		}
		if err := t.checkRecreate(row, r.Node); err != nil {
			return rejected(err)
		}
		row.Base = t.replica()
		row.Adopt = fsm.Replica{Node: r.Node}
		row.Bootstrapped = false
		row.Seed = Seed{}
		row.Target = []TargetReplica{{Replica: row.Bootstrapper(), Voter: true}}
		row.Preferred = r.Node
		row.Epoch++
		t.snapshots = t.snapshots.without(row.ID) // it belongs to the old history
	}
	t.putTable(rows)
	return Result{Changed: true}
}

// checkRecreate returns an error if a live member may still hold a replica of the partition, or if
// node is not alive.
func (t *tx) checkRecreate(row *Partition, node fsm.NodeID) *fsm.Error {
	for _, r := range row.Target {
		if m := t.members.get(r.Replica.Node); m != nil && m.State == Alive {
			return fsm.Errorf(fsm.Conflict, "cannot recreate partition %d: node %s is alive and may hold a replica",
				row.ID, m.Name)
		}
	}
	m, err := t.currentMember(node)
	if err == nil && m.State != Alive {
		err = fsm.Errorf(fsm.Conflict, "node %s is %s and cannot bootstrap partition %d", m.Name, m.State, row.ID)
	}
	return err
}

func (t *tx) markRecreated(c *MarkRecreated) Result {
	if int(c.Partition) >= len(t.partitions) {
		return rejected(errNoPartition(c.Partition))
	}
	rows := slices.Clone(t.partitions)
	row := &rows[c.Partition]
	switch {
	case c.Replica.IsZero() || row.Bootstrapper() != c.Replica:
		return reject(fsm.Conflict, "replica %s was not chosen to recreate partition %d", c.Replica, c.Partition)
	case row.Bootstrapped:
		return Result{}
	}
	row.Bootstrapped = true
	row.Epoch++
	t.putTable(rows)
	return Result{Changed: true}
}
