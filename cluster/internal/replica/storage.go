package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store"
)

// Name names a partition's group in logs, metrics and the data directory.
func Name(p fsm.PartitionID) string { return fmt.Sprintf("p%04d", p) }

// SnapshotsOf returns the Name for a group ID, as store.Options.SnapshotsOf requires.
func SnapshotsOf(group uint32) string { return Name(rpc.PartitionOf(group)) }

// Open opens every replica in the store's registry, when the node starts. A replica that is corrupt, or comes from an
// old image of the disk, causes no error. Its readable entries are saved, and it is reported as damaged until the
// controller replaces it.
func (s *Set) Open(hooks Hooks) error {
	s.hooks = hooks
	if err := s.cleanUp(); err != nil { // first, because the logs may need the space
		return fmt.Errorf("delete the snapshots of dropped replicas: %w", err)
	}
	if err := s.openAll(); err != nil {
		return err
	}
	return s.scanDamaged()
}

var errQuarantined = errors.New("quarantined at an earlier start")

// openAll starts the stored replicas. Corruption damages only the replicas that it affects, and does not keep the
// node from starting.
func (s *Set) openAll() error {
	logs, err := s.conf.Dir.Logs()
	if errors.Is(err, store.ErrCorrupt) {
		return s.quarantineAll(err)
	}
	if err != nil {
		return err
	}

	for _, info := range logs.Groups() {
		p := rpc.PartitionOf(info.Group)
		name, err := fsm.ParseReplica(info.Replica)
		if err != nil {
			return err
		}
		if info.Quarantined {
			s.markDamaged(p, name, cmp.Or(info.Err, errQuarantined))
			continue
		}

		err = errOldImage
		if !s.conf.Identity.Forgot(name) {
			err = s.start(p, name, false)
		}
		if errors.Is(err, store.ErrCorrupt) || errors.Is(err, errOldImage) {
			s.markDamaged(p, name, err)
			err = logs.Quarantine(info.Group)
		}
		if err != nil {
			return err
		}

		s.mu.Lock()
		s.recovering[p] = true
		s.mu.Unlock()
	}
	return nil
}

// deleteOrphanedSnapshots completes drops that a crash interrupted after the log was deleted.
func (s *Set) deleteOrphanedSnapshots() error {
	dir := s.conf.Dir
	registered, err := dir.Replicas()
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, store.ErrCorrupt) {
		return nil // opening the logs reports the problem
	}
	// An empty registry may have replaced a corrupt registry. The snapshots could then be the only data that is left.
	if err != nil || len(registered) == 0 {
		return err
	}

	names, err := dir.SnapshotGroups()
	if err != nil {
		return err
	}
	for _, name := range names {
		var p fsm.PartitionID
		if n, _ := fmt.Sscanf(name, "p%d", &p); n == 0 || name != Name(p) {
			continue // belongs to the controller
		}
		if slices.ContainsFunc(registered, func(info store.GroupInfo) bool { return info.Group == rpc.GroupOf(p) }) {
			continue
		}

		s.log.Info("deleting the snapshots of a dropped replica", "partition", p)
		if err := dir.DropSnapshots(name); err != nil {
			return err
		}
	}
	return nil
}

// Create starts an empty replica, which waits for a leader to add it, or returns the replica if it is already running.
// A name that has run here before is rejected, because the empty replica would have forgotten its votes. The name is
// then reported as damaged, so that the controller assigns a new name.
func (s *Set) Create(p fsm.PartitionID, name fsm.Replica) (*Replica, error) {
	if r := s.Get(p); r != nil {
		if r.group.Replica() == name {
			return r, nil
		}
		return nil, fmt.Errorf("partition %d runs here as %s, not %s", p, r.group.Replica(), name)
	}
	if err := s.create(p, name, nil, startup{}); err != nil {
		return nil, err
	}
	return s.Get(p), nil
}

// create starts a replica under a name that has not run before. seed, if not nil, writes its first
// snapshot.
//
// The order matters after a crash or on a full disk. The snapshot comes first, and counts for nothing until the log
// exists, so the next attempt starts over. The name is recorded last, because a recorded name without data can never
// run again. That would be fatal for the child of a split: its first replicas are voters from the start, and only a
// quorum of the other voters could add a new name to the group.
func (s *Set) create(p fsm.PartitionID, name fsm.Replica, seed func(*store.Snapshots) error, up startup) error {
	// Reuse is safe while bootstrapping, because the cluster has acknowledged nothing.
	used := s.incarnations.used(p, name) || s.conf.Identity.Forgot(name)
	if used && !s.conf.Identity.Bootstrapping {
		s.markDamaged(p, name, errUsed)
		return errUsed
	}

	dir := s.conf.Dir
	logs, err := dir.Logs()
	if err != nil {
		return err
	}
	if err := dir.DropSnapshots(Name(p)); err != nil { // of an earlier incarnation or attempt
		return err
	}
	snaps, err := dir.Snapshots(Name(p))
	if err == nil && seed != nil {
		err = seed(snaps)
	}
	if err != nil {
		return err
	}

	log, err := logs.Create(rpc.GroupOf(p), name.String())
	if err != nil {
		return fmt.Errorf("create the log of partition %d: %w", p, err)
	}
	if err := s.incarnations.ensure(p, name); err != nil {
		return errors.Join(err, logs.Drop(rpc.GroupOf(p))) // it would block the next attempt
	}

	return s.run(p, name, log, snaps, up)
}

