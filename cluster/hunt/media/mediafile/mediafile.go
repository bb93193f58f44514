// Package mediafile recognizes the formats of pictures, audio and video, and copies such files without their metadata.
//
// Strip parses only a file's container and never decodes pixels or sound, so it is lossless and needs
// constant memory. It keeps the parts that are known to affect the display, and drops all others:
// Exif, XMP, IPTC, comments, thumbnails, and anything after the picture's end.
package mediafile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"math"
	"net/http"
	"regexp"

	"cairn/fsm/message"
)

// SniffLen is the number of leading bytes that Type needs.
const SniffLen = 1024

// MaxPixels bounds the memory that a viewer needs to decode a picture.
const MaxPixels = 110_000_000

// Media types that callers tell apart.
const (
	JPEG      = "image/jpeg"
	PNG       = "image/png"
	WebP      = "image/webp"
	GIF       = "image/gif"
	BMP       = "image/bmp"
	HEIC      = "image/heic"
	SVG       = "image/svg+xml"
	MP4       = "video/mp4"
	WebM      = "video/webm"
	QuickTime = "video/quicktime"
	M4A       = "audio/mp4"
	MP3       = "audio/mpeg"
	WAV       = "audio/wav"
	FLAC      = "audio/flac"
	Ogg       = "application/ogg"
	PDF       = "application/pdf"
	PMTiles   = "application/vnd.pmtiles"
)

// ErrMalformed means that the input is not a complete picture of its type.
var ErrMalformed = errors.New("the picture is damaged or incomplete")

// ErrTooManyPixels means that a picture exceeds MaxPixels.
var ErrTooManyPixels = message.Errorf("the picture has more than %d megapixels", MaxPixels/1_000_000)

// svgStart matches an svg element after an optional XML prolog.
var svgStart = regexp.MustCompile(`^\x{FEFF}?(\s|<\?[^>]*>|<!--(?s:.*?)-->|<!DOCTYPE svg[^>\[]*(\[[^\]]*\])?\s*>)*(<svg[\s>]|<!DOCTYPE svg)`)

// brands maps the major brand of an ISO base media file to its type, unless that is MP4. Makers of cameras and editors
// have hundreds of brands for that, and a file of an unknown type would keep its position.
var brands = map[string]string{
	"heic": HEIC, "heix": HEIC, "heim": HEIC, "heis": HEIC, "hevc": HEIC, "hevx": HEIC, "mif1": HEIC, "msf1": HEIC,
	"avif": "image/avif", "avis": "image/avif", "crx ": "image/x-canon-cr3",
	"M4A ": M4A, "M4B ": M4A, "qt  ": QuickTime,
}

// otherRecordings maps the first bytes of a format to its type. These formats have tags, and cannot be cleaned.
var otherRecordings = map[string]string{
	"caff\x00\x01":             "audio/x-caf",
	"RF64\xff\xff\xff\xff":     "audio/x-rf64",
	"FLV\x01":                  "video/x-flv",
	"\x30\x26\xb2\x75\x8e\x66": "video/x-ms-asf",
}

// Type returns the media type of a file that starts with head. It extends the WHATWG's MIME
// sniffing by formats that hunts use.
func Type(head []byte) string {
	for start, mediaType := range otherRecordings {
		if bytes.HasPrefix(head, []byte(start)) {
			return mediaType
		}
	}

	switch {
	case bytes.HasPrefix(head, []byte("PMTiles")):
		return PMTiles
	case len(head) >= 12 && string(head[:4]) == "RIFF" && string(head[8:12]) == "WAVE":
		return WAV // Chromium does not play the standard's audio/wave
	case bytes.HasPrefix(head, []byte("fLaC")):
		return FLAC
	case len(head) >= 12 && head[0] == 0 && string(head[4:8]) == "ftyp": // no text starts with a zero
		return cmp.Or(brands[string(head[8:12])], MP4)
	case len(head) >= 2 && head[0] == 0xff && head[1]&0xe6 == 0xe2: // an MPEG layer III frame without a tag
		return MP3
	case bytes.HasPrefix(head, []byte("II*\x00")), bytes.HasPrefix(head, []byte("MM\x00*")):
		return "image/tiff"
	case svgStart.Match(head):
		return SVG
	}
	return http.DetectContentType(head)
}

