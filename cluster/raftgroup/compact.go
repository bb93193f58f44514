package raftgroup

import (
	"context"
	"errors"
	"io"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/cores"
)

// Snapshots are taken when the log has grown enough to pay for writing the
// whole state: by bytes, because entries are batches of very different size,
// and by entries, because each costs time at a restart.
const (
	snapshotEvery = 5 * time.Second // how often growth is looked at
	snapshotAgain = time.Minute     // after one that failed: a full disk is not to be kept busy
	snapshotBytes = 8 << 20         // applied since the last one
	snapshotTimes = 4               // entries since the last one, for each that is kept behind it,
	snapshotShare = 1 << 10         // and for so many bytes of it, since reads are entries too and change nothing,
	snapshotMost  = 4               // but no more than so many times as many
)

func (g *Group) snapshotLoop(ctx context.Context) {
	defer g.running.Done()
	g.rememberSnapshot()
	wait := time.Duration(snapshotEvery)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(cores.Next(wait, g.conf.Phase)):
		}
		wait = snapshotEvery
		select {
		case <-g.snaps.unread:
			g.conf.Logger.Error("the newest snapshot cannot be read: writing another one", "group", g.conf.Name)
			_, _, _ = g.Propose(nil) // a leader's: raft takes no snapshot where nothing was applied since the start
		default:
			if !g.grown() {
				continue
			}
		}
		if g.Snapshot() != nil {
			wait = snapshotAgain
		}
	}
}

// openings are raft's snapshots, which tell of one that cannot be opened. The state in
// memory is whole; a leader without a snapshot can fill nobody, and one that starts again
// has lost its replica.
type openings struct {
	raft.SnapshotStore
	unread chan struct{}
}

func newOpenings(s raft.SnapshotStore) openings { return openings{s, make(chan struct{}, 1)} }

// List lists for raft, which opens what it is offered.
func (o openings) List() ([]*raft.SnapshotMeta, error) {
	list, err := o.SnapshotStore.List()
	return list, o.note(err)
}

// Open opens a snapshot for raft.
func (o openings) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := o.SnapshotStore.Open(id)
	return meta, content, o.note(err)
}

func (o openings) note(err error) error {
	if err != nil {
		select {
		case o.unread <- struct{}{}:
		default:
		}
	}
	return err
}

// grown reports whether a snapshot pays: the log behind the last one is large,
// and larger than half of that snapshot.
func (g *Group) grown() bool {
	if g.overtaken.Load() {
		return true
	}
	size, index := int64(0), uint64(0)
	if last := g.LastSnapshot(); last != nil {
		size, index = last.Size, last.Index
	}
	least := snapshotTimes * uint64(g.conf.Trailing)
	entries := min(max(least, uint64(size)/snapshotShare), snapshotMost*least)
	late := func(n uint64) uint64 { return later(n, g.conf.Replica.Incarnation) }
	return uint64(g.fsm.bytes.Load()) > late(uint64(max(snapshotBytes, size/2))) || g.Applied()-min(index, g.Applied()) > late(entries)
}

// later is up to half as much again, another part of that for each replica. Partitions with as much
// to do would else all write their snapshots at once, and each on all of its nodes.
func later(n, incarnation uint64) uint64 {
	const golden = 0x9e3779b97f4a7c15 // 2^64 over the golden ratio: its multiples are spread evenly
	return n + n/2*(incarnation*golden>>56)/256
}

// Snapshot writes the machine's state and cuts the log behind it. The machine
// goes on meanwhile.
//
// A snapshot that this replica was sent while it wrote its own is newer, and raft takes its
// own for the newest all the same (hashicorp/raft issue 248): as a leader it would not know the
// term of the entry before its log, and send whoever it fills the same snapshot for ever. One
// more mends that.
func (g *Group) Snapshot() error {
	err := g.snapshot()
	if err == nil && g.overtaken.Load() {
		err = g.snapshot()
	}
	return err
}

func (g *Group) snapshot() error {
	start := time.Now()
	err := g.raft.Snapshot().Error()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}
	if err != nil {
		g.conf.Logger.Warn("taking a snapshot failed, trying again", "group", g.conf.Name, "err", err)
		return err
	}
	if g.conf.OnSnapshot != nil {
		g.conf.OnSnapshot(time.Since(start))
	}
	g.rememberSnapshot()
	last, err := strconv.ParseUint(g.raft.Stats()["last_snapshot_index"], 10, 64)
	newest := g.LastSnapshot()
	g.overtaken.Store(err == nil && newest != nil && last < newest.Index)
	return nil
}

func (g *Group) rememberSnapshot() {
	if list, err := g.conf.Snapshots.List(); err == nil && len(list) > 0 {
		g.snapshots.Store(list[0])
	}
}

// LastSnapshot describes the newest snapshot; nil if there is none.
func (g *Group) LastSnapshot() *raft.SnapshotMeta { return g.snapshots.Load() }
