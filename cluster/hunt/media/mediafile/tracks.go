package mediafile

import (
	"cmp"
	"encoding/binary"
	"io"
	"slices"
)

// A phone's camera app adds tracks of data to a video, such as the orientation or a log of positions. Their samples lie
// between the frames, and the table that locates them usually comes last. So they cannot be removed while the file is
// copied from start to end. Inspect finds them first, and Movie.Reader then returns the file with zeros in their place.

// Limits of an inspection. A file that exceeds one is ErrMalformed.
const (
	maxBoxes      = 100_000
	maxDataChunks = 250_000 // of all tracks of data; a camera writes about one each second
	maxTableBytes = 4 << 20 // of one table of such a track
)

// Movie is an inspected MP4 or QuickTime file.
type Movie struct {
	// HEVC means that a video track is in H.265, which some browsers play without a picture.
	HEVC bool

	file   *io.SectionReader
	hidden []span // sorted
	boxes  int
	err    error
}

// span is a range of a file's bytes.
type span struct{ start, end int64 }

// boxPosition is the position of a box's name, and that of its content.
type boxPosition struct {
	name    string
	nameAt  int64
	content span
}

// IsMovie reports whether files of a type should be read through Inspect. Otherwise Strip and Clean reject those that
// have a track of data.
func IsMovie(mediaType string) bool {
	return mediaType == MP4 || mediaType == QuickTime || mediaType == M4A
}

// Inspect reads the tables of a file's tracks. It returns ErrMalformed or an error of file.
func Inspect(file *io.SectionReader) (*Movie, error) {
	m := &Movie{file: file}
	movie := m.find(span{0, file.Size()}, "moov")
	fragmented := m.find(movie, "mvex") != span{}

	for _, track := range m.children(movie) {
		if track.name != "trak" {
			continue
		}
		table := m.find(track.content, "mdia", "minf", "stbl")

		switch m.name(m.find(track.content, "mdia", "hdlr"), 8) {
		case "vide":
			codec := m.name(m.find(table, "stsd"), 12)
			m.HEVC = m.HEVC || slices.Contains([]string{"hvc1", "hev1", "dvh1", "dvhe"}, codec)
		case "soun":
		default:
			// The samples of fragments are in no table. Such a track stays, and so the file is rejected.
			if !fragmented {
				// A box whose name is unknown becomes free space.
				m.hidden = append(m.hidden, span{track.nameAt, track.nameAt + 4})
				m.hideSamples(table)
			}
		}
	}

	slices.SortFunc(m.hidden, func(a, b span) int { return cmp.Compare(a.start, b.start) })
	return m, m.err
}

func (m *Movie) require(ok bool) {
	if !ok && m.err == nil {
		m.err = ErrMalformed
	}
}

// read returns the bytes of a range of the file, or nil after an error.
func (m *Movie) read(s span) []byte {
	m.require(s.end <= m.file.Size() && s.end-s.start <= maxTableBytes)
	if m.err != nil || s.end == s.start {
		return nil
	}
	data := make([]byte, s.end-s.start)
	if n, err := m.file.ReadAt(data, s.start); n < len(data) {
		m.err = err
		return nil
	}
	return data
}

// name returns the four characters at an offset in a box's content, or "" if it is shorter.
func (m *Movie) name(content span, offset int64) string {
	if content.start+offset+4 > content.end {
		return ""
	}
	return string(m.read(span{content.start + offset, content.start + offset + 4}))
}

// children returns the boxes in a range, up to the first one that does not fit. Copying the file reports that.
func (m *Movie) children(parent span) (boxes []boxPosition) {
	for at := parent.start; at+8 <= parent.end; {
		m.boxes++
		m.require(m.boxes <= maxBoxes)
		header := m.read(span{at, min(at+16, parent.end)})
		if header == nil {
			return nil
		}

		size := int64(binary.BigEndian.Uint32(header))
		headerSize := int64(8)
		if size == 1 && len(header) == 16 {
			size = int64(binary.BigEndian.Uint64(header[8:]))
			headerSize = 16
		}
		if size < headerSize || size > parent.end-at {
			break
		}
		boxes = append(boxes, boxPosition{string(header[4:8]), at + 4, span{at + headerSize, at + size}})
		at += size
	}
	return boxes
}

// find returns the content of the first box at a path of names, or the zero span.
func (m *Movie) find(in span, path ...string) span {
	for _, name := range path {
		boxes := m.children(in)
		i := slices.IndexFunc(boxes, func(b boxPosition) bool { return b.name == name })
		if i < 0 {
			return span{}
		}
		in = boxes[i].content
	}
	return in
}

// numbers returns the content of a table as integers of 32 bits, without its version and flags.
func (m *Movie) numbers(table span, name string) (list []int64) {
	data := m.read(m.find(table, name))
	for i := 4; i+4 <= len(data); i += 4 {
		list = append(list, int64(binary.BigEndian.Uint32(data[i:])))
	}
	return list
}

// chunkOffsets returns where each chunk of a track starts. A chunk is a run of its samples.
func (m *Movie) chunkOffsets(table span) (offsets []int64) {
	if short := m.numbers(table, "stco"); len(short) > 0 {
		return short[1:] // after their count
	}
	long := m.numbers(table, "co64")
	for i := 1; i+1 < len(long); i += 2 {
		offsets = append(offsets, long[i]<<32|long[i+1])
	}
	return offsets
}

// hideSamples adds the chunks of a track to what is hidden. The tables are those of ISO/IEC 14496-12, section 8.7.
func (m *Movie) hideSamples(table span) {
	offsets := m.chunkOffsets(table)
	if len(offsets) == 0 {
		return
	}

	runs := m.numbers(table, "stsc")  // a count, and for each run: its first chunk, samples per chunk, and a format
	sizes := m.numbers(table, "stsz") // the size of all samples or else 0, a count, and then the size of each
	m.require(len(runs) >= 4 && len(sizes) >= 2 && len(m.hidden)+len(offsets) <= maxDataChunks)
	if m.err != nil {
		return
	}
	runs = runs[1:]
	commonSize := sizes[0]
	sizes = sizes[2:]

	for i, start := range offsets {
		for len(runs) >= 6 && runs[3] <= int64(i+1) {
			runs = runs[3:]
		}
		samples := runs[1]

		length := samples * commonSize
		if commonSize == 0 {
			n := min(samples, int64(len(sizes)))
			for _, size := range sizes[:n] {
				length += size
			}
			sizes = sizes[n:]
		}

		m.require(start >= 0 && length >= 0 && length <= m.file.Size()-start)
		m.hidden = append(m.hidden, span{start, start + length})
	}
}

// Reader returns the file from its start, with zeros in place of its tracks of data. Pass it to Strip or Clean.
func (m *Movie) Reader() io.Reader { return &maskedReader{file: m.file, hidden: m.hidden} }

type maskedReader struct {
	file   io.ReaderAt
	at     int64
	hidden []span // sorted; those that have ended are removed
}

func (r *maskedReader) Read(p []byte) (int, error) {
	n, err := r.file.ReadAt(p, r.at)
	end := r.at + int64(n)

	// A range that continues beyond this read stays first. It covers the rest of the read, whatever else overlaps it.
	for len(r.hidden) > 0 && r.hidden[0].start < end {
		s := r.hidden[0]
		if s.end > r.at {
			clear(p[max(s.start, r.at)-r.at : min(s.end, end)-r.at])
		}
		if s.end > end {
			break
		}
		r.hidden = r.hidden[1:]
	}

	r.at = end
	return n, err
}
