package replica

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"cairn/cluster/internal/rpc"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// A replica quarantines a hunt whose rules have panicked, and stops applying the hunt's commands. Such a follower is
// rebuilt: it replaces its state in memory by a copy of the leader's. It keeps its log and its vote, and goes on
// acknowledging entries, so any number of followers can do this at once. Dropping the replicas, as for corruption,
// could cost the partition its quorum. See quarantine.md.

const (
	rebuildInterval = time.Second // between two rounds of the Rebuilder
	// maxRebuildDelay limits the pause between two rebuilds of a replica that keeps panicking, and so its backlog.
	maxRebuildDelay = 30 * time.Second
	// rebuildTimeout limits one rebuild, and so its logTail.
	rebuildTimeout = 2 * time.Minute
)

// FetchFunc fetches a snapshot from a partition's leader and passes it to read. It returns the index of the snapshot's
// last entry, which was committed after the call began.
type FetchFunc func(ctx context.Context, row table.Partition, read func(io.Reader) error) (index uint64, _ error)

// Rebuilder rebuilds this node's followers after a quarantine. It rebuilds one replica at a time, because a replica's
// state is in memory twice meanwhile.
type Rebuilder struct {
	set    *Set
	client *Client
	fetch  FetchFunc
}

// NewRebuilder returns a rebuilder for the replicas of the client's node.
func NewRebuilder(c *Client, fetch FetchFunc) *Rebuilder {
	return &Rebuilder{set: c.set, client: c, fetch: fetch}
}

// Run checks every rebuildInterval which replicas need a rebuild, and rebuilds them, until ctx ends. It sends nothing
// unless a hunt has been quarantined.
func (b *Rebuilder) Run(ctx context.Context) {
	for b.set.conf.Clock.AwaitTick(ctx, rebuildInterval) {
		for _, r := range b.set.All() {
			if b.set.Serving(r.id) != nil {
				b.rebuildIfDue(ctx, r)
				b.commitIfNeeded(ctx, r)
			}
		}
	}
}

func (b *Rebuilder) rebuildIfDue(ctx context.Context, r *Replica) {
	if time.Now().Before(r.rebuilds.next) || !b.needsRebuild(ctx, r) {
		return
	}

	began := time.Now()
	err := b.rebuild(ctx, r)
	r.rebuilds.record(began)
	if err == nil {
		r.log.Info("rebuilt a replica from its leader", "partition", r.id, "took", time.Since(began))
	} else if ctx.Err() == nil {
		r.log.Warn("cannot rebuild a replica from its leader; will retry", "partition", r.id, "err", err)
	}
}

// needsRebuild reports whether r is a follower that should copy its leader's state. That is so if r had quarantines and
// they have all ended, or if the leader has applied a command that r still holds in a backlog. A backlog is the list of
// a quarantined hunt's commands that could not be applied.
func (b *Rebuilder) needsRebuild(ctx context.Context, r *Replica) bool {
	if !r.machine.quarantine.affected.Load() || r.Leads() || r.group.Leader().IsZero() {
		return false
	}
	own := r.quarantines()
	if len(own) == 0 {
		// The quarantines have ended, but the state may still differ from the leader's. A backlog adds its audit
		// records late, so a full audit log may have dropped other records than on the leader.
		return true
	}

	leaders, err := b.set.quarantinesOn(ctx, r.group.Leader().Node, r, r.group.Applied())
	isBehind := func(q partition.Quarantine) bool {
		i := slices.IndexFunc(leaders, func(other partition.Quarantine) bool { return other.Hunt == q.Hunt })
		return i < 0 || leaders[i].Backlog < q.Backlog
	}
	return err == nil && slices.ContainsFunc(own, isBehind)
}

var errSuperseded = errors.New("the replica has been fenced, or has installed a snapshot")

