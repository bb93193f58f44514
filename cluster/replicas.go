package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/store"
)

// partitionMachine adapts a partition's machine to a group: Apply excludes
// readers, readers exclude only Apply.
type partitionMachine struct {
	mu     sync.RWMutex
	m      *partition.Machine
	opened fsm.Time            // what is older is no load: it was done before, and is only told again
	rate   heartbeat.RateMeter // of the rest
	hashes *hasher             // nil: nobody will ask for any
}

func (p *partitionMachine) Apply(index uint64, entry []byte) (any, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	results, err := p.m.Apply(entry)
	if p.m.LogTime() >= p.opened {
		p.rate.Add(len(results))
	}
	if err == nil && p.hashes != nil && slices.ContainsFunc(results, func(r partition.Result) bool { return r.Checkpoint }) {
		p.hashes.take(index, p.m.Freeze())
	}
	return results, err
}

func (p *partitionMachine) Freeze() io.WriterTo {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.Freeze()
}

func (p *partitionMachine) Restore(r io.Reader) error {
	m, err := partition.Restore(p.m.Game(), r)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.m = m
	return nil
}

// read runs f while the state stands still. f must not keep what it is given.
func (p *partitionMachine) read(f func(m *partition.Machine)) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	f(p.m)
}

// replica is this node's replica of one partition.
type replica struct {
	node    *Node
	id      fsm.PartitionID
	group   *raftgroup.Group
	queue   *raftgroup.Queue
	machine *partitionMachine
	reads   heartbeat.RateMeter // that were answered here as the leader

	installing chan struct{} // cap 1: one install of a hunt at a time, see install
}

func (r *replica) close() {
	r.queue.Close()
	r.group.Close()
	r.machine.hashes.close()
}

// replicas are the partitions of which this node has a replica.
//
// Invariant: what runs here is in the store's register, under the same name; a
// name is never opened again once its data was dropped.
type replicas struct {
	node  *Node
	pacer *raftgroup.Pacer
	sends chan struct{} // see raftgroup.Config
	hash  chan struct{} // see hasher
	used  *used
	left  leftovers

	mu      sync.RWMutex
	open    map[fsm.PartitionID]*replica
	closed  bool
	damaged map[fsm.PartitionID]fsm.Replica       // refused at start, waiting for a new incarnation
	remains map[fsm.PartitionID]heartbeat.Replica // what is left of them
	refill  map[fsm.PartitionID]bool              // what was here at the start, until it, or its successor, is whole
}

// maxSends is how many snapshots a node sends at once: repair must leave the disk
// and the network to the players.
const maxSends = 2

func newReplicas(n *Node) (*replicas, error) {
	u, err := openUsed(n.conf.Dir)
	if err != nil {
		return nil, err
	}
	return &replicas{
		node: n, pacer: raftgroup.NewPacer(), sends: make(chan struct{}, maxSends), hash: make(chan struct{}, maxHashing), used: u,
		left: leftovers{map[fsm.PartitionID]*replica{}, map[fsm.PartitionID]time.Time{}},
		open: map[fsm.PartitionID]*replica{}, damaged: map[fsm.PartitionID]fsm.Replica{}, remains: map[fsm.PartitionID]heartbeat.Replica{}, refill: map[fsm.PartitionID]bool{},
	}, nil
}

func (rs *replicas) get(p fsm.PartitionID) *replica {
	rs.mu.RLock()
	defer rs.mu.RUnlock()
	return rs.open[p]
}

// all returns the open replicas in order of partition.
func (rs *replicas) all() []*replica {
	rs.mu.RLock()
	defer rs.mu.RUnlock()
	return sortedValues(rs.open)
}

// damage returns the replicas that were refused because their data is damaged.
func (rs *replicas) damage() map[fsm.PartitionID]fsm.Replica {
	rs.mu.RLock()
	defer rs.mu.RUnlock()
	out := make(map[fsm.PartitionID]fsm.Replica, len(rs.damaged))
	for p, r := range rs.damaged {
		out[p] = r
	}
	return out
}

// openLocal opens every replica that the store's register names. A damaged one
// is refused, and reported until the controller gives it a new incarnation.
// What can be read of it stays as long as nobody else has the partition, see salvage.
func (rs *replicas) openLocal() error {
	if err := rs.openAll(); err != nil {
		return err
	}
	return rs.inventory()
}

func (rs *replicas) openAll() error {
	if err := rs.sweep(); err != nil { // first: the logs may need the room
		return fmt.Errorf("delete the snapshots of replicas that were dropped: %w", err)
	}
	logs, err := rs.node.conf.Dir.Logs()
	if errors.Is(err, store.ErrCorrupt) {
		return rs.quarantineAll(err)
	}
	if err != nil {
		return fmt.Errorf("open the partitions' log: %w", err)
	}
	for _, info := range logs.Groups() {
		p := fsm.PartitionID(info.Group - 1)
		name, err := fsm.ParseReplica(info.Replica)
		if err != nil {
			return err
		}
		if info.Quarantined { // by an earlier start
			rs.refuse(p, name, cmp.Or(info.Err, errEarlier))
			continue
		}
		err = rs.openOne(p, name, false)
		if errors.Is(err, store.ErrCorrupt) {
			rs.refuse(p, name, err)
			err = logs.Quarantine(info.Group)
		}
		if err != nil {
			return err
		}
		rs.mu.Lock()
		rs.refill[p] = true
		rs.mu.Unlock()
	}
	return nil
}

