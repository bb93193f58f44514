package document

import (
	"cmp"
	"math"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/geo"
)

// Defaults and limits of locations, in meters.
const (
	DefaultAreaM = 150       // radius of a search area
	MinAreaM     = 10        // radius of a search area
	MaxMeters    = 1_000_000 // any radius or accuracy
)

// Location is a place. Its coordinates default to those of the clue's first geo answer, or else of its station.
//
// It is secret unless Show is ShowExact.
type Location struct {
	Point *geo.Point `field:",inline"` // nil if the place is only on a plan
	Plan  *PlanPoint `field:",inline"`
	// Whether teams see a pin, a search area, or nothing. The default is exact.
	Show Show `field:"show"`
	// Every guess needs a position within this many meters.
	RequiredWithinM float64 `field:"required_within_m" as:"meters"`
	// The radius of the search area, in meters. The default is 150.
	RadiusM float64 `field:"radius_m" as:"meters"`
	// The center of the search area. The server chooses it if it is absent.
	Center *geo.Point `field:"center"`
}

// PlanPoint is a place on a plan.
type PlanPoint struct {
	// On a plan, the distance from its left edge, as a fraction of its width.
	X float64 `field:"x,always" as:"fraction" with:"y"`
	// On a plan, the distance from its top edge, as a fraction of its height.
	Y float64 `field:"y,always" as:"fraction"`
}

// Show says how much teams see of a clue's location.
type Show uint8

const (
	ShowExact Show = iota // a pin
	ShowArea              // a circle that contains the location
	ShowNone
)

var shows = [...]string{"exact", "area", "none"}

// String returns the name in the API.
func (s Show) String() string { return shows[s] }

func init() {
	define(format[Location]{check: checkLocation})
	define(enumFormat[Show](shows[:]))
	define(floatFormat("latitude", -90, 90, "degrees; are latitude and longitude swapped?"))
	define(floatFormat("longitude", -180, 180, "degrees"))
	define(floatFormat("fraction", 0, 1, "of the plan's size"))
	meters := floatFormat("meters", 0.01, MaxMeters, "meters")
	meters.schema = "exclusiveMinimum: 0"
	define(meters)
	define(format[geo.Point]{
		name:   "position",
		read:   readPosition,
		write:  writePosition,
		schema: "{type: array, minItems: 2, maxItems: 3, items: {type: number}}",
	})
}

// readPosition reads a position of a GeoJSON Polygon. It ignores the altitude.
func readPosition(in inputValue, p *geo.Point) {
	if in.kind != listNode || (len(in.elems) != 2 && len(in.elems) != 3) {
		in.problem("is not a position; a polygon must be a list of rings, " +
			"each a list of [longitude, latitude] positions, as in GeoJSON")
		return
	}
	p.Lon = in.element(0).float(-180, 180, "degrees")
	p.Lat = in.element(1).float(-90, 90, "degrees; GeoJSON has the longitude first")
}

func writePosition(w *writer, p *geo.Point) node {
	return node{kind: listNode, elems: []node{writeFloat(w, &p.Lon), writeFloat(w, &p.Lat)}}
}

// defaultPoint returns the center of the clue's first check-in circle, or nil.
func (c *Clue) defaultPoint() *geo.Point {
	for i := range c.Answers {
		if a := &c.Answers[i]; a.Kind == answer.Geo && a.Center != nil {
			return a.Center
		}
	}
	return nil
}

// shortLocation omits coordinates that equal their default, so that a place is written only once.
func (w *writer) shortLocation(l Location, defaultPoint *geo.Point) node {
	// Comparing texts distinguishes 0 from -0.
	if l.Point != nil && defaultPoint != nil && l.Point.String() == defaultPoint.String() {
		l.Point = nil
	}
	if l == (Location{}) {
		return w.object(&l, "show")
	}
	return w.object(&l)
}

