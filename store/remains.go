package store

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// What can be read of a damaged log outlives it, because nobody else may have the group: it is written
// beside the group's snapshots before the log goes, and goes with them.
//
//	snapshots/NAME/entries    index uint64, size uint32, CRC32C uint32 of both, the entry as the log had it; repeated

const (
	entriesFile = "entries"
	entryHead   = 16
)

// saveEntries writes what read returns of the entries first..last beside the group's snapshots. It
// returns nil for one that cannot be read. If there is none, what was written before stays.
func (d *Dir) saveEntries(group uint32, first, last uint64, read func(index uint64) []byte) error {
	if d.opts.SnapshotsOf == nil || last == 0 {
		return nil
	}
	dir := filepath.Join(d.path, snapshotsDir, d.opts.SnapshotsOf(group))
	if err := d.disk.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	path := filepath.Join(dir, entriesFile)
	if err := d.disk.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // of a start that was cut off: the log still has it
		return err
	}
	f, err := d.disk.OpenFile(path+tempSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w, n := bufio.NewWriterSize(f, snapshotBuffer), uint64(0)
	for i := first; i <= last && err == nil; i++ {
		v := read(i)
		if v == nil {
			continue
		}
		n++
		if _, err = w.Write(appendHead(nil, i, len(v))); err == nil {
			_, err = w.Write(v)
		}
	}
	if err == nil {
		err = errors.Join(w.Flush(), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil || n == 0 {
		removed := d.disk.Remove(path + tempSuffix)
		if covered := d.covered(group); IsDiskFull(err) && removed == nil && first <= covered {
			return d.saveEntries(group, covered+1, last, read) // the others are in a snapshot
		}
		return errors.Join(err, removed)
	}
	d.opts.Logger.Warn("what can be read of a damaged replica's log is kept", "group", group, "entries", n, "missing", last-first+1-n)
	return errors.Join(d.disk.renameSynced(path+tempSuffix, path), d.disk.SyncDir(filepath.Dir(dir)))
}

func appendHead(b []byte, index uint64, size int) []byte {
	b = binary.BigEndian.AppendUint64(b, index)
	b = binary.BigEndian.AppendUint32(b, uint32(size))
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// saveDamaged saves the entries of the groups whose logs were found damaged: they are not in what is
// about to be written of all.
func (l *Logs) saveDamaged(r *replay) error {
	for group, g := range l.groups {
		was := r.groups[group]
		if g.damage == nil || was == nil || was.state == nil {
			continue
		}
		err := l.dir.saveEntries(group, was.state.first, was.state.last, func(i uint64) []byte { return l.salvage(group, was, i) })
		if err != nil {
			return fmt.Errorf("keep what is left of the log of group %d: %w", group, err)
		}
	}
	return nil
}

// salvage reads an entry of a damaged log; nil if it cannot, or if another one has taken its place.
func (l *Logs) salvage(group uint32, was *replayed, index uint64) []byte {
	at, ok := was.places[index]
	next, followed := was.places[index+1]
	followed = followed && (index+1 != was.state.last || next.sum == was.state.tail) // else that one was replaced
	replaced := followed && next.prev != at.sum
	if index == was.state.last {
		replaced = at.sum != was.state.tail
	}
	if !ok || replaced {
		return nil
	}
	v, err := l.journal.Read(at.segment, at.addr, int(at.size))
	if err != nil {
		return nil
	}
	if sum, _, err := checkEntry(v, group, index); err != nil || sum != at.sum {
		return nil
	}
	return v
}

// saveWhole saves the entries of a log that is whole itself, and of no use without its snapshot.
func (g *GroupLog) saveWhole() error {
	s := g.snapshot()
	if s == nil {
		return nil
	}
	return g.logs.dir.saveEntries(g.group, s.first, s.last, func(i uint64) []byte {
		v, at, err := g.find(i)
		if v == nil && err == nil {
			v, err = g.read(i, at)
		}
		if err != nil {
			return nil
		}
		return v
	})
}

// Salvage is what is left of a group whose replica here is damaged: the newest snapshot that is whole,
// as a raft.SnapshotStore to read from, and the entries of the log that could be read, some of which may
// be missing. Close it.
type Salvage struct {
	*Snapshots
	group   uint32
	f       *os.File
	entries map[uint64]span
	first   uint64
	last    uint64
}

// span is where an entry is in the file.
type span struct {
	at   int64
	size uint32
}

// Salvage opens what is left of a group, which may be nothing.
func (d *Dir) Salvage(group uint32) (*Salvage, error) {
	if d.opts.SnapshotsOf == nil {
		return nil, errors.New("store: nobody has said where a group's snapshots are")
	}
	s, err := d.Snapshots(d.opts.SnapshotsOf(group))
	if err != nil {
		return nil, err
	}
	r := &Salvage{Snapshots: s, group: group, entries: map[uint64]span{}}
	r.f, err = os.Open(filepath.Join(s.path, entriesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read what is left of group %d: %w", group, err)
	}
	r.scan()
	return r, nil
}

// scan notes where the entries are, up to a place that cannot be read.
func (r *Salvage) scan() {
	b := bufio.NewReaderSize(r.f, snapshotBuffer)
	head := make([]byte, entryHead)
	for at := int64(entryHead); ; {
		if _, err := io.ReadFull(b, head); err != nil {
			return
		}
		index, size := binary.BigEndian.Uint64(head), binary.BigEndian.Uint32(head[8:])
		if !bytes.Equal(head, appendHead(nil, index, int(size))) {
			return
		}
		r.entries[index] = span{at, size}
		if r.first == 0 {
			r.first = index
		}
		r.last = index
		if _, err := b.Discard(int(size)); err != nil {
			return // the last one is cut off, as reading it will tell
		}
		at += int64(size) + entryHead
	}
}

// List returns the newest snapshot that is whole, or nothing if there is none.
func (r *Salvage) List() ([]*raft.SnapshotMeta, error) {
	ids, err := r.ids()
	for _, id := range ids {
		meta, content, err := r.Open(id)
		if err == nil {
			return []*raft.SnapshotMeta{meta}, content.Close()
		}
		if !errors.Is(err, ErrCorrupt) {
			return nil, err
		}
	}
	return nil, err
}

// QuarantineCorruptSnapshots moves the snapshots that are newer than the one that is whole, and so damaged, to
// quarantine/: the next one that is made is the newest then, and making it does not delete the whole one.
func (r *Salvage) QuarantineCorruptSnapshots() error {
	whole, err := r.List()
	if err != nil {
		return err
	}
	ids, err := r.ids()
	for _, id := range ids {
		if len(whole) > 0 && id == whole[0].ID {
			break
		}
		to := filepath.Join(r.dir.path, quarantineDir, r.name+"-"+id+snapshotSuffix)
		if err := r.dir.disk.Rename(filepath.Join(r.path, id+snapshotSuffix), to); err != nil {
			return err
		}
	}
	return errors.Join(err, r.dir.disk.SyncDir(filepath.Join(r.dir.path, quarantineDir)), r.dir.disk.SyncDir(r.path))
}

// Entries are the indexes of the first and the last entry that are left; 0, 0 if none is.
func (r *Salvage) Entries() (first, last uint64) { return r.first, r.last }

// GetLog reads an entry: raft.ErrLogNotFound if it is missing.
func (r *Salvage) GetLog(index uint64, l *raft.Log) error {
	s, ok := r.entries[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	v := make([]byte, s.size)
	if _, err := r.f.ReadAt(v, s.at); err != nil {
		return raft.ErrLogNotFound
	}
	if _, _, err := checkEntry(v, r.group, index); err != nil {
		return raft.ErrLogNotFound
	}
	openEntry(v, index, l)
	return nil
}

// Release moves the entries to quarantine/ as well: all that could be made of them is in a snapshot.
func (r *Salvage) Release() error {
	to := filepath.Join(r.dir.path, quarantineDir, r.name+"-"+entriesFile)
	err := r.dir.disk.Rename(filepath.Join(r.path, entriesFile), to)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Close closes the file of the entries.
func (r *Salvage) Close() error {
	if r.f == nil {
		return nil
	}
	return r.f.Close()
}
