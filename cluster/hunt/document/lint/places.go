package lint

import (
	"context"
	"math"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
)

const (
	// maxComparedPlaces bounds the warnings that compare every pair of places.
	maxComparedPlaces = 2_000
	// A place is an outlier if its nearest neighbor is farther than outlierM, and more than
	// outlierFactor times as far as is usual in the hunt.
	outlierM      = 10_000
	outlierFactor = 20
)

// place is a location, a station or a geo answer: somewhere that teams must go.
type place struct {
	path   string
	clue   *document.Clue // a station has an empty one of its own, so that it differs from all others
	point  geo.Point      // for a polygon, its first corner
	answer *answer.Answer // nil for a location
}

// placesOf returns the first maxComparedPlaces places of the hunt.
func placesOf(d *document.Document) (list []place) {
	visited := map[*document.Station]bool{} // the clues of a station share its check-in, and do not overlap
	for i := range d.Clues {
		c := &d.Clues[i]
		path := at("clues", i)
		if c.Location != nil && c.Location.Point != d.StationPoint(c) {
			list = append(list, place{path: under(path, "location"), clue: c, point: *c.Location.Point})
		}

		for j := range c.Answers {
			a := &c.Answers[j]
			if s := stationAt(d, c, a.Center); s != nil && visited[s] {
				continue
			} else if s != nil {
				visited[s] = true
			}
			where := at(under(path, "answers"), j)
			if a.Kind == answer.Geo && a.Center != nil {
				list = append(list, place{path: where, clue: c, point: *a.Center, answer: a})
			} else if a.Kind == answer.Geo {
				list = append(list, place{path: where, clue: c, point: a.Polygon[0][0], answer: a})
			}
		}
	}

	for i, s := range d.Stations {
		if s.Point != nil {
			list = append(list, place{path: at("stations", i), clue: new(document.Clue), point: *s.Point})
		}
	}
	return list[:min(len(list), maxComparedPlaces)]
}

// stationAt returns the station of a clue that is at a point, or nil. The point may be nil.
func stationAt(d *document.Document, c *document.Clue, point *geo.Point) *document.Station {
	for i := 0; point != nil && i < len(c.Answers); i++ {
		if s := d.Station(c.Answers[i].Station); s != nil && s.Point != nil && *s.Point == *point {
			return s
		}
	}
	return nil
}

// warnPlaces reports places that are probably not where their author meant them to be.
func warnPlaces(ctx context.Context, w *report, d *document.Document) {
	warnPlan(w, d)

	places := placesOf(d)
	gaps := make([]float64, len(places))
	for i, p := range places {
		if ctx.Err() != nil {
			return
		}
		gaps[i] = p.gap(p.point, places)
	}
	sorted := slices.Sorted(slices.Values(gaps))

	for i, p := range places {
		if ctx.Err() != nil {
			return
		}

		swapped := geo.Point{Lat: p.point.Lon, Lon: p.point.Lat}
		far := gaps[i] > outlierM && !math.IsInf(gaps[i], 1) // the gap is infinite if no other clue has a place
		median := sorted[(len(sorted)-1)/2]
		switch {
		case p.point == geo.Point{}:
			w.reject(p.path, "is at 0, 0, in the Atlantic Ocean; enter the coordinates of the place")
		case far && swapped.Valid() && p.gap(swapped, places) <= outlierM, offMap(d, p.point) && !offMap(d, swapped):
			w.add(p.path,
				"has latitude and longitude swapped, it seems: %v is near the rest of the hunt, and %v is not",
				swapped, p.point)
		case far && gaps[i] > outlierFactor*median:
			w.add(p.path, "is %.0f km from the nearest other clue; check the signs and digits of %v",
				gaps[i]/1000, p.point)
		case offMap(d, p.point):
			w.add(p.path, "is outside the bounds of the map")
		}

		if j := slices.IndexFunc(places[:i], p.overlaps); j >= 0 {
			w.add(p.path, "overlaps %s, so a team can check in to both from one spot; use smaller radii",
				d.InWords(places[j].path))
		}
	}
}

