// Package repository stores a series of backups in a directory or a bucket, with one copy of whatever they share.
//
// A backup has the same sections as an archive of package backup. Their content is cut into objects, and a small
// manifest leads to them. A [Repository] writes, prunes and verifies the backups of one cluster, with public keys only.
// [List] and [Open] read them. DESIGN.md has the format, the invariants, and why two leaders cannot do harm.
package repository

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"

	"cairn/store/backup"
)

// Store is a directory, or a prefix in a bucket. A name may contain slashes. Every completed call must be visible to
// all later calls. A call that has failed may still take effect, at any time.
type Store interface {
	// Put stores or replaces a name, durably and atomically.
	Put(ctx context.Context, name string, content io.ReadSeeker, size int64) error
	// Get copies the content of a name, or returns fs.ErrNotExist.
	Get(ctx context.Context, name string, to io.Writer) error
	// List yields the names that have the prefix, in any order.
	List(ctx context.Context, prefix string) iter.Seq2[string, error]
	// Delete deletes a name, if it exists.
	Delete(ctx context.Context, name string) error
}

const (
	// workers is the number of requests to the store at a time.
	workers = 8
	// getAttempts is how often an object is read before it counts as damaged.
	getAttempts = 3
	// maxStored bounds what is read of an object or a manifest, in bytes.
	maxStored = 16 << 20
)

// contentID is a keyed hash of an object's content.
type contentID [16]byte

// ObjectName is a contentID, followed by the big-endian sequence number of the backup that has first stored the object.
type ObjectName [24]byte

func nameOf(id contentID, sequence uint64) ObjectName {
	return ObjectName(binary.BigEndian.AppendUint64(id[:], sequence))
}

func (n ObjectName) id() contentID    { return contentID(n[:]) }
func (n ObjectName) sequence() uint64 { return binary.BigEndian.Uint64(n[len(contentID{}):]) }

// Compare orders names by their bytes.
func (n ObjectName) Compare(o ObjectName) int { return bytes.Compare(n[:], o[:]) }

func objectPrefix(branch string) string { return "objects-" + branch + "/" }

// path returns the object's name in the store. The objects of a branch are divided among 256 directories, because some
// file systems limit the entries of a directory.
func (n ObjectName) path(branch string) string {
	return fmt.Sprintf("%s%x/%x", objectPrefix(branch), n[:1], n[:])
}

// listObjects returns the objects that the store has of a branch. It ignores files with other names.
func listObjects(ctx context.Context, s Store, branch string) (map[ObjectName]bool, error) {
	present := map[ObjectName]bool{}
	for name, err := range s.List(ctx, objectPrefix(branch)) {
		if err != nil {
			return nil, fmt.Errorf("list the objects: %w", err)
		}
		raw, _ := hex.DecodeString(path.Base(name))
		if len(raw) == len(ObjectName{}) && ObjectName(raw).path(branch) == name {
			present[ObjectName(raw)] = true
		}
	}
	return present, nil
}

func joinNames(names []ObjectName) (joined []byte) {
	for _, name := range names {
		joined = append(joined, name[:]...)
	}
	return joined
}

func splitNames(joined []byte) (names []ObjectName) {
	for raw := range slices.Chunk(joined, len(ObjectName{})) {
		if len(raw) == len(ObjectName{}) {
			names = append(names, ObjectName(raw))
		}
	}
	return names
}

// checksum returns the SHA-256 that ends every stored file. It covers the file's name as well as its payload, so that
// the store cannot return one object for another.
func checksum(name string, payload []byte) []byte {
	sum := sha256.New()
	fmt.Fprintln(sum, name)
	sum.Write(payload)
	return sum.Sum(nil)
}

// put stores a payload with its checksum, reads it back, and returns the stored bytes. It returns backup.ErrCorrupt if
// the store has accepted the file, but does not return it intact.
func put(ctx context.Context, s Store, name string, payload []byte) ([]byte, error) {
	stored := slices.Concat(payload, checksum(name, payload))
	if err := s.Put(ctx, name, bytes.NewReader(stored), int64(len(stored))); err != nil {
		return nil, fmt.Errorf("store %s: %w", name, err)
	}
	if _, err := get(ctx, s, name); err != nil {
		return nil, fmt.Errorf("read an object back: %w", err)
	}
	return stored, nil
}

// get reads the named file from the store, verifies its checksum, and returns the payload. It returns backup.ErrCorrupt
// if the file is missing or damaged in all of getAttempts attempts. Any other error says nothing about the file.
//
// A disk reports damage as EIO, and a store with checksums of its own may report it as an internal error. So a file
// also counts as damaged if reading it fails every time, while the store responds properly to a request for another
// name.
func get(ctx context.Context, s Store, name string) (payload []byte, err error) {
	for range getAttempts {
		if payload, err = getOnce(ctx, s, name); err == nil {
			return payload, nil
		}
		unrelated := ctx.Err() != nil || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, fs.ErrPermission)
		if !isCorrupt(err) && (unrelated || !errors.Is(s.Get(ctx, name+".absent", io.Discard), fs.ErrNotExist)) {
			return nil, err
		}
	}

	if !isCorrupt(err) {
		err = fmt.Errorf("%w: %v", errNoContent, err)
	}
	return nil, err
}

func getOnce(ctx context.Context, s Store, name string) ([]byte, error) {
	if err := ctx.Err(); err != nil { // a Store that is a directory ignores ctx
		return nil, err
	}

	var stored limitedBuffer
	switch err := s.Get(ctx, name, &stored); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w: %s is missing", errNoContent, name)
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", name, err)
	}

	size := len(stored) - sha256.Size
	if size < 0 || !bytes.Equal(stored[size:], checksum(name, stored[:size])) {
		return nil, fmt.Errorf("%w: %s fails its checksum", backup.ErrCorrupt, name)
	}
	return stored[:size], nil
}

// errNoContent is the backup.ErrCorrupt of a file that the store has not returned at all. Unlike a failed checksum, it
// does not prove that the file is damaged.
var errNoContent = fmt.Errorf("%w", backup.ErrCorrupt)

func isCorrupt(err error) bool { return errors.Is(err, backup.ErrCorrupt) }

type limitedBuffer []byte

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if len(*b)+len(p) > maxStored {
		return 0, fmt.Errorf("it has more than %d bytes", maxStored)
	}
	*b = append(*b, p...)
	return len(p), nil
}
