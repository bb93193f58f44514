package picture

import (
	"bytes"
	"encoding/binary"
	"image"
	"image/color"
	"image/jpeg"
	"slices"
	"testing"

	"golang.org/x/image/draw"
)

func TestThumbnail(t *testing.T) {
	encode := func(width, height int) []byte {
		var out bytes.Buffer
		if err := jpeg.Encode(&out, image.NewGray(image.Rect(0, 0, width, height)), nil); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}

	const turned = "\xff\xe1\x00\x22" + "Exif\x00\x00" + "MM\x00\x2a\x00\x00\x00\x08\x00\x01" +
		"\x01\x12\x00\x03\x00\x00\x00\x01\x00\x06\x00\x00\x00\x00\x00\x00"
	small := Thumbnail(slices.Insert(encode(800, 600), 2, []byte(turned)...))
	config, err := jpeg.DecodeConfig(bytes.NewReader(small))
	if err != nil || config.Width != 384 || config.Height != 288 || !bytes.Contains(small, []byte(turned)) {
		t.Errorf("got %+v, %v", config, err)
	}

	for name, photo := range map[string][]byte{
		"small": encode(384, 300), "too wide": encode(maxIconSide+1, 1), "damaged": encode(800, 600)[:700],
	} {
		if Thumbnail(photo) != nil {
			t.Errorf("%s: got a thumbnail", name)
		}
	}
}

// header returns the beginning of a color JPEG, which is all that measure decodes.
func header(t *testing.T, frame string, width, height int) []byte {
	var out bytes.Buffer
	if err := jpeg.Encode(&out, image.NewRGBA(image.Rect(0, 0, 8, 8)), nil); err != nil {
		t.Fatal(err)
	}
	file := out.Bytes()
	start := file[bytes.Index(file, []byte(baselineFrame)):]
	copy(start, frame)
	binary.BigEndian.PutUint16(start[5:], uint16(height))
	binary.BigEndian.PutUint16(start[7:], uint16(width))
	return file
}

const baselineFrame = "\xff\xc0"

func TestLimitsOfPhotos(t *testing.T) {
	for _, c := range []struct {
		frame         string
		width, height int
		want          bool
	}{
		{startOfProgressiveFrame, 2560, 2560, true},
		{startOfProgressiveFrame, 2560, 2561, false},
		{baselineFrame, 5000, 5000, true},
		{baselineFrame, 5000, 5001, false},
		{baselineFrame, maxCameraSide + 1, 1, false},
	} {
		cost := measure(header(t, c.frame, c.width, c.height))
		if got := cost.isWithinLimits() || cost.isWithinCameraLimits(); got != c.want {
			t.Errorf("frame %x of %d by %d pixels is decoded: %t", c.frame, c.width, c.height, got)
		}
	}
}

func TestThumbnailOfPhotoFromCamera(t *testing.T) {
	var photo bytes.Buffer
	pixels := image.NewYCbCr(image.Rect(0, 0, 4400, 1600), image.YCbCrSubsampleRatio420)
	if err := jpeg.Encode(&photo, pixels, nil); err != nil {
		t.Fatal(err)
	}
	if Thumbnail(photo.Bytes()) == nil {
		t.Error("it has no thumbnail")
	}
}

func TestOnlyOrdinaryPhotosAreWorthTheirBytes(t *testing.T) {
	padded := func(frame string) []byte { return append(header(t, frame, 1600, 1200), make([]byte, 100<<10)...) }
	if !IsOrdinaryPhoto(padded(baselineFrame)) {
		t.Error("a photo of 100 KiB is not ordinary")
	}
	for name, file := range map[string][]byte{
		"few bytes":   header(t, baselineFrame, 1600, 1200),
		"progressive": padded(startOfProgressiveFrame),
		"two scans":   append(padded(baselineFrame), startOfScan...),
	} {
		if IsOrdinaryPhoto(file) {
			t.Errorf("%s: it is ordinary", name)
		}
	}
}

// TestShrink compares the result with that of a library, for a gradient in each way of storing colors.
func TestShrink(t *testing.T) {
	bounds := image.Rect(0, 0, 403, 301)
	transparent := image.NewNRGBA(bounds)
	sources := map[string]image.Image{"transparent": transparent}
	for ratio := range image.YCbCrSubsampleRatio410 + 1 {
		photo := image.NewYCbCr(bounds, ratio)
		for y := range bounds.Dy() {
			for x := range bounds.Dx() {
				photo.Y[photo.YOffset(x, y)] = byte(60 + (x+y)/6)
				photo.Cb[photo.COffset(x, y)], photo.Cr[photo.COffset(x, y)] = byte(100+x/8), byte(150-y/6)
				transparent.SetNRGBA(x, y, color.NRGBA{byte(x / 2), byte(y / 2), 0, byte(x / 2)})
			}
		}
		sources[ratio.String()] = photo
	}

	for name, source := range sources {
		want := image.NewRGBA(image.Rect(0, 0, 384, 286))
		draw.Draw(want, want.Rect, image.White, image.Point{}, draw.Src)
		draw.BiLinear.Scale(want, want.Rect, source, bounds, draw.Over, nil)
		got := image.NewRGBA(want.Rect)
		draw.Draw(got, got.Rect, shrink(source, got.Rect), image.Point{}, draw.Src)

		for i := range want.Pix {
			if difference := int(got.Pix[i]) - int(want.Pix[i]); difference < -5 || difference > 5 {
				t.Fatalf("%s: byte %d is %d, want about %d", name, i, got.Pix[i], want.Pix[i])
			}
		}
	}
}
