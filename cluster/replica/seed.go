package replica

import (
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/store"
)

// Seed creates the only replica of a partition in a directory that no node runs on. The replica
// begins with the given state, or empty if that is nil.
func Seed(dir *store.Dir, row controller.Partition, state *partition.Frozen) error {
	if state == nil {
		m := partition.New(nil) // no hunt is installed
		if _, err := m.Apply(initEntry(row)); err != nil {
			return err
		}
		state = m.Freeze()
	}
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
	return raftgroup.Seed(snaps, name, state)
}
