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
// if it is small, or is not a PNG or a JPEG within the limits of an icon's source.
func Thumbnail(photo []byte) []byte {
	source := decodeLimited(photo)
	if source == nil {
		return nil
	}
	size := source.Bounds().Size()
	longer := max(size.X, size.Y)
	isTurnedPNG := mediafile.Type(photo) == mediafile.PNG && bytes.Contains(photo, []byte("eXIfMM"))
	if longer <= thumbnailSide || isTurnedPNG {
		return nil
	}

	// The fast scaler looks at only four pixels, so one step from a photo's size would be grainy.
	width := max(size.X*thumbnailSide/longer, 1)
	height := max(size.Y*thumbnailSide/longer, 1)
	double := image.NewRGBA(image.Rect(0, 0, 2*width, 2*height))
	draw.Draw(double, double.Bounds(), image.White, image.Point{}, draw.Src)
	draw.ApproxBiLinear.Scale(double, double.Bounds(), source, source.Bounds(), draw.Over, nil)
	small := image.NewRGBA(image.Rect(0, 0, width, height))
	draw.ApproxBiLinear.Scale(small, small.Bounds(), double, double.Bounds(), draw.Src, nil)

	var out bytes.Buffer
	_ = jpeg.Encode(&out, small, &jpeg.Options{Quality: thumbnailQuality}) // writing to a Buffer cannot fail
	return slices.Insert(out.Bytes(), 2, mediafile.OrientationSegment(photo)...)
}
