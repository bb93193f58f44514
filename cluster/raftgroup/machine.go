package raftgroup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Machine is the replicated state of one group. Apply, Freeze and Restore are
// called by one goroutine.
type Machine interface {
	// Apply applies one entry, which stands at an index of the log, and returns
	// what its proposer is to learn. An error means that this replica cannot go
	// on: see package fsm.
	Apply(index uint64, entry []byte) (any, error)
	// Freeze returns a copy that later calls of Apply do not disturb and that
	// another goroutine may write. It must be quick.
	Freeze() io.WriterTo
	// Restore replaces the state by one that a frozen copy wrote.
	Restore(io.Reader) error
}

// applier adapts a Machine to raft.FSM. It also knows how far the machine is:
// raft's own applied index counts what was handed over, not what was applied.
type applier struct {
	machine Machine
	fatal   func(error)
	configs configs
	snaps   raft.SnapshotStore // where Restore's snapshots are
	logs    raft.LogStore      // the entries before and behind them; nil: they are left as they are
	// restored is told of the snapshot that the state is now of, if set.
	restored func(*raft.SnapshotMeta)

	refused error // why the machine takes no snapshot, at the start: raft only logs it

	bytes atomic.Int64 // applied since the last snapshot

	mu      sync.Mutex
	applied uint64
	moved   chan struct{} // closed when applied grows, if somebody waits
}

var (
	_ raft.FSM                = (*applier)(nil)
	_ raft.ConfigurationStore = (*applier)(nil)
)

// Apply applies a command. An entry without data is a barrier of our own: it
// changes nothing, and moves the applied index where a raft barrier would not.
func (a *applier) Apply(l *raft.Log) any {
	var result any
	if len(l.Data) > 0 {
		var err error
		if result, err = a.machine.Apply(l.Index, l.Data); err != nil {
			a.fatal(fmt.Errorf("entry %d cannot be applied, so this replica must stop: %w", l.Index, err))
			return err
		}
		a.bytes.Add(int64(len(l.Data)))
	}
	a.reach(l.Index)
	return result
}

// StoreConfiguration is told of configuration entries, in order with Apply.
func (a *applier) StoreConfiguration(index uint64, conf raft.Configuration) {
	a.configs.commit(index, conf, index)
	a.reach(index)
}

func (a *applier) reach(index uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applied = index
	if a.moved != nil {
		close(a.moved)
		a.moved = nil
	}
}

// position returns the applied index and a channel that closes when it grows.
func (a *applier) position() (uint64, <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.moved == nil {
		a.moved = make(chan struct{})
	}
	return a.applied, a.moved
}

func (a *applier) index() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.applied
}

// Snapshot freezes the machine.
func (a *applier) Snapshot() (raft.FSMSnapshot, error) {
	a.bytes.Store(0)
	return &frozen{a.index(), a.machine.Freeze()}, nil
}

// Restore reads what frozen.Persist wrote.
func (a *applier) Restore(r io.ReadCloser) error {
	defer r.Close()
	var index [8]byte
	if _, err := io.ReadFull(r, index[:]); err != nil {
		return err
	}
	all, err := a.snaps.List() // before the state is another one, which raft would not know of
	if err != nil {
		return err
	}
	if err := a.machine.Restore(r); err != nil {
		a.refused = err
		return err
	}
	applied := binary.LittleEndian.Uint64(index[:])
	if len(all) > 0 && a.logs != nil {
		if err := a.forget(all[0]); err != nil {
			return err
		}
	}
	a.bytes.Store(0)
	if len(all) > 0 && a.restored != nil {
		a.restored(all[0])
	}
	a.restoredFrom(all, applied)
	a.reach(applied)
	return nil
}

// forget deletes what the log has up to the newest snapshot, unless it is of the same
// history (Raft, section 7). Raft leaves it there; as the next leader this replica would
// send it to who lacks entries, until its own first one is written. What lies behind the
// snapshot raft replaces at the next append.
func (a *applier) forget(newest *raft.SnapshotMeta) error {
	var last raft.Log
	err := a.logs.GetLog(newest.Index, &last)
	if err == nil && last.Term == newest.Term {
		return nil
	}
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	first, err := a.logs.FirstIndex()
	if err != nil || first == 0 || first > newest.Index {
		return err
	}
	return a.logs.DeleteRange(first, newest.Index)
}

// restoredFrom notes the configuration of the snapshot that was restored: the oldest one
// that reaches so far.
func (a *applier) restoredFrom(all []*raft.SnapshotMeta, applied uint64) {
	for _, s := range slices.Backward(all) { // the newest is first
		if s.Index >= applied {
			a.configs.commit(s.ConfigurationIndex, s.Configuration, s.Index)
			break
		}
	}
}

// frozen is a snapshot being written: the applied index (u64), then the machine.
// The index is written because raft does not tell it to Restore.
type frozen struct {
	applied uint64
	state   io.WriterTo
}

func (f *frozen) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(binary.LittleEndian.AppendUint64(nil, f.applied))
	if err == nil {
		_, err = f.state.WriteTo(sink)
	}
	if err != nil {
		sink.Cancel()
		return err
	}
	return sink.Close()
}

func (f *frozen) Release() {}
