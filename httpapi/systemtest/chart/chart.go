// Package chart draws line charts as SVG, for the pictures that benchmarks and long tests leave behind.
package chart

import (
	"bytes"
	"cmp"
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
)

// The layout of a picture, in pixels. Its panels are in rows of two, between a title and the notes.
const (
	// Width is that of every picture.
	Width = 900

	columnStep, rowStep   = 450, 284
	axesLeft, axesTop     = 42, 76 // of the first panel
	axesWidth, axesHeight = 350, 220
	noteHeight            = 18
)

// A picture has no background, so each color has enough contrast with both white and near-black.
const (
	Gray   = "#747d89"
	Orange = "#d1700f"
	Blue   = "#2f81f7"
)

// maxDots is the most points of a curve that are marked with dots.
const maxDots = 20

// Curve is a line through at least one point. No coordinate may be negative.
type Curve struct {
	Color  string
	Dashes string // as in stroke-dasharray; empty for a solid line
	X, Y   []float64
}

// Picture is an SVG document under construction. Its zero value is empty.
type Picture struct {
	body   bytes.Buffer
	panels int
}

func (p *Picture) add(format string, args ...any) { fmt.Fprintf(&p.body, format+"\n", args...) }

func (p *Picture) text(x, y float64, attributes, text string) {
	p.add(`<text x="%.1f" y="%.1f" %s>%s</text>`, x, y, attributes, html.EscapeString(text))
}

// SVG completes the picture with a title and some lines of notes, and returns the document.
func (p *Picture) SVG(title string, notes ...string) []byte {
	p.text(4, 22, `font-size="18" font-weight="600"`, title)
	y := axesTop + (p.panels-1)/2*rowStep + axesHeight + 30
	for _, note := range notes {
		y += noteHeight
		p.text(4, float64(y), "", note)
	}

	const document = `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" fill="%s"
font-family="system-ui, 'Segoe UI', Helvetica, Arial, sans-serif" font-size="12">
%s</svg>
`
	return fmt.Appendf(nil, document, Width, y+8, Gray, &p.body)
}

// Legend names the style of a curve, on the line of the title and x pixels from the left.
func (p *Picture) Legend(x float64, style Curve, name string) {
	p.add(`<path d="M%.0f 17h26" stroke="%s" stroke-width="2.5" stroke-dasharray="%s"/>`,
		x, style.Color, cmp.Or(style.Dashes, "none"))
	p.text(x+33, 22, fmt.Sprintf(`font-size="14" fill="%s"`, style.Color), name)
}

// Panel adds a chart whose axes start at zero, and labels each curve with its last value. The horizontal axis has the
// given marks and unit, and ends at the highest mark.
func (p *Picture) Panel(title string, marks []int, unit string, curves []Curve) {
	p.add(`<g transform="translate(%d %d)">`, p.panels%2*columnStep+axesLeft, p.panels/2*rowStep+axesTop)
	defer p.add(`</g>`)
	p.panels++
	p.text(4-axesLeft, -16, `font-size="13"`, title)

	highest := 1.0
	for _, c := range curves {
		highest = max(highest, slices.Max(c.Y))
	}
	step := tickStep(highest)
	ticks := math.Ceil(highest / step)
	x := func(value float64) float64 { return axesWidth * value / float64(slices.Max(marks)) }
	y := func(value float64) float64 { return axesHeight * (1 - value/(ticks*step)) }

	for i := range int(ticks) + 1 {
		value := float64(i) * step
		p.add(`<path d="M0 %.1fh%d" stroke="%s" opacity="0.25"/>`, y(value), axesWidth, Gray)
		p.text(-6, y(value)+4, `text-anchor="end"`, fmt.Sprintf("%.6g", value))
	}
	for _, mark := range marks {
		p.text(x(float64(mark)), axesHeight+17, `text-anchor="middle"`, fmt.Sprint(mark))
	}
	p.text(axesWidth+16, axesHeight+17, "", unit)

	// The labels go from the bottom up, and one that would overlap the previous one is raised.
	const labelHeight = 14
	last := func(values []float64) float64 { return values[len(values)-1] }
	label := float64(axesHeight + labelHeight)
	slices.SortStableFunc(curves, func(a, b Curve) int { return cmp.Compare(last(a.Y), last(b.Y)) })
	for _, c := range curves {
		p.line(c, x, y)

		label = min(y(last(c.Y)), label-labelHeight)
		format := "%.0f"
		if last(c.Y) < 10 {
			format = "%.1f"
		}
		p.text(x(last(c.X))+9, label+4, fmt.Sprintf(`font-size="13" font-weight="600" fill="%s"`, c.Color),
			fmt.Sprintf(format, last(c.Y)))
	}
}

// line draws a curve. x and y convert its coordinates to pixels.
func (p *Picture) line(c Curve, x, y func(float64) float64) {
	width := 1.5
	var points []string
	for i := range c.Y {
		points = append(points, fmt.Sprintf("%.1f,%.1f", x(c.X[i]), y(c.Y[i])))
		if len(c.Y) <= maxDots {
			width = 2.5
			p.add(`<circle cx="%.1f" cy="%.1f" r="3.5" fill="%s"/>`, x(c.X[i]), y(c.Y[i]), c.Color)
		}
	}
	p.add(`<polyline points="%s" fill="none" stroke="%s" stroke-width="%g" stroke-dasharray="%s"/>`,
		strings.Join(points, " "), c.Color, width, cmp.Or(c.Dashes, "none"))
}

// tickStep returns 1, 2 or 5 times a power of ten, such that at most five steps reach highest.
func tickStep(highest float64) float64 {
	const maxSteps = 5
	power := math.Pow(10, math.Floor(math.Log10(highest/maxSteps)))
	for _, factor := range []float64{1, 2, 5} {
		if maxSteps*factor*power >= highest {
			return factor * power
		}
	}
	return 10 * power
}
