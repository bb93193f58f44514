package importer

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

// place is the geometry of a clue.
type place struct {
	points   []geo.Point
	polygons []geo.Polygon
	radiusM  float64 // of the points; 0 is the default
	lines    bool    // it has lines, which cannot be imported
}

// coordinatePlaces rounds positions to about a centimeter.
const coordinatePlaces = 7

// degrees parses decimal degrees.
func degrees(lat, lon string) (p geo.Point, ok bool) {
	var latOK, lonOK bool
	p.Lat, latOK = number(lat)
	p.Lon, lonOK = number(lon)
	if !latOK || !lonOK || !p.Valid() {
		return geo.Point{}, false
	}
	return p.Round(coordinatePlaces), true
}

// position is degrees with a note. Blank coordinates and 0, 0 are how writers say "no position". The note
// omits the value, so that a file in another grid gets one note and not one for each row.
func (c *clue) position(lat, lon string) (geo.Point, bool) {
	p, ok := degrees(lat, lon)
	if !ok && lat+lon != "" {
		c.note("the position was left out, because it is not a latitude and a longitude in degrees (WGS84)")
	}
	return p, ok
}

// addPoint adds a point in decimal degrees to a place of c.
func (p *place) addPoint(c *clue, lat, lon string) {
	if point, ok := c.position(lat, lon); ok && point == (geo.Point{}) {
		c.note("the position 0, 0 was read as no position")
	} else if ok {
		p.points = append(p.points, point)
	}
}

// addPlace adds a clue that is at a place. Without other answers, it is solved by a check-in: inside
// a polygon if there is one, and otherwise near a point. A place that has only lines is left out.
func (b *builder) addPlace(c *clue, p place) {
	p.polygons = slices.DeleteFunc(p.polygons, func(poly geo.Polygon) bool {
		err := poly.Validate()
		if err != nil {
			c.note("a polygon was left out, because it %v", err)
		}
		return err != nil
	})
	if p.lines {
		c.note("lines and tracks were not imported; only points and polygons become clues")
		if len(p.points)+len(p.polygons)+len(c.Answers) == 0 {
			return
		}
	}

	switch {
	case len(p.points) > 0:
		c.Location = &document.Location{Point: &p.points[0]}
	case len(p.polygons) > 0:
		c.Location = &document.Location{Point: pointIn(p.polygons[0])}
	}

	// For a clue that has an answer, the radius is where guesses must be made. Otherwise the geometry is the answer.
	switch {
	case len(c.Answers) > 0 && c.Location != nil:
		c.Location.RequiredWithinM = p.radiusM
		if len(p.points) > 1 || len(p.polygons) > 0 {
			c.note("it has an answer, so its geometry became one pin on the map")
		}
	case len(p.polygons) > 0:
		for _, poly := range p.polygons {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Geo, Polygon: poly})
		}
		if len(p.points) > 1 || p.radiusM != 0 {
			c.note("a check-in must be inside its polygons; the radius and all points but the first were left out")
		}
	case len(p.points) == 0 && p.radiusM != 0:
		c.note("the radius was left out, because there is no position")
	default:
		for i := range p.points {
			c.Answers = append(c.Answers, answer.Answer{Kind: answer.Geo, Center: &p.points[i], RadiusM: p.radiusM})
		}
	}

	b.linkClue(c)
	b.add(c)
}

// pointIn returns the center of a polygon's bounding box if that is inside, and else a corner.
func pointIn(poly geo.Polygon) *geo.Point {
	low := poly[0][0]
	high := poly[0][0]
	for _, p := range poly[0] {
		low = geo.Point{Lat: min(low.Lat, p.Lat), Lon: min(low.Lon, p.Lon)}
		high = geo.Point{Lat: max(high.Lat, p.Lat), Lon: max(high.Lon, p.Lon)}
	}
	center := (geo.Point{Lat: (low.Lat + high.Lat) / 2, Lon: (low.Lon + high.Lon) / 2}).Round(coordinatePlaces)
	if poly.Contains(center) {
		return &center
	}
	return &poly[0][0]
}

// ring parses positions of longitude and latitude. It is empty if one is invalid.
func (c *clue) ring(positions [][2]string) (ring []geo.Point) {
	for _, position := range positions {
		p, ok := c.position(position[1], position[0])
		if !ok {
			return nil
		}
		ring = append(ring, p)
	}
	return ring
}

// noteAltitude reports the third coordinate of a position, unless it is the usual placeholder.
func (c *clue) noteAltitude(s string) {
	if m, _ := number(s); s != "" && (m != 0 || strings.Contains(s, ",")) {
		c.note("altitudes were not imported")
	}
}
