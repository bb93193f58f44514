package wal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync"
)

// DefaultSize is the default segment size in bytes.
const DefaultSize = 16 << 20

// ErrCorrupt reports that a segment's content differs from what was written.
var ErrCorrupt = errors.New("corrupt")

// ErrGone reports that a segment is not, or is no longer, in the log.
var ErrGone = errors.New("the segment is gone")

// Segment describes a log file.
type Segment struct {
	Number uint32 // starts at 1 and is never reused
	Size   int64  // in bytes, a multiple of SectorSize
}

// Options configure a log.
type Options struct {
	// Size is the segment size in bytes, at most MaxSegment. The default is DefaultSize. A batch
	// that does not fit gets a larger segment.
	Size int64
	// NoSync disables syncing, for tests that must observe data loss.
	NoSync bool
	// Save durably and atomically stores the segment list, oldest first. It is required.
	Save func([]Segment) error
	// FS is the file system. The default is OS.
	FS FS
}

// Log is an open log. Calls to Append, Roll, Drop, Fits and Newest must be serialized; the other methods may be called
// from any goroutine. After Append or Roll fails, the state on disk is unknown and the log must not be used.
type Log struct {
	dir string
	o   Options

	// Owned by the caller of Append and Roll:
	end     int     // position of the next sector in the newest segment
	batch   uint32  // number of the newest batch in it
	newest  File    // the file of current
	current Segment // the newest segment

	mu          sync.RWMutex // guards the fields below
	list        []Segment    // oldest first
	files       map[uint32]File
	spare       bool // a spare file exists
	spareZeroed bool // this process has filled the spare file with zeros; a recycled file has old sectors
	preparing   bool // Prepare is writing a spare file
	noRecycle   bool // see SuspendRecycling
}

