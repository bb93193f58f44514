package picture

import (
	"bytes"
	"image"
	"image/jpeg"
	"slices"

	"golang.org/x/image/draw"

	"cairn/cluster/hunt/media/mediafile"
)

const (
	// thumbnailSide is the longer side of a thumbnail in pixels: a tile of the gallery on a screen of double density.
	thumbnailSide    = 384
	thumbnailQuality = 60
)

// Thumbnail returns a small JPEG of a result of mediafile.Strip. It returns nil if the photo itself should be shown:
// if it is small, or is not a PNG or a JPEG within the limits.
func Thumbnail(photo []byte) []byte {
	c := measure(photo)
	isTurnedPNG := mediafile.Type(photo) == mediafile.PNG && bytes.Contains(photo, []byte("eXIfMM"))
	isTooLarge := !c.isWithinLimits() && !c.isWithinCameraLimits()
	if c.longerSide <= thumbnailSide || isTurnedPNG || isTooLarge {
		return nil
	}
	source := decode(photo)
	if source == nil {
		return nil
	}

	size := source.Bounds().Size().Mul(thumbnailSide).Div(c.longerSide)
	small := shrink(source, image.Rect(0, 0, max(size.X, 1), max(size.Y, 1)))

	var out bytes.Buffer
	_ = jpeg.Encode(&out, small, &jpeg.Options{Quality: thumbnailQuality}) // writing to a Buffer cannot fail
	encoded := out.Bytes()
	return slices.Concat(encoded[:2], mediafile.OrientationSegment(photo), encoded[2:])
}

// shrink scales down a decoded picture. The scalers of package draw convert every pixel that they read to RGBA, which
// for a photo takes about as long as decoding it. So each channel is averaged as it is.
func shrink(source image.Image, bounds image.Rectangle) image.Image {
	size := source.Bounds().Size()
	if photo, ok := source.(*image.YCbCr); ok {
		// The color channels may have fewer samples than there are pixels.
		last := photo.COffset(size.X-1, size.Y-1)
		colorSize := image.Pt(last%photo.CStride+1, last/photo.CStride+1)

		small := image.NewYCbCr(bounds, image.YCbCrSubsampleRatio444)
		channel{photo.Y, size, 1, photo.YStride}.averageInto(channel{small.Y, bounds.Max, 1, small.YStride})
		channel{photo.Cb, colorSize, 1, photo.CStride}.averageInto(channel{small.Cb, bounds.Max, 1, small.CStride})
		channel{photo.Cr, colorSize, 1, photo.CStride}.averageInto(channel{small.Cr, bounds.Max, 1, small.CStride})
		return small
	}

	// A JPEG has no transparency, so the picture gets a white background.
	opaque := image.NewRGBA(source.Bounds())
	draw.Draw(opaque, opaque.Rect, image.White, image.Point{}, draw.Src)
	draw.Draw(opaque, opaque.Rect, source, image.Point{}, draw.Over)
	small := image.NewRGBA(bounds)
	for i := range 4 {
		channel{opaque.Pix[i:], size, 4, opaque.Stride}.averageInto(channel{small.Pix[i:], bounds.Max, 4, small.Stride})
	}
	return small
}

// channel is one component of a picture's colors. The sample at x, y is samples[x*step + y*stride].
type channel struct {
	samples      []byte
	size         image.Point
	step, stride int
}

// averageInto sets each sample of small to the mean of the samples of c that it covers.
func (c channel) averageInto(small channel) {
	// Column x of small covers the columns of c from left[x] up to left[x+1], and at least one column.
	left := make([]int, small.size.X+1)
	for x := range left {
		left[x] = x * c.size.X / small.size.X
	}

	columns := make([]uint32, c.size.X) // the sums of the rows that one row of small covers
	for y := range small.size.Y {
		top := y * c.size.Y / small.size.Y
		height := max((y+1)*c.size.Y/small.size.Y-top, 1)
		clear(columns)
		for i := range height {
			row := c.samples[(top+i)*c.stride:]
			for x := range columns {
				columns[x] += uint32(row[x*c.step])
			}
		}

		for x := range small.size.X {
			covered := columns[left[x]:max(left[x+1], left[x]+1)]
			var sum uint32
			for _, column := range covered {
				sum += column
			}
			count := uint32(len(covered) * height)
			small.samples[x*small.step+y*small.stride] = byte((sum + count/2) / count)
		}
	}
}