// strippers holds the types that Strip supports.
var strippers = map[string]func(*copier){
	JPEG: (*copier).jpeg, PNG: (*copier).png, WebP: (*copier).webp,
	MP4: (*copier).mp4, QuickTime: (*copier).mp4, WebM: (*copier).webm,
}

// CanStrip reports whether Strip supports a type.
func CanStrip(mediaType string) bool { return strippers[mediaType] != nil }

// Strip copies a picture or video without its metadata. The orientation of a JPEG, PNG or MP4 is kept. It returns
// ErrMalformed, ErrTooManyPixels, ErrTooLong, or an error of r or w. It may stop before the end of r.
func Strip(w io.Writer, r io.Reader, mediaType string) error {
	if !CanStrip(mediaType) {
		return ErrMalformed
	}
	return newCopier(w, r).run(strippers[mediaType])
}

func newCopier(w io.Writer, r io.Reader) *copier {
	return &copier{r: bufio.NewReader(r), w: bufio.NewWriter(w)}
}

// run copies a file of one format. A file without content is ErrMalformed, and so is one without dimensions,
// unless it is the sound of a hunt.
func (c *copier) run(format func(*copier)) error {
	format(c)
	c.require(c.hasContent && (c.sized || c.maybeSound))
	if c.err != nil {
		return c.err
	}
	return c.w.Flush()
}

// copier records its first error. After that, reads return zeros and writes do nothing.
type copier struct {
	r                 *bufio.Reader
	w                 *bufio.Writer
	err               error
	sized, hasContent bool

	forHunt    bool // animations are kept, and a recording may have any length
	maybeSound bool // the file need not have a picture

	steps, consumed int64 // see step
}

// Each field that is parsed costs as much as copying dozens of bytes, and an upload is limited by its bytes. So a file
// may take one step for every bytesPerStep, and a number of further steps. Beyond that it is ErrMalformed.
const (
	bytesPerStep   = 32
	spareSteps     = 200_000   // a block of WebM takes 8, and a video of 30 seconds has about 3,000
	spareHuntSteps = 3_000_000 // for two hours of silence, in blocks of 20 ms
)

// step counts a read of n bytes.
func (c *copier) step(n int64) {
	spare := int64(spareSteps)
	if c.forHunt {
		spare = spareHuntSteps
	}
	c.steps++
	c.consumed += n
	c.require(c.steps <= spare+c.consumed/bytesPerStep)
}

// fail records an error, unless it is nil or not the first. An early end of the input is ErrMalformed.
func (c *copier) fail(err error) {
	if err == io.EOF || err == io.ErrUnexpectedEOF { //nolint:errorlint // a wrapped one is the source's own failure
		err = ErrMalformed
	}
	if c.err == nil {
		c.err = err
	}
}

// require fails with ErrMalformed unless ok is set.
func (c *copier) require(ok bool) {
	if !ok {
		c.fail(ErrMalformed)
	}
}

func (c *copier) read(n int) []byte {
	b := make([]byte, n)
	if c.err == nil {
		_, err := io.ReadFull(c.r, b)
		c.fail(err)
		c.step(int64(n))
	}
	return b
}

func (c *copier) write(b ...byte) {
	if c.err == nil {
		_, c.err = c.w.Write(b)
	}
}

// pass copies n bytes, or discards them unless keep is set.
func (c *copier) pass(n int64, keep bool) {
	to := io.Discard
	if keep {
		to = c.w
	}
	if c.err == nil {
		copied, err := io.CopyN(to, c.r, n)
		c.fail(err)
		c.step(copied)
	}
}

// maxFile exceeds the size of any file.
const maxFile = math.MaxInt64

// passAtMost copies n bytes, or the rest of the file if that is shorter.
func (c *copier) passAtMost(n int64) {
	if c.err == nil {
		_, err := io.Copy(c.w, io.LimitReader(c.r, n))
		c.fail(err)
	}
}

// checkSize checks the dimensions of a picture, in pixels.
func (c *copier) checkSize(width, height uint32) {
	c.sized = true
	c.require(width > 0 && height > 0)
	if uint64(width)*uint64(height) > MaxPixels {
		c.fail(ErrTooManyPixels)
	}
}
