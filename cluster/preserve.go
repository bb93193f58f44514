package cluster

import (
	"errors"
	"time"

	"cairn/cluster/raftgroup"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store"
)

// A recovery gives copies up, and the one that it goes on from may be the last: what replicas know
// outlives them.

// keepAgain is how long lies between tries to set something aside on a full disk.
const keepAgain = time.Minute

// leftovers are of closed replicas whose state is not safe yet. They belong to the keeper.
type leftovers struct {
	rotten map[fsm.PartitionID]*replica  // their state is whole in memory only
	next   map[fsm.PartitionID]time.Time // when there may be room
}

// preserve closes a replica and makes sure that its state outlives it: what is in memory is whole,
// and the file of it may have rotted since it was read. An error: the disk is full, and it is to be
// tried again, with r nil.
func (rs *replicas) preserve(p fsm.PartitionID, r *replica) error {
	if r != nil {
		rs.mu.Lock()
		delete(rs.open, p)
		rs.mu.Unlock()
		_ = r.group.Snapshot() // it may have nothing new to say
		r.close()
		rs.left.rotten[p] = r
	}
	if r = rs.left.rotten[p]; r == nil {
		return nil
	}
	snaps, err := rs.node.conf.Dir.Snapshots(snapshotName(p))
	if err == nil && errors.Is(snaps.Verify(0, 0), store.ErrCorrupt) {
		err = r.group.RewriteSnapshot()
	}
	if store.IsDiskFull(err) {
		return err
	}
	delete(rs.left.rotten, p)
	if err != nil {
		rs.node.log.Error("the state of a replica cannot be written again", "partition", p, "err", err)
	}
	return nil
}

// gather writes all that a stopped replica has in its log and snapshots as one snapshot.
func (rs *replicas) gather(p fsm.PartitionID, name fsm.Replica) error {
	log, snaps, err := rs.openStorage(p, name, false)
	if err != nil {
		return err
	}
	conf := raftgroup.Config{Name: snapshotName(p), Replica: name, Machine: &partitionMachine{m: partition.New(rs.node.hooks.NewHunt)}, Logs: log, Snapshots: snaps}
	have, err := raftgroup.Replay(conf)
	if err != nil || have.Index == 0 {
		return err
	}
	return raftgroup.SaveSnapshot(conf, have)
}

// keepState stops a replica and sets its state aside, for people to look at. False: it is to be
// tried again, and nothing may be deleted yet.
func (rs *replicas) keepState(p fsm.PartitionID, name fsm.Replica) bool {
	if time.Now().Before(rs.left.next[p]) {
		return false
	}
	r := rs.get(p)
	switch {
	case r != nil || rs.left.rotten[p] != nil:
		rs.mu.Lock()
		rs.damaged[p] = name // until it is dropped: it is not to be started again
		rs.mu.Unlock()
	case rs.damage()[p].IsZero():
		return false // the node stops
	}
	err := rs.preserve(p, r)
	if err == nil {
		err = rs.gather(p, name)
	}
	if err != nil && !store.IsDiskFull(err) {
		rs.node.log.Warn("only the newest snapshot of a given-up replica can be kept", "partition", p, "err", err)
		err = nil
	}
	if err == nil {
		err = rs.node.conf.Dir.KeepSnapshots(snapshotName(p))
	}
	if err != nil {
		rs.left.next[p] = time.Now().Add(keepAgain)
		rs.node.log.Error("what a given-up replica has cannot be set aside, trying again", "partition", p, "err", err)
		return false
	}
	delete(rs.left.next, p)
	return true
}
