package build

import (
	"strings"

	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
)

// The parts of well-known text (OGC Simple Features), in upper case. Collections need no pattern, because their
// members are found anyway. The only letter inside a geometry is the E of an exponent.
var (
	wktGeometry = lazyregexp.New(`(POINT|POLYGON|LINESTRING)[ ZM]*(\([^A-DF-Z]*\))`)
	wktPolygon  = lazyregexp.New(`\(\s*\([^()]*\)(?:\s*,\s*\([^()]*\))*\s*\)`)
	wktList     = lazyregexp.New(`\(([^()]*)\)`)
)

// addWKT adds the geometries of a well-known text, and reports whether it has any.
func (p *Place) addWKT(c *Clue, text string) bool {
	geometries := wktGeometry.FindAllStringSubmatch(strings.ToUpper(text), -1)
	for _, g := range geometries {
		switch g[1] {
		case "POINT":
			for _, list := range wktLists(c, g[2]) {
				for _, position := range list {
					p.AddPoint(c, position[1], position[0])
				}
			}
		case "POLYGON":
			for _, rings := range wktPolygon.FindAllString(g[2], -1) {
				var poly geo.Polygon
				for _, list := range wktLists(c, rings) {
					poly = append(poly, c.Ring(list))
				}
				p.Polygons = append(p.Polygons, poly)
			}
		default:
			p.Lines = true
		}
	}
	return len(geometries) > 0
}

// wktLists splits each "(lon lat [altitude], ...)" of a text.
func wktLists(c *Clue, text string) (lists [][][2]string) {
	for _, m := range wktList.FindAllStringSubmatch(text, -1) {
		var list [][2]string
		for position := range strings.SplitSeq(m[1], ",") {
			fields := append(strings.Fields(position), "", "", "")
			c.NoteAltitude(fields[2])
			list = append(list, [2]string{fields[0], fields[1]})
		}
		lists = append(lists, list)
	}
	return lists
}
