package mediafile

import (
	"encoding/binary"
	"strings"
	"testing"
)

// exifWithLatitude returns the start of a JPEG whose Exif data has only a latitude, in whole degrees.
func exifWithLatitude(degrees byte) string {
	return "\xff\xd8\xff\xe1\x00\x4c" + exifPrefix + "MM\x00*\x00\x00\x00\x08" +
		"\x00\x01\x88\x25\x00\x04\x00\x00\x00\x01\x00\x00\x00\x1a\x00\x00\x00\x00" + // leads to the GPS directory
		"\x00\x01\x00\x02\x00\x05\x00\x00\x00\x03\x00\x00\x00\x2c\x00\x00\x00\x00" + // leads to the fractions
		"\x00\x00\x00" + string(degrees) + "\x00\x00\x00\x01" + strings.Repeat("\x00\x00\x00\x00\x00\x00\x00\x01", 2)
}

func TestHasPosition(t *testing.T) {
	check := func(name, file string, want bool) {
		t.Helper()
		if got, err := HasPosition(sectionOf(file)); got != want || err != nil {
			t.Errorf("%s: got %t, %v; want %t", name, got, err, want)
		}
	}

	for name, file := range recordings(t) {
		check(name, file, true)
		cleaned, _, _ := cleanFile(file)
		check("cleaned "+name, cleaned, false)
	}

	filler := strings.Repeat("x", 2*SearchedBytes)
	check("Exif", exifWithLatitude(47), true)
	check("Exif without a fix", exifWithLatitude(0), false)
	check("cover at the end", "ID3"+filler+exifWithLatitude(47), true)
	check("XMP", "\xff\xd8\xff\xe1<exif:GPSLatitude>47,12N", true)
	check("text", "Go to +47.2057+008.5000/", false)

	wrap := func(name, content string) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(8+len(content)))) + name + content
	}
	header := wrap("moov", wrap("trak", filler)+wrap("udta", wrap("\xa9xyz", "+47.2057+008.5000/")))
	check("long movie", wrap("ftyp", "isom")+header+wrap("mdat", filler), true)

	for format, want := range map[string]bool{"gpmd": true, "avc1": false} {
		table := wrap("stbl", wrap("stsd", "\x00\x00\x00\x00\x00\x00\x00\x01"+wrap(format, "settings")))
		check(format, wrap("ftyp", "isom")+wrap("moov", wrap("trak", wrap("mdia", wrap("minf", table)))), want)
	}

	check("PDF", "%PDF-1.7"+filler+exifWithLatitude(47)+filler, true)
	check("PDF without a fix", "%PDF-1.7"+filler+exifWithLatitude(0)+filler, false)
}

func FuzzHasPosition(f *testing.F) {
	f.Add(exifWithLatitude(47))
	for _, file := range recordings(f) {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file string) {
		if _, err := HasPosition(sectionOf(file)); err != nil {
			t.Error(err)
		}
	})
}
