package worker

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"os"

	"cairn/cluster/admission"
)

// MaxDisk limits the bytes of all Files of a node. Beyond it, a request of the tenant with the most is displaced.
const MaxDisk = 64 << 30

// TMPDIR often shares a disk with the node's log, which must not fill up because of an upload. So a File grows only
// while the disk has MinFree bytes free, which is twice the space at which a node reports its disk as low. A small file
// needs only freeFactor times its size, so that a small TMPDIR is enough for a workbook.
const (
	MinFree    = 512 << 20
	freeFactor = 8
)

// File is a temporary file for an upload or for a task's output. While a slow client fills it, it occupies only the
// bytes that have arrived.
type File struct {
	file     *os.File
	size     int64
	limit    int64
	tooLarge error
	disk     admission.Reservation
	free     func(dir string) (uint64, error)
}

// Scratch returns an empty file without a name, which a killed worker therefore does not leave behind. Windows cannot
// remove an open file, so the caller must try again after it has closed the file.
func Scratch() (*os.File, error) {
	file, err := os.CreateTemp("", "cairn-upload-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary file; set TMPDIR to a writable directory: %w", err)
	}
	_ = os.Remove(file.Name())
	return file, nil
}

// NewFile returns an empty file for the caller of ctx, who must close it. A write beyond limit bytes returns tooLarge.
func (p *Pool) NewFile(ctx context.Context, limit int64, tooLarge error) (*File, error) {
	file, err := Scratch()
	if err != nil {
		return nil, err
	}
	f := &File{file: file, limit: limit, tooLarge: tooLarge, free: p.free}
	f.disk.Bind(p.disk, admission.HolderOf(ctx), admission.WorkOf(ctx), admission.Displacer(ctx))
	return f, nil
}

// Write appends to the file.
func (f *File) Write(p []byte) (int, error) {
	size := f.size + int64(len(p))
	if size > f.limit {
		return 0, f.tooLarge
	}
	if err := f.disk.Set(int(size >> 20)); err != nil {
		return 0, err
	}
	if beginsMiB := size>>20 > f.size>>20; beginsMiB {
		// If the system cannot tell the free space, the write itself will.
		if free, err := f.free(os.TempDir()); err == nil && free < uint64(min(MinFree, freeFactor*size)) {
			return 0, errDiskSpace
		}
	}

	n, err := f.file.Write(p)
	f.size += int64(n)
	return n, err
}

// Reset implements Output.
func (f *File) Reset() error {
	f.size = 0
	_, err := f.file.Seek(0, io.SeekStart)
	return cmp.Or(err, f.file.Truncate(0), f.disk.Set(0))
}

// Reader returns what has been written. Several readers may be used at once.
func (f *File) Reader() *io.SectionReader { return io.NewSectionReader(f.file, 0, f.size) }

// Close deletes the file.
func (f *File) Close() {
	_ = f.file.Close()           // its content is no longer needed
	_ = os.Remove(f.file.Name()) // see Scratch
	f.disk.Close()
}

// Buffer holds a task's output in memory. It is for secrets that must not reach the disk, such as a page of codes.
type Buffer struct {
	ctx   context.Context
	parts net.Buffers // one slice would take up to three times the memory while it grows
	size  int
	limit int
	held  int // bytes that the account holds; after Reset, that is more than size
}

// NewBuffer returns a buffer whose memory the account of ctx holds. A write beyond limit bytes is TooLarge.
func NewBuffer(ctx context.Context, limit int) *Buffer { return &Buffer{ctx: ctx, limit: limit} }

// Write appends to the buffer.
func (b *Buffer) Write(p []byte) (int, error) {
	if b.size+len(p) > b.limit {
		return 0, errLargeOutput(int64(b.limit))
	}
	if more := b.size + len(p) - b.held; more > 0 {
		if err := admission.Hold(b.ctx, more); err != nil {
			return 0, err
		}
		b.held += more
	}
	b.parts = append(b.parts, bytes.Clone(p))
	b.size += len(p)
	return len(p), nil
}

// Reset implements Output.
func (b *Buffer) Reset() error {
	b.parts = nil
	b.size = 0
	return nil
}

// Size returns the bytes that have been written.
func (b *Buffer) Size() int { return b.size }

// Read consumes the buffer.
func (b *Buffer) Read(p []byte) (int, error) { return b.parts.Read(p) }
