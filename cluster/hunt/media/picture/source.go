package picture

import (
	"bytes"
	"image"
	"image/color"
)

// Limits of the source of an icon or a thumbnail, which bound the time and the memory to decode it.
const (
	MaxIconSource = 4 << 20 // bytes
	maxIconSide   = 4096
	maxIconPixels = 2048 * 2048
	maxIconScans  = 64 // of a progressive JPEG; each takes a few bytes, and a pass over all pixels

	// maxPhotoPixels replaces maxIconPixels for a color JPEG, which is what phones send. Decoding it takes at most
	// 15 bytes a pixel, or 94 MiB, if it is progressive. A CMYK JPEG of that size would exceed the lease for drawing.
	maxPhotoPixels = 2560 * 2560

	// These limits apply to the thumbnail of a JPEG as a camera writes it, which takes at most 3 bytes a pixel.
	maxCameraSide   = 16384
	maxCameraPixels = 25_000_000

	// ordinaryPixelsPerByte is several times what JPEG achieves for a photo. A picture of one color has more.
	ordinaryPixelsPerByte = 48
)

// Markers of JPEG; see ITU-T T.81, table B.1. Compressed data cannot contain them. A color profile can, which only
// makes a file seem more expensive than it is.
const (
	startOfProgressiveFrame = "\xff\xc2"
	startOfScan             = "\xff\xda"
)

// cost describes the work of decoding a file. It is zero unless the file is a PNG or a JPEG.
type cost struct {
	pixels, longerSide int
	scans              int // passes over the pixels
	isColorJPEG        bool
	isFromCamera       bool // it is a color JPEG that is not progressive, and has one scan
}

// measure decodes no pixels.
func measure(file []byte) cost {
	config, format, err := image.DecodeConfig(bytes.NewReader(file))
	if err != nil {
		return cost{}
	}

	c := cost{pixels: config.Width * config.Height, longerSide: max(config.Width, config.Height), scans: 1}
	if format == "jpeg" {
		c.scans = bytes.Count(file, []byte(startOfScan))
		c.isColorJPEG = config.ColorModel == color.YCbCrModel
		c.isFromCamera = c.isColorJPEG && c.scans == 1 && !bytes.Contains(file, []byte(startOfProgressiveFrame))
	}
	return c
}

func (c cost) isWithinLimits() bool {
	maxPixels := maxIconPixels
	if c.isColorJPEG {
		maxPixels = maxPhotoPixels
	}
	return c.pixels > 0 && c.pixels <= maxPixels && c.longerSide <= maxIconSide && c.scans <= maxIconScans
}

func (c cost) isWithinCameraLimits() bool {
	return c.isFromCamera && c.pixels <= maxCameraPixels && c.longerSide <= maxCameraSide
}

// IsOrdinaryPhoto reports whether a file is a JPEG as the pages send it. The time to draw its thumbnail is then short,
// and in proportion to its bytes.
func IsOrdinaryPhoto(file []byte) bool {
	c := measure(file)
	return c.isFromCamera && c.isWithinLimits() && c.pixels <= ordinaryPixelsPerByte*len(file)
}

// decode returns nil for a damaged file. The caller has checked the limits.
func decode(file []byte) image.Image {
	source, _, err := image.Decode(bytes.NewReader(file))
	if err != nil || source.Bounds().Empty() {
		return nil
	}
	return source
}
