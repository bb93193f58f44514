package geodata

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// kmlReader reads KML into a builder.
type kmlReader struct{ *build.Builder }

// read converts the content of a kml, Document or Folder element. Placemarks become clues, and
// folders rounds. A map with one layer has no folder.
func (b kmlReader) read(container *decode.Node, round string) (err error) {
	features := container.All("Document", "Folder", "Placemark", "NetworkLink", "GroundOverlay", "Style",
		"StyleMap", "Schema")
	layers := len(container.All("NetworkLink", "Document", "Folder"))
	overlays := container.All("GroundOverlay")

	for _, n := range features {
		switch n.Name {
		case "Placemark":
			b.placemark(n, round)
		case "NetworkLink":
			n.Ignored = true
			err = b.link(n, round, layers > 1)
		case "GroundOverlay":
			n.Ignored = true
			b.overlay(n, len(overlays) == 1)
		case "Style", "StyleMap":
			n.Ignored = true
			b.Notes.Add(decode.WholeSource, "icons, colors and other styles were not imported")
		case "Schema": // declares the fields of placemarks
			n.Ignored = true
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
func (b kmlReader) link(n *decode.Node, round string, folder bool) error {
	href := cmp.Or(n.Str("Link", "href"), n.Str("Url", "href"))
	name := b.Attachments.Resolve(href)
	_, err := b.Attachments.Stat(name)
	// The link may be a plain file name or a URL with escapes.
	if unescaped, bad := url.PathUnescape(href); err != nil && bad == nil {
		name = b.Attachments.Resolve(unescaped)
		_, err = b.Attachments.Stat(name)
	}
	if err != nil || !strings.EqualFold(path.Ext(name), ".kml") {
		b.Notes.Add(decode.Named(n.Str("name")),
			"a link to another map was not followed; export the map with its data, and not as a network link")
		return nil
	}

	if b.Attachments.Parsed[name] { // links may form a cycle
		return nil
	}
	b.Attachments.Parsed[name] = true
	data, err := b.ReadFile(name)
	if err != nil {
		return err
	}
	root, err := b.DecodeXML(b.DecodeText(data))
	if err != nil {
		return fsm.Errorf(fsm.KindOf(err), "%s: %v", name, err)
	}

	if layer := root.Peek("Document"); layer != nil && folder {
		layer.Name = "Folder"
	}

	// The paths in the linked file are relative to its own directory.
	dir := b.Attachments.Dir
	b.Attachments.Dir = path.Dir(name)
	err = b.read(root, round)
	b.Attachments.Dir = dir
	b.Notes.Unread(root, decode.WholeSource)
	return cmp.Or(err, b.Ctx.Err())
}

// overlay makes a GroundOverlay the hunt's map. One that is not alone in its folder is usually a tile of a larger map.
func (b kmlReader) overlay(n *decode.Node, alone bool) {
	name := n.Str("name")
	if !alone || b.Doc.Map != nil {
		b.Notes.Add(decode.Named(name), "an image overlay was not imported, because a hunt's map is a single picture")
		return
	}
	frame := overlayFrame(n)
	if !frame.Valid() {
		b.Notes.Add(decode.Named(name),
			"an image overlay was not imported, because its corners are missing or mirrored")
		return
	}
	image, err := b.Attachments.Attach("", n.Str("Icon", "href"), document.UseImage)
	if err != nil {
		b.Notes.Add(decode.Named(name), "the picture of an image overlay %v", err)
		return
	}
	b.Doc.Map = &document.Map{Image: image, Corners: frame[:]}
}

// overlayFrame returns the corners of a GroundOverlay, or an invalid frame.
func overlayFrame(n *decode.Node) (frame geo.Frame) {
	quad := strings.Fields(spacedComma.ReplaceAllString(n.Str("LatLonQuad", "coordinates"), ","))
	if len(quad) == 4 { // counterclockwise from the bottom left
		for i, tuple := range []string{quad[3], quad[2], quad[0]} {
			parts := strings.SplitN(tuple+",", ",", 3)
			corner, ok := build.Degrees(parts[1], parts[0])
			if !ok {
				return geo.Frame{}
			}
			frame[i] = corner
		}
		return frame
	}

	box := n.Get("LatLonBox")
	southWest, hasSouthWest := build.Degrees(box.Str("south"), box.Str("west"))
	northEast, hasNorthEast := build.Degrees(box.Str("north"), box.Str("east"))
	rotation, hasRotation := decode.Number(cmp.Or(box.Str("rotation"), "0"))
	if !hasSouthWest || !hasNorthEast || !hasRotation {
		return geo.Frame{}
	}
	for i, corner := range geo.TurnedFrame(southWest, northEast, rotation) {
		frame[i] = corner.Round(build.CoordinatePlaces)
	}
	return frame
}

func (b kmlReader) kmlFolder(n *decode.Node, round string) error {
	n.Ignore("id", "open")
	switch name := n.Str("name"); {
	case n.Name == "Document" && b.Doc.Title+b.Doc.Description == "" && len(b.Clues) == 0:
		b.Doc.Title = name
		b.Doc.Description = b.LinkFiles(decode.WholeSource, "", b.Markdown(decode.WholeSource, n.Str("description")))
	case name != "":
		n.Item = decode.Named(name)
		r := b.NewRound(name)
		round = r.ID
		r.Description = b.LinkFiles(decode.Named(name), "", b.Markdown(decode.Named(name), n.Str("description")))
	}
	return b.read(n, round)
}

func (b kmlReader) placemark(n *decode.Node, round string) {
	data := extendedData(n)
	r := tables.NewFieldSet(data)
	n.Ignore("id", "styleUrl")
	title := n.Str("name")
	if title == "" {
		title = r.One(schema.Title)
	}
	c := b.NewClue(n, r.One(schema.ID), title, message.New("placemark %d", len(b.ClueIDs)+1))
	c.Round = round
	c.Prompt = b.Markdown(c.Item, withoutData(n.Str("description"), data))

	// If the description shows its pictures, the field that repeats them is dropped.
	if strings.Contains(c.Prompt, "![") {
		r.Cells[schema.Picture] = slices.DeleteFunc(r.Cells[schema.Picture], func(f *decode.Node) bool {
			f.Read = f.Name == mediaLinks
			return f.Read
		})
	}

	var p build.Place
	addKML(&p, c, n)
	b.ApplyFields(c, &p, r)
	if address := n.Peek("address").Str(); address != "" && len(p.Points)+len(p.Polygons) == 0 {
		c.Prompt = build.Paragraphs(c.Prompt, build.Escape(n.Str("address")))
		c.Note("has an address but no position; place it on the map")
	}
	b.AddPlace(c, p)
}

// extendedData replaces a placemark's untyped and typed data with plain fields, and returns them.
func extendedData(placemark *decode.Node) []*decode.Node {
	data := placemark.Get("ExtendedData")
	if data == nil {
		return nil
	}

	var fields []*decode.Node
	for _, n := range data.Children {
		switch n.Name {
		case "Data":
			fields = append(fields, &decode.Node{Name: n.Str("name"), Text: n.Raw("value")})
		case "SchemaData":
			for _, field := range n.All("SimpleData", "SimpleArrayData") {
				// The first child is the attribute with the name. Any others are the values of an array.
				values := field.Children[min(1, len(field.Children)):]
				fields = append(fields, &decode.Node{Name: field.Str("name"), Text: field.Text, Children: values})
			}
		default:
			fields = append(fields, n)
		}
	}
	data.Children = fields
	return fields
}

// mediaLinks is the field in which Google My Maps repeats the pictures of a description.
const mediaLinks = "gx_media_links"

// withoutData cuts off the lines "name: value" that Google My Maps appends to a description for a
// placemark's data, because they would show the answer in the prompt.
func withoutData(description string, data []*decode.Node) string {
	lines := "<br>" + description
	end := len(description) + len("<br>")
	for _, f := range data[:min(len(data), 50)] {
		if at := strings.Index(lines, "<br>"+f.Name+": "); at >= 0 {
			end = min(end, at)
		} else if f.Name != mediaLinks && !f.Empty() {
			return description
		}
	}
	return strings.TrimPrefix(lines[:end], "<br>")
}

// addKML adds the geometries in a Placemark or a MultiGeometry.
func addKML(p *build.Place, c *build.Clue, parent *decode.Node) {
	geometries := parent.All("Point", "Polygon", "MultiGeometry", "LineString", "LinearRing", "Track", "MultiTrack")
	for _, n := range geometries {
		n.Ignore("id", "extrude", "tessellate", "altitudeMode")
		switch n.Name {
		case "Point":
			for _, position := range kmlPositions(c, n) {
				p.AddPoint(c, position[1], position[0])
			}
		case "Polygon":
			var poly geo.Polygon
			for _, boundary := range append(n.All("outerBoundaryIs"), n.All("innerBoundaryIs")...) {
				for _, ring := range boundary.All("LinearRing") {
					ring.Ignore("id", "extrude", "tessellate", "altitudeMode")
					poly = append(poly, c.Ring(kmlPositions(c, ring)))
				}
			}
			p.Polygons = append(p.Polygons, poly)
		case "MultiGeometry":
			addKML(p, c, n)
		default:
			n.Ignored = true
			p.Lines = true
		}
	}
}

var spacedComma = lazyregexp.New(`\s*,\s*`)

// kmlPositions splits "lon,lat[,altitude] ...". Google Earth tolerates spaces around the commas.
func kmlPositions(c *build.Clue, geometry *decode.Node) (positions [][2]string) {
	for tuple := range strings.FieldsSeq(spacedComma.ReplaceAllString(geometry.Str("coordinates"), ",")) {
		lon, rest, _ := strings.Cut(tuple, ",")
		lat, altitude, _ := strings.Cut(rest, ",")
		c.NoteAltitude(altitude)
		positions = append(positions, [2]string{lon, lat})
	}
	return positions
}