// Open opens the log in an existing directory. list is the list of segments that was last passed to Options.Save, and
// is empty for a new log. Open calls visit for the batches of all segments in order, and removes unlisted files. A
// missing or short segment is not an error: it is visited as a lost batch, which has no Data. The caller must call Roll
// before the first Append.
func Open(dir string, list []Segment, o Options, visit func(*Batch)) (*Log, error) {
	if o.FS == nil {
		o.FS = OS{}
	}
	if o.Size <= 0 {
		o.Size = DefaultSize
	}
	o.Size = min((o.Size+SectorSize-1)/SectorSize*SectorSize, MaxSegment)

	l := &Log{dir: dir, o: o, list: slices.Clone(list), files: map[uint32]File{}}
	err := l.load(visit)

	// A killed process may have saved a new list without syncing the directory. If the files that it omits were
	// removed now, a power loss could bring back the old list without them.
	if err == nil {
		err = l.syncDir()
	}
	if err == nil {
		err = l.removeLeftovers()
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// load opens the listed segments and visits their batches.
func (l *Log) load(visit func(*Batch)) error {
	var gaps []gap
	for i, s := range l.list {
		f, err := l.o.FS.OpenFile(l.path(s.Number), os.O_RDWR, 0)
		if errors.Is(err, fs.ErrNotExist) {
			visit(lostBatch(s.Number))
			continue
		}
		if err != nil {
			return err
		}
		l.files[s.Number] = f

		// A killed process may have left unsynced data in the page cache. It must be durable before the caller
		// relies on it. Only the newest segment was being written.
		mustSync := i == len(l.list)-1 && !l.o.NoSync
		if mustSync {
			if err := f.Sync(); err != nil {
				return err
			}
		}

		content, err := readWhole(f, s.Size, &gaps)
		if err != nil {
			return err
		}
		var last Batch
		wholeSectors := content[:len(content)/SectorSize*SectorSize]
		scan(s.Number, wholeSectors, func(found *Batch) {
			last = *found
			visit(found)
		})

		// A segment has its full size before it is listed, so a shorter file has been truncated.
		if int64(len(content)) < s.Size {
			visit(lostBatch(s.Number))
		}

		if mustSync {
			if err := rewriteLast(f, content, &last); err != nil {
				return err
			}
		}
	}
	return checkTransient(gaps)
}

// rewriteLast writes the newest segment's last batch again and syncs it, unless that batch is lost or has holes.
// segment is the content that was read from f.
//
// The batch may be readable without being on the disk. If its original write failed, the process exited without
// acknowledging it, but the kernel may have kept the pages and marked them clean, so that a sync does nothing (Rebello
// et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020). The caller is about to rely on the batch,
// so it must be durable.
func rewriteLast(f File, segment []byte, last *Batch) error {
	if len(last.Data) == 0 || len(last.Holes) > 0 {
		return nil
	}
	from := (int(last.Addr) - lengthSize) / Content * SectorSize
	if _, err := f.WriteAt(segment[from:from+sectors(len(last.Data))*SectorSize], int64(from)); err != nil {
		return err
	}
	return f.Sync()
}

// sectorBuffers lets a quiet log release the memory of its largest batch.
var sectorBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Append durably writes a batch of at most MaxBatch bytes and returns the address of its first
// byte in the newest segment. The caller must check Fits first.
func (l *Log) Append(data []byte) (addr uint32, err error) {
	if len(data) > MaxBatch {
		return 0, fmt.Errorf("a batch of %d bytes is larger than %d", len(data), MaxBatch)
	}

	// The file already has its full size, so the write changes no metadata. On Linux it is also the sync, because
	// the file was opened with O_DSYNC, and syncData does nothing.
	buf := sectorBuffers.Get().(*[]byte)
	defer sectorBuffers.Put(buf)
	*buf = appendBatch((*buf)[:0], l.current.Number, l.batch+1, l.end, data)
	if _, err := l.newest.WriteAt(*buf, int64(l.end)*SectorSize); err != nil {
		return 0, err
	}
	if !l.o.NoSync {
		if err := syncData(l.newest); err != nil {
			return 0, err
		}
	}

	addr = address(l.end)
	l.end += len(*buf) / SectorSize
	l.batch++
	return addr, nil
}

// Fits reports whether a batch of n bytes fits in the rest of the newest segment.
func (l *Log) Fits(n int) bool {
	return int64(l.end+sectors(n))*SectorSize <= l.current.Size
}

// Newest returns the segment that Append writes to.
func (l *Log) Newest() Segment { return l.current }

// Segments returns all segments, oldest first.
func (l *Log) Segments() []Segment {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Clone(l.list)
}

// Roll starts a new segment, writes first as its first batch, and removes the segments in drop. first must hold all
// state that is not in the retained segments. The new segment has space for another batch of at least room bytes. Roll
// is atomic across a crash.
func (l *Log) Roll(first []byte, room int, drop []uint32) error {
	next := Segment{Number: 1, Size: max(l.o.Size, int64(sectors(len(first))+sectors(room))*SectorSize)}
	if n := len(l.list); n > 0 {
		next.Number = l.list[n-1].Number + 1
	}
	f, err := l.newFile(next)
	if err != nil {
		return fmt.Errorf("create segment %d: %w", next.Number, err)
	}

	l.mu.Lock()
	l.files[next.Number] = f
	l.mu.Unlock()
	l.newest = f
	l.current = next
	l.end = 0
	l.batch = 0

	// Saving the list is the commit point. After a crash before it, the new file is unlisted and Open removes it.
	// After it, the first batch is durable, so the dropped segments are no longer needed.
	if _, err := l.Append(first); err != nil {
		return err
	}
	return l.setList(append(l.Segments(), next), drop)
}

// Drop removes a segment, if it is still listed. That must not be the newest segment. As with Roll, the retained
// segments must hold all state, and calls must be serialized with Append.
func (l *Log) Drop(segment uint32) error { return l.setList(l.Segments(), []uint32{segment}) }

// setList saves list without the segments in drop, and then discards their files.
func (l *Log) setList(list []Segment, drop []uint32) error {
	var dropped []Segment
	list = slices.DeleteFunc(list, func(s Segment) bool {
		if slices.Contains(drop, s.Number) {
			dropped = append(dropped, s)
			return true
		}
		return false
	})

	if err := l.o.Save(list); err != nil {
		return fmt.Errorf("save the segment list: %w", err)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = list
	for _, s := range dropped {
		if err := l.discard(s); err != nil {
			return err
		}
	}
	return nil
}

// Read returns n bytes of a batch's data from a segment. addr is the address of the batch, as Append returns it or
// Batch.Addr has it, plus an offset in the data. Read returns ErrGone if the segment was dropped, and ErrCorrupt if a
// sector fails verification.
func (l *Log) Read(segment, addr uint32, n int) ([]byte, error) {
	f := l.file(segment)
	if f == nil {
		return nil, ErrGone
	}
	b, err := read(f, segment, addr, n)
	if err != nil && l.file(segment) != f {
		return nil, ErrGone // dropped concurrently; its file may have been recycled
	}
	return b, err
}

func (l *Log) file(segment uint32) File {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.files[segment]
}

// read returns the n bytes at addr. An address counts only the content of sectors, without their headers.
func read(f File, segment, addr uint32, n int) ([]byte, error) {
	first := int(addr) / Content
	last := (int(addr) + n - 1) / Content
	b := make([]byte, (last-first+1)*SectorSize)
	switch _, err := f.ReadAt(b, int64(first)*SectorSize); {
	case errors.Is(err, io.EOF):
		return nil, fmt.Errorf("segment %d ends before byte %d: %w", segment, (last+1)*SectorSize, ErrCorrupt)
	case err != nil:
		return nil, err
	}

	// Verify each sector and strip its header. The output never overtakes the input, so they can share b.
	out := b[:0]
	for at := first; at <= last; at++ {
		s := b[(at-first)*SectorSize:][:SectorSize]
		if classify(s, segment, at).kind != written {
			return nil, fmt.Errorf("sector %d of segment %d: %w", at, segment, ErrCorrupt)
		}
		out = append(out, s[sectorHeader:]...)
	}

	from := int(addr) - first*Content
	return out[from : from+n : from+n], nil
}

// Close closes the files. No calls may be in progress.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var errs []error
	for n, f := range l.files {
		errs = append(errs, f.Close())
		delete(l.files, n)
	}
	return errors.Join(errs...)
}
