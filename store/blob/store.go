// Package blob stores immutable files in one directory, under the SHA-256 of their content.
//
// A file is a sequence of blocks. Each block holds blockSize bytes of content, or fewer in the last block, followed by
// the big-endian CRC-32C of the content, seeded with the block's number. Reading a range therefore verifies what it
// returns without hashing the whole file.
//
// Invariants:
//  1. A file appears under its name only when it is complete and, unless the store is a cache, synced.
//  2. No read returns a corrupt byte. The store then reports the file as absent until it is written
//     again, but keeps it, because it may be the last copy.
//  3. Collection and eviction never remove a file that is open.
//
// A store may have hundreds of thousands of files that are rarely used. Opening the store therefore reads only their
// names, and the collection of unreferenced files skips each file that the caller has pinned; see Store.Collect.
package blob

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"cairn/store/internal/wal"
)

// Hash is the SHA-256 of a file's content.
type Hash = [sha256.Size]byte

// ErrCorrupt means that a file failed its checksum or could not be read.
var ErrCorrupt = errors.New("the stored file is corrupt")

// FS is the file system through which a store writes.
type FS interface {
	wal.FS
	MkdirAll(name string, perm fs.FileMode) error
}

// Config configures a Store. All fields but CacheSize and LowOnSpace are required.
type Config struct {
	// Path is the directory. It is created by the first write.
	Path string
	FS   FS
	// CheckSpace returns an error if the disk is too full for more files.
	CheckSpace func() error
	// Corrupt is called when a file is found to be corrupt.
	Corrupt func(Hash, error)
	// CacheSize, if positive, makes the store a cache: it starts empty, syncs nothing, and evicts
	// the least recently used files beyond this many bytes.
	CacheSize int64
	// LowOnSpace reports whether a cache should keep no more than smallCache.
	LowOnSpace func() bool
}

const smallCache = 16 << 20 // bytes

// Store is a directory of files. It is safe for concurrent use.
type Store struct {
	conf      Config
	ensureDir func() error // creates the directory once

	mu    sync.Mutex
	files map[Hash]*entry
	bytes int64  // of the files whose size is known
	uses  uint64 // a logical clock for eviction

	// unpinned has the files that Collect visits, each with the time at which Collect first found the file
	// unreferenced. That time is zero after any use of the file.
	unpinned map[Hash]time.Time
	unpinAll bool // the next Collect visits the pinned files too
}

type entry struct {
	size    int64 // or unknownSize
	lastUse uint64
	readers int32
	corrupt bool
}

// unknownSize is the size of a file that has not been asked for since the store was opened.
const unknownSize = -1

const tempSuffix = ".tmp"

// Open opens a store and removes the temporary files of interrupted writes. A cache starts empty, so Open removes all
// of its files.
func Open(conf Config) (*Store, error) {
	s := &Store{conf: conf, files: map[Hash]*entry{}, unpinned: map[Hash]time.Time{}, unpinAll: true}
	s.ensureDir = s.directoryCreator()
	names, err := os.ReadDir(conf.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}

	for _, name := range names {
		hash, _ := hex.DecodeString(name.Name())
		if s.isCache() || strings.HasSuffix(name.Name(), tempSuffix) {
			err = errors.Join(err, conf.FS.Remove(filepath.Join(conf.Path, name.Name())))
		} else if len(hash) == sha256.Size {
			s.files[Hash(hash)] = &entry{size: unknownSize}
		}
	}

	// A killed process may have renamed a file without syncing the directory.
	if err = errors.Join(err, s.syncDir(conf.Path)); err != nil {
		return nil, fmt.Errorf("open %s: %w", conf.Path, err)
	}
	return s, nil
}

// directoryCreator returns a function that durably creates the store's directory. Once the function has succeeded,
// further calls do nothing.
func (s *Store) directoryCreator() func() error {
	var mu sync.Mutex
	done := false
	return func() (err error) {
		mu.Lock()
		defer mu.Unlock()
		if !done {
			err = errors.Join(s.conf.FS.MkdirAll(s.conf.Path, 0o700), s.syncDir(filepath.Dir(s.conf.Path)))
			done = err == nil
		}
		return err
	}
}

func (s *Store) isCache() bool { return s.conf.CacheSize > 0 }

func (s *Store) syncDir(path string) error {
	if s.isCache() {
		return nil
	}
	return s.conf.FS.SyncDir(path)
}

func (s *Store) path(hash Hash) string {
	return filepath.Join(s.conf.Path, hex.EncodeToString(hash[:]))
}

// index records a file, replacing any earlier copy. The caller holds mu.
func (s *Store) index(hash Hash, size int64) {
	if old := s.files[hash]; old != nil {
		s.bytes -= max(old.size, 0)
	}
	s.uses++
	s.files[hash] = &entry{size: size, lastUse: s.uses}
	s.unpinned[hash] = time.Time{}
	s.bytes += size
}

// intact returns the entry of a file that has this size and is not known to be corrupt, or nil. If the file's size is
// not known yet, it asks the file system. The caller holds mu.
func (s *Store) intact(hash Hash, size int64) *entry {
	e := s.files[hash]
	if e != nil && e.size == unknownSize {
		if info, err := os.Stat(s.path(hash)); err == nil {
			e.size = contentSize(info.Size())
			s.bytes += e.size
		}
	}
	if e == nil || e.corrupt || e.size != size {
		return nil
	}
	return e
}

