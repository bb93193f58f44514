package mediafile

import (
	"bytes"
	"encoding/base64"
	"errors"
	"image"
	"image/color/palette"
	"image/gif"
	"strings"
	"testing"
)

// huntSamples extends samples by what only Clean supports.
func huntSamples() map[string][2]string {
	all := samples()

	var g bytes.Buffer
	frame := image.NewPaletted(image.Rect(0, 0, 4, 4), palette.Plan9)
	gif.EncodeAll(&g, &gif.GIF{Image: []*image.Paletted{frame, frame}, Delay: []int{5, 5}})
	extensions := "\x21\xfe\x0f" + secret + "\x00" + "\x21\xff\x0bXMP DataXMP\x0f" + secret + "\x00"
	all[GIF] = [2]string{g.String()[:g.Len()-1] + extensions + ";" + secret, g.String()}

	png := func(chunks string) string { return all[PNG][1][:33] + chunks + all[PNG][1][33:] }
	frames := pngChunk("acTL", "count") + pngChunk("fcTL", "delay") + pngChunk("fdAT", "pixels")
	all["animated PNG"] = [2]string{png(frames + pngChunk("iTXt", secret)), png(frames)}
	const rotation = "MM\x00\x2a\x00\x00\x00\x08\x00\x01" +
		"\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	all["rotated PNG"] = [2]string{png(pngChunk("eXIf", rotation+secret)), png(pngChunk("eXIf", rotation))}

	webp := func(chunk string) string {
		header := riffChunk("VP8X", "\x02"+strings.Repeat("\x00", 9))
		return riffChunk("RIFF", "WEBP"+header+riffChunk("ANIM", "repeat")+riffChunk("ANMF", "pixels")+chunk)
	}
	all["animated WebP"] = [2]string{webp(riffChunk("XMP ", "53")), webp(riffChunk("JUNK", "\x00\x00"))}

	svg := func(metadata, lineBreak, photo string) string {
		encoded := base64.StdEncoding.EncodeToString([]byte(photo))
		url := "data:image/jpeg;base64," + encoded[:76] + lineBreak + encoded[76:]
		return `<svg><metadata id="a"/><image href="` + url + `"/>` + metadata + "</svg>"
	}
	all[SVG] = [2]string{svg(`<metadata id="b">`+secret+"</metadata>", "&#10;", all[JPEG][0]), svg("", "", all[JPEG][1])}
	return all
}

func clean(in string) (string, error) {
	var out strings.Builder
	err := Clean(&out, strings.NewReader(in), Type([]byte(in)))
	return out.String(), err
}

func TestCleanPictures(t *testing.T) {
	for name, pair := range huntSamples() {
		for _, in := range pair {
			if got, err := clean(in); err != nil || got != pair[1] {
				t.Errorf("%s: got %.120q, %v, want %.120q", name, got, err, pair[1])
			}
		}
	}
	for _, in := range []string{"\x00\x00\x00\x18ftypheic", "\x00\x00\x00\x18ftypavif", "II*\x00"} {
		if _, err := clean(in); !errors.Is(err, ErrCannotClean) {
			t.Errorf("%q: got %v", in, err)
		}
	}
}

func FuzzClean(f *testing.F) {
	for _, pair := range huntSamples() {
		f.Add(pair[0])
	}
	f.Add("\xff\xd8\xff\xdb\x40\x00") // ends inside a segment
	f.Fuzz(func(t *testing.T, in string) {
		if out, err := clean(in); (err != nil && !IsRejection(err)) || len(out) > 2*len(in) {
			t.Errorf("%q, %v", out, err)
		}
	})
}
