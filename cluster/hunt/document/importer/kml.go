package importer

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm"
	"cairn/fsm/message"
)

// kmlReader reads KML into a builder.
type kmlReader struct{ *builder }

// read converts the content of a kml, Document or Folder element. Placemarks become clues, and
// folders rounds. A map with one layer has no folder.
func (b kmlReader) read(container *node, round string) (err error) {
	features := container.all("Document", "Folder", "Placemark", "NetworkLink", "GroundOverlay", "Style",
		"StyleMap", "Schema")
	layers := len(container.all("NetworkLink", "Document", "Folder"))
	overlays := container.all("GroundOverlay")

	for _, n := range features {
		switch n.name {
		case "Placemark":
			b.placemark(n, round)
		case "NetworkLink":
			n.ignored = true
			err = b.link(n, round, layers > 1)
		case "GroundOverlay":
			n.ignored = true
			b.overlay(n, len(overlays) == 1)
		case "Style", "StyleMap":
			n.ignored = true
			b.notes.add(wholeSource, "icons, colors and other styles were not imported")
		case "Schema": // declares the fields of placemarks
			n.ignored = true
		default:
			err = b.kmlFolder(n, round)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// link follows a NetworkLink to a file of the source, which is how GDAL writes each layer of a KMZ. If the map has
// several layers, the file's document is read as a folder.
func (b kmlReader) link(n *node, round string, folder bool) error {
	href := cmp.Or(n.str("Link", "href"), n.str("Url", "href"))
	name := b.attachments.resolve(href)
	_, err := b.attachments.stat(name)
	// The link may be a plain file name or a URL with escapes.
	if unescaped, bad := url.PathUnescape(href); err != nil && bad == nil {
		name = b.attachments.resolve(unescaped)
		_, err = b.attachments.stat(name)
	}
	if err != nil || !strings.EqualFold(path.Ext(name), ".kml") {
		b.notes.add(named(n.str("name")),
			"a link to another map was not followed; export the map with its data, and not as a network link")
		return nil
	}

	if b.attachments.parsed[name] { // links may form a cycle
		return nil
	}
	b.attachments.parsed[name] = true
	data, err := b.readFile(name)
	if err != nil {
		return err
	}
	root, err := b.decodeXML(b.decodeText(data))
	if err != nil {
		return fsm.Errorf(fsm.KindOf(err), "%s: %v", name, err)
	}

	if layer := root.peek("Document"); layer != nil && folder {
		layer.name = "Folder"
	}

	// The paths in the linked file are relative to its own directory.
	dir := b.attachments.dir
	b.attachments.dir = path.Dir(name)
	err = b.read(root, round)
	b.attachments.dir = dir
	b.notes.unread(root, wholeSource)
	return cmp.Or(err, b.ctx.Err())
}

// overlay makes a GroundOverlay the hunt's map. One that is not alone in its folder is usually a tile of a larger map.
func (b kmlReader) overlay(n *node, alone bool) {
	name := n.str("name")
	if !alone || b.doc.Map != nil {
		b.notes.add(named(name), "an image overlay was not imported, because a hunt's map is a single picture")
		return
	}
	frame := overlayFrame(n)
	if !frame.Valid() {
		b.notes.add(named(name), "an image overlay was not imported, because its corners are missing or mirrored")
		return
	}
	image, err := b.attachments.attach("", n.str("Icon", "href"), document.UseImage)
	if err != nil {
		b.notes.add(named(name), "the picture of an image overlay %v", err)
		return
	}
	b.doc.Map = &document.Map{Image: image, Corners: frame[:]}
}

// overlayFrame returns the corners of a GroundOverlay, or an invalid frame.
func overlayFrame(n *node) (frame geo.Frame) {
	quad := strings.Fields(spacedComma.ReplaceAllString(n.str("LatLonQuad", "coordinates"), ","))
	if len(quad) == 4 { // counterclockwise from the bottom left
		for i, tuple := range []string{quad[3], quad[2], quad[0]} {
			parts := strings.SplitN(tuple+",", ",", 3)
			corner, ok := degrees(parts[1], parts[0])
			if !ok {
				return geo.Frame{}
			}
			frame[i] = corner
		}
		return frame
	}

	box := n.get("LatLonBox")
	southWest, hasSouthWest := degrees(box.str("south"), box.str("west"))
	northEast, hasNorthEast := degrees(box.str("north"), box.str("east"))
	rotation, hasRotation := number(cmp.Or(box.str("rotation"), "0"))
	if !hasSouthWest || !hasNorthEast || !hasRotation {
		return geo.Frame{}
	}
	for i, corner := range geo.TurnedFrame(southWest, northEast, rotation) {
		frame[i] = corner.Round(coordinatePlaces)
	}
	return frame
}

func (b kmlReader) kmlFolder(n *node, round string) error {
	n.ignore("id", "open")
	switch name := n.str("name"); {
	case n.name == "Document" && b.doc.Title+b.doc.Description == "" && len(b.clues) == 0:
		b.doc.Title = name
		b.doc.Description = b.linkFiles(wholeSource, "", b.markdown(wholeSource, n.str("description")))
	case name != "":
		n.item = named(name)
		r := b.newRound(name)
		round = r.ID
		r.Description = b.linkFiles(named(name), "", b.markdown(named(name), n.str("description")))
	}
	return b.read(n, round)
}

func (b kmlReader) placemark(n *node, round string) {
	data := extendedData(n)
	r := newFieldSet(data)
	n.ignore("id", "styleUrl")
	title := n.str("name")
	if title == "" {
		title = r.one(Title)
	}
	c := b.newClue(n, r.one(ID), title, message.New("placemark %d", len(b.clueIDs)+1))
	c.Round = round
	c.Prompt = b.markdown(c.item, withoutData(n.str("description"), data))

	// If the description shows its pictures, the field that repeats them is dropped.
	if strings.Contains(c.Prompt, "![") {
		r.cells[Picture] = slices.DeleteFunc(r.cells[Picture], func(f *node) bool {
			f.read = f.name == mediaLinks
			return f.read
		})
	}

	var p place
	p.addKML(c, n)
	b.applyFields(c, &p, r)
	if address := n.peek("address").str(); address != "" && len(p.points)+len(p.polygons) == 0 {
		c.Prompt = paragraphs(c.Prompt, escape(n.str("address")))
		c.note("has an address but no position; place it on the map")
	}
	b.addPlace(c, p)
}

// extendedData replaces a placemark's untyped and typed data with plain fields, and returns them.
func extendedData(placemark *node) []*node {
	data := placemark.get("ExtendedData")
	if data == nil {
		return nil
	}

	var fields []*node
	for _, n := range data.children {
		switch n.name {
		case "Data":
			fields = append(fields, &node{name: n.str("name"), text: n.raw("value")})
		case "SchemaData":
			for _, field := range n.all("SimpleData", "SimpleArrayData") {
				// The first child is the attribute with the name. Any others are the values of an array.
				values := field.children[min(1, len(field.children)):]
				fields = append(fields, &node{name: field.str("name"), text: field.text, children: values})
			}
		default:
			fields = append(fields, n)
		}
	}
	data.children = fields
	return fields
}

// mediaLinks is the field in which Google My Maps repeats the pictures of a description.
const mediaLinks = "gx_media_links"

// withoutData cuts off the lines "name: value" that Google My Maps appends to a description for a
// placemark's data, because they would show the answer in the prompt.
func withoutData(description string, data []*node) string {
	lines := "<br>" + description
	end := len(description) + len("<br>")
	for _, f := range data[:min(len(data), 50)] {
		if at := strings.Index(lines, "<br>"+f.name+": "); at >= 0 {
			end = min(end, at)
		} else if f.name != mediaLinks && !f.empty() {
			return description
		}
	}
	return strings.TrimPrefix(lines[:end], "<br>")
}

// addKML adds the geometries in a Placemark or a MultiGeometry.
func (p *place) addKML(c *clue, parent *node) {
	geometries := parent.all("Point", "Polygon", "MultiGeometry", "LineString", "LinearRing", "Track", "MultiTrack")
	for _, n := range geometries {
		n.ignore("id", "extrude", "tessellate", "altitudeMode")
		switch n.name {
		case "Point":
			for _, position := range kmlPositions(c, n) {
				p.addPoint(c, position[1], position[0])
			}
		case "Polygon":
			var poly geo.Polygon
			for _, boundary := range append(n.all("outerBoundaryIs"), n.all("innerBoundaryIs")...) {
				for _, ring := range boundary.all("LinearRing") {
					ring.ignore("id", "extrude", "tessellate", "altitudeMode")
					poly = append(poly, c.ring(kmlPositions(c, ring)))
				}
			}
			p.polygons = append(p.polygons, poly)
		case "MultiGeometry":
			p.addKML(c, n)
		default:
			n.ignored = true
			p.lines = true
		}
	}
}

var spacedComma = regexp.MustCompile(`\s*,\s*`)

// kmlPositions splits "lon,lat[,altitude] ...". Google Earth tolerates spaces around the commas.
func kmlPositions(c *clue, geometry *node) (positions [][2]string) {
	for tuple := range strings.FieldsSeq(spacedComma.ReplaceAllString(geometry.str("coordinates"), ",")) {
		lon, rest, _ := strings.Cut(tuple, ",")
		lat, altitude, _ := strings.Cut(rest, ",")
		c.noteAltitude(altitude)
		positions = append(positions, [2]string{lon, lat})
	}
	return positions
}
