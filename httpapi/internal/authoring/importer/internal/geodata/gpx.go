package geodata

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// gpxReader reads GPX into a builder.
type gpxReader struct{ *build.Builder }

// read converts GPX 1.0 and 1.1. Waypoints become clues, and each route a round in its order.
func (b gpxReader) read(root *decode.Node) {
	about := cmp.Or(root.Get("metadata"), root)
	about.Ignore("bounds")
	b.Doc.Title = about.Str("name")
	b.Doc.Description = b.LinkFiles(decode.WholeSource, "", b.FromText(decode.WholeSource, about.Str("desc")))

	// Planners list a route's points as waypoints too, and only those have descriptions.
	identity := func(n *decode.Node) [3]string { return [3]string{n.Str("name"), n.Str("lat"), n.Str("lon")} }
	routed := map[[3]string]bool{}
	waypoints := map[[3]string]*decode.Node{}
	for _, route := range root.All("rte") {
		for _, point := range route.All("rtept") {
			routed[identity(point)] = true
		}
	}
	for i, point := range root.All("wpt") {
		if id := identity(point); routed[id] && waypoints[id] == nil {
			waypoints[id] = point
		} else {
			b.waypoint(point, "", message.New("waypoint %d", i+1))
		}
	}
	b.HasOtherCourses = (len(routed) > 0 && len(b.Clues) > 0) || hasCourseTracks(root)

	for i, route := range root.All("rte") {
		title := cmp.Or(route.Str("name"), fmt.Sprintf("Route %d", i+1))
		route.Item = decode.Named(title)
		round := b.NewRound(title)
		round.Open = 1
		round.Description = b.LinkFiles(route.Item, "", b.FromText(route.Item, route.Str("desc")))

		points := route.All("rtept")
		for j, point := range points {
			if listed := waypoints[identity(point)]; listed != nil {
				delete(waypoints, identity(point))
				point.Item = decode.Named(point.Str("name"))
				point = listed
			} else if isBend(point, len(points)) {
				point.Ignored = true
				b.Notes.Add(route.Item, "the points that only shape the route's line were left out")
				continue
			}
			b.waypoint(point, round.ID, decode.Named(fmt.Sprintf("%s, point %d", decode.Truncate(title, 60), j+1)))
		}
	}

	for i, track := range root.All("trk") {
		track.Ignored = true
		b.Notes.Add(cmp.Or(decode.Named(track.Str("name")), message.New("track %d", i+1)),
			"tracks were not imported; only waypoints and routes become clues")
	}
}

// maxNamelessStops is the length above which a route is taken for a drawn line, whose stops have names.
const maxNamelessStops = 30

// nameless matches no name, or one that a converter has made up.
var nameless = lazyregexp.New(`^(?:RPT\d+)?$`)

// isBend reports whether a point is no stop, but only shapes the line of a route with the given number of points.
func isBend(point *decode.Node, length int) bool {
	isShaping := point.Peek("extensions").Peek("ShapingPoint") != nil || point.Peek("type").Str() == "shaping"
	return isShaping || (length > maxNamelessStops && nameless.MatchString(point.Str("name")+point.Str("desc")))
}

// hasCourseTracks reports whether a track leads from a start through other points than all waypoints in their order.
// Purple Pen lists all controls of an event as waypoints, and writes each course as such a track.
func hasCourseTracks(root *decode.Node) bool {
	names := func(points []*decode.Node) (list []string) {
		for _, point := range points {
			if name := point.Str("name"); name != "" {
				list = append(list, name)
			}
		}
		return list
	}

	listed := names(root.All("wpt"))
	return slices.ContainsFunc(root.All("trk"), func(track *decode.Node) bool {
		var visited []string
		for _, segment := range track.All("trkseg") {
			visited = append(visited, names(segment.All("trkpt"))...)
		}
		return len(visited) > 1 && build.StartName.MatchString(visited[0]) && !slices.Equal(visited, listed)
	})
}

func (b gpxReader) waypoint(n *decode.Node, round string, fallback decode.ItemName) {
	// gpsbabel writes the cache directly under wpt even in GPX 1.1.
	cache := cmp.Or(n.Get("cache"), n.Get("extensions", "cache"))
	c := b.NewClue(n, n.Str("name"), cmp.Or(cache.Str("name"), n.Str("name")), fallback)
	c.Round = round

	if cache != nil {
		b.geocache(c, cache)
	}
	if c.Prompt == "" {
		c.Prompt = build.Paragraphs(c.FromText(n.Str("desc")), c.FromText(n.Str("cmt")))
	}
	if strings.HasPrefix(n.Peek("type").Str(), "Waypoint|") {
		c.Lost("is an additional waypoint of a geocache, and its position is shown to teams; check that it should be")
	}
	for _, link := range n.All("link", "url") {
		if target := cmp.Or(link.Str("href"), link.Str()); target != "" {
			c.Prompt = build.Paragraphs(c.Prompt,
				build.MarkdownLink(cmp.Or(link.Str("text"), n.Str("urlname"), target), target))
		}
	}

	var p build.Place
	p.AddPoint(c, n.Str("lat"), n.Str("lon"))
	// Garmin's alarm radius.
	if proximity := n.Peek("extensions").Peek("WaypointExtension").Peek("Proximity"); proximity != nil {
		p.RadiusM, _ = decode.Number(n.Str("extensions", "WaypointExtension", "Proximity"))
	}
	b.AddPlace(c, p)
}

// geocache reads Groundspeak's extension, which other listing sites use too.
func (b gpxReader) geocache(c *build.Clue, cache *decode.Node) {
	for _, text := range cache.All("short_description", "long_description") {
		if strings.EqualFold(text.Str("html"), "true") {
			c.Prompt = build.Paragraphs(c.Prompt, b.FromHTML(c.Item, text.Text))
		} else {
			c.Prompt = build.Paragraphs(c.Prompt, c.FromText(text.Text))
		}
	}

	cache.Get("encoded_hints").Ignore("html")
	c.AddHint("", c.FromText(cache.Str("encoded_hints")), 0) // plain text, despite its name

	tags := []struct{ prefix, field string }{
		{"", "type"}, {"", "container"}, {"difficulty ", "difficulty"}, {"terrain ", "terrain"},
	}
	for _, tag := range tags {
		if value := decode.OneLine(cache.Str(tag.field)); value != "" {
			c.Tags = append(c.Tags, tag.prefix+value)
		}
	}
	if kind := cache.Str("type"); kind != "" && !strings.HasPrefix(strings.ToLower(kind), "traditional") {
		c.Note("is not a traditional cache, so the check-in at its listed position may not be its goal")
	}
}
