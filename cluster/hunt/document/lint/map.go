package lint

import (
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
)

var (
	placeholder = lazyregexp.New(`\{[^{}]{0,40}\}`)
	// filledPlaceholders are those that the pages replace; see httpapi/web/src/map/tiles.ts.
	filledPlaceholders = []string{"{z}", "{x}", "{y}", "{-y}", "{s}", "{r}"}
	// insecureOpenStreetMap matches tiles of OpenStreetMap over HTTP, which its tile usage policy forbids.
	insecureOpenStreetMap = lazyregexp.New(`(?i)^http://([a-c]\.)?tile\.(openstreetmap|osm)\.org[:/]`)
)

// warnTiles reports placeholders such as {apikey}, and tiles that their server may block.
func warnTiles(w *report, d *document.Document) {
	if d.Map == nil {
		return
	}
	if insecureOpenStreetMap.MatchString(d.Map.Tiles) {
		w.add("map.tiles", "must begin with https://, or OpenStreetMap may block the map")
	}
	for _, name := range placeholder.FindAllString(d.Map.Tiles, -1) {
		if !slices.Contains(filledPlaceholders, name) {
			w.reject("map.tiles",
				"has the placeholder %s, so phones will show no map; replace it with its value", name)
		}
	}
}
