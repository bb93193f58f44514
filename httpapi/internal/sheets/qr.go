package sheets

import (
	"fmt"
	"html/template"
	"image/color"
	"strings"

	"github.com/boombuler/barcode"
	"github.com/boombuler/barcode/qr"
)

// quietZone is the light margin that ISO/IEC 18004 requires, in modules.
const quietZone = 4

// MaxQRBytes is the longest text that a QR code holds at error correction level M.
const MaxQRBytes = 2331

// QR is a QR code, including its quiet zone.
type QR struct{ code barcode.Barcode }

// NewQR encodes text at error correction level M, which tolerates 15 % damage. It fails
// if the text exceeds MaxQRBytes.
func NewQR(text string) (QR, error) {
	code, err := qr.Encode(text, qr.M, qr.Unicode)
	if err != nil {
		return QR{}, fmt.Errorf("encode a QR code of %d bytes: %w", len(text), err)
	}
	return QR{code}, nil
}

// newPostedQR encodes text at level H, which tolerates 30 % damage, for a sheet that is exposed to rain and dirt.
// A text of more than 1,273 bytes has the level of NewQR.
func newPostedQR(text string) (QR, error) {
	if code, err := qr.Encode(text, qr.H, qr.Unicode); err == nil {
		return QR{code}, nil
	}
	return NewQR(text)
}

func (q QR) size() int { return q.code.Bounds().Dx() + 2*quietZone }

// dark reports whether a module is dark. Positions in the quiet zone and beyond it are light.
func (q QR) dark(x, y int) bool {
	x -= quietZone
	y -= quietZone
	n := q.code.Bounds().Dx()
	return x >= 0 && y >= 0 && x < n && y < n && color.GrayModel.Convert(q.code.At(x, y)).(color.Gray).Y < 128
}

// SVG draws the code at most width CSS pixels wide. Scanners need modules of equal,
// whole-pixel size on an opaque background.
func (q QR) SVG(label string, width int) template.HTML {
	n := q.size()

	// Each horizontal run of dark modules is one rectangle.
	var path strings.Builder
	for y := range n {
		for x := 0; x < n; x++ {
			start := x
			for q.dark(x, y) {
				x++
			}
			if x > start {
				fmt.Fprintf(&path, "M%d %dh%dv1H%[1]dz", start, y, x-start)
			}
		}
	}

	pixels := max(width/n, 1) * n
	return template.HTML(fmt.Sprintf(
		`<svg class="qr" role="img" aria-label="%[4]s" viewBox="0 0 %[1]d %[1]d" width="%[2]d" height="%[2]d" shape-rendering="crispEdges">`+
			`<path d="M0 0h%[1]dv%[1]dH0z" fill="#fff"/><path d="%[3]s"/></svg>`,
		n, pixels, path.String(), template.HTMLEscapeString(label),
	))
}

// Text draws the code for a terminal, with two rows of modules per line. With ansi it sets
// black on white itself; otherwise it assumes light text on a dark background.
func (q QR) Text(ansi bool) string {
	// In an index of blocks, bit 0 fills the upper half of the character, and bit 1 the lower half.
	blocks := [...]string{" ", "▀", "▄", "█"}

	var b strings.Builder
	for y := 0; y < q.size(); y += 2 {
		if ansi {
			b.WriteString("\x1b[38;5;16;48;5;231m")
		}

		for x := range q.size() {
			i := 0
			for half := range 2 {
				// A filled half has the text's color, which is black with ansi, and otherwise light.
				if q.dark(x, y+half) == ansi {
					i |= 1 << half
				}
			}
			b.WriteString(blocks[i])
		}

		if ansi {
			b.WriteString("\x1b[0m")
		}
		b.WriteByte('\n')
	}
	return b.String()
}
