package mediafile

import (
	"encoding/binary"
	"io"
	"math"
	"math/bits"
)

// Videos refer to their frames by offset, so metadata is overwritten with padding of the same size. A track
// other than picture and sound, such as a camera's GPS log, is interleaved with the frames. It is ErrMalformed
// unless Inspect has removed it.

// IsVideo reports whether a media type is that of a video that Strip supports.
func IsVideo(mediaType string) bool {
	return mediaType == MP4 || mediaType == QuickTime || mediaType == WebM
}

// more reports whether there is input left.
func (c *copier) more() bool {
	_, err := c.r.Peek(1)
	if err != io.EOF { //nolint:errorlint // io.Reader returns it unwrapped
		c.fail(err)
	}
	return err == nil && c.err == nil
}

// blank replaces n bytes with zeros.
func (c *copier) blank(n int64) {
	c.pass(n, false)
	for ; n > 0 && c.err == nil; n-- {
		c.fail(c.w.WriteByte(0))
	}
}

// mp4 copies the boxes of ISO/IEC 14496-12. A container's children follow its header, so no recursion is needed.
func (c *copier) mp4() {
	times := newMP4Times()
	for c.more() {
		header := c.read(8)
		size := int64(binary.BigEndian.Uint32(header))
		if size == 1 { // a size of 64 bits follows
			header = append(header, c.read(8)...)
			size = int64(binary.BigEndian.Uint64(header[8:]))
		}
		if size == 0 && string(header[4:8]) == "mdat" { // the frames take the rest of the file
			c.hasContent = true
			c.write(header...)
			c.passAtMost(maxFile)
			break
		}
		c.require(size >= int64(len(header)))
		size -= int64(len(header))

		switch name := string(header[4:8]); name {
		case "moov", "trak", "mdia", "minf", "dinf", "stbl", "mvex", "moof", "traf": // containers
			c.write(header...)
		case "hdlr": // the kind of a track
			start := c.read(12)
			handler := string(start[8:])
			locatesData := string(start[4:8]) == "dhlr" // QuickTime has a second such box in each track
			c.require(size >= 12 && (handler == "vide" || handler == "soun" || locatesData))
			c.sized = c.sized || handler == "vide"
			c.write(append(header, start...)...)
			c.blank(size - 12) // the track's name
		case "mvhd", "tkhd", "edts", "mdhd", "stts", "trex", "tfhd", "trun": // these determine the duration
			c.write(header...)
			b := &box{c: c, left: size}
			times.read(name, b)
			c.pass(b.left, true)
		case "ftyp", "styp", "sidx", "mdat", "mfra", "mehd", "vmhd", "smhd", "dref",
			"stsd", "ctts", "cslg", "stss", "stsc", "stsz", "stz2", "stco", "co64",
			"mfhd", "tfdt", "sdtp", "sbgp", "sgpd":
			c.hasContent = c.hasContent || name == "mdat"
			c.write(header...)
			c.pass(size, true)
		default:
			// Any other box may be metadata, and becomes free space.
			copy(header[4:], "free")
			c.write(header...)
			c.blank(size)
		}
	}

	c.checkDuration(times.seconds())
}

// webm copies the elements of RFC 9559. It ignores the sizes of those that it enters, which recorders leave unknown.
func (c *copier) webm() {
	const video, audio = 1, 2
	tick := 1e-3                // in seconds
	var cluster, latest float64 // in ticks
	earliest := math.MaxFloat64 // a recording need not start at zero

	for c.more() {
		id, _ := c.varint()
		encodedSize, size := c.varint()
		header := append(id, encodedSize...)

		switch string(id) {
		case "\x18\x53\x80\x67", "\x15\x49\xa9\x66", "\x1f\x43\xb6\x75", // Segment, Info, Cluster
			"\x16\x54\xae\x6b", "\xae", "\xa0": // Tracks, TrackEntry, BlockGroup
			c.write(header...)
		case "\x83": // TrackType
			kind := c.read(1)[0]
			c.require(size == 1 && (kind == video || kind == audio))
			c.sized = c.sized || kind == video
			c.write(append(header, kind)...)
		case "\x2a\xd7\xb1": // TimestampScale
			c.write(header...)
			tick = float64(c.copyUint(size)) / 1e9
		case "\xe7": // Timestamp
			c.write(header...)
			cluster = float64(c.copyUint(size))
		case "\xa3", "\xa1": // SimpleBlock, Block
			c.hasContent = true
			track, _ := c.varint()
			c.write(append(header, track...)...)
			b := &box{c: c, left: size - int64(len(track))}
			at := cluster + float64(int16(b.field(2)))
			earliest = min(earliest, at)
			latest = max(latest, at)
			c.pass(b.left, true)
		case "\x1a\x45\xdf\xa3", "\x11\x4d\x9b\x74", "\x1c\x53\xbb\x6b", // EBML, SeekHead, Cues
			"\x44\x89", "\x4d\x80", "\x57\x41", // Duration, MuxingApp, WritingApp
			"\xd7", "\x73\xc5", "\x9c", "\x23\xe3\x83", // TrackNumber, TrackUID, FlagLacing, DefaultDuration
			"\x86", "\x63\xa2", "\x56\xaa", "\x56\xbb", // CodecID, CodecPrivate, CodecDelay, SeekPreRoll
			"\x75\xa1", "\x9b", "\xfb", "\x75\xa2", // BlockAdditions, BlockDuration, ReferenceBlock, DiscardPadding
			"\x55\xee", "\xe0", "\xe1": // MaxBlockAdditionID, Video, Audio
			c.write(header...)
			c.pass(size, true)
		default:
			c.write(voidHeader(len(header), size)...)
			c.blank(size)
		}
	}

	c.checkDuration((latest - earliest) * tick)
}

// copyUint copies a big-endian integer of n bytes.
func (c *copier) copyUint(n int64) (value uint64) {
	c.require(n <= 8)
	encoded := c.read(int(min(n, 8)))
	c.write(encoded...)
	for _, b := range encoded {
		value = value<<8 | uint64(b)
	}
	return value
}

// box is the content of an MP4 box or a WebM block that is being copied.
type box struct {
	c    *copier
	left int64 // bytes
}

// field copies the next integer, of n bytes.
func (b *box) field(n int64) uint64 {
	b.left -= n
	b.c.require(b.left >= 0)
	return b.c.copyUint(n)
}

// varint reads a variable-size integer of RFC 8794, section 4.
func (c *copier) varint() (encoded []byte, value int64) {
	encoded = c.read(1)
	c.require(encoded[0] != 0)
	following := bits.LeadingZeros8(encoded[0])
	value = int64(encoded[0] & (0x7f >> following))
	for _, b := range c.read(following) {
		encoded = append(encoded, b)
		value = value<<8 | int64(b)
	}
	return encoded, value
}

// voidHeader returns the first n bytes of a Void element of n + size bytes.
func voidHeader(n int, size int64) []byte {
	width := min(n-1, 8)
	size += int64(n - 1 - width)
	header := make([]byte, n)
	header[0] = 0xec
	copy(header[1:], binary.BigEndian.AppendUint64(nil, uint64(size)|1<<(7*width))[8-width:])
	return header
}
