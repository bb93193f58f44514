package replica

import (
	"errors"
	"io/fs"
	"maps"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// This file is the partitions' part of package oldimage. A node that starts from an old image, an older copy of its
// data directory, has forgotten votes and entries. If it votes nevertheless, a leader can be elected that lacks
// committed entries. The logs of the replicas that have those entries have then diverged from the leader's.

var errOldImage = errors.New("the data directory is an old image, so the replica may have forgotten votes and entries")

// IsBehind reports whether a stored replica lacks what a peer has seen on this node's disk, which shows that the data
// directory is an older copy. It must precede Open. A replica that is absent is not behind, because it does not vote
// anyway.
func (s *Set) IsBehind(w raftgroup.Watermark) (bool, error) {
	if err := s.cleanUp(); err != nil {
		return false, err
	}
	logs, err := s.conf.Dir.Logs()
	if err != nil {
		return false, err
	}

	log, err := logs.Open(w.Group, w.Replica.String())
	if errors.Is(err, fs.ErrNotExist) || s.conf.Identity.Forgot(w.Replica) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	snaps, err := s.conf.Dir.Snapshots(Name(rpc.PartitionOf(w.Group)))
	if err != nil {
		return false, err
	}
	return w.Exceeds(log, snaps)
}

// markDiverged records that a partition has continued without entries that this node's replica committed. The Manager's
// next pass quarantines the replica; see dropDiverged.
func (s *Set) markDiverged(p fsm.PartitionID, name fsm.Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.diverged[p] = name
}

// divergedReplicas returns the last replica of each partition that markDiverged was called with.
func (s *Set) divergedReplicas() map[fsm.PartitionID]fsm.Replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return maps.Clone(s.diverged)
}

// DivergedSlots returns the slots in which a diverged replica of a partition may have had writes. Those include the
// slots that the partition has given up in splits that the replica has not seen. It returns false while a replica is
// being quarantined, because its slots are then about to be known.
func (s *Set) DivergedSlots(row table.Partition) (fsm.Range, bool) {
	if s.quarantining.Load() {
		return fsm.Range{}, false
	}

	slots := row.Range
	slots.Last = max(slots.Last, fsm.Slot(s.conf.Dir.KeptLastSlot(Name(row.ID)))) // a partition keeps its lower slots
	return slots, true
}

// dropDiverged moves the state of diverged replicas to quarantine/, and drops them. Their names count as used, so the
// controller assigns new incarnations. After a crash before the drop, the leader's next append marks a replica again.
func (m *Manager) dropDiverged() {
	s := m.set
	for p, name := range s.divergedReplicas() {
		r := s.Get(p)
		exists := (r != nil && r.group.Replica() == name) || s.Damaged()[p] == name
		if exists {
			s.quarantining.Store(true)
			kept := s.conf.Dir.MarkDiverged(Name(p)) == nil && s.quarantineState(p, name)
			s.quarantining.Store(false)
			if !kept {
				continue // the disk is full
			}
			m.drop(p, "its log has diverged; its last state is in the data directory's quarantine/")
		}

		s.mu.Lock()
		delete(s.diverged, p)
		s.mu.Unlock()
	}
}
