package geodata

import (
	"cmp"
	"strings"

	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// wgs84 matches the names of the only coordinate system of RFC 7946. Older files may name another.
var wgs84 = lazyregexp.New(`(?i)(CRS:?84|\D4326)$`)

// ConvertGeoJSON converts a FeatureCollection, a Feature or a geometry (RFC 7946). Features become clues.
func ConvertGeoJSON(b *build.Builder, text string) error {
	root, err := b.Budget.DecodeJSON(text)
	if err != nil {
		return err
	}
	if crs := root.Str("crs", "properties", "name"); crs != "" && !wgs84.MatchString(crs) {
		return decode.Invalid("the coordinates are in %s; export them in WGS84 (EPSG:4326)", decode.Quote(crs))
	}
	root.Ignore("crs", "bbox")

	features := []*decode.Node{root}
	switch kind := root.Str("type"); {
	case kind == "FeatureCollection":
		b.Doc.Title = root.Str("name")
		features = root.Get("features").Values()
	case root.List && len(root.Children) > 0 && root.Children[0].Str("type") == "Feature":
		features = root.Values()
	case root.Peek("clues") != nil:
		return decode.ErrHunt
	case kind != "Feature" && root.Peek("coordinates") == nil && root.Peek("geometries") == nil:
		return decode.Invalid("the file is JSON, but not GeoJSON; %s", decode.SupportedFormats)
	}

	// CalTopo writes a folder as a feature without a geometry, before or after its markers.
	folders := map[string]string{} // titles by id
	for _, n := range features {
		if n.Peek("properties").Peek("class").Str() == "Folder" && n.Peek("geometry").Empty() {
			n.Ignored = true
			folders[n.Str("id")] = n.Str("properties", "title")
		}
	}
	delete(folders, "")

	for i, n := range features {
		if !n.Ignored {
			addFeature(b, n, folders, message.New("feature %d", i+1))
		}
	}
	b.Notes.Unread(root, decode.WholeSource)
	return nil
}

func addFeature(b *build.Builder, n *decode.Node, folders map[string]string, fallback decode.ItemName) {
	n.Ignore("bbox")
	properties := cmp.Or(n.Get("properties"), &decode.Node{})
	r := tables.NewFieldSet(properties.Children)
	key := n.Str("id")
	if key == "" {
		key = r.One(schema.ID)
	}
	c := b.NewClue(n, key, r.One(schema.Title), fallback)
	if title, inFolder := folders[properties.Peek("folderId").Str()]; inFolder {
		properties.Ignore("folderId")
		c.Round = b.Round(title)
	}

	var p build.Place
	if n.Str("type") == "Feature" {
		addGeoJSON(&p, c, n.Get("geometry"))
	} else {
		addGeoJSON(&p, c, n)
	}
	b.ApplyFields(c, &p, r)
	if p.RadiusM != 0 && properties.Peek("radius_units").Str() == "km" { // a Circle of Tile38
		p.RadiusM *= 1000
	}
	b.AddPlace(c, p)
}

func addGeoJSON(p *build.Place, c *build.Clue, geometry *decode.Node) {
	geometry.Ignore("bbox")
	kind, multi := strings.CutPrefix(geometry.Str("type"), "Multi")
	parts := []*decode.Node{geometry.Get("coordinates")}
	if multi {
		parts = parts[0].Values()
	}

	for _, part := range parts {
		switch kind {
		case "Point":
			position := geoJSONPosition(c, part)
			p.AddPoint(c, position[1], position[0])
		case "Polygon":
			var poly geo.Polygon
			for _, ring := range part.Values() {
				var positions [][2]string
				for _, position := range ring.Values() {
					positions = append(positions, geoJSONPosition(c, position))
				}
				poly = append(poly, c.Ring(positions))
			}
			p.Polygons = append(p.Polygons, poly)
		case "LineString":
			geometry.Ignore("coordinates")
			p.Lines = true
		case "GeometryCollection":
			for _, member := range geometry.Get("geometries").Values() {
				addGeoJSON(p, c, member)
			}
			return
		}
	}
}

func geoJSONPosition(c *build.Clue, n *decode.Node) (position [2]string) {
	for i, v := range n.Values() {
		if i < len(position) {
			position[i] = v.Str()
		} else {
			c.NoteAltitude(v.Str())
		}
	}
	return position
}
