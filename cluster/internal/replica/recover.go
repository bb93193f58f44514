package replica

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/blob"
)

// Unsafe recovery of a partition
//
// A partition that has lost a majority of its voters for good can never commit again. On an operator's command (see
// package admin), the controller then starts a new history of the partition, with a single replica under a new name.
// That replica's node adopts the data of its surviving replica, or recreates the partition empty if no replica has
// survived. The Reconciler then adds further replicas as usual.
//
// All replicas of the old history are fenced. Their state is moved to quarantine/ instead of being deleted,
// because it may have writes that the survivor lacks.

// QuarantineRetry is the interval between attempts to save a fenced replica on a full disk.
const QuarantineRetry = time.Minute

// adopt restarts the surviving replica, row.Adopt, as the only voter of a new history under the name row.Adopter(); see
// table.Recover. If the survivor's data is corrupt, it salvages what is readable. It resumes after a crash at any step.
func (s *Set) adopt(row table.Partition) error {
	p := row.ID
	old := row.Adopt
	as := row.Adopter()

	if err := s.stopAndSave(p, s.Get(p)); err != nil {
		return err
	}

	// Renaming the log is the last step. If it has the new name, an earlier attempt was complete.
	logs, err := s.conf.Dir.Logs()
	if err != nil {
		return err
	}
	switch _, err := logs.Open(rpc.GroupOf(p), as.String()); {
	case err == nil:
		s.clearDamaged(p)
		return s.start(p, as, false)
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}

	log, snaps, err := s.openStorage(p, old, false)
	if errors.Is(err, store.ErrCorrupt) {
		return s.salvage(row)
	}
	if errors.Is(err, fs.ErrNotExist) {
		s.markDamaged(p, as, err) // the survivor's data is gone
		return err
	}
	if err != nil {
		return err
	}

	if err := s.incarnations.record(p, as); err != nil {
		return err
	}
	err = s.startHistory(row, raftgroup.Config{
		Name:      Name(p),
		Replica:   old,
		Machine:   s.newMachine(p),
		Logs:      log,
		Snapshots: snaps,
		Fatal:     s.conf.Fatal,
	})
	if err != nil {
		return err
	}

	if err := logs.Rename(rpc.GroupOf(p), old.String(), as.String()); err != nil {
		return err
	}
	return s.start(p, as, false)
}

// startHistory writes the first snapshot of the new history, which holds the survivor's state. If the survivor is
// empty, the snapshot holds what a local parent still has of the partition's slots (see inherited), or else a newly
// initialized partition.
func (s *Set) startHistory(row table.Partition, c raftgroup.Config) error {
	last, err := c.Logs.LastIndex()
	if err != nil {
		return err
	}
	snaps, err := c.Snapshots.List()
	if err != nil {
		return err
	}
	if last > 0 || len(snaps) > 0 {
		return raftgroup.ForceSingleVoter(c, row.Adopter())
	}

	// The survivor is empty. If the partition is the child of a split, its parent may still have the teams.
	switch state, err := s.inherited(row); {
	case err != nil:
		return err
	case state != nil:
		c.Machine = &Machine{m: state}
	default:
		if _, err := c.Machine.Apply(1, initEntry(row)); err != nil {
			return err
		}
	}
	return raftgroup.WriteSingleVoterSnapshot(c, raftgroup.DiskState{Index: 1, Term: 1}, row.Adopter())
}

// inherited looks for the state of a row's slots in the local replica of its parent, the partition from which the row
// was split. The parent still has that state if it has missed the split, or has not finished it. inherited returns nil
// if no local replica has the state.
func (s *Set) inherited(row table.Partition) (*partition.Machine, error) {
	at := row.Range.First
	for _, r := range s.All() {
		// A parent either has the slots in its outgoing state, or has missed the split and still owns them.
		owned := r.slots()
		isParent := owned.First < at && at <= owned.Last
		if out, outgoing := r.outgoing(); outgoing {
			isParent = out.Slots.First == at
		}
		if !isParent {
			continue
		}

		// The running parent may change only through its log, so the split is applied to a copy.
		var snapshot bytes.Buffer
		if _, err := r.machine.Frozen().WriteTo(&snapshot); err != nil {
			return nil, err
		}
		parent, err := r.machine.conf.Restore(&snapshot)
		if err != nil {
			return nil, err
		}

		var b partition.Batch
		b.Add(0, partition.Split(1, owned, at)) // rejected if the parent has split already
		if _, err := parent.Apply(b.Bytes()); err != nil {
			return nil, err
		}

		out, _ := parent.Outgoing()
		_, child := parent.Child(out.Split, row.ID)
		return child, nil
	}
	return nil, nil
}

// restoreRow adds the leader's partition to the table. The row is missing if the controller was recovered from
// a copy that lacked the split which created the partition.
func (r *Replica) restoreRow(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()

	conf, err := r.group.Configuration()
	if err == nil {
		err = r.queue.AwaitEntry(ctx) // a deposed leader must not publish its configuration
	}
	if err == nil {
		_, err = r.meta.Propose(ctx, &table.RestorePartition{
			Partition: r.id,
			First:     r.slots().First,
			Voters:    voters(conf),
			Leader:    r.group.Replica().Node,
		})
	}
	if err != nil {
		r.log.Warn("a partition is missing from the table; will retry", "partition", r.id, "err", err)
		return
	}
	r.log.Warn("restored a partition that was missing from the table", "partition", r.id)
}