// rebuild replaces the state of r by a copy of its leader's. It returns errSuperseded if r was fenced by an unsafe
// recovery, or has installed a snapshot, during the transfer.
func (b *Rebuilder) rebuild(ctx context.Context, r *Replica) error {
	ctx, cancel := context.WithTimeout(ctx, rebuildTimeout)
	defer cancel()

	// The replica goes on applying entries during the transfer, and the copy will have to catch up with them.
	r.machine.setTail(new(logTail))
	defer r.machine.setTail(nil)

	var copied *partition.Machine
	row, _ := r.meta.State().Partition(r.id)
	index, err := b.fetch(ctx, row, func(snapshot io.Reader) (err error) {
		copied, err = r.machine.conf.Restore(snapshot)
		return err
	})
	if err != nil {
		return err
	}

	// After an unsafe recovery, the copy may be of another history, in which the index means something else.
	if err := r.meta.ReadIndex(ctx); err != nil {
		return err
	}
	if row, _ = r.meta.State().Partition(r.id); row.Fenced(r.group.Replica()) {
		return errSuperseded
	}

	if err := r.group.Wait(ctx, index); err != nil {
		return err
	}
	return r.machine.adoptCopy(copied, index)
}

// commitIfNeeded proposes an entry that r needs after a quarantine, if there is such an entry. That is the command from
// partition.Machine.SettleAct, which gives all replicas the same audit record for commands that r will never apply, or
// else an entry that starts a purge of erased data from the disk. The next round retries what fails.
func (b *Rebuilder) commitIfNeeded(ctx context.Context, r *Replica) {
	q := &r.machine.quarantine
	if !q.affected.Load() && !q.needsPurge.Load() {
		return
	}

	// A purge begins only when an entry is applied, so an idle partition gets an entry that changes nothing.
	var cmd *partition.Command
	r.View(func(m *partition.Machine) {
		if cmd = m.SettleAct(); cmd == nil && q.needsPurge.Load() {
			cmd = partition.ConsistencyCheck()
		}
	})
	if cmd == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	cmd.Level = r.meta.State().Level()
	_, _ = b.client.Propose(ctx, r.id, cmd)
}

// rebuildBackoff spaces the rebuilds of one replica. The zero value is ready.
type rebuildBackoff struct {
	next  time.Time
	delay time.Duration
}

// record schedules the next rebuild after an attempt that started at began. The delay doubles each time, from
// rebuildInterval to maxRebuildDelay. It starts over if the replica needed no rebuild for maxRebuildDelay.
func (b *rebuildBackoff) record(began time.Time) {
	if began.Sub(b.next) > maxRebuildDelay {
		b.delay = 0
	}
	b.delay = min(max(2*b.delay, rebuildInterval), maxRebuildDelay)
	b.next = time.Now().Add(b.delay)
}

// logTail holds the entries that a replica has applied since its rebuild began.
type logTail struct{ entries []indexedEntry }

type indexedEntry struct {
	index uint64
	data  []byte
}

// add appends a copy of an entry. It does nothing if t is nil, which means that no rebuild is running.
func (t *logTail) add(index uint64, entry []byte) {
	if t != nil {
		t.entries = append(t.entries, indexedEntry{index, bytes.Clone(entry)})
	}
}

func (p *Machine) setTail(t *logTail) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.quarantine.tail = t
}

// adoptCopy replaces the state by m, which is another replica's state at index. This replica must have applied that
// index, and may be further, so adoptCopy first applies the later entries of the logTail to m. It returns errSuperseded
// if a snapshot has replaced the state during the rebuild.
func (p *Machine) adoptCopy(m *partition.Machine, index uint64) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	// The tail began before the copy's last entry was committed, so it has all later entries.
	tail := p.quarantine.tail
	if tail == nil {
		return errSuperseded
	}
	for _, e := range tail.entries {
		if e.index <= index {
			continue
		}
		if _, err := m.Apply(e.data); err != nil {
			return err
		}
	}

	p.replace(m)
	p.objectsOmitted = true // the replica may have become the leader meanwhile
	p.quarantine.affected.Store(len(p.quarantine.hunts()) > 0 || m.SettleAct() != nil)
	p.quarantine.needsPurge.Store(true)
	return nil
}
