package build

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// Place is the geometry of a clue.
type Place struct {
	Points   []geo.Point
	Polygons []geo.Polygon
	RadiusM  float64 // of the points; 0 is the default
	Lines    bool    // it has lines, which cannot be imported
}

// CoordinatePlaces rounds positions to about a centimeter.
const CoordinatePlaces = 7

// Degrees parses decimal degrees.
func Degrees(lat, lon string) (p geo.Point, ok bool) {
	var latOK, lonOK bool
	p.Lat, latOK = decode.Number(lat)
	p.Lon, lonOK = decode.Number(lon)
	if !latOK || !lonOK || !p.Valid() {
		return geo.Point{}, false
	}
	return p.Round(CoordinatePlaces), true
}

// position is degrees with a note. Blank coordinates and 0, 0 are how writers say "no position". The note
// omits the value, so that a file in another grid gets one note and not one for each row.
func (c *Clue) position(lat, lon string) (geo.Point, bool) {
	p, ok := Degrees(lat, lon)
	if !ok && lat+lon != "" {
		c.Lost("the position was left out, because it is not a latitude and a longitude in degrees (WGS84)")
	}
	return p, ok
}

// AddPoint adds a point in decimal degrees to a place of c.
func (p *Place) AddPoint(c *Clue, lat, lon string) {
	if point, ok := c.position(lat, lon); ok && point == (geo.Point{}) {
		c.Note("the position 0, 0 was read as no position")
	} else if ok {
		p.Points = append(p.Points, point)
	}
}

// AddPlace adds a clue that is at a place. Without other answers, it is solved by a check-in: inside
// a polygon if there is one, and otherwise near a point. A place that has only lines is left out.
func (b *Builder) AddPlace(c *Clue, p Place) {
	p.Polygons = slices.DeleteFunc(p.Polygons, func(poly geo.Polygon) bool {
		err := poly.Validate()
		if err != nil {
			c.Lost("a polygon was left out, because it %v", err)
		}
		return err != nil
	})
	if p.Lines {
		c.Note("lines and tracks were not imported; only points and polygons become clues")
		if len(p.Points)+len(p.Polygons)+len(c.Answers) == 0 {
			return
		}
	}

	switch {
	case len(p.Points) > 0:
		c.Location = &document.Location{Point: &p.Points[0]}
	case len(p.Polygons) > 0:
		c.Location = &document.Location{Point: pointIn(p.Polygons)}
	}

	// For a clue that has an answer, the radius is where guesses must be made. Otherwise the geometry is the answer.
	switch {
	case len(c.Answers) > 0 && c.Location != nil:
		c.Location.RequiredWithinM = p.RadiusM
		if len(p.Points) > 1 || len(p.Polygons) > 0 {
			c.Note("it has an answer, so its geometry became one pin on the map")
		}
	case len(p.Polygons) > 0:
		for _, poly := range p.Polygons {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Geo, Polygon: poly})
		}
		if len(p.Points) > 1 || p.RadiusM != 0 {
			c.Note("a check-in must be inside its polygons; the radius and all points but the first were left out")
		}
	case len(p.Points) == 0 && p.RadiusM != 0:
		c.Note("the radius was left out, because there is no position")
	default:
		for i := range p.Points {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Geo, Center: &p.Points[i], RadiusM: p.RadiusM})
		}
	}

	b.LinkClue(c)
	b.Add(c)
}

// pointIn returns a point well inside the polygon that has the most room.
func pointIn(polygons []geo.Polygon) (best *geo.Point) {
	most := -1.0
	for _, poly := range polygons {
		if p := poly.Interior().Round(CoordinatePlaces); poly.Depth(p) > most {
			best, most = &p, poly.Depth(p)
		}
	}
	return best
}

// Ring parses positions of longitude and latitude. It is empty if one is invalid.
func (c *Clue) Ring(positions [][2]string) (ring []geo.Point) {
	for _, position := range positions {
		p, ok := c.position(position[1], position[0])
		if !ok {
			return nil
		}
		ring = append(ring, p)
	}
	return ring
}

// NoteAltitude reports the third coordinate of a position, unless it is the usual placeholder.
func (c *Clue) NoteAltitude(s string) {
	if m, _ := decode.Number(s); s != "" && (m != 0 || strings.Contains(s, ",")) {
		c.Note("altitudes were not imported")
	}
}
