package mediafile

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

func uint32s(values ...uint32) string {
	encoded, _ := binary.Append(nil, binary.BigEndian, values)
	return string(encoded)
}

// mp4With has the track 1, whose ticks are milliseconds.
func mp4With(handler, extra string) string {
	info := mp4Box("minf", mp4Box("dinf", extra), mp4Box("stbl", mp4Box("stsd", "codec"), extra), extra)
	media := mp4Box("mdia", mp4Box("mdhd", uint32s(0, 0, 0, 1000)), mp4Box("hdlr", zeros(8), handler), info)
	track := mp4Box("trak", mp4Box("tkhd", uint32s(0, 0, 0, 1), "matrix"), media, extra)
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

// videosOf returns videos that state their duration in different ways.
func videosOf(seconds uint32) map[string]string {
	ms := seconds * 1000
	mp4 := mp4With("vide", "")
	webm := webmWith("\x01", "") + "\xa3\x84\x81" + zeros(3)
	fragment := func(header, run string) string {
		return mp4Box("moof", mp4Box("traf", mp4Box("tfhd", header), mp4Box("trun", run)))
	}
	half := fragment(uint32s(0, 1), uint32s(0x305, 2, 1e6, 1e6, ms/4, 1e6, ms/4, 1e6))
	table := mp4Box("stts", uint32s(0, 2, seconds, 400, seconds, 600))
	second := mp4Box("tkhd", uint32s(1<<24, 0, 0, 0, 0, 2)) + mp4Box("mdhd", uint32s(1<<24, 0, 0, 0, 0, 1000))
	defaults := mp4Box("mvex", mp4Box("trex", uint32s(0, 1, 1, 1000)))
	return map[string]string{
		"sample tables":      mp4 + table + second + table,
		"fragments":          mp4 + half + half,
		"fragment's default": mp4 + fragment(uint32s(0xb, 1, 0, 0, 1, 1000), uint32s(0, seconds)),
		"track's default":    mp4 + defaults + fragment(uint32s(0, 1), uint32s(0, seconds)),
		"simple block":       webm + "\xe7\x84" + uint32s(ms-10_000) + "\xa3\x84\x81\x27\x10\x00",
		"block group":        webm + "\xe7\x84" + uint32s(ms+1) + "\xa0\x86\xa1\x84\x81\xff\xff\x00",
		"late start":         webmWith("\x01", "") + "\xe7\x84" + uint32s(ms) + "\xa3\x86frames",
		"microseconds":       webm + "\x2a\xd7\xb1\x82\x03\xe8\xe7\x84" + uint32s(ms*1000) + "\xa3\x84\x81" + zeros(3),
	}
}

func TestVideoDuration(t *testing.T) {
	for name, in := range videosOf(34) {
		if got, err := strip(in, Type([]byte(in))); err != nil || got != in {
			t.Errorf("%s, 34 s: got %q, %v", name, got, err)
		}
	}
	for name, in := range videosOf(36) {
		if _, err := strip(in, Type([]byte(in))); !errors.Is(err, ErrTooLong) {
			t.Errorf("%s, 36 s: got %v", name, err)
		}
	}
}