// sweep completes drops that a crash cut off behind their first step: it deletes the
// snapshots of partitions that the store's register does not name.
func (rs *replicas) sweep() error {
	dir := rs.node.conf.Dir
	known, err := dir.Replicas()
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, store.ErrCorrupt) {
		return nil // it says nothing of anybody, and Logs says what is wrong
	}
	if err != nil || len(known) == 0 { // an empty one may be there in place of one that was damaged
		return err
	}
	names, err := dir.SnapshotGroups()
	if err != nil {
		return err
	}
	for _, name := range names {
		var p fsm.PartitionID
		if n, _ := fmt.Sscanf(name, "p%d", &p); n == 0 || name != snapshotName(p) {
			continue // the controller's
		}
		if slices.ContainsFunc(known, func(info store.GroupInfo) bool { return info.Group == rpc.GroupOf(p) }) {
			continue
		}
		rs.node.log.Info("deleting the snapshots of a replica that was dropped", "partition", p)
		if err := dir.DropSnapshots(name); err != nil {
			return err
		}
	}
	return nil
}

// refilling reports whether there was a replica at the start and none is whole since, which
// refilled says.
func (rs *replicas) refilling(p fsm.PartitionID) bool {
	rs.mu.RLock()
	defer rs.mu.RUnlock()
	return rs.refill[p]
}

func (rs *replicas) refilled(p fsm.PartitionID) {
	if rs.refilling(p) {
		rs.mu.Lock()
		defer rs.mu.Unlock()
		delete(rs.refill, p)
	}
}

// create starts a new, empty replica; if it runs under this name already, it is
// that one. A name whose data is gone is refused, see used.
func (rs *replicas) create(p fsm.PartitionID, name fsm.Replica) (*replica, error) {
	if r := rs.get(p); r != nil {
		if r.group.Replica() == name {
			return r, nil
		}
		return nil, fmt.Errorf("partition %d runs here as %s, not %s", p, r.group.Replica(), name)
	}
	switch err := rs.used.claim(p, name); {
	case errors.Is(err, errUsed) && rs.node.id.Bootstrapping:
		// A crash came between the claim and the log. Until a cluster is founded nobody
		// is answered, so the name has promised nothing.
	case errors.Is(err, errUsed):
		rs.refuse(p, name, err)
		return nil, err
	case err != nil:
		return nil, err
	}
	if err := rs.openOne(p, name, true); err != nil {
		return nil, err
	}
	return rs.get(p), nil
}

func snapshotName(p fsm.PartitionID) string { return fmt.Sprintf("p%04d", p) }

// SnapshotsOf names the snapshots of a partition's group, see store.Options.
func SnapshotsOf(group uint32) string { return snapshotName(fsm.PartitionID(group - 1)) }

// openStorage opens a replica's log and snapshots. What is there already is
// verified as a whole: a damaged snapshot behind a log that was cut at it would
// be a gap.
func (rs *replicas) openStorage(p fsm.PartitionID, name fsm.Replica, create bool) (*store.GroupLog, *store.Snapshots, error) {
	dir := rs.node.conf.Dir
	logs, err := dir.Logs()
	if err != nil {
		return nil, nil, err
	}
	open := logs.Open
	if create {
		if err := dir.DropSnapshots(snapshotName(p)); err != nil { // of an earlier replica here
			return nil, nil, err
		}
		open = logs.Create
	}
	log, err := open(rpc.GroupOf(p), name.String())
	if err != nil {
		return nil, nil, fmt.Errorf("open the log of partition %d: %w", p, err)
	}
	snaps, err := dir.Snapshots(snapshotName(p))
	if err != nil {
		return nil, nil, fmt.Errorf("open the snapshots of partition %d: %w", p, err)
	}
	if err := raftgroup.VerifyStorage(log, snaps); err != nil {
		return nil, nil, fmt.Errorf("verify partition %d: %w", p, err)
	}
	return log, snaps, nil
}

