package raftgroup

import (
	"io"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// Seed writes the first snapshot of a new group, whose only voter is as. The store must be empty.
// Followers receive the snapshot like any other, because the log begins after it.
//
// Raft's Restore would need a running leader, and can succeed although it reports a timeout.
func Seed(snaps raft.SnapshotStore, as fsm.Replica, state io.WriterTo) error {
	const index, term = 1, 1
	self := raft.Server{ID: raft.ServerID(as.String()), Address: raft.ServerAddress(as.String())}
	sink, err := snaps.Create(raft.SnapshotVersionMax, index, term, raft.Configuration{Servers: []raft.Server{self}}, index, &Transport{})
	if err != nil {
		return err
	}
	return (&frozen{index, state}).Persist(sink)
}
