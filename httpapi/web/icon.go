package web

import (
	"bytes"
	"cmp"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"net/http"
	"sync"
)

// The colors are --brand, --on-brand and --blaze of src/ui/tokens.css.
const themeColor = "#15372b"

var (
	brand   = color.RGBA{0x15, 0x37, 0x2b, 0xff}
	onBrand = color.RGBA{0xfb, 0xf5, 0xe6, 0xff}
	blaze   = color.RGBA{0xff, 0xa2, 0x4d, 0xff}
)

// appearance is the color and the icons that a browser shows around a page, as in its tab and on the home screen.
type appearance struct {
	Color  string
	logo   string // see Hunt
	prefix string
}

// appearance returns the appearance of a page, which follows the hunt's brand. The console keeps Cairn's.
func (s *Site) appearance(entry Entry, hunt Hunt) appearance {
	if entry == Admin {
		hunt = Hunt{}
	}
	return appearance{cmp.Or(hunt.Color, themeColor), hunt.Logo, s.prefix}
}

// minLogoIcon is the smallest icon that the API draws of a logo.
const minLogoIcon = 192

// Icon returns the URL of an icon with at least size pixels. size must be one of those in icons.
func (l appearance) Icon(size int) string {
	if l.logo != "" {
		return fmt.Sprintf("%s?icon=%d", l.logo, max(size, minLogoIcon))
	}
	return fmt.Sprintf("%s/icons/%d.png", l.prefix, size)
}

// stone is one of the ellipses of Cairn's mark, in the 64 x 64 box of src/ui/Mark.tsx. Its tilt is in radians.
type stone struct {
	x, y, rx, ry, tilt float64
	color              color.RGBA
}

var stones = []stone{
	{32, 53, 25, 8, 0, onBrand},
	{32.5, 36.4, 18.6, 6.8, -0.08, onBrand},
	{31.5, 21.8, 12.7, 5.6, 0.12, onBrand},
	{33, 8.8, 7, 5.4, 0, blaze},
}

// icons are drawn on first use. iOS accepts only PNG, and wants it opaque. The second argument
// keeps the mark inside the circle that Android's masks leave visible.
var icons = map[string]func() []byte{
	"64.png": icon(64, 0.84), "180.png": icon(180, 0.66), "192.png": icon(192, 0.58), "512.png": icon(512, 0.58),
}

// ServeIcon responds with an icon, or returns false if there is none of that name.
func ServeIcon(w http.ResponseWriter, r *http.Request, name string) bool {
	draw, ok := icons[name]
	if ok {
		write(w, r, "image/png", "public, max-age=86400", bytes.NewReader(draw()))
	}
	return ok
}

// icon returns a function that encodes a square of size pixels, of which the mark takes a fraction.
func icon(size int, fraction float64) func() []byte {
	return sync.OnceValue(func() []byte {
		img := image.NewRGBA(image.Rect(0, 0, size, size))
		unit := 64 / (float64(size) * fraction) // of the box, per pixel
		toBox := func(pixel int) float64 { return 32 + (float64(pixel)+0.5-float64(size)/2)*unit }

		for y := range size {
			for x := range size {
				c := brand
				for _, s := range stones {
					// Antialiasing: a pixel whose center is on the edge is half covered.
					c = blend(c, s.color, 0.5-s.distance(toBox(x), toBox(y))/unit)
				}
				img.SetRGBA(x, y, c)
			}
		}

		var out bytes.Buffer
		_ = png.Encode(&out, img) // writing to a Buffer cannot fail
		return out.Bytes()
	})
}

// distance approximates the distance from the stone's edge to first order. It is negative inside.
func (s stone) distance(x, y float64) float64 {
	sin, cos := math.Sincos(s.tilt)
	u := ((x-s.x)*cos + (y-s.y)*sin) / s.rx
	v := ((y-s.y)*cos - (x-s.x)*sin) / s.ry
	r := math.Hypot(u, v)
	if r == 0 {
		return -s.ry
	}
	return (r - 1) * r / math.Hypot(u/s.rx, v/s.ry)
}

func blend(under, over color.RGBA, coverage float64) color.RGBA {
	a := min(max(coverage, 0), 1)
	mix := func(u, o uint8) uint8 { return uint8(math.Round(float64(u)*(1-a) + float64(o)*a)) }
	return color.RGBA{mix(under.R, over.R), mix(under.G, over.G), mix(under.B, over.B), 0xff}
}