// warnPlan reports pins that the hunt's kind of map cannot show.
func warnPlan(w *report, d *document.Document) {
	plan := d.Map != nil && d.Map.Plan
	for i := range d.Clues {
		switch l := d.Clues[i].Location; {
		case l == nil || l.Show == document.ShowNone:
		case plan && l.Plan == nil:
			w.add(under(at("clues", i), "location"), "is not marked on the plan, so teams see no pin")
		case !plan && l.Point == nil:
			w.add(under(at("clues", i), "location"), "is a place on a plan, but the hunt's map is not a plan")
		}
	}
}

// gap returns the distance from a point to the nearest place of a clue other than p's.
func (p place) gap(from geo.Point, places []place) float64 {
	const minMetersPerDegree = 110_000 // of latitude
	nearest := math.Inf(1)
	for _, q := range places {
		// The difference in latitude is a cheap lower bound of the distance.
		if q.clue != p.clue && math.Abs(from.Lat-q.point.Lat)*minMetersPerDegree < nearest {
			nearest = min(nearest, geo.Distance(from, q.point))
		}
	}
	return nearest
}

// overlaps reports whether one position can satisfy two geo answers that are not alternatives.
// Of a polygon it tests only the first corner, and the other's center.
func (p place) overlaps(q place) bool {
	a := p.answer
	b := q.answer
	if a == nil || b == nil {
		return false
	}

	samePart := a.Part != "" && a.Part == b.Part
	alternatives := p.clue == q.clue && (p.clue.Require == 0 || samePart)
	switch {
	case alternatives:
		return false
	case a.Center != nil && b.Center != nil:
		return geo.Distance(p.point, q.point) < a.Radius()+b.Radius()
	}
	return a.Contains(q.point) || b.Contains(p.point)
}

// offMap reports whether the hunt's map has bounds or corners that exclude p.
func offMap(d *document.Document, p geo.Point) bool {
	if d.Map != nil && len(d.Map.Corners) > 0 {
		return !geo.Frame(d.Map.Corners).Contains(p)
	}
	if d.Map == nil || len(d.Map.Bounds) != 4 {
		return false
	}

	west := d.Map.Bounds[0]
	south := d.Map.Bounds[1]
	east := d.Map.Bounds[2]
	north := d.Map.Bounds[3]
	outsideLongitudes := math.Mod(p.Lon-west+720, 360) > math.Mod(east-west+720, 360) && east-west < 360
	return p.Lat < south || p.Lat > north || outsideLongitudes
}

// warnLocation reports contradictions between a clue's location and its answers.
func warnLocation(w *report, path string, c *document.Clue) {
	l := c.Location
	if l == nil || l.Point == nil {
		return
	}
	if l.RequiredWithinM != 0 && l.RequiredWithinM < answer.TypicalAccuracyM {
		w.add(under(path, "location.required_within_m"),
			"is %g, but phones are often %d m off; a team at the right spot may be turned away",
			l.RequiredWithinM, answer.TypicalAccuracyM)
	}

	for i := range c.Answers {
		a := &c.Answers[i]
		where := at(under(path, "answers"), i)
		if a.Center == nil {
			continue
		}
		switch gap := geo.Distance(*a.Center, *l.Point) - a.Radius(); {
		case a.Kind == answer.Geo && l.RequiredWithinM != 0 && gap > l.RequiredWithinM:
			w.reject(where,
				"is beyond the distance within which the clue accepts guesses, so no check-in can be correct; "+
					"move it, or allow a greater distance")
		case a.Kind == answer.Geo && gap > outlierM:
			w.add(where, "is %.0f km from the clue's location; check the coordinates of both", gap/1000)
		case a.Kind == answer.Coordinates && l.Show == document.ShowExact && gap <= 0:
			w.reject(where,
				"accepts the coordinates of the clue's pin, which teams can see; show an area or nothing")
		}
	}
}

func warnArrival(w *report, path string, c *document.Clue) {
	byPosition := c.Arrive != nil && c.Arrive.Station == ""
	if byPosition && c.Arrive.WithinM < answer.TypicalAccuracyM {
		w.add(under(path, "arrive.within_m"),
			"is %g, but phones are often %d m off; a team at the right spot may be turned away",
			c.Arrive.WithinM, answer.TypicalAccuracyM)
	}
}
