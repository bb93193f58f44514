package importer

import (
	"cmp"
	"fmt"
	"strings"

	"cairn/fsm/message"
)

// gpxReader reads GPX into a builder.
type gpxReader struct{ *builder }

// read converts GPX 1.0 and 1.1. Waypoints become clues, and each route a round in its order.
func (b gpxReader) read(root *node) {
	about := cmp.Or(root.get("metadata"), root)
	about.ignore("bounds")
	b.doc.Title = about.str("name")
	b.doc.Description = b.linkFiles(wholeSource, "", b.markdown(wholeSource, about.str("desc")))

	// Planners list a route's points as waypoints too, and only those have descriptions.
	identity := func(n *node) [3]string { return [3]string{n.str("name"), n.str("lat"), n.str("lon")} }
	routed := map[[3]string]bool{}
	waypoints := map[[3]string]*node{}
	for _, route := range root.all("rte") {
		for _, point := range route.all("rtept") {
			routed[identity(point)] = true
		}
	}
	for i, point := range root.all("wpt") {
		if id := identity(point); routed[id] && waypoints[id] == nil {
			waypoints[id] = point
		} else {
			b.waypoint(point, "", message.New("waypoint %d", i+1))
		}
	}

	for i, route := range root.all("rte") {
		title := cmp.Or(route.str("name"), fmt.Sprintf("Route %d", i+1))
		route.item = named(title)
		round := b.newRound(title)
		round.Open = 1
		round.Description = b.linkFiles(route.item, "", b.markdown(route.item, route.str("desc")))
		for j, point := range route.all("rtept") {
			if listed := waypoints[identity(point)]; listed != nil {
				delete(waypoints, identity(point))
				point.item = named(point.str("name"))
				point = listed
			}
			b.waypoint(point, round.ID, named(fmt.Sprintf("%s, point %d", truncate(title, 60), j+1)))
		}
	}

	for i, track := range root.all("trk") {
		track.ignored = true
		b.notes.add(cmp.Or(named(track.str("name")), message.New("track %d", i+1)),
			"tracks were not imported; only waypoints and routes become clues")
	}
}

func (b gpxReader) waypoint(n *node, round string, fallback itemName) {
	// gpsbabel writes the cache directly under wpt even in GPX 1.1.
	cache := cmp.Or(n.get("cache"), n.get("extensions", "cache"))
	c := b.newClue(n, n.str("name"), cmp.Or(cache.str("name"), n.str("name")), fallback)
	c.Round = round

	if cache != nil {
		b.geocache(c, cache)
	}
	if c.Prompt == "" {
		c.Prompt = paragraphs(b.markdown(c.item, n.str("desc")), b.markdown(c.item, n.str("cmt")))
	}
	if strings.HasPrefix(n.peek("type").str(), "Waypoint|") {
		c.note("is an additional waypoint of a geocache, and its position is shown to teams; check that it should be")
	}
	for _, link := range n.all("link", "url") {
		if target := cmp.Or(link.str("href"), link.str()); target != "" {
			c.Prompt = paragraphs(c.Prompt, markdownLink(cmp.Or(link.str("text"), n.str("urlname"), target), target))
		}
	}

	var p place
	p.addPoint(c, n.str("lat"), n.str("lon"))
	// Garmin's alarm radius.
	if proximity := n.peek("extensions").peek("WaypointExtension").peek("Proximity"); proximity != nil {
		p.radiusM, _ = number(n.str("extensions", "WaypointExtension", "Proximity"))
	}
	b.addPlace(c, p)
}

// geocache reads Groundspeak's extension, which other listing sites use too.
func (b gpxReader) geocache(c *clue, cache *node) {
	for _, text := range cache.all("short_description", "long_description") {
		if strings.EqualFold(text.str("html"), "true") {
			c.Prompt = paragraphs(c.Prompt, b.fromHTML(c.item, text.text))
		} else {
			c.Prompt = paragraphs(c.Prompt, b.markdown(c.item, text.text))
		}
	}

	cache.get("encoded_hints").ignore("html")
	c.addHint("", b.markdown(c.item, cache.str("encoded_hints")), 0) // plain text, despite its name

	tags := []struct{ prefix, field string }{
		{"", "type"}, {"", "container"}, {"difficulty ", "difficulty"}, {"terrain ", "terrain"},
	}
	for _, tag := range tags {
		if value := oneLine(cache.str(tag.field)); value != "" {
			c.Tags = append(c.Tags, tag.prefix+value)
		}
	}
	if kind := cache.str("type"); kind != "" && !strings.HasPrefix(strings.ToLower(kind), "traditional") {
		c.note("is not a traditional cache, so the check-in at its listed position may not be its goal")
	}
}
