package store

import (
	"errors"
	"fmt"
	"syscall"
)

// ErrCorrupt says that what is on disk is not what was written there. Whatever
// returned it must not be used; its message names the file and the finding.
var ErrCorrupt = errors.New("damaged on disk")

// ErrLocked says that another process has the data directory open.
var ErrLocked = errors.New("the data directory is in use")

// ErrForeign says that a directory holds something else than Cairn's data, or
// data of a later format.
var ErrForeign = errors.New("not a data directory this program can use")

// damagedf makes an ErrCorrupt about what, which is a file or a part of one.
func damagedf(what, format string, args ...any) error {
	return fmt.Errorf("%s is %w: %s", what, ErrCorrupt, fmt.Sprintf(format, args...))
}

// unreadable makes an ErrCorrupt of the error of a disk that cannot read what is there: that
// is how most rot shows, since disks have checksums of their own.
func unreadable(what string, err error) error {
	if errors.Is(err, syscall.EIO) {
		return fmt.Errorf("%s is %w: it cannot be read: %w", what, ErrCorrupt, err)
	}
	return err
}

// again reads once more what the disk could not read. It may have been away for a moment, as one
// behind a network is that changes its way, for all nodes at once; and damaged data is given up.
func again(read func() error) error {
	err := read()
	if errors.Is(err, syscall.EIO) {
		return read()
	}
	return err
}

// errNotFound is what a raft.StableStore must answer for a missing key: raft
// compares the text and takes any other error for a broken disk.
var errNotFound = errors.New("not found")
