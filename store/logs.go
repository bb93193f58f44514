package store

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"cairn/store/internal/wal"
)

// Logs holds the Raft logs of all partition groups on a node in one write-ahead log (WAL), with group commit. It is
// safe for concurrent use.
//
// For each group, the WAL holds the entries and a record with the log's metadata; see state. The registry is a separate
// file that names this node's replica of each group. A group is live unless its replica is quarantined.
//
// Invariants:
//
//  1. Every live group in the registry has a record. The converse holds except
//     after a crash in Create, Drop, Rename or Quarantine, which the next open
//     cleans up.
//  2. The newest segment holds the latest record of every group.
//  3. A group's index locates the newest copy of each entry in first..last. Each
//     entry is chained to its predecessor, and the last matches the record's tail.
//  4. A segment is kept while any index refers to it.
type Logs struct {
	dir *Dir
	wal *wal.Log

	admin    sync.Mutex // serializes Create, Drop, Rename and Quarantine
	registry registry   // guarded by admin

	// Owned by the writer, which is the caller that is writing a batch; see commit.go.
	live      map[uint32]*GroupLog // the groups with a record
	liveBytes usage

	compaction sync.WaitGroup
	evacuating chan struct{} // a lock that compaction and Purge hold
	purgeDue   atomic.Bool

	mu         sync.Mutex
	closed     bool
	writing    bool       // a caller is writing or about to write
	compacting bool       // the compaction goroutine is running
	queue      []*request // requests waiting for the writer
	groups     map[uint32]*GroupLog
}

var errDropped = fmt.Errorf("store: the group's log was dropped: %w", fs.ErrClosed)

// Logs opens and verifies the partition log, or returns it if it is already open. ErrCorrupt means
// that no group's log is usable; see QuarantineLogs. Corruption of a single group is reported by
// Groups and by Logs.Open.
func (d *Dir) Logs() (*Logs, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, errClosed
	}
	if d.logs != nil {
		return d.logs, nil
	}
	l, err := d.openLogs()
	if err != nil {
		return nil, fmt.Errorf("open the partition log: %w", err)
	}
	d.logs = l
	return l, nil
}

func (d *Dir) openLogs() (*Logs, error) {
	path := filepath.Join(d.path, logsDir)
	registry, err := d.prepareLogs(path)
	if err != nil {
		return nil, err
	}

	l := &Logs{
		dir:        d,
		registry:   registry,
		live:       map[uint32]*GroupLog{},
		liveBytes:  usage{},
		groups:     map[uint32]*GroupLog{},
		evacuating: make(chan struct{}, 1),
	}
	l.purgeDue.Store(true) // a request is not durable, and the previous process may have stopped with one pending
	if err := l.load(path); err != nil {
		return nil, err
	}
	l.finishRenames()
	return l, nil
}

// prepareLogs returns the registry, and creates an empty WAL at path if there is no WAL yet. The first open writes an
// empty registry and then an empty WAL. So a registry that lists live replicas without a WAL, or a WAL without a
// registry, means that data was lost, and prepareLogs returns ErrCorrupt.
func (d *Dir) prepareLogs(path string) (registry, error) {
	_, statErr := os.Stat(path)
	missing := errors.Is(statErr, fs.ErrNotExist)
	if statErr != nil && !missing {
		return nil, statErr
	}

	r, err := d.readRegistry()
	switch {
	case errors.Is(err, fs.ErrNotExist) && missing: // the first open
		if err := d.writeRegistry(registry{}); err != nil {
			return nil, err
		}
		r = registry{}
	case errors.Is(err, fs.ErrNotExist):
		return nil, corruptf("file "+registryFile, "it is missing, but %s exists", logsDir)
	case err != nil:
		return nil, err
	case missing && r.live() > 0:
		return nil, corruptf("directory "+logsDir, "it is missing, but %s lists %d replicas", registryFile, r.live())
	}

	if missing {
		return r, d.createWAL(path)
	}
	return r, nil
}

// createWAL builds an empty WAL under a temporary name and renames it, so a directory with
// the final name is never incomplete.
func (d *Dir) createWAL(path string) error {
	temp := path + tempSuffix
	if err := d.disk.RemoveAll(temp); err != nil {
		return err
	}
	if err := d.disk.Mkdir(temp, 0o700); err != nil {
		return err
	}

	log, err := d.openWAL(temp, nil, func(*wal.Batch) {})
	if err != nil {
		return err
	}
	if err := errors.Join(log.Roll(appendBatch(nil, nil), 0, nil), log.Close()); err != nil {
		return err
	}
	return d.disk.renameSynced(temp, path)
}

// Groups returns this node's replicas as the registry lists them, sorted by group. GroupInfo.Err is set for each
// replica whose log was found corrupt on open.
func (l *Logs) Groups() []GroupInfo {
	l.admin.Lock()
	defer l.admin.Unlock()
	infos := l.registry.sorted()
	for i := range infos {
		if g := l.group(infos[i].Group); g != nil {
			infos[i].Err = g.corruption
		}
	}
	return infos
}

// Create creates an empty log for a new replica. It fails if the node already has a live replica of the group, or if a
// replica of the group with the same ID was quarantined.
func (l *Logs) Create(group uint32, replica string) (*GroupLog, error) {
	if err := checkReplica(replica); err != nil {
		return nil, err
	}

	l.admin.Lock()
	defer l.admin.Unlock()
	if old, ok := l.registry[group]; ok {
		switch {
		case !old.Quarantined:
			return nil, fmt.Errorf("store: group %d already has replica %s; drop it before creating %s",
				group, old.Replica, replica)
		case old.Replica == replica:
			return nil, fmt.Errorf("store: replica %s of group %d was quarantined; its ID must not be reused",
				replica, group)
		}
	}
	if len(l.registry) >= maxReplicas {
		return nil, fmt.Errorf("store: this node has %d replicas, which is the limit", maxReplicas)
	}

	// The record is written before the registry. After a crash in between, the next open ignores the record. In the
	// other order it would find a registered replica without a log, which means corruption.
	g := &GroupLog{logs: l, group: group}
	err := l.commit(&request{apply: func(t *txn) error {
		t.change(g).state = &state{replica: replica}
		return nil
	}})
	if err != nil {
		return nil, err
	}
	l.setRegistry(l.registry.with(GroupInfo{Group: group, Replica: replica}))
	l.setGroup(group, g)
	return g, nil
}

