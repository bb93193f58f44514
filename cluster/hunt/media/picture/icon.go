package picture

import (
	"bytes"
	"image"
	"image/png"
	"math"

	"golang.org/x/image/draw"
)

// safeZone is the diameter of the circle that a launcher's mask leaves visible, as a fraction of the icon
// (https://www.w3.org/TR/appmanifest/#icon-masks).
const safeZone = 0.8

// Icon returns a white square of size pixels, as a PNG, with a logo in its safe zone. It returns nil unless the
// logo is a PNG or a JPEG within the limits.
func Icon(logo []byte, size int) []byte {
	if !measure(logo).isWithinLimits() {
		return nil
	}
	source := decode(logo)
	if source == nil {
		return nil
	}
	width := float64(source.Bounds().Dx())
	height := float64(source.Bounds().Dy())

	// The logo's diagonal becomes the diameter of the safe zone.
	scale := safeZone * float64(size) / math.Hypot(width, height)
	left := (size - int(scale*width)) / 2
	top := (size - int(scale*height)) / 2
	icon := image.NewRGBA(image.Rect(0, 0, size, size))
	draw.Draw(icon, icon.Bounds(), image.White, image.Point{}, draw.Src)
	draw.BiLinear.Scale(icon, image.Rect(left, top, size-left, size-top), source, source.Bounds(), draw.Over, nil)

	var out bytes.Buffer
	_ = png.Encode(&out, icon) // writing to a Buffer cannot fail
	return out.Bytes()
}
