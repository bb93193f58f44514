package mediafile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
)

// JPEG markers, from ITU-T T.81, table B.1.
const (
	markerSOF0  = 0xc0
	markerDHT   = 0xc4
	markerJPG   = 0xc8
	markerDAC   = 0xcc
	markerSOF15 = 0xcf
	markerRST0  = 0xd0
	markerRST7  = 0xd7
	markerEOI   = 0xd9
	markerSOS   = 0xda
	markerAPP0  = 0xe0
	markerAPP1  = 0xe1
	markerAPP2  = 0xe2
	markerAPP14 = 0xee
)

// jfifHeader is the length of a JFIF segment up to the size of its thumbnail.
const jfifHeader = 12

// jpeg copies the segments that affect the display. The length of a segment includes its own two bytes.
func (c *copier) jpeg() {
	c.write(c.read(2)...)
	for inScan := false; c.err == nil; {
		marker := c.nextMarker(inScan)
		if marker == markerEOI {
			c.write(0xff, marker)
			return
		}

		length := int(binary.BigEndian.Uint16(c.read(2)))
		c.require(length >= 2)
		if body := c.filterSegment(marker, c.read(max(length-2, 0))); body != nil {
			c.write(binary.BigEndian.AppendUint16([]byte{0xff, marker}, uint16(len(body)+2))...)
			c.write(body...)
		}
		inScan = marker == markerSOS
		c.hasContent = c.hasContent || inScan
	}
}

// nextMarker returns the next marker that starts a segment. It copies the entropy-coded data of a
// scan, and drops stray bytes elsewhere, as decoders do.
func (c *copier) nextMarker(inScan bool) byte {
	for c.err == nil {
		data, err := c.r.ReadSlice(0xff)
		if inScan {
			c.write(bytes.TrimSuffix(data, []byte{0xff})...)
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}

		marker := byte(0xff)
		for err == nil && marker == 0xff { // fill bytes
			marker, err = c.r.ReadByte()
		}
		c.fail(err)

		// In a scan, a zero escapes a data byte of 0xff. Neither that nor a restart marker ends the scan.
		if marker != 0 && (marker < markerRST0 || marker > markerRST7) {
			return marker
		}
		if inScan {
			c.write(0xff, marker)
		}
	}
	return markerEOI
}

// filterSegment returns what to keep of a segment's body, or nil to drop the segment.
func (c *copier) filterSegment(marker byte, body []byte) []byte {
	has := func(prefix string) bool { return bytes.HasPrefix(body, []byte(prefix)) }
	isFrameHeader := markerSOF0 <= marker && marker <= markerSOF15 &&
		marker != markerDHT && marker != markerJPG && marker != markerDAC

	switch {
	case isFrameHeader:
		c.require(len(body) >= 5)
		if c.err == nil {
			c.checkSize(uint32(binary.BigEndian.Uint16(body[3:])), uint32(binary.BigEndian.Uint16(body[1:])))
		}
		return body
	case marker < markerAPP0, marker == markerAPP2 && has("ICC_PROFILE\x00"), marker == markerAPP14 && has("Adobe"):
		return body
	case marker == markerAPP0 && has("JFIF\x00") && len(body) >= jfifHeader:
		return append(body[:jfifHeader], 0, 0) // a thumbnail of 0 by 0 pixels
	case marker == markerAPP1 && has(exifPrefix):
		return orientationOnly(body[len(exifPrefix):])
	}
	return nil
}

const (
	exifPrefix     = "Exif\x00\x00"
	tagOrientation = 0x0112
	maxExif        = 64 << 10 // bytes; a larger chunk is dropped with its orientation
)

// orientationOnly returns an Exif segment with only the orientation of the given TIFF structure,
// or nil if the picture is upright. Without it, most photos taken with phones would lie sideways.
func orientationOnly(tiff []byte) []byte {
	if len(tiff) < 8 {
		return nil
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}

	// The directory has a count of two bytes, and then its entries. Orientation 1 is upright.
	directory := tiff[min(uint64(order.Uint32(tiff[4:])), uint64(len(tiff))):]
	const entrySize = 12
	for i := 0; len(directory) >= 2+(i+1)*entrySize && i < int(order.Uint16(directory)); i++ {
		entry := directory[2+i*entrySize:]
		if value := order.Uint16(entry[8:]); order.Uint16(entry) == tagOrientation && 2 <= value && value <= 8 {
			// A header, and a directory of one entry: the tag, type SHORT, count 1 and the value.
			return append([]byte(exifPrefix+"MM\x00\x2a\x00\x00\x00\x08\x00\x01"+
				"\x01\x12\x00\x03\x00\x00\x00\x01\x00"), byte(value), 0, 0, 0, 0, 0, 0)
		}
	}
	return nil
}

// OrientationSegment returns the Exif segment that Strip has left in a JPEG, if any. It has only the orientation.
func OrientationSegment(photo []byte) []byte {
	const start, size = "\xff\xe1\x00\x22" + exifPrefix, 2 + 0x22
	if i := bytes.Index(photo, []byte(start)); i >= 0 && i+size <= len(photo) {
		return photo[i : i+size]
	}
	return nil
}

// pngChunks are the chunks that affect a still picture, from the W3C's PNG specification.
var pngChunks = []string{"PLTE", "IDAT", "IEND", "tRNS", "cHRM", "gAMA", "iCCP", "sBIT", "sRGB", "cICP", "pHYs"}