// recreate opens the empty first replica of a recreated partition, unless it is running. The name
// may be reused after a crash, because the partition serves nothing until it is marked as recreated.
func (s *Set) recreate(p fsm.PartitionID, name fsm.Replica) (*Replica, error) {
	if r := s.Get(p); r != nil && r.group.Replica() == name {
		return r, nil
	}

	if damaged := s.Damaged()[p]; !damaged.IsZero() {
		if !s.quarantineState(p, damaged) {
			return nil, errors.New("the data of a damaged replica has not been quarantined yet")
		}
		if err := s.Drop(p); err != nil {
			return nil, err
		}
	}

	if err := s.incarnations.record(p, name); err != nil {
		return nil, err
	}
	if err := s.start(p, name, true); err != nil {
		return nil, err
	}
	return s.Get(p), nil
}

// stopAndSave closes the replica r of partition p, if r is not nil, and makes its state durable. The snapshot on disk
// may have been corrupted since it was loaded, so it is verified and, if necessary, rewritten from memory.
//
// An error means that the disk is full. The stopped replica then stays in s.unsaved, and the call must be repeated with
// a nil r.
func (s *Set) stopAndSave(p fsm.PartitionID, r *Replica) error {
	if r != nil {
		s.remove(p)
		_ = r.group.Snapshot() // fails if there is nothing new
		r.close()
		s.unsaved[p] = r
	}

	r = s.unsaved[p]
	if r == nil {
		return nil
	}

	snaps, err := s.conf.Dir.Snapshots(Name(p))
	if err == nil && errors.Is(snaps.Verify(0, 0), store.ErrCorrupt) {
		err = r.group.RewriteSnapshot()
	}
	if store.IsDiskFull(err) {
		return err // the replica stays in unsaved, because its memory may be the only intact copy
	}

	delete(s.unsaved, p)
	if err != nil {
		s.log.Error("cannot rewrite a replica's snapshot", "partition", p, "err", err)
	}
	return nil
}

// compact reapplies the log of a stopped replica, including its uncommitted entries, and saves the result as one
// snapshot, which quarantineState can keep. It does nothing for an empty replica.
func (s *Set) compact(p fsm.PartitionID, name fsm.Replica) error {
	log, snaps, err := s.openStorage(p, name, false)
	if err != nil {
		return err
	}
	conf := raftgroup.Config{
		Name: Name(p), Replica: name, Machine: s.newMachine(p), Logs: log, Snapshots: snaps,
	}
	have, err := raftgroup.Reapply(conf)
	if err != nil || have.Index == 0 {
		return err
	}
	return raftgroup.SaveSnapshot(conf, have)
}

// quarantineState stops a replica, such as a fenced or diverged replica, and moves its state to the directory
// quarantine/. It reports whether the state has been kept. After false, the replica's data must not be deleted yet. A
// failed attempt is not repeated before QuarantineRetry has passed.
func (s *Set) quarantineState(p fsm.PartitionID, name fsm.Replica) bool {
	if time.Now().Before(s.retryAt[p]) {
		return false
	}

	r := s.Get(p)
	switch {
	case r != nil || s.unsaved[p] != nil:
		s.mu.Lock()
		s.damaged[p] = name // prevents a restart until it is dropped
		s.mu.Unlock()
	case s.Damaged()[p].IsZero():
		return false // the set was closed
	}

	// Only snapshots are quarantined, so the log is first folded into a snapshot. A full disk is worth a retry. After
	// any other error, the snapshot that exists is all that can be kept.
	err := s.stopAndSave(p, r)
	if err == nil {
		err = s.compact(p, name)
	}
	if err != nil && !store.IsDiskFull(err) {
		s.log.Warn("only the newest snapshot of a fenced replica can be kept", "partition", p, "err", err)
		err = nil
	}

	if err == nil {
		if err := s.keepStateFiles(p); err != nil {
			s.log.Warn("cannot keep the files of a fenced replica's unloaded hunts", "partition", p, "err", err)
		}
		err = s.conf.Dir.KeepSnapshots(Name(p))
	}
	if err != nil {
		s.retryAt[p] = time.Now().Add(QuarantineRetry)
		s.log.Error("cannot quarantine a fenced replica; will retry", "partition", p, "err", err)
		return false
	}
	delete(s.retryAt, p)
	return true
}

// keepStateFiles adds to quarantine/ the state files that a stopped replica's newest snapshot refers to. The snapshot
// has only the stubs of those hunts, and their files are collected once the replica is dropped. It also records the
// snapshot's slots for DivergedSlots, which may be called after a restart.
func (s *Set) keepStateFiles(p fsm.PartitionID) error {
	snaps, err := s.conf.Dir.Snapshots(Name(p))
	if err != nil {
		return err
	}
	machine := s.newMachine(p)
	if _, err := raftgroup.Reapply(raftgroup.Config{Name: Name(p), Machine: machine, Snapshots: snaps}); err != nil {
		return err
	}

	var info partition.Info
	machine.View(func(m *partition.Machine) { info = m.Info() })
	if info.Initialized { // otherwise an attempt before a crash has moved the snapshots
		err = s.conf.Dir.KeepLastSlot(Name(p), uint16(info.Range.Last))
	}

	var hashes []blob.Hash
	for b := range machine.Blobs() {
		if b.Team == partition.StateFileTeam {
			hashes = append(hashes, b.Hash)
		}
	}
	return errors.Join(err, s.conf.Dir.KeepBlobs(Name(p), hashes))
}
