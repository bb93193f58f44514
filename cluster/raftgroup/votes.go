package raftgroup

import "github.com/hashicorp/raft"

// votes writes a vote's candidate before its term. Raft writes them the other way round (its
// issue 661), and takes the candidate of an earlier vote for that of the new term if a crash
// comes in between: it gets the vote whatever its log lacks. An old term harms nothing: the
// current one, which lasts already, is behind it.
type votes struct {
	raft.StableStore
	term uint64 // of the vote under way; raft's main loop only
}

func (v *votes) SetUint64(key []byte, n uint64) error {
	if string(key) == "LastVoteTerm" {
		v.term = n
		return nil
	}
	return v.StableStore.SetUint64(key, n)
}

func (v *votes) Set(key, value []byte) error {
	err := v.StableStore.Set(key, value)
	if err == nil && string(key) == "LastVoteCand" {
		err = v.StableStore.SetUint64([]byte("LastVoteTerm"), v.term)
	}
	return err
}

// undoHalfBootstrap makes a replica new again whose bootstrap a crash cut in two. Raft writes the
// term before the configuration, and bootstraps nobody who has a term: the group would never have
// a leader. Who has no entry, no snapshot and gave no vote has promised nothing in term 1.
func undoHalfBootstrap(c Config) error {
	if last, err := c.Logs.LastIndex(); err != nil || last > 0 {
		return err
	}
	if snaps, err := c.Snapshots.List(); err != nil || len(snaps) > 0 {
		return err
	}
	if term, err := c.Stable.GetUint64([]byte("CurrentTerm")); err != nil || term != 1 {
		return nil //nolint:nilerr // raft reads it next, and tells what is wrong
	}
	if voted, err := c.Stable.GetUint64([]byte("LastVoteTerm")); voted > 0 || err != nil && err.Error() != "not found" {
		return nil //nolint:nilerr // the same
	}
	return c.Stable.SetUint64([]byte("CurrentTerm"), 0)
}
