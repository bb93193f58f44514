package mediafile

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
)

// Any tag of a sound file may hold a position, if only in the Exif data of its cover. So all tags are removed.

// mp3 copies the frames of an MPEG layer III stream (ISO/IEC 11172-3), and drops the tags before and after them.
func (c *copier) mp3() {
	for c.more() {
		head, _ := c.r.Peek(10) // it is shorter at the end
		has := func(prefix string) bool { return bytes.HasPrefix(head, []byte(prefix)) }

		switch size := mp3FrameSize(head); {
		case has("ID3") && len(head) == 10:
			c.pass(id3Size(head), false)
		case has("TAG"), has("APETAGEX"), has("LYRICS"): // these tags follow the last frame
			return
		case size > 0:
			frame, _ := c.r.Peek(size)
			if len(frame) < size { // players ignore a last frame that was cut off
				return
			}
			c.hasContent = true
			c.pass(int64(size), true)
		default:
			// Padding may follow a tag, and players skip stray bytes between frames. Anything else before the first
			// frame is another codec.
			c.require(c.hasContent || head[0] == 0)
			c.pass(1, false)
		}
	}
}

// id3Size returns the size of an ID3v2 tag. Each byte of the size in its header has seven bits.
func id3Size(header []byte) (size int64) {
	for _, b := range header[6:10] {
		size = size<<7 | int64(b&0x7f)
	}
	const hasFooter = 0x10
	if header[5]&hasFooter != 0 {
		size += 10
	}
	return size + 10
}

// The bit rates of layer III in kbit/s, and the sample rates of MPEG-1. MPEG-2 has half of those, and 2.5 a quarter.
var (
	mpeg1BitRates    = [16]int{0, 32, 40, 48, 56, 64, 80, 96, 112, 128, 160, 192, 224, 256, 320}
	mpeg2BitRates    = [16]int{0, 8, 16, 24, 32, 40, 48, 56, 64, 80, 96, 112, 128, 144, 160}
	mpeg1SampleRates = [4]int{44100, 48000, 32000}
)

// mp3FrameSize returns the bytes of the frame that starts with head, or 0 if that is no frame of layer III.
func mp3FrameSize(head []byte) int {
	if len(head) < 4 || head[0] != 0xff || head[1]&0xe6 != 0xe2 {
		return 0
	}

	samples := 576
	bitRate := mpeg2BitRates[head[2]>>4]
	sampleRate := mpeg1SampleRates[head[2]>>2&3]
	switch version := head[1] >> 3 & 3; version {
	case 3:
		samples = 1152
		bitRate = mpeg1BitRates[head[2]>>4]
	case 2:
		sampleRate /= 2
	case 0:
		sampleRate /= 4
	default:
		return 0
	}

	if bitRate == 0 || sampleRate == 0 {
		return 0
	}
	padding := int(head[2] >> 1 & 1)
	return samples/8*bitRate*1000/sampleRate + padding
}

// wav overwrites the chunks other than format and sound with zeros, because the file's length comes first.
func (c *copier) wav() {
	start := c.read(12)
	c.write(start...)

	for left := int64(binary.LittleEndian.Uint32(start[4:])) - 4; left >= 8 && c.more(); {
		header := c.read(8)
		size := int64(binary.LittleEndian.Uint32(header[4:]))
		left -= 8 + size + size&1

		if name := string(header[:4]); name == "fmt " || name == "fact" || name == "data" {
			c.hasContent = c.hasContent || name == "data"
			c.write(header...)
			c.passAtMost(size + size&1) // a recorder that cannot seek leaves the largest size here
		} else {
			c.write(append([]byte("JUNK"), header[4:]...)...)
			c.blank(size)
			c.passAtMost(size & 1)
		}
	}
}

// flac turns the metadata blocks that a player does not need into padding (RFC 9639, section 8).
func (c *copier) flac() {
	const streamInfo, padding, seekTable, isLast = 0, 1, 3, 0x80
	c.pass(4, true)

	for last := false; !last && c.err == nil; {
		header := c.read(4)
		last = header[0]&isLast != 0
		size := int64(binary.BigEndian.Uint32(header) & 0xffffff)

		if kind := header[0] &^ isLast; kind == streamInfo || kind == seekTable {
			c.write(header...)
			c.pass(size, true)
		} else {
			header[0] = header[0]&isLast | padding
			c.write(header...)
			c.blank(size)
		}
	}

	c.hasContent = c.more()
	c.passAtMost(maxFile)
}

// emptyComments has the start of the first packet of each supported Ogg stream, and its second packet without a vendor
// and without comments (RFC 7845, section 5.2; Vorbis I, section 5.2). Decoders ignore zeros after it.
var emptyComments = map[string]string{
	"OpusHead":   "OpusTags\x00\x00\x00\x00\x00\x00\x00\x00",
	"\x01vorbis": "\x03vorbis\x00\x00\x00\x00\x00\x00\x00\x00\x01",
}

// ogg empties the comments of a file with one stream (RFC 3533). The packet keeps its size, and so the pages stay.
func (c *copier) ogg() {
	var serial, comments string // comments is what remains to be written of the empty packet
	packets := 0                // that have ended

	for c.more() {
		header := c.read(27)
		c.require(string(header[:4]) == "OggS")
		segments := c.read(int(header[26]))

		var body []byte
		for _, size := range segments {
			segment := c.read(int(size))
			if serial == "" {
				serial = string(header[14:18])
				for start, empty := range emptyComments {
					if bytes.HasPrefix(segment, []byte(start)) {
						comments = empty
					}
				}
				c.require(comments != "")
			}

			if packets == 1 {
				clear(segment)
				comments = comments[copy(segment, comments):]
			}
			if size < 255 {
				packets++
			}
			body = append(body, segment...)
		}
		c.require(serial == string(header[14:18]))

		page := bytes.Join([][]byte{header, segments, body}, nil)
		clear(page[22:26])
		binary.LittleEndian.PutUint32(page[22:], oggChecksum(page))
		c.write(page...)
	}
	c.hasContent = packets > 2
}

// oggChecksum returns the CRC of a page. It has the polynomial of CRC-32, but the opposite order of bits, and is not
// inverted before or after.
func oggChecksum(page []byte) uint32 {
	reversed := make([]byte, len(page))
	for i, b := range page {
		reversed[i] = bits.Reverse8(b)
	}
	return bits.Reverse32(^crc32.Update(^uint32(0), crc32.IEEETable, reversed))
}
