package replica

import (
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/store"
)

// Seed creates the only replica of a partition in a directory that no node runs on. The replica
// begins with the given state.
func Seed(dir *store.Dir, row controller.Partition, state *partition.Frozen) error {
	name := row.Target[0].Replica
	used, err := openIncarnations(dir)
	if err != nil {
		return err
	}
	if err := used.claim(row.ID, name); err != nil {
		return err
	}
	logs, err := dir.Logs()
	if err != nil {
		return err
	}
	if _, err := logs.Create(rpc.GroupOf(row.ID), name.String()); err != nil {
		return err
	}
	snaps, err := dir.Snapshots(Name(row.ID))
	if err != nil {
		return err
	}
	return raftgroup.Seed(snaps, state, name)
}

// seed starts this node's replica of a Splitting partition from the outgoing state of its parent.
// It returns false if the replica must start empty, because the parent was recovered without that
// state. Otherwise it waits for the state: were a majority to start empty, none could lead.
func (m *Manager) seed(row controller.Partition, name fsm.Replica) bool {
	parent := m.set.Get(row.Seed.Parent)
	if parent == nil {
		return true
	}
	began := time.Now()
	state, live := parent.machine.child(row.Seed.Split, row.ID)
	if state == nil {
		parentRow, _ := m.set.conf.Meta.State().Partition(parent.id)
		return parentRow.Base < name.Incarnation || parentRow.Fenced(parent.group.Replica())
	}
	if err := m.set.createSeeded(row, name, state, live); err != nil {
		m.log.Error("cannot seed a replica of a new partition; will retry", "partition", row.ID, "err", err)
		return true
	}
	if child := m.set.Get(row.ID); child != nil {
		share := (float64(row.Range.Last-row.Range.First) + 1) / (float64(row.Range.Last-parent.slots().First) + 1)
		parent.machine.rate.Divide(&child.machine.rate, share)
	}
	m.log.Info("split: seeded a replica of the new partition", "partition", row.ID, "replica", name,
		"took", time.Since(began))
	return true
}

// createSeeded is Create for a replica that begins with a state. live, if not nil, is a machine in
// that state.
func (s *Set) createSeeded(
	row controller.Partition, name fsm.Replica, state *partition.Frozen, live *partition.Machine,
) error {
	var voters []fsm.Replica
	for _, t := range row.Target {
		voters = append(voters, t.Replica)
	}
	seed := func(snaps *store.Snapshots) error { return raftgroup.Seed(snaps, state, voters...) }
	return s.create(row.ID, name, seed, startup{restored: live, campaign: row.Preferred == s.self})
}
