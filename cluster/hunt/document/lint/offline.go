package lint

import "cairn/cluster/hunt/document"

// warnOffline reports settings that do not suit play without a connection.
func warnOffline(w *report, d *document.Document) {
	if d.Offline == "" && d.Clock.ClaimedTimes {
		w.reject("clock.offline_times",
			"has no effect unless the hunt can be played without a signal; allow that, or remove this")
	}

	// The arrows of a walk need no map.
	if d.Offline != "" && d.Map != nil && d.Map.Tiles != "" && d.Occasion != document.Walk {
		w.add("map", "comes from a tile server, so it is blank without a signal; "+
			"upload a picture of the map or a PMTiles archive")
	}
}
