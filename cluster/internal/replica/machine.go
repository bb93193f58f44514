package replica

import (
	"crypto/sha256"
	"io"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/placement"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// Machine adapts a partition's state machine to a Raft group, and lets readers run between entries.
type Machine struct {
	conf partition.Config

	mu      sync.RWMutex
	m       *partition.Machine
	opened  fsm.Time            // when the replica was opened; earlier entries are reapplied, and are not load
	rate    heartbeat.RateMeter // applied commands
	work    heartbeat.WorkMeter // operations by hunt and slot; the Replica adds its reads and pushes
	median  stateMedian         // to split by size
	hashes  *hasher             // nil for a machine that is not part of a running replica
	feed    feed
	changed changedHunts

	released   [][sha256.Size]byte // see References
	releaseAll bool

	releasedObjects []string // see TakeReleasedObjects
	objectsOmitted  bool

	index      uint64 // of the last entry that Apply was given since any Restore, or 0
	discards   bool   // see discarded
	quarantine quarantineState

	restored *partition.Machine // if set, the first Restore uses it in place of the snapshot
	split    chan<- struct{}    // signaled when the state gets an outgoing part; may be nil
	spread   chan<- struct{}    // signaled when a hunt's home slot is full; may be nil
	shrunk   atomic.Bool        // an outgoing part was discarded since the last snapshot
	saved    atomic.Int64       // partition.Size.Bytes of the last snapshot
}

// NewMachine returns an empty machine.
func NewMachine(conf partition.Config) *Machine { return &Machine{conf: conf, m: conf.New()} }

// Apply applies a batch of commands and returns their []partition.Result. It also passes the entry's effects to the
// parts of the node that react to them, such as subscriptions, splits and the measurement of load. These parts are not
// replicated state.
func (p *Machine) Apply(index uint64, entry []byte) (any, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	defer p.observeSplit(p.m.Outgoing()) // the arguments are evaluated now, before the entry
	slots := p.m.Info().Range
	spreads := p.m.Spreads()
	quarantineChanges := p.m.QuarantineChanges()
	p.m.SetSubscribers(&p.feed)
	results, err := p.m.Apply(entry)

	p.index = index
	p.discards = p.quarantine.needsPurge.Swap(false) || p.m.Discarded()
	p.quarantine.tail.add(index, entry)
	if p.m.QuarantineChanges() != quarantineChanges {
		p.quarantine.update(p.m)
	}

	for b := range p.m.Released() {
		p.releaseAll = p.releaseAll || len(p.released) == maxReleased
		if !p.releaseAll {
			p.released = append(p.released, b.Hash)
		}

		if b.Location != "" && len(p.releasedObjects) < maxReleased {
			p.releasedObjects = append(p.releasedObjects, b.Location)
		} else if b.Location != "" {
			p.objectsOmitted = true
		}
	}
	if p.m.Spreads() != spreads {
		signal(p.spread)
	}

	// A subscriber's session is valid for one range of slots, so a split ends all sessions.
	if p.m.Info().Range != slots {
		p.feed.reset()
		p.changed.reset()
		p.work.Restart()
	} else if err == nil {
		p.feed.add(p.m.Changes())
		p.changed.add(p.m.Changes())
	}

	// A restarted replica reapplies its log at full speed, which would look like a burst of load.
	if p.m.Timestamp() >= p.opened {
		p.rate.Add(len(results))
		changes := p.m.Changes()
		p.work.Add(len(changes), func(i int) heartbeat.Operation {
			c := changes[i]
			layout, _ := p.m.Layout(c.Hunt)
			return heartbeat.Operation{Hunt: c.Hunt.Incarnation, Slot: c.Slot(layout)}
		})
	}

	// Hashing the state takes long, so only the freeze happens between the entries.
	isCheck := func(r partition.Result) bool { return r.ConsistencyCheck }
	if err == nil && p.hashes != nil && slices.ContainsFunc(results, isCheck) {
		p.hashes.add(index, p.m.Freeze())
	}
	return results, err
}

// discarded implements raftgroup.Config.Discarded: it reports whether the last entry has removed data that must also
// leave the disk. It needs no lock, because it runs between entries.
func (p *Machine) discarded() bool { return p.discards }

// observeSplit reacts to a change of the outgoing part, which is the state that a split has set aside for the child.
// before and had are the earlier result of Outgoing. A new outgoing part signals p.split, and a discarded part makes a
// snapshot due. It requires p.mu.
func (p *Machine) observeSplit(before partition.Outgoing, had bool) {
	switch now, has := p.m.Outgoing(); {
	case has && now != before:
		signal(p.split)
	case had && !has:
		p.shrunk.Store(true)
	}
}

// child returns the first state of the partition id, which the given split creates from this partition's upper slots.
// The first call also returns a machine in that state. Both results are nil unless this replica has applied that split
// and has not finished it.
func (p *Machine) child(split uint64, id fsm.PartitionID) (*partition.Frozen, *partition.Machine) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.Child(split, id)
}

