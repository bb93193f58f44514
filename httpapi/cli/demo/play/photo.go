package play

import (
	"bytes"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"math/rand/v2"
)

// The layout of a photo, in pixels.
const (
	photoWidth  = 1200
	photoHeight = 800
	horizon     = 430
	ground      = 720
)

// rgb is a color as 0xRRGGBB.
type rgb uint32

const (
	white rgb = 0xfffaf0
	ink   rgb = 0x2b3440
	red   rgb = 0xc8452f
	lamp  rgb = 0xffd66b
)

// daylight is the colors of a time of day.
type daylight struct{ sky, haze, sea, land rgb }

var (
	daylights = []daylight{
		{0x4fa3d9, 0xdff3fa, 0x1f6f96, 0x7fb866},
		{0x6fb1cf, 0xfde3b8, 0x2a7088, 0xecd29b},
		{0x6a5fa8, 0xffb27a, 0x41477e, 0x628f62},
		{0x8fb8e0, 0xffd6dc, 0x4a86a8, 0xe3c08d},
	}
	jackets = []rgb{0xe4572e, 0xf3b61f, 0x1b998b, 0x8f5fc2, 0xee7ba5, 0x2d6cdf}
	skins   = []rgb{0xffdbb8, 0xeab88c, 0xc98d5c, 0x96603c}
	hairs   = []rgb{0x2b211c, 0x5b3a24, 0xb5562b, 0xe0b95c}
)

// photo returns a JPEG of a team that poses by the sea.
func photo(rng *rand.Rand) []byte {
	c := canvas{image.NewRGBA(image.Rect(0, 0, photoWidth, photoHeight)), rng}
	light := pick(rng, daylights)

	// The sky, with the sun and clouds.
	c.gradient(0, horizon, light.sky, light.haze)
	c.disk(c.between(150, 1050), c.between(150, horizon), 80, 0xfff3cf)
	for range 3 {
		x := c.between(0, 1050)
		y := c.between(70, 220)
		c.line(x, y, x+140, y, 22, white)
		c.disk(x+58, y-16, 38, white)
	}

	// A lighthouse, the sea with waves, and the shore.
	c.lighthouse(pick(rng, []float64{110, 1090}))
	c.gradient(horizon, photoHeight, light.sea, light.sky)
	for range 14 {
		x := c.between(0, photoWidth)
		y := c.between(horizon+20, ground)
		c.line(x, y, x+c.between(30, 90), y, 1.5, light.haze)
	}
	c.disk(c.between(400, 800), 3100, 2500, light.land)

	const spacing = 175
	size := 2 + rng.IntN(4)
	for i, jacket := range rng.Perm(len(jackets))[:size] {
		c.person(photoWidth/2+spacing*(float64(i)-float64(size-1)/2), jackets[jacket])
	}

	var out bytes.Buffer
	jpeg.Encode(&out, c.image, &jpeg.Options{Quality: 88}) // a buffer cannot fail
	return out.Bytes()
}

func pick[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }

type canvas struct {
	image *image.RGBA
	rng   *rand.Rand
}

func (c canvas) between(low, high float64) float64 { return low + (high-low)*c.rng.Float64() }

func (c canvas) lighthouse(x float64) {
	const top = 190
	c.disk(x, top-32, 20, red)
	c.line(x, top-20, x, top, 17, lamp)
	for y := range horizon - top {
		half := 20 + float64(y)/12
		c.line(x-half, float64(top+y), x+half, float64(top+y), 1, []rgb{red, white}[y/42%2])
	}
	c.line(x-27, top, x+27, top, 4, ink)
	c.disk(x, horizon+210, 250, 0x55606a)
}

func (c canvas) person(x float64, jacket rgb) {
	skin := pick(c.rng, skins)
	shoulders := c.between(440, 510)
	hips := shoulders + 105
	for _, side := range []float64{-1, 1} {
		c.line(x+side*20, hips, x+side*c.between(22, 50), ground, 18, ink)
		sin, cos := math.Sincos(pick(c.rng, []float64{0.35, 0.6, 0.8, 2.7})) // from straight up
		arm := x + side*34
		c.disk(arm+side*118*sin, shoulders-118*cos, 15, skin)
		c.line(arm, shoulders, arm+side*98*sin, shoulders-98*cos, 15, jacket)
	}
	c.line(x, shoulders+18, x, hips-18, 44, jacket)

	face := shoulders - 58
	c.disk(x, face-11, 43, pick(c.rng, hairs))
	c.disk(x, face, 37, skin)
	c.disk(x, face+9, 15, white)
	c.line(x-12, face-1, x+12, face-1, 12, skin) // leaves a smile
	c.disk(x-13, face-5, 4, ink)
	c.disk(x+13, face-5, 4, ink)
}

func (c canvas) gradient(top, bottom int, from, to rgb) {
	for y := top; y < bottom; y++ {
		shade := mix(mix(color.RGBA{}, from, 1), to, float64(y-top)/float64(bottom-top))
		for x := range photoWidth {
			c.image.SetRGBA(x, y, shade)
		}
	}
}

func (c canvas) disk(x, y, radius float64, fill rgb) { c.line(x, y, x, y, radius, fill) }

// line fills all that is within radius of a segment, with an antialiased edge.
func (c canvas) line(x0, y0, x1, y1, radius float64, fill rgb) {
	box := image.Rect(int(x0), int(y0), int(x1), int(y1)).Inset(-int(radius) - 2).Intersect(c.image.Rect)
	dx := x1 - x0
	dy := y1 - y0
	for y := box.Min.Y; y < box.Max.Y; y++ {
		for x := box.Min.X; x < box.Max.X; x++ {
			px := float64(x) - x0
			py := float64(y) - y0
			along := clamp((px*dx + py*dy) / max(dx*dx+dy*dy, 1))
			coverage := clamp(radius + 0.5 - math.Hypot(px-along*dx, py-along*dy))
			c.image.SetRGBA(x, y, mix(c.image.RGBAAt(x, y), fill, coverage))
		}
	}
}

func clamp(f float64) float64 { return min(max(f, 0), 1) }

func mix(below color.RGBA, above rgb, opacity float64) color.RGBA {
	channel := func(from uint8, to rgb) uint8 { return uint8(float64(from)*(1-opacity) + float64(to&0xff)*opacity) }
	return color.RGBA{
		R: channel(below.R, above>>16), G: channel(below.G, above>>8), B: channel(below.B, above), A: 0xff,
	}
}
