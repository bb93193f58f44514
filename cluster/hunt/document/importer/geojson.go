package importer

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strings"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/message"
)

// wgs84 matches the names of the only coordinate system of RFC 7946. Older files may name another.
var wgs84 = regexp.MustCompile(`(?i)(CRS:?84|\D4326)$`)

// convertGeoJSON converts a FeatureCollection, a Feature or a geometry (RFC 7946). Features become clues.
func (b *builder) convertGeoJSON(text string) error {
	root, err := b.budget.decodeJSON(text)
	if err != nil {
		return err
	}
	if crs := root.str("crs", "properties", "name"); crs != "" && !wgs84.MatchString(crs) {
		return invalid("the coordinates are in %s; export them in WGS84 (EPSG:4326)", quote(crs))
	}
	root.ignore("crs", "bbox")

	features := []*node{root}
	switch kind := root.str("type"); {
	case kind == "FeatureCollection":
		b.doc.Title = root.str("name")
		features = root.get("features").values()
	case root.list && len(root.children) > 0 && root.children[0].str("type") == "Feature":
		features = root.values()
	case root.peek("clues") != nil:
		return errHunt
	case kind != "Feature" && root.peek("coordinates") == nil && root.peek("geometries") == nil:
		return invalid("the file is JSON, but not GeoJSON; %s", supported)
	}

	for i, n := range features {
		b.addFeature(n, message.New("feature %d", i+1))
	}
	b.notes.unread(root, wholeSource)
	return nil
}

func (b *builder) addFeature(n *node, fallback itemName) {
	n.ignore("bbox")
	properties := cmp.Or(n.get("properties"), &node{})
	r := newFieldSet(properties.children)
	key := n.str("id")
	if key == "" {
		key = r.one(ID)
	}
	c := b.newClue(n, key, r.one(Title), fallback)

	var p place
	if n.str("type") == "Feature" {
		p.addGeoJSON(c, n.get("geometry"))
	} else {
		p.addGeoJSON(c, n)
	}
	b.applyFields(c, &p, r)
	if p.radiusM != 0 && properties.peek("radius_units").str() == "km" { // a Circle of Tile38
		p.radiusM *= 1000
	}

	// Properties without a known meaning are kept as the clue's meta.
	meta := map[string]any{}
	for _, f := range properties.children {
		if !f.read && !f.empty() && meta[f.name] == nil {
			f.ignored = true
			meta[f.name] = f.json()
			c.note("the property %s is kept in meta, which teams can read; remove it if it is secret", quote(f.name))
		}
	}
	if len(meta) > 0 {
		data, _ := json.Marshal(meta) // its values came from JSON
		c.Meta = string(data)
	}

	b.addPlace(c, p)
}

func (p *place) addGeoJSON(c *clue, geometry *node) {
	geometry.ignore("bbox")
	kind, multi := strings.CutPrefix(geometry.str("type"), "Multi")
	parts := []*node{geometry.get("coordinates")}
	if multi {
		parts = parts[0].values()
	}

	for _, part := range parts {
		switch kind {
		case "Point":
			position := geoJSONPosition(c, part)
			p.addPoint(c, position[1], position[0])
		case "Polygon":
			var poly geo.Polygon
			for _, ring := range part.values() {
				var positions [][2]string
				for _, position := range ring.values() {
					positions = append(positions, geoJSONPosition(c, position))
				}
				poly = append(poly, c.ring(positions))
			}
			p.polygons = append(p.polygons, poly)
		case "LineString":
			geometry.ignore("coordinates")
			p.lines = true
		case "GeometryCollection":
			for _, member := range geometry.get("geometries").values() {
				p.addGeoJSON(c, member)
			}
			return
		}
	}
}

func geoJSONPosition(c *clue, n *node) (position [2]string) {
	for i, v := range n.values() {
		if i < len(position) {
			position[i] = v.str()
		} else {
			c.noteAltitude(v.str())
		}
	}
	return position
}