func (c *copier) png() {
	start := c.read(33) // the signature and the IHDR chunk
	c.require(string(start[8:16]) == "\x00\x00\x00\x0dIHDR")
	c.checkSize(binary.BigEndian.Uint32(start[16:]), binary.BigEndian.Uint32(start[20:]))
	c.write(start...)

	for name := ""; c.err == nil && name != "IEND"; {
		header := c.read(8)
		name = string(header[4:])
		if size := binary.BigEndian.Uint32(header); name == "eXIf" && size <= maxExif {
			c.pngOrientation(c.read(int(size)))
			c.pass(4, false) // the CRC
			continue
		}

		keep := c.keeps(pngChunks, name)
		if keep {
			c.write(header...)
		}
		c.pass(int64(binary.BigEndian.Uint32(header))+4, keep) // with the CRC
		c.hasContent = c.hasContent || name == "IDAT"
	}
}

// pngOrientation writes an eXIf chunk with only the orientation, unless the picture is upright.
func (c *copier) pngOrientation(tiff []byte) {
	body := bytes.TrimPrefix(orientationOnly(tiff), []byte(exifPrefix))
	if len(body) == 0 {
		return
	}
	chunk := append([]byte("eXIf"), body...)
	c.write(binary.BigEndian.AppendUint32(nil, uint32(len(body)))...)
	c.write(binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(chunk))...)
}

// animationChunks hold the frames and the timing of an animated PNG or WebP.
var animationChunks = []string{"acTL", "fcTL", "fdAT", "ANIM", "ANMF"}

func (c *copier) keeps(stillChunks []string, name string) bool {
	return slices.Contains(stillChunks, name) || (c.forHunt && slices.Contains(animationChunks, name))
}

// webpChunks are the chunks that affect a picture, from RFC 9649.
var webpChunks = []string{"VP8 ", "VP8L", "VP8X", "ALPH", "ICCP"}

// webp overwrites unwanted chunks with zeros, because the file's length comes first.
func (c *copier) webp() {
	start := c.read(12)
	c.write(start...)
	left := int64(binary.LittleEndian.Uint32(start[4:])) - 4

	for c.err == nil && left > 0 {
		header := c.read(8)
		name := string(header[:4])
		size := int64(binary.LittleEndian.Uint32(header[4:]))
		size += size & 1 // padding
		left -= 8 + size
		c.require(left >= 0)

		if !c.keeps(webpChunks, name) {
			c.pass(size, false)
			c.write(append([]byte("JUNK"), header[4:]...)...)
			for zeros := make([]byte, min(size, 4096)); c.err == nil && size > 0; size -= int64(len(zeros)) {
				c.write(zeros[:min(size, int64(len(zeros)))]...)
			}
			continue
		}

		var head [10]byte
		n := copy(head[:], c.read(int(min(size, 10))))
		c.webpHeader(name, &head)
		c.write(append(header, head[:n]...)...)
		c.pass(size-int64(n), true)
	}
}

// webpHeader checks the dimensions in the first bytes of a chunk, and clears the metadata flags.
func (c *copier) webpHeader(name string, head *[10]byte) {
	const metadataFlags, bits14 = 0x08 | 0x04, 1<<14 - 1
	le := binary.LittleEndian
	switch name {
	case "VP8X":
		head[0] &^= metadataFlags
		c.checkSize(le.Uint32(head[3:])>>8+1, le.Uint32(head[6:])>>8+1)
	case "ANMF":
		c.hasContent = true
	case "VP8 ":
		c.hasContent = true
		c.checkSize(uint32(le.Uint16(head[6:]))&bits14, uint32(le.Uint16(head[8:]))&bits14)
	case "VP8L":
		c.hasContent = true
		c.checkSize(le.Uint32(head[1:])&bits14+1, le.Uint32(head[1:])>>14&bits14+1)
	}
}

// Blocks and extensions, from the GIF89a specification.
const (
	gifExtension      = 0x21
	gifImage          = 0x2c
	gifTrailer        = 0x3b
	gifGraphicControl = 0xf9
	gifApplication    = 0xff

	gifLoop = "\x0bNETSCAPE2.0" // starts the application extension that repeats an animation
)

func (c *copier) gif() {
	screen := c.read(13)
	c.checkSize(uint32(binary.LittleEndian.Uint16(screen[6:])), uint32(binary.LittleEndian.Uint16(screen[8:])))
	c.write(screen...)
	c.gifColorTable(screen[10])

	for c.err == nil {
		switch block := c.read(1)[0]; block {
		case gifImage:
			descriptor := c.read(9)
			c.write(block)
			c.write(descriptor...)
			c.gifColorTable(descriptor[8])
			c.pass(1, true) // the LZW code size
			c.gifSubBlocks(true)
			c.hasContent = true
		case gifExtension:
			label := c.read(1)[0]
			start, _ := c.r.Peek(len(gifLoop)) // the next read reports any error
			keep := label == gifGraphicControl || (label == gifApplication && string(start) == gifLoop)
			if keep {
				c.write(block, label)
			}
			c.gifSubBlocks(keep)
		default:
			c.require(block == gifTrailer)
			c.write(block)
			return
		}
	}
}

func (c *copier) gifColorTable(flags byte) {
	if flags&0x80 != 0 {
		c.pass(3<<(flags&7+1), true)
	}
}

func (c *copier) gifSubBlocks(keep bool) {
	for c.err == nil {
		size := c.read(1)[0]
		if keep {
			c.write(size)
		}
		if size == 0 {
			return
		}
		c.pass(int64(size), keep)
	}
}
