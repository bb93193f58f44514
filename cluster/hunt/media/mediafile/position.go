package mediafile

import (
	"bytes"
	"encoding/binary"
	"io"
	"regexp"
	"slices"
)

// A hunt may offer a file byte for byte, because its metadata can be a puzzle. Its organizer is then warned if that
// includes a position. All formats keep their metadata near an end of the file or in a movie's header, so the search
// looks there for the ways of writing a position, and does not parse each format.

// Limits of the search for a position.
const (
	// SearchedBytes is the size of each part of a file that HasPosition searches at a time.
	SearchedBytes = 256 << 10
	// maxSearchedPDF is how much of a PDF is searched. Its pictures can be anywhere, and keep their metadata.
	maxSearchedPDF = 64 << 20

	maxExifHeaders = 16  // in one part and of one byte order
	maxExifEntries = 512 // of one directory
)

// iso6709 matches a position as phones write it in a recording, such as +47.2057+008.5000.
var iso6709 = regexp.MustCompile(`[+-]\d\d\.\d+[+-]\d\d\d\.\d`)

// CanHavePosition reports whether HasPosition searches the files of a type.
func CanHavePosition(mediaType string) bool {
	return IsPicture(mediaType) || IsRecording(mediaType) || mediaType == PDF
}

// HasPosition reports whether a picture, a recording or a PDF says where it was made: in Exif, in XMP, as ISO 6709
// text, in the box that 3GPP TS 26.244 defines, or in a camera's track of sensor data. The error is that of file.
func HasPosition(file *io.SectionReader) (bool, error) {
	m := &Movie{file: file} // it reads any file, and keeps the first error
	size := file.Size()
	mediaType := Type(m.read(span{0, min(size, SniffLen)}))
	if !CanHavePosition(mediaType) {
		return false, m.err
	}

	parts := []span{{0, size}}
	if size > SearchedBytes {
		parts = append(parts, span{size - SearchedBytes, size})
	}
	for at := int64(SearchedBytes); mediaType == PDF && at < min(size, maxSearchedPDF); at += SearchedBytes {
		parts = append(parts, span{at, size})
	}
	if IsMovie(mediaType) {
		// The header of a long movie is large, and can be followed by the frames.
		header := m.find(span{0, size}, "moov")
		if m.find(header, "udta", "loci") != (span{}) || m.hasSensorTrack(header) {
			return true, nil
		}
		parts = append(parts, m.find(header, "udta"), m.find(header, "meta"))
	}

	found := slices.ContainsFunc(parts, func(part span) bool {
		data := m.read(span{part.start, min(part.end, part.start+SearchedBytes)})
		return bytes.Contains(data, []byte("GPSLatitude")) ||
			(IsRecording(mediaType) && iso6709.Match(data)) ||
			hasExifPosition(file, part.start, data)
	})
	if IsRejection(m.err) { // the file is unusual, but has been read
		return found, nil
	}
	return found, m.err
}

// hasSensorTrack reports whether a movie has a track in which action cameras (gpmd) or panoramic cameras (camm) log
// their way.
func (m *Movie) hasSensorTrack(header span) bool {
	return slices.ContainsFunc(m.children(header), func(b boxPosition) bool {
		if b.name != "trak" {
			return false
		}
		formats := m.find(b.content, "mdia", "minf", "stbl", "stsd")
		formats.start += 8 // after the version, the flags and the count
		return m.find(formats, "gpmd") != (span{}) || m.find(formats, "camm") != (span{})
	})
}

// exifHeaders has the byte order for each start of Exif data.
var exifHeaders = map[string]binary.ByteOrder{"II*\x00": binary.LittleEndian, "MM\x00*": binary.BigEndian}

// hasExifPosition reports whether Exif data with a latitude starts in a part of a file, which is at offset start.
func hasExifPosition(file *io.SectionReader, start int64, part []byte) bool {
	for header, order := range exifHeaders {
		for n, at := 0, 0; n < maxExifHeaders; n++ {
			i := bytes.Index(part[at:], []byte(header))
			if i < 0 {
				break
			}
			at += i
			if (exifReader{file, start + int64(at), order}).hasLatitude() {
				return true
			}
			at += len(header)
		}
	}
	return false
}

// exifReader reads a TIFF structure, whose offsets count from its header (CIPA DC-008, section 4.6).
type exifReader struct {
	file   io.ReaderAt
	header int64
	order  binary.ByteOrder
}

// hasLatitude ignores a latitude of zeros, which phones write if they may not use their location.
func (r exifReader) hasLatitude() bool {
	const tagGPSDirectory, tagLatitude = 0x8825, 2
	first := r.order.Uint32(r.read(4, 4))
	latitude := r.value(r.value(first, tagGPSDirectory), tagLatitude)
	if latitude == 0 {
		return false
	}

	// Degrees, minutes and seconds are each a numerator and a denominator.
	fractions := r.read(latitude, 24)
	return r.order.Uint32(fractions)|r.order.Uint32(fractions[8:])|r.order.Uint32(fractions[16:]) != 0
}

// value returns the offset that a tag has in the directory at an offset. It is 0 if either is missing.
func (r exifReader) value(directory uint32, tag uint16) uint32 {
	if directory == 0 {
		return 0
	}
	const entrySize = 12
	count := min(int(r.order.Uint16(r.read(directory, 2))), maxExifEntries)
	for entry := range slices.Chunk(r.read(directory+2, count*entrySize), entrySize) {
		if r.order.Uint16(entry) == tag {
			return r.order.Uint32(entry[8:])
		}
	}
	return 0
}

// read returns n bytes, with zeros for those that it cannot read. Any four bytes may only look like a header.
func (r exifReader) read(offset uint32, n int) []byte {
	data := make([]byte, n)
	_, _ = r.file.ReadAt(data, r.header+int64(offset))
	return data
}
