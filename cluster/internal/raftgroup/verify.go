package raftgroup

import "github.com/hashicorp/raft"

// VerifyStorage checks the snapshots' integrity, and that no entry is missing between the newest
// snapshot and the log.
func VerifyStorage(log raft.LogStore, snaps interface {
	Verify(first, last uint64) error
},
) error {
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	return snaps.Verify(first, last)
}
