package store

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"cairn/store/journal"
)

// A disk without room is no broken one: what could not be written is given up, and what
// was there before is as it was. Only the logs cannot go on, since they may have told
// others of what they lack. So snapshots leave them some room: nodes whose disks are alike
// have the same partitions and run out of it in the same moment, and without snapshots
// they can go on for as long as it takes somebody to look.

// IsDiskFull reports whether an error only says that the disk has no room, or the user no quota.
func IsDiskFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

const (
	// reserveFile only takes room. It is given up when the disk has none left for a small file
	// without which the logs could not go on, or give anything back.
	reserveFile = "reserve"
	reserveSize = 64 << 10
)

// setAside makes the reserve, if there is none and the disk has the room.
func (d *Dir) setAside() {
	d.reserve.Lock()
	defer d.reserve.Unlock()
	path := filepath.Join(d.path, reserveFile)
	if info, err := os.Lstat(path); err == nil && info.Size() == reserveSize {
		return
	}
	if err := d.disk.writeSynced(path, make([]byte, reserveSize)); err != nil {
		_ = d.disk.Remove(path)
	}
}

// writeVital is writeSealed for files that the logs cannot do without.
func (d *Dir) writeVital(path string, data []byte) error {
	err := d.disk.writeSealed(path, data)
	if !IsDiskFull(err) {
		return err
	}
	d.reserve.Lock()
	defer d.reserve.Unlock()
	if gone := d.disk.Remove(filepath.Join(d.path, reserveFile)); gone != nil {
		return err
	}
	d.opts.Logger.Warn("the disk is full: the reserve is given up", "file", filepath.Base(path))
	return d.disk.writeSealed(path, data)
}

// Free returns how many bytes the directory's disk has left for this process.
func (d *Dir) Free() (uint64, error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(d.path, &disk); err != nil {
		return 0, err
	}
	return disk.Bavail * uint64(disk.Bsize), nil
}

// LowOnSpace reports whether the disk has so little left that snapshots leave it to the logs, or hardly
// more than when one did not fit.
func (d *Dir) LowOnSpace() bool {
	free, err := d.Free()
	short := d.short.Load()
	return err == nil && (free < d.room() || free < short+short/8)
}

// room is what the next two segments of the logs take.
func (d *Dir) room() uint64 { return 2 * uint64(cmp.Or(d.opts.Segment, journal.DefaultSize)) }

// leaveRoom refuses (see IsDiskFull) to write more of a snapshot, of which so much is written, when the
// disk has less than the next two segments of the logs take.
func (s *Snapshots) leaveRoom(written uint64) error { return s.leave(s.dir.room(), written) }

// startRoom is leaveRoom for the beginning of a snapshot. One that takes the place of another
// needs no more than that had: without it the log could not be cut, and would fill the disk.
func (s *Snapshots) startRoom() error {
	least := s.dir.room()
	if ids, err := s.ids(); err == nil && len(ids) > 0 {
		if info, err := os.Stat(filepath.Join(s.path, ids[0]+snapshotSuffix)); err == nil {
			least = min(least, uint64(info.Size())+reserveSize)
		}
	}
	return s.leave(least, 0)
}

func (s *Snapshots) leave(least, written uint64) error {
	free, err := s.dir.Free()
	if err != nil || free >= least {
		return err
	}
	s.dir.short.Store(free + written)
	return fmt.Errorf("the disk has %d MiB left, which the logs need: %w", free>>20, unix.ENOSPC)
}