// openStorage opens a replica's log and snapshots, and verifies that there is no gap between them. With create, it
// deletes the partition's snapshots and creates an empty log.
func (s *Set) openStorage(p fsm.PartitionID, name fsm.Replica, create bool) (*store.GroupLog, *store.Snapshots, error) {
	dir := s.conf.Dir
	logs, err := dir.Logs()
	if err != nil {
		return nil, nil, err
	}
	open := logs.Open
	if create {
		if err := dir.DropSnapshots(Name(p)); err != nil { // of an earlier incarnation
			return nil, nil, err
		}
		open = logs.Create
	}

	log, err := open(rpc.GroupOf(p), name.String())
	if err != nil {
		return nil, nil, fmt.Errorf("open the log of partition %d: %w", p, err)
	}
	snaps, err := dir.Snapshots(Name(p))
	if err != nil {
		return nil, nil, fmt.Errorf("open the snapshots of partition %d: %w", p, err)
	}

	if err := raftgroup.VerifyStorage(log, snaps); err != nil {
		return nil, nil, fmt.Errorf("verify partition %d: %w", p, err)
	}
	return log, snaps, nil
}

// start runs a replica on existing or newly created storage.
func (s *Set) start(p fsm.PartitionID, name fsm.Replica, create bool) error {
	log, snaps, err := s.openStorage(p, name, create)
	if err != nil {
		return err
	}
	return s.run(p, name, log, snaps, startup{})
}

// startup holds what speeds up the start of a partition that a split has created.
type startup struct {
	restored *partition.Machine // in the state of the newest snapshot; may be nil
	campaign bool               // start an election at once
}

// run starts the Raft group of a replica on its open storage, and adds the replica to the set.
func (s *Set) run(p fsm.PartitionID, name fsm.Replica, log *store.GroupLog, snaps *store.Snapshots, up startup) error {
	if err := s.incarnations.ensure(p, name); err != nil {
		return err
	}

	m := s.newMachine(p)
	m.opened = s.conf.Clock.Time()
	m.hashes = newHasher(s.Limits.Hashes)
	m.restored = up.restored
	m.split = s.split
	m.spread = s.spread

	conf := s.conf.Raft(Name(p))
	conf.CheckVoter = s.hooks.CheckVoter
	conf.Campaign = up.campaign
	conf.SnapshotDue = m.snapshotTooLarge
	conf.ID = rpc.GroupOf(p)
	conf.Name = Name(p)
	conf.Replica = name
	conf.Machine = m
	conf.Logs = log
	conf.Stable = log
	conf.Snapshots = snaps
	conf.SnapshotPermits = s.Limits.SnapshotSends
	conf.ClockValid = s.conf.Clock.Settled
	conf.DeferAppends = true
	conf.Discarded = m.discarded
	conf.OnDiverged = func() { s.markDiverged(p, name) }
	conf.Purge = func() error {
		log.RequestPurge()
		return snaps.Purge()
	}

	leading := new(tenure)
	onLeader := conf.OnLeader
	conf.OnLeader = func(leads bool, term uint64) {
		if !leads {
			leading.end()
		}
		onLeader(leads, term)
	}

	group, err := raftgroup.Open(conf)
	if err != nil {
		m.hashes.close()
		return err
	}
	queue := raftgroup.NewQueue(group, s.pacer, raftgroup.QueueEvents{
		Committed: s.conf.Committed,
		Rejected:  s.conf.Rejected,
	})
	r := &Replica{
		id:            p,
		group:         group,
		queue:         queue,
		machine:       m,
		opened:        time.Now(),
		reconfiguring: make(chan struct{}, 1),
		tenure:        leading,
		files:         s.hooks.Files,
		loads:         &s.loads,
		outOfSpace:    s.hooks.OutOfSpace,
		log:           s.log,
		meta:          s.conf.Meta,
		hooks:         s.hooks.Hooks,
		turns:         s.conf.Turns,
		tracer:        s.conf.Tracer,
	}

	s.mu.Lock()
	closed := s.closed
	if !closed {
		s.open[p] = r
	}
	s.mu.Unlock()
	if closed { // Close ran in the meantime and missed this replica
		r.close()
		return s.ctx.Err()
	}
	return nil
}

// Stop closes a replica and keeps its data.
func (s *Set) Stop(r *Replica) {
	s.remove(r.id)
	r.close()
}

// remove takes a replica out of the set without closing it, and returns it or nil.
func (s *Set) remove(p fsm.PartitionID) *Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.open[p]
	delete(s.open, p)
	return r
}

// Drop closes a partition's replica, if it is open, and deletes its data. It checks nothing: the caller must know that
// the data is not needed any more (invariant 2 in the package comment).
func (s *Set) Drop(p fsm.PartitionID) error {
	r := s.remove(p)
	s.clearDamaged(p)
	if r != nil {
		r.close()
	}
	return s.deleteData(p)
}

func (s *Set) deleteData(p fsm.PartitionID) error {
	logs, err := s.conf.Dir.Logs()
	if err != nil {
		return err
	}
	if err := logs.Drop(rpc.GroupOf(p)); err != nil {
		return err
	}
	return s.conf.Dir.DropSnapshots(Name(p))
}

// Bootstrap creates the first replica of each partition of a new cluster, and commits its slot
// range. It may be repeated after a crash.
func (s *Set) Bootstrap(ctx context.Context, rows []table.Partition) error {
	for _, row := range rows {
		r, err := s.Create(row.ID, row.Target[0].Replica)
		if err != nil {
			return err
		}
		if err := r.group.Bootstrap(); err != nil {
			return err
		}
	}
	for _, row := range rows { // a second pass, so that the elections overlap
		if err := s.Get(row.ID).Initialize(ctx, row); err != nil {
			return err
		}
	}
	return nil
}
