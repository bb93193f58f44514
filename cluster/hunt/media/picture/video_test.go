package picture

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
)

func mp4Box(name string, content ...string) string {
	body := strings.Join(content, "")
	return string(binary.BigEndian.AppendUint32(nil, uint32(8+len(body)))) + name + body
}

func zeros(n int) string { return strings.Repeat("\x00", n) }

func mp4With(handler, extra string) string {
	track := mp4Box("trak", mp4Box("tkhd", "matrix"), mp4Box("mdia", mp4Box("hdlr", zeros(8), handler)), extra)
	return mp4Box("ftyp", "iso5") + mp4Box("moov", track, extra) + mp4Box("mdat", "frames") + extra
}

// webmWith has a segment and a cluster of unknown size.
func webmWith(trackType, extra string) string {
	return "\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\xff\x16\x54\xae\x6b\x85\xae\x83\x83\x81" + trackType + extra +
		"\x1f\x43\xb6\x75\xff\xa3\x86frames" + extra
}

// videoSamples returns videos with and without their positions.
func videoSamples() map[string][2]string {
	const tags = "\x12\x54\xc3\x67"
	blanked := mp4With("vide", mp4Box("free", zeros(16)))
	return map[string][2]string{
		"xyz":  {mp4With("vide", mp4Box("udta", mp4Box("\xa9xyz", "+47+008/"))), blanked},
		"loci": {mp4With("vide", mp4Box("udta", mp4Box("loci", "+47+008/"))), blanked},
		"keys": {mp4With("vide", mp4Box("meta", mp4Box("ilst", "+47+008/"))), blanked},
		"tags": {webmWith("\x01", tags+"\x88+47+008/"), webmWith("\x01", "\xec\x10\x00\x00\x08"+zeros(8))},
		"long size": {
			webmWith("\x01", tags+"\x01"+zeros(6)+"\x08+47+008/"),
			webmWith("\x01", "\xec\x01"+zeros(6)+"\x0b"+zeros(11)),
		},
	}
}

func TestStripVideo(t *testing.T) {
	for name, pair := range videoSamples() {
		if got, err := strip(pair[0], Type([]byte(pair[0]))); err != nil || got != pair[1] {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	for name, in := range map[string]string{
		"only sound":        mp4With("soun", ""),
		"a track of data":   mp4With("vide", "") + mp4With("meta", ""),
		"a track of text":   webmWith("\x01", "\xae\x83\x83\x81\x11"),
		"a truncated box":   mp4With("vide", "") + "\xff\xff\xff\xffudta",
		"a truncated block": webmWith("\x01", "") + "\xa3\x86fra",
	} {
		if _, err := strip(in, Type([]byte(in))); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