// Open returns the log of an existing replica; repeated calls return the same value. It returns
// fs.ErrNotExist if the node has no such replica, and ErrCorrupt if the log is corrupt or
// quarantined.
func (l *Logs) Open(group uint32, replica string) (*GroupLog, error) {
	l.admin.Lock()
	defer l.admin.Unlock()
	info, ok := l.registry[group]
	switch {
	case !ok:
		return nil, fmt.Errorf("store: no log for group %d: %w", group, fs.ErrNotExist)
	case info.Replica != replica:
		return nil, fmt.Errorf("store: group %d has replica %s here, not %s: %w",
			group, info.Replica, replica, fs.ErrNotExist)
	case info.Quarantined:
		return nil, corruptf(fmt.Sprintf("replica %s", replica), "it was quarantined and needs a new incarnation")
	}
	g := l.group(group)
	if g.corruption != nil {
		return nil, g.corruption
	}
	return g, nil
}

// Drop deletes a group's log and registry entry, if any. The group's Raft instance must be
// stopped. Use DropSnapshots to delete its snapshots.
func (l *Logs) Drop(group uint32) error {
	l.admin.Lock()
	defer l.admin.Unlock()
	return l.remove(group, l.registry.without(group))
}

// Quarantine deletes the log of a group whose log or snapshot is corrupt, and keeps the replica's
// ID in the registry to prevent its reuse. The group's Raft instance must be stopped. Readable
// entries are saved; see Salvage.
func (l *Logs) Quarantine(group uint32) error {
	l.admin.Lock()
	defer l.admin.Unlock()
	info, ok := l.registry[group]
	if !ok {
		return fmt.Errorf("store: no log for group %d: %w", group, fs.ErrNotExist)
	}
	if g := l.group(group); g != nil && g.corruption == nil { // a corrupt log was already saved on open
		if err := g.saveIntact(); err != nil {
			return fmt.Errorf("save the readable entries of group %d: %w", group, err)
		}
	}

	info.Quarantined = true
	l.dir.opts.Logger.Warn("replica quarantined", "group", group, "replica", info.Replica)
	return l.remove(group, l.registry.with(info))
}

// Rename transfers a group's log to a new replica ID, for an unsafe recovery, in which a surviving replica continues
// the group under a new name. The old replica must be stopped and must not be used again. The rename is durable once
// the registry is written, even if the log's record is not yet.
func (l *Logs) Rename(group uint32, from, to string) error {
	if err := checkReplica(to); err != nil {
		return err
	}

	l.admin.Lock()
	defer l.admin.Unlock()
	g := l.group(group)
	info, ok := l.registry[group]
	if !ok || info.Replica != from || info.Quarantined || g == nil || g.corruption != nil {
		return fmt.Errorf("store: no intact log for group %d and replica %s: %w", group, from, fs.ErrNotExist)
	}

	// The registry and the record cannot be written atomically, and a mismatch between them means corruption. The
	// registry therefore holds both IDs while the record changes.
	l.setRegistry(l.registry.with(GroupInfo{Group: group, Replica: to, renamedFrom: from}))
	err := l.commit(&request{apply: func(t *txn) error {
		c, err := t.edit(g)
		if err != nil {
			return err
		}
		c.state.replica = to
		return nil
	}})
	if err != nil {
		return err
	}
	l.setRegistry(l.registry.with(GroupInfo{Group: group, Replica: to}))
	return nil
}

// finishRenames completes each Rename that a crash has interrupted, by removing the old replica ID from the registry.
// It must run after load, which writes the new IDs into the groups' records.
func (l *Logs) finishRenames() {
	l.admin.Lock()
	defer l.admin.Unlock()
	done := l.registry
	for _, info := range l.registry {
		if info.renamedFrom != "" {
			done = done.with(GroupInfo{Group: info.Group, Replica: info.Replica})
		}
	}
	if len(done) > 0 && !maps.Equal(done, l.registry) {
		l.setRegistry(done)
	}
}

// remove replaces the registry with r, in which group is absent or quarantined, and then drops the group's log. In this
// order, a crash leaves unregistered data rather than a registered replica without data. The caller holds admin.
func (l *Logs) remove(group uint32, r registry) error {
	l.setRegistry(r)
	g := l.group(group)
	if g == nil {
		return nil
	}
	l.setGroup(group, nil)
	defer l.purgeDue.Store(true)
	return l.commit(&request{apply: func(t *txn) error {
		t.drop(g)
		return nil
	}})
}

// setRegistry persists r. Failure is fatal. The caller holds admin.
func (l *Logs) setRegistry(r registry) {
	if err := l.dir.writeRegistry(r); err != nil {
		l.dir.fail(fmt.Errorf("write the registry: %w", err))
	}
	l.registry = r
}

func (l *Logs) group(group uint32) *GroupLog {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.groups[group]
}

func (l *Logs) setGroup(group uint32, g *GroupLog) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if g == nil {
		delete(l.groups, group)
	} else {
		l.groups[group] = g
	}
}

func (l *Logs) close() error {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.compaction.Wait()
	return l.wal.Close()
}
