package replica

import (
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store"
)

// Seed creates the only replica of a partition in a directory that no node runs on, as when a cluster is
// restored from a backup. The replica begins with the given state.
func Seed(dir *store.Dir, row table.Partition, state *partition.Frozen) error {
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
