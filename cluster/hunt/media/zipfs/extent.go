package zipfs

import (
	"archive/zip"
	"compress/flate"
	"errors"
	"hash/crc32"
	"io"
)

// Extent says where a file's content is in its archive. With it, one process can read a file that another process has
// found, without parsing the archive's directory.
type Extent struct {
	_ struct{} `cbor:",toarray"`

	Offset, Length int64 // in the archive
	Deflated       bool
	Size           int64 // of the content
	CRC32          uint32
}

// ExtentOf returns the extent of a file in a result of Open.
func ExtentOf(f *zip.File) (Extent, error) {
	if f.Method != zip.Store && f.Method != zip.Deflate {
		return Extent{}, zip.ErrAlgorithm
	}
	offset, err := f.DataOffset()
	return Extent{
		Offset:   offset,
		Length:   int64(f.CompressedSize64),
		Deflated: f.Method == zip.Deflate,
		Size:     int64(f.UncompressedSize64),
		CRC32:    f.CRC32,
	}, err
}

// Open returns the content. A read fails if that does not have the declared size and checksum.
func (e Extent) Open(file io.ReaderAt) io.ReadCloser {
	content := io.NopCloser(io.NewSectionReader(file, e.Offset, e.Length))
	if e.Deflated {
		content = flate.NewReader(content)
	}
	return &extentReader{ReadCloser: content, want: e}
}

type extentReader struct {
	io.ReadCloser
	want Extent
	size int64
	sum  uint32
}

func (r *extentReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	r.size += int64(n)
	r.sum = crc32.Update(r.sum, crc32.IEEETable, p[:n])

	switch {
	case r.size > r.want.Size:
		return 0, zip.ErrFormat
	case errors.Is(err, io.EOF) && (r.size < r.want.Size || r.sum != r.want.CRC32):
		return 0, zip.ErrChecksum
	}
	return n, err
}
