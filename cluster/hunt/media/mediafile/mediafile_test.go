package mediafile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"strings"
	"testing"
)

const secret = "53.5511N9.9937E"

func noise() image.Image {
	m, rng := image.NewGray(image.Rect(0, 0, 120, 90)), rand.New(rand.NewPCG(1, 1))
	for i := range m.Pix {
		m.Pix[i] = byte(rng.Uint32())
	}
	return m
}

func segment(marker byte, body string) string {
	return string(binary.BigEndian.AppendUint16([]byte{0xff, marker}, uint16(len(body)+2))) + body
}

func pngChunk(name, body string) string {
	chunk := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), name+body...)
	return string(binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE(chunk[4:])))
}

func riffChunk(name, body string) string {
	return string(binary.LittleEndian.AppendUint32([]byte(name), uint32(len(body)))) + body + "\x00"[:len(body)%2]
}

// samples returns, for each type, a picture with metadata and the result of stripping it.
func samples() map[string][2]string {
	var j, p bytes.Buffer
	jpeg.Encode(&j, noise(), nil)
	png.Encode(&p, noise())
	const (
		// A little-endian directory with orientation 6 and a pointer to GPS data.
		exif = exifPrefix + "II\x2a\x00\x08\x00\x00\x00\x02\x00" +
			"\x12\x01\x03\x00\x01\x00\x00\x00\x06\x00\x00\x00" + "\x25\x88\x04\x00\x01\x00\x00\x00\x26\x00\x00\x00" +
			"\x00\x00\x00\x00" + secret
		rotation = exifPrefix + "MM\x00\x2a\x00\x00\x00\x08\x00\x01" +
			"\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00" + "\x00\x00\x00\x00"
	)
	icc, scan := segment(markerAPP2, "ICC_PROFILE\x00x"), j.String()[2:j.Len()-2]
	pixels := riffChunk("VP8L", "\x2f\x00\x00\x00\x00\x07\x10\x11\x11\x88\x88\xfe\x07")
	webp := func(flags, metadata string) string {
		return riffChunk("RIFF", "WEBP"+riffChunk("VP8X", flags+strings.Repeat("\x00", 9))+pixels+metadata)
	}
	return map[string][2]string{
		JPEG: {
			"\xff\xd8" + segment(markerAPP1, exif) + segment(markerAPP1, "http://ns.adobe.com/xap/1.0/\x00"+secret) +
				icc + scan + segment(0xfe, secret) + "\xff\xff\xd9" + secret,
			"\xff\xd8" + segment(markerAPP1, rotation) + icc + scan + "\xff\xd9",
		},
		PNG: {
			p.String()[:33] + pngChunk("eXIf", secret) + pngChunk("tEXt", secret) + p.String()[33:] + secret,
			p.String(),
		},
		WebP: {
			webp("\x1c", riffChunk("EXIF", secret)) + secret,
			webp("\x10", riffChunk("JUNK", strings.Repeat("\x00", len(secret)))),
		},
	}
}

func strip(in, mediaType string) (string, error) {
	var out strings.Builder
	err := Strip(&out, strings.NewReader(in), mediaType)
	return out.String(), err
}

func TestStrip(t *testing.T) {
	for mediaType, pair := range samples() {
		in, want := pair[0], pair[1]
		if got, err := strip(in, Type([]byte(in))); err != nil || got != want {
			t.Errorf("%s: got %.120q, %v, want %.120q", mediaType, got, err, want)
		}
		if _, _, err := image.Decode(strings.NewReader(want)); err != nil && mediaType != WebP {
			t.Errorf("%s: %v", mediaType, err)
		}
		for n := 0; n < len(want); n += 1 + n/20 {
			if _, err := strip(want[:n], mediaType); !errors.Is(err, ErrMalformed) {
				t.Errorf("%s cut to %d bytes: %v", mediaType, n, err)
			}
		}
	}
	huge := "\x89PNG\r\n\x1a\n" + pngChunk("IHDR", "\x00\x01\x00\x00\x00\x01\x00\x00\x08\x00\x00\x00\x00")
	if _, err := strip(huge, PNG); !errors.Is(err, ErrTooManyPixels) {
		t.Errorf("65,536 pixels square: %v", err)
	}
}

func TestType(t *testing.T) {
	for head, want := range map[string]string{
		"\ufeff<?xml version=\"1.0\"?>\n<!-- a > b -->\n<svg xmlns=": SVG,
		`<!DOCTYPE svg PUBLIC "-//W3C//DTD SVG 1.1//EN" "x"><svg>`:   SVG,
		"<html><svg>":                     "text/html; charset=utf-8",
		"\x00\x00\x00\x18ftypheic":        HEIC,
		"\x00\x00\x00\x1cftypM4A \x00":    "audio/mp4",
		"\x00\x00\x00\x1cftyp3g2a":        MP4,
		"caff\x00\x01\x00\x00desc":        "audio/x-caf",
		"The ftyp box is first":           "text/plain; charset=utf-8",
		"\xff\xfb\x90\x00":                "audio/mpeg",
		"\xff\xfea\x00b\x00":              "text/plain; charset=utf-16le",
		"PMTiles\x03\x7f\x00\x00\x00\x00": PMTiles,
	} {
		if got := Type([]byte(head)); got != want {
			t.Errorf("%q: got %s, want %s", head, got, want)
		}
	}
}

// FuzzStrip checks that stripping is idempotent, and never makes a picture much larger.
func FuzzStrip(f *testing.F) {
	for _, video := range videosOf(maxSeconds) {
		f.Add(video)
	}
	for _, pair := range videoSamples() {
		f.Add(pair[0])
	}
	for _, pair := range samples() {
		f.Add(pair[0])
	}
	f.Fuzz(func(t *testing.T, in string) {
		mediaType := Type([]byte(in))
		once, err := strip(in, mediaType)
		if err != nil {
			return
		}
		if twice, err := strip(once, mediaType); err != nil || twice != once || len(once) > 2*len(in) {
			t.Errorf("%q, then %q, %v", once, twice, err)
		}
	})
}
