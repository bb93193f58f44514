package picture

import (
	"bytes"
	"image"
	"image/jpeg"
	"testing"
)

func TestIconLimits(t *testing.T) {
	logo := func(width, height int) []byte {
		var out bytes.Buffer
		if err := jpeg.Encode(&out, image.NewGray(image.Rect(0, 0, width, height)), nil); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	if Icon(logo(maxIconSide, 1), 192) == nil {
		t.Error("a logo within the limits has no icon")
	}
	for name, source := range map[string][]byte{
		"too wide":        logo(maxIconSide+1, 1),
		"too many pixels": logo(2049, 2048),
		"too many scans":  append(logo(8, 8), bytes.Repeat([]byte{0xff, 0xda}, maxIconScans)...),
		"truncated":       logo(512, 512)[:600],
		"a drawing":       []byte("<svg></svg>"),
	} {
		if Icon(source, 192) != nil {
			t.Errorf("%s: got an icon", name)
		}
	}
}
