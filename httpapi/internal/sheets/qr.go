package sheets

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"

	qr "github.com/piglig/go-qr"
)

// quietZone is the light margin that ISO/IEC 18004 requires, in modules.
const quietZone = 4

// MaxQRBytes is the longest text that a QR code holds at error correction level M.
const MaxQRBytes = 2331

// QR is a QR code, including its quiet zone.
type QR struct{ code *qr.QrCode }

// NewQR encodes text at error correction level M, which tolerates 15 % damage, or at a higher level if that takes
// no more space. It fails if the text exceeds MaxQRBytes.
func NewQR(text string) (QR, error) {
	code, err := qr.EncodeBinary([]byte(text), qr.Medium)
	if err != nil {
		return QR{}, fmt.Errorf("encode a QR code of %d bytes: %w", len(text), err)
	}
	return QR{code}, nil
}

// newPostedQR encodes text at level H, which tolerates 30 % damage, for a sheet that is exposed to rain and dirt.
// A text of more than 1,273 bytes has the level of NewQR.
func newPostedQR(text string) (QR, error) {
	if code, err := qr.EncodeBinary([]byte(text), qr.High); err == nil {
		return QR{code}, nil
	}
	return NewQR(text)
}

func (q QR) size() int { return q.code.Size() + 2*quietZone }

// dark reports whether a module is dark. Positions in the quiet zone and beyond it are light.
func (q QR) dark(x, y int) bool { return q.code.Module(x-quietZone, y-quietZone) }

// SVG draws the code at most width CSS pixels wide. Scanners need modules of equal,
// whole-pixel size on an opaque background.
func (q QR) SVG(label string, width int) template.HTML {
	n := q.size()

	// Each horizontal run of dark modules is one rectangle.
	var path []byte
	write := func(command string, n int) { path = strconv.AppendInt(append(path, command...), int64(n), 10) }
	for y := range n {
		for x := 0; x < n; x++ {
			start := x
			for q.dark(x, y) {
				x++
			}
			if x > start {
				write("M", start)
				write(" ", y)
				write("h", x-start)
				write("v1H", start)
				path = append(path, 'z')
			}
		}
	}

	pixels := max(width/n, 1) * n
	return template.HTML(fmt.Sprintf(
		`<svg class="qr" role="img" aria-label="%[4]s" viewBox="0 0 %[1]d %[1]d" width="%[2]d" height="%[2]d" shape-rendering="crispEdges">`+
			`<path d="M0 0h%[1]dv%[1]dH0z" fill="#fff"/><path d="%[3]s"/></svg>`,
		n, pixels, path, template.HTMLEscapeString(label),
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