func (rs *replicas) openOne(p fsm.PartitionID, name fsm.Replica, create bool) error {
	n := rs.node
	log, snaps, err := rs.openStorage(p, name, create)
	if err != nil {
		return err
	}
	r := &replica{
		node: n, id: p, machine: &partitionMachine{m: partition.New(rs.node.hooks.NewHunt), opened: n.clock.Time(), hashes: newHasher(rs.hash)},
		installing: make(chan struct{}, 1),
	}
	gname := snapshotName(p)
	r.group, err = raftgroup.Open(raftgroup.Config{
		ID: rpc.GroupOf(p), Name: gname, Replica: name, Machine: r.machine,
		Logs: log, Stable: log, Snapshots: snaps, Link: n.link, Unsent: transport.ErrUnsent,
		SnapshotSlots: rs.sends, Timing: n.conf.Timing, Trailing: n.conf.Trailing, Now: n.clock.Now, ClockValid: n.clock.Settled, Phase: n.conf.Phase, Logger: n.log, Fatal: n.conf.Fatal,
		OnLeader:   func(leads bool, term uint64) { n.leaderChanged(gname, leads, term) },
		OnSnapshot: func(d time.Duration) { n.conf.Events.SnapshotTook(gname, d) },
	})
	if err != nil {
		r.machine.hashes.close()
		return err
	}
	r.queue = raftgroup.NewQueue(r.group, rs.pacer, raftgroup.QueueEvents{
		Committed: n.conf.Events.Committed, Rejected: n.conf.Events.Refused,
	})
	rs.mu.Lock()
	closed := rs.closed
	if !closed {
		rs.open[p] = r
	}
	rs.mu.Unlock()
	if closed { // the node stops meanwhile: nobody else would
		r.close()
		return n.ctx.Err()
	}
	return nil
}

// drop stops a replica and deletes its data for ever.
func (rs *replicas) drop(p fsm.PartitionID) error {
	rs.mu.Lock()
	r := rs.open[p]
	delete(rs.open, p)
	delete(rs.damaged, p)
	delete(rs.remains, p)
	rs.mu.Unlock()
	if r != nil {
		r.close()
	}
	return rs.delete(p)
}

// dropUnless stops a replica and deletes its data, unless it is to stay by what keep says once it
// is closed: then it is opened again.
func (rs *replicas) dropUnless(r *replica, keep func() bool) error {
	rs.mu.Lock()
	delete(rs.open, r.id)
	rs.mu.Unlock()
	r.close()
	if keep() {
		return rs.openOne(r.id, r.group.Replica(), false)
	}
	return rs.delete(r.id)
}

// delete deletes the data of a replica that is closed.
func (rs *replicas) delete(p fsm.PartitionID) error {
	logs, err := rs.node.conf.Dir.Logs()
	if err != nil {
		return err
	}
	if err := logs.Drop(rpc.GroupOf(p)); err != nil {
		return err
	}
	return rs.node.conf.Dir.DropSnapshots(snapshotName(p))
}

// restart closes a replica and opens it again: the cure for a group that a
// leadership transfer has wedged.
func (rs *replicas) restart(r *replica) error {
	return rs.dropUnless(r, func() bool { return true })
}

// adopt closes a replica and lets the partition begin anew, under another name,
// with what it has, see controller.Recover. It goes on where a crash left it.
func (rs *replicas) adopt(row controller.Partition) error {
	p, old, as := row.ID, row.Adopt, row.Adopter()
	if err := rs.preserve(p, rs.get(p)); err != nil {
		return err
	}
	logs, err := rs.node.conf.Dir.Logs()
	if err != nil {
		return err
	}
	switch _, err := logs.Open(rpc.GroupOf(p), as.String()); {
	case err == nil:
		rs.healed(p)
		return rs.openOne(p, as, false)
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	log, snaps, err := rs.openStorage(p, old, false)
	if errors.Is(err, store.ErrCorrupt) {
		return rs.salvage(row)
	}
	if errors.Is(err, fs.ErrNotExist) {
		rs.refuse(p, as, err) // the data that was to be adopted is gone
		return err
	}
	if err != nil {
		return err
	}
	if err := rs.used.note(p, as); err != nil {
		return err
	}
	err = takeOver(row, raftgroup.Config{
		Name: snapshotName(p), Replica: old, Machine: &partitionMachine{m: partition.New(rs.node.hooks.NewHunt)},
		Logs: log, Snapshots: snaps, Fatal: rs.node.conf.Fatal,
	})
	if err != nil {
		return err
	}
	if err := logs.Rename(rpc.GroupOf(p), old.String(), as.String()); err != nil {
		return err
	}
	return rs.openOne(p, as, false)
}

func (rs *replicas) close() {
	rs.mu.Lock()
	open := rs.open
	rs.closed = true
	rs.open = map[fsm.PartitionID]*replica{}
	rs.mu.Unlock()
	var stopped sync.WaitGroup
	for _, r := range open {
		stopped.Go(r.close)
	}
	stopped.Wait()
}

// initialize gives a founded partition its range. Another Init is a Conflict,
// which is what a repeated one is to see.
func (r *replica) initialize(ctx context.Context, row controller.Partition) error {
	cmd := partition.Init(row.ID, row.Range, row.Epoch)
	for attempt := 0; ; attempt++ {
		res, err := r.queue.Do(ctx, cmd)
		if err == nil && (res.Err == nil || res.Err.Kind == fsm.Conflict) {
			return nil
		}
		if err == nil {
			return res.Err
		}
		if !rpc.Backoff(ctx, attempt) {
			return err
		}
	}
}
