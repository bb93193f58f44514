package document

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

// Defaults and limits of locations, in meters.
const (
	DefaultAreaM = 150       // radius of a search area
	MinAreaM     = 10        // radius of a search area
	MaxMeters    = 1_000_000 // any radius or accuracy
)

// Show says how much teams see of a clue's location.
type Show uint8

const (
	ShowExact Show = iota // a pin
	ShowArea              // a circle that contains the location
	ShowNone
)

var shows = [...]string{"exact", "area", "none"}

// String returns the name in the API.
func (s Show) String() string { return shows[s] }

// Location is the place of a clue. It is secret unless Show is ShowExact.
type Location struct {
	Point           *geo.Point // nil only in an invalid document
	Show            Show
	RequiredWithinM float64 // every guess needs a position this near; 0: none

	// The search area of ShowArea. Generate sets Center.
	Center  *geo.Point
	RadiusM float64 // 0 means DefaultAreaM
}

func (l *Location) areaRadius() float64 { return cmp.Or(l.RadiusM, DefaultAreaM) }

// maxAccuracyM returns the accuracy that a position needs for RequiredWithinM, or 0 if none is needed.
func (l *Location) maxAccuracyM() float64 {
	if l == nil || l.RequiredWithinM == 0 {
		return 0
	}
	return max(l.RequiredWithinM, answer.DefaultMaxAccuracyM)
}

// VisibleLocation is what a team may know of a clue's place.
type VisibleLocation struct {
	Show            Show
	Point           *geo.Point // the pin, or the center of the search area; nil for ShowNone
	RadiusM         float64    // of the search area, or of a check-in at the pin; else 0
	RequiredWithinM float64
}

// Form is what a team needs to know to make a guess. It reveals nothing about the answers.
type Form struct {
	Kinds        []answer.Kind
	Choices      []Choice
	Multiple     bool             // several choices may be selected
	MaxAccuracyM float64          // a less accurate position is rejected; 0 if the clue needs none
	Location     *VisibleLocation // nil if the clue has none
}

// Form returns the description of the clue's guesses for teams that have unlocked it.
func (c *Clue) Form() Form {
	guessable := answer.Clue{Answers: c.Answers}
	l := c.Location
	f := Form{
		Kinds: guessable.Kinds(), Choices: c.Choices, Multiple: guessable.Multiple(), MaxAccuracyM: c.maxAccuracyM(),
	}
	if l == nil {
		return f
	}
	f.Location = &VisibleLocation{Show: l.Show, RequiredWithinM: l.RequiredWithinM}
	switch l.Show {
	case ShowExact:
		f.Location.Point = l.Point
		for i := range c.Answers {
			if a := &c.Answers[i]; a.Kind == answer.Geo && a.Center != nil && *a.Center == *l.Point {
				f.Location.RadiusM = max(f.Location.RadiusM, a.Radius())
			}
		}
	case ShowArea:
		f.Location.Point = l.Center
		f.Location.RadiusM = l.areaRadius()
	case ShowNone:
	}
	return f
}

// maxAccuracyM returns the one limit of all positions that are sent to the clue, or 0 if it uses none.
func (c *Clue) maxAccuracyM() float64 {
	return cmp.Or((&answer.Clue{Answers: c.Answers}).MaxAccuracyM(), c.Location.maxAccuracyM())
}

// defaultLocation places a location without coordinates at the clue's first check-in circle.
func (c *Clue) defaultLocation() {
	for i := 0; c.Location != nil && c.Location.Point == nil && i < len(c.Answers); i++ {
		if c.Answers[i].Kind == answer.Geo {
			c.Location.Point = c.Answers[i].Center
		}
	}
}

func (r *reader) location(to **Location) field {
	return func(n *node, path string) {
		l := &Location{}
		*to = l
		r.object(n, path, map[string]field{
			"lat": r.latitude(&l.Point),
			"lon": r.longitude(&l.Point),
			"show": func(n *node, path string) {
				i := slices.Index(shows[:], n.text)
				l.Show = Show(max(i, 0))
				if i < 0 {
					r.problem(n, path, "must be one of %s", strings.Join(shows[:], ", "))
				}
			},
			"required_within_m": r.meters(&l.RequiredWithinM),
			"radius_m":          r.meters(&l.RadiusM),
			"center": func(n *node, path string) {
				l.Center = &geo.Point{}
				r.object(n, path, map[string]field{"lat": r.latitude(&l.Center), "lon": r.longitude(&l.Center)})
				r.requirePair(n, path)
			},
		})
		r.requirePair(n, path)
	}
}