func checkLocation(v *validator, path string, l *Location) {
	switch {
	case l.Plan != nil && l.Show == ShowArea:
		v.problem(under(path, "show"), "cannot be a search area on a plan, which has no scale")
	case l.Plan != nil && l.Point == nil && l.RequiredWithinM != 0:
		v.problem(under(path, "required_within_m"), "needs coordinates; a phone cannot find its position on a plan")
	case l.Plan == nil && l.Point == nil:
		v.problem(path, "needs coordinates, unless the clue has a check-in or a station with them")
	case l.Show != ShowArea && (l.RadiusM != 0 || l.Center != nil):
		v.problem(path,
			"has a radius or a center, which only an area to search has; a check-in is a kind of answer")
	case l.areaRadius() < MinAreaM:
		v.problem(under(path, "radius_m"), "must be at least %d", MinAreaM)
	case l.Center != nil && !v.stored: // another CPU may round differently, and must still accept a stored document
		if d := geo.Distance(*l.Center, *l.Point); d > l.areaRadius() || d < 1 {
			v.problem(under(path, "center"),
				"is %.0f m from the location, which must be in the area but not at its center; "+
					"leave it out to have it chosen", math.Round(d))
		}
	}
}

func (l *Location) areaRadius() float64 { return cmp.Or(l.RadiusM, DefaultAreaM) }

// maxAccuracyM returns the accuracy that a position needs for RequiredWithinM, or 0 if none is needed.
func (l *Location) maxAccuracyM() float64 {
	if l == nil || l.RequiredWithinM == 0 {
		return 0
	}
	return max(l.RequiredWithinM, answer.DefaultMaxAccuracyM)
}

// Form returns the description of the clue's guesses for teams that have unlocked it, without the choices.
func (c *Clue) Form() content.Form {
	guessable := answer.Guessable{Answers: c.Answers}
	l := c.Location
	f := content.Form{Kinds: guessable.Kinds(), Multiple: guessable.Multiple(), MaxAccuracyM: c.maxAccuracyM()}
	if l == nil {
		return f
	}

	// The coordinates of a search area or a hidden location are secret, so only a pin includes them.
	f.Location = &content.Location{Show: l.Show.String(), RequiredWithinM: l.RequiredWithinM}
	switch l.Show {
	case ShowExact:
		f.Location.Point = l.Point
		f.Location.Plan = (*content.PlanPoint)(l.Plan)
		for i := range c.Answers {
			if a := &c.Answers[i]; a.Kind == answer.Geo && a.Center != nil && *a.Center == *l.Point {
				f.Location.RadiusM = max(f.Location.RadiusM, a.Radius())
			}
		}
	case ShowArea:
		f.Location.Point = l.Center
		f.Location.RadiusM = l.areaRadius()
	case ShowNone:
	}
	return f
}

// maxAccuracyM returns the one limit of all positions that are sent to the clue, or 0 if it uses none.
func (c *Clue) maxAccuracyM() float64 {
	return cmp.Or((&answer.Guessable{Answers: c.Answers}).MaxAccuracyM(), c.Location.maxAccuracyM())
}

// AllowsAutoCheckIn reports whether a phone may check in to a clue without a tap. away means that its team has yet
// to arrive, and a failed arrival costs nothing.
//
// Otherwise the check-in is a guess. One within the pin's radius is normally correct, but the pin may be moved while
// the check-in waits for a connection. A wrong guess must therefore be free too.
func (d *Document) AllowsAutoCheckIn(c *Clue, away bool) bool {
	if !d.AutoCheckIn || c.ID == d.FinishClue || c.Location == nil || c.Location.Show != ShowExact {
		return false
	}
	if away {
		return c.Arrive != nil && c.Arrive.WithinM > 0
	}

	price := d.WrongAnswer(c)
	free := d.FreeMisses || (d.attemptLimit(c) == 0 && price.Cost == 0 && price.Penalty == 0)
	return free && c.Require == 0 && c.Form().Location.RadiusM > 0
}

// needsPresence reports whether a team must be at the clue's place for any guess to be judged.
func (c *Clue) needsPresence() bool {
	requiresPosition := c.Location != nil && c.Location.RequiredWithinM > 0
	return c.Arrive != nil || requiresPosition
}

// ProvesPlace reports whether a team that has solved the clue by its own guess must have been at its place.
func (c *Clue) ProvesPlace() bool {
	fromAnywhere := func(a answer.Answer) bool {
		return a.Kind != answer.Code && a.Kind != answer.Geo && a.Kind != answer.Staff
	}
	onlyThere := func(a answer.Answer) bool { return !fromAnywhere(a) && a.Part == "" }
	requiresPosition := c.Location != nil && c.Location.RequiredWithinM > 0
	requiresLocalAnswer := c.Require == RequireAll && slices.ContainsFunc(c.Answers, onlyThere)
	return requiresPosition || !slices.ContainsFunc(c.Answers, fromAnywhere) || requiresLocalAnswer
}