// describe fills in the part of a leader's heartbeat from which splits are planned.
func (p *Machine) describe(out *heartbeat.Replica, work heartbeat.Work) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	size := p.m.Size()
	out.Range = p.m.Info().Range
	out.Bytes = size.Bytes
	out.Teams = size.Teams
	_, out.Outgoing = p.m.Outgoing()
	out.LogTime = p.m.LogTime()
	out.SustainedRate = work.SustainedRate
	out.Busiest = work.Busiest

	// The median is the slot at which to split. It halves the state of a large partition, or the load of a hot
	// partition.
	if placement.Oversized(size.Bytes, size.Teams) {
		out.Median = p.median.of(p.m)
	} else if work.SustainedRate > placement.HotRate {
		out.Median = work.Median
	}
}

// Freeze returns an immutable copy of the state for a snapshot.
func (p *Machine) Freeze() io.WriterTo {
	p.shrunk.Store(false)
	p.View(func(m *partition.Machine) { p.saved.Store(m.Size().Bytes) })
	return p.Frozen()
}

// minShrinkage is the bytes by which the state must have shrunk for that to cause a snapshot.
const minShrinkage = 1 << 20

// snapshotTooLarge reports whether much of the last snapshot has left the state, by a split or because hunts were
// unloaded. Such a change takes few log entries, so it would not cause a snapshot by itself, and each restart would
// read the removed hunts again.
func (p *Machine) snapshotTooLarge() bool {
	var size int64
	p.View(func(m *partition.Machine) { size = m.Size().Bytes })
	return p.shrunk.Load() || p.saved.Load() > 2*size+minShrinkage
}

// Frozen returns an immutable copy of the state. Unlike Freeze, it does not count as a snapshot.
func (p *Machine) Frozen() *partition.Frozen {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.Freeze()
}

// FrozenAt is Frozen that also returns the index of the last entry with commands, for a backup. The index is 0 if no
// such entry has been applied since a snapshot was restored.
func (p *Machine) FrozenAt() (*partition.Frozen, uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.Freeze(), p.index
}

// LastCommand returns the index of the last entry with commands, or 0 if no such entry has been applied since a
// snapshot was restored. It shows whether the partition has changed since a backup.
func (p *Machine) LastCommand() uint64 {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.index
}

// Blobs returns the state's references to files outside the log, such as uploads and the state files of unloaded hunts.
// Iterating does not block Apply, and does not see later entries.
func (p *Machine) Blobs() iter.Seq[partition.Blob] {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.Blobs()
}

// LoadedBlobs is Blobs without the unloaded hunts.
func (p *Machine) LoadedBlobs() iter.Seq[partition.Blob] {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.m.LoadedBlobs()
}

// maxReleased limits References.Released, and the result of TakeReleasedObjects.
const maxReleased = 1 << 15

// References is a machine's references to files at one log index. Its form spares the caller a visit of every stub,
// which is what remains in memory of an unloaded hunt.
type References struct {
	Loaded   iter.Seq[partition.Blob]          // see partition.Machine.LoadedBlobs
	Unloaded func(hash [sha256.Size]byte) bool // see partition.Machine.UnloadedFiles

	// Released has the files for which Unloaded may have become false since the previous call of TakeReferences. If
	// ReleasedAll is set, the list is incomplete, and any file may have been released.
	Released    [][sha256.Size]byte
	ReleasedAll bool
}

// TakeReferences returns the current references, and starts a new list of released files. Only the garbage collection
// of files may call it, because a second caller would take releases away from the first.
func (p *Machine) TakeReferences() References {
	p.mu.Lock()
	defer p.mu.Unlock()
	refs := References{
		Loaded:      p.m.LoadedBlobs(),
		Unloaded:    p.m.UnloadedFiles(),
		Released:    p.released,
		ReleasedAll: p.releaseAll,
	}
	p.released = nil
	p.releaseAll = false
	return refs
}

// TakeReleasedObjects returns the locations in an object store that stubs referred to which have been removed since the
// previous call. complete is false if locations are missing, because there were too many or the replica was rebuilt. A
// Restore is not reflected, because it never happens to a leader. Only the collection of objects may call it.
func (p *Machine) TakeReleasedObjects() (locations []string, complete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	locations, complete = p.releasedObjects, !p.objectsOmitted
	p.releasedObjects = nil
	p.objectsOmitted = false
	return locations, complete
}

// Restore replaces the state with a snapshot, when the replica opens or has received a snapshot from its leader. It
// ends all subscriptions, because the changes in between are unknown.
func (p *Machine) Restore(r io.Reader) (err error) {
	m := p.restored
	p.restored = nil
	if m == nil {
		if m, err = p.conf.Restore(r); err != nil {
			return err
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.index = 0
	p.replace(m)
	return nil
}

// replace switches to another state, from a snapshot or from a rebuild after a quarantine. Anything may have changed,
// so it ends all subscriptions and any running rebuild, and counts every file as released. It requires p.mu.
func (p *Machine) replace(m *partition.Machine) {
	defer p.observeSplit(p.m.Outgoing())
	p.m = m
	p.quarantine.update(m)
	p.quarantine.tail = nil
	p.releaseAll = true
	p.saved.Store(m.Size().Bytes)
	p.feed.reset()
	p.changed.reset()
}

// View calls f while no entry is being applied. f must not retain the machine.
func (p *Machine) View(f func(m *partition.Machine)) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	f(p.m)
}

// initEntry returns the first log entry of a partition, which gives the machine its id and its slots.
func initEntry(row table.Partition) []byte {
	var b partition.Batch
	b.Add(0, partition.Init(row.ID, row.Range, row.Epoch))
	return b.Bytes()
}