// requirePair reports an object that has only one of lat and lon.
func (r *reader) requirePair(n *node, path string) {
	if (n.child("lat") == nil) != (n.child("lon") == nil) {
		r.problem(n, path, "needs both lat and lon")
	}
}

// decimalFloat excludes YAML's hexadecimal numbers, .inf and .nan.
var decimalFloat = regexp.MustCompile(`^[+-]?[\d.]+([eE][+-]?\d+)?$`)

// float reads a number from low to high. It reports any other with the advice, and returns low.
func (r *reader) float(n *node, path string, low, high float64, advice string) float64 {
	if n.kind != numberNode {
		r.wrongType(n, path, numberNode)
		return low
	}
	f, err := strconv.ParseFloat(n.text, 64)
	if err != nil || !decimalFloat.MatchString(n.text) || f < low || f > high {
		r.problem(n, path, "is %s; it must be from %s to %s%s",
			quote(n.text), formatFloat(low), formatFloat(high), advice)
		return low
	}
	return f
}

func (r *reader) latitude(to **geo.Point) field {
	return func(n *node, path string) {
		*to = cmp.Or(*to, &geo.Point{})
		(*to).Lat = r.float(n, path, -90, 90, " degrees; are lat and lon swapped?")
	}
}

func (r *reader) longitude(to **geo.Point) field {
	return func(n *node, path string) {
		*to = cmp.Or(*to, &geo.Point{})
		(*to).Lon = r.float(n, path, -180, 180, " degrees")
	}
}

func (r *reader) meters(to *float64) field {
	return func(n *node, path string) { *to = r.float(n, path, 0.01, MaxMeters, " meters") }
}

// polygon reads the coordinates of a GeoJSON Polygon. It ignores altitudes.
func (r *reader) polygon(to *geo.Polygon) field {
	const shape = "must be a list of rings, each a list of [longitude, latitude] positions, as in GeoJSON"
	position := func(to *geo.Point, n *node, path string) {
		if n.kind != listNode || len(n.elems) != 2 && len(n.elems) != 3 {
			r.problem(n, path, "is not a position; a polygon %s", shape)
			return
		}
		to.Lon = r.float(&n.elems[0], at(path, 0), -180, 180, " degrees")
		to.Lat = r.float(&n.elems[1], at(path, 1), -90, 90, " degrees; GeoJSON has the longitude first")
	}
	return list(r, (*[][]geo.Point)(to), func(to *[]geo.Point, n *node, path string) { list(r, to, position)(n, path) })
}

func formatFloat(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }

func (w *writer) location(l *Location) {
	if l == nil {
		return
	}
	w.name("location")
	w.object(func() {
		w.point(l.Point)
		w.text("show", l.Show.String(), ShowExact.String())
		w.meters("required_within_m", l.RequiredWithinM)
		w.meters("radius_m", l.RadiusM)
		if l.Center != nil {
			w.name("center")
			w.object(func() { w.point(l.Center) })
		}
	})
}

func (w *writer) point(p *geo.Point) {
	if p != nil {
		w.raw("lat", formatFloat(p.Lat))
		w.raw("lon", formatFloat(p.Lon))
	}
}

func (w *writer) meters(name string, m float64) {
	if m != 0 {
		w.raw(name, formatFloat(m))
	}
}

func (w *writer) polygon(poly geo.Polygon) {
	elements(w, "polygon", poly, func(ring *[]geo.Point) {
		positions := make([]string, len(*ring))
		for i, p := range *ring {
			positions[i] = "[" + formatFloat(p.Lon) + "," + formatFloat(p.Lat) + "]"
		}
		w.b = append(w.b, "["+strings.Join(positions, ",")+"]"...)
	})
}

func (v *validator) location(path string, l *Location) {
	switch {
	case l == nil:
	case l.Point == nil:
		v.problem(path, "needs lat and lon, unless the clue has a geo answer with them")
	case l.Show != ShowArea && (l.RadiusM != 0 || l.Center != nil):
		v.problem(path,
			"has radius_m or center, which describe the circle of show: area; for a check-in, use a geo answer")
	case l.areaRadius() < MinAreaM:
		v.problem(under(path, "radius_m"), "must be at least %d", MinAreaM)
	case l.Center != nil && !v.accepted: // another CPU may round differently
		if d := geo.Distance(*l.Center, *l.Point); d > l.areaRadius() || d < 1 {
			v.problem(under(path, "center"),
				"is %.0f m from the location, which must be in the area but not at its center; "+
					"leave it out to have it chosen", math.Round(d))
		}
	}
}