// AssumeSize tells the store the size of a file, so that the store need not ask the file system. It does nothing if the
// store lacks the file or already knows its size. If the file is in fact shorter, that is found when it is read, like
// other corruption.
func (s *Store) AssumeSize(hash Hash, size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.files[hash]; e != nil && e.size == unknownSize {
		e.size = size
		s.bytes += size
	}
}

// remove deletes a file unless it is open. The caller holds mu. The removal is not synced: if a
// crash undoes it, the file is collected again.
func (s *Store) remove(hash Hash) {
	e := s.files[hash]
	if e.readers > 0 {
		return
	}
	if err := s.conf.FS.Remove(s.path(hash)); err == nil || errors.Is(err, fs.ErrNotExist) {
		delete(s.files, hash)
		delete(s.unpinned, hash)
		s.bytes -= max(e.size, 0)
	}
}

// Remove deletes a file now, if the store has it. It fails if the file is open.
func (s *Store) Remove(hash Hash) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files[hash] != nil {
		s.remove(hash)
	}
	if s.files[hash] != nil {
		return fmt.Errorf("%s is open or cannot be removed", s.path(hash))
	}
	return nil
}

// Contains reports whether the store has a file, even if the file is corrupt.
func (s *Store) Contains(hash Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[hash] != nil
}

// Has reports whether the store has a file of this size that is not known to be corrupt.
func (s *Store) Has(hash Hash, size int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.intact(hash, size) != nil
}

// Idle reports whether Collect has found a file unreferenced, and it has not been used since. Such a file is waiting
// for its deletion, which reading it would postpone.
func (s *Store) Idle(hash Hash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.unpinned[hash].IsZero()
}

// Usage returns the number of files and the bytes of their content. Open reads no sizes, so a file from before Open
// counts with 0 bytes until its size is first needed.
func (s *Store) Usage() (files int, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.files), s.bytes
}

// Verify reads a whole file and checks its hash. It returns ErrCorrupt for a corrupt file, or the error of Open. Like
// Open, it restarts the file's grace period; see Collect.
func (s *Store) Verify(hash Hash, size int64) error {
	r, err := s.Open(hash, size)
	if err != nil {
		return err
	}
	defer r.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(r, 0, size)); err != nil {
		return err
	}
	if Hash(sum.Sum(nil)) != hash {
		return r.corrupt(errors.New("its content has another hash"))
	}
	return nil
}

// Collect removes the files that have been unreferenced and unused for the grace period. The caller calls it
// periodically, with the hashes that are referenced now. A file's grace period begins with the first call that finds
// the file unreferenced, and starts over if the file is referenced, read or written again. An open file is never
// removed.
//
// A file is also referenced if pin, which may be nil, returns true for it. The file is then pinned: later calls skip it
// until the caller unpins it. Pins do not outlast the process.
func (s *Store) Collect(referenced map[Hash]bool, pin func(Hash) bool, grace time.Duration) {
	now := time.Now()
	for _, hash := range s.toCollect() {
		pinned := pin != nil && pin(hash)

		s.mu.Lock()
		switch idleSince := s.unpinned[hash]; {
		case s.files[hash] == nil, pinned:
			delete(s.unpinned, hash)
		case referenced[hash]:
			s.unpinned[hash] = time.Time{}
		case idleSince.IsZero():
			s.unpinned[hash] = now
		case now.Sub(idleSince) >= grace:
			s.remove(hash)
		}
		s.mu.Unlock()
	}

	// A Go map never shrinks, so this map is copied to release the memory from a time when many files arrived at once.
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unpinned = maps.Collect(maps.All(s.unpinned))
}

// RemoveLeftovers removes the unreferenced files of an earlier process without waiting for their grace period: the
// files that Collect has found unreferenced, and that have been neither written nor read since Open. Call it directly
// after Collect, and only if no reference to such a file can still arrive.
func (s *Store) RemoveLeftovers() {
	for _, hash := range s.toCollect() {
		s.mu.Lock()
		if e := s.files[hash]; e != nil && e.lastUse == 0 && !s.unpinned[hash].IsZero() {
			s.remove(hash)
		}
		s.mu.Unlock()
	}
}

func (s *Store) toCollect() []Hash {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unpinAll {
		s.unpinAll = false
		return slices.Collect(maps.Keys(s.files))
	}
	return slices.Collect(maps.Keys(s.unpinned))
}

// Unpin makes Collect visit the given files again, after it has pinned them. It must not be called during Collect.
func (s *Store) Unpin(hashes []Hash) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hash := range hashes {
		if _, already := s.unpinned[hash]; !already && s.files[hash] != nil {
			s.unpinned[hash] = time.Time{}
		}
	}
}

// UnpinAll is Unpin for all files.
func (s *Store) UnpinAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unpinAll = true
}

// evict makes room for size bytes in a cache, by removing the least recently used files that are not open. It does
// nothing if there is room, or if the store is not a cache. It frees an eighth of the cache more than necessary, so
// that it sorts the files only now and then. The caller holds mu.
func (s *Store) evict(size int64) {
	limit := s.conf.CacheSize
	if s.conf.LowOnSpace != nil && s.conf.LowOnSpace() {
		limit = min(limit, smallCache)
	}
	if !s.isCache() || s.bytes+size <= limit {
		return
	}

	byAge := slices.SortedFunc(maps.Keys(s.files), func(a, b Hash) int {
		return cmp.Compare(s.files[a].lastUse, s.files[b].lastUse)
	})
	for i := 0; i < len(byAge) && s.bytes+size > limit-limit/8; i++ {
		s.remove(byAge[i])
	}
}

// ErrRetained means that an object store has hidden a deleted object, but keeps its content as an old version.
var ErrRetained = errors.New("the object store keeps an old version")
