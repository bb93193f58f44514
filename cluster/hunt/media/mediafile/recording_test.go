package mediafile

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func sectionOf(s string) *io.SectionReader {
	return io.NewSectionReader(strings.NewReader(s), 0, int64(len(s)))
}

func cleanFile(in string) (out string, hevc bool, err error) {
	var cleaned strings.Builder
	hevc, err = CleanFile(&cleaned, sectionOf(in))
	return cleaned.String(), hevc, err
}

// recordings returns the files that testdata/recordings/make.sh has made with FFmpeg, by name.
func recordings(t testing.TB) map[string]string {
	names, _ := filepath.Glob("../../../../testdata/recordings/place*")
	if len(names) == 0 {
		t.Fatal("no recordings found")
	}
	all := map[string]string{}
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all[filepath.Base(name)] = string(data)
	}
	return all
}

func TestCleanRecordings(t *testing.T) {
	const place = "+47.2057+008.5000/"
	for name, in := range recordings(t) {
		out, hevc, err := cleanFile(in)
		if err != nil || !strings.Contains(in, place) || strings.Contains(out, place) {
			t.Errorf("%s: the place must be in the file, and not in the result: %v", name, err)
		}
		if hevc != strings.Contains(name, "hevc") {
			t.Errorf("%s: HEVC is %v", name, hevc)
		}
		if again, _, err := cleanFile(out); err != nil || again != out || len(out) < len(in)/4 {
			t.Errorf("%s: %d of %d bytes remain, and then %d: %v", name, len(out), len(in), len(again), err)
		}
	}
}

// TestOggChecksum relies on the pages of sound, which are copied as FFmpeg wrote them, with a new checksum.
func TestOggChecksum(t *testing.T) {
	in := recordings(t)["place.opus"]
	out, _, _ := cleanFile(in)
	if !strings.HasSuffix(out, in[strings.LastIndex(in, "OggS"):]) {
		t.Error("the last page has changed")
	}
}

// withDataTrack returns a movie as a phone writes it: the frames first, and between them the samples of a second track.
func withDataTrack(extra string) string {
	tables := mp4Box("stsc", uint32s(0, 2, 1, 2, 1, 2, 1, 1)) + mp4Box("stsz", uint32s(0, 0, 3, 1, 2, 3)) +
		mp4Box("stco", uint32s(0, 2, 25, 33))
	data := mp4Box("trak", mp4Box("mdia", mp4Box("hdlr", zeros(8), "meta"), mp4Box("minf", mp4Box("stbl", tables))))
	video := mp4Box("trak", mp4Box("mdia", mp4Box("hdlr", zeros(8), "vide")))
	return mp4Box("ftyp", "qt  ") + mp4Box("mdat", "frameN47frameE08frame") + mp4Box("moov", video, data, extra)
}

func TestTracksOfData(t *testing.T) {
	out, _, err := cleanFile(withDataTrack(""))
	if want := "frame" + zeros(3) + "frame" + zeros(3) + "frame"; err != nil || !strings.Contains(out, want) ||
		strings.Contains(out, "meta") {
		t.Errorf("got %q, %v", out, err)
	}

	for name, in := range map[string]string{
		"in fragments":         withDataTrack(mp4Box("mvex", "")),
		"beyond the file":      strings.Replace(withDataTrack(""), uint32s(25, 33), uint32s(25, 1<<30), 1),
		"without sample sizes": strings.Replace(withDataTrack(""), "stsz", "stz2", 1),
		"AAC after an MP3 tag": "ID3\x04" + zeros(6) + "\xff\xf1\x50\x80" + zeros(400),
	} {
		if _, _, err := cleanFile(in); !errors.Is(err, ErrCannotClean) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestEditList(t *testing.T) {
	cut := func(seconds uint32) string {
		return mp4With("vide", "") + mp4Box("mvhd", uint32s(0, 0, 0, 600)) + mp4Box("stts", uint32s(0, 1, 50, 1000)) +
			mp4Box("edts", mp4Box("elst", uint32s(0, 1, seconds*600, 0, 1<<16)))
	}
	if got, err := strip(cut(10), MP4); err != nil || got != cut(10) {
		t.Errorf("10 of 50 seconds: got %q, %v", got, err)
	}
	for _, seconds := range []uint32{0, 40} { // recorders write 0 for a length that is not known yet
		if _, err := strip(cut(seconds), MP4); !errors.Is(err, ErrTooLong) {
			t.Errorf("%d of 50 seconds: got %v", seconds, err)
		}
	}
	if _, _, err := cleanFile(cut(40)); err != nil {
		t.Errorf("the video of a hunt: %v", err)
	}
}

func FuzzCleanFile(f *testing.F) {
	for _, in := range recordings(f) {
		f.Add(in)
	}
	f.Add(withDataTrack(""))
	f.Fuzz(func(t *testing.T, in string) {
		if out, _, err := cleanFile(in); (err != nil && !IsRejection(err)) || len(out) > 2*len(in) {
			t.Errorf("%q, %v", out, err)
		}
	})
}
