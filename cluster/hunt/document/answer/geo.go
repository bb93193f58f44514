package answer

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/message"
)

// Defaults and limits of places, in meters.
const (
	DefaultRadiusM      = 25
	DefaultMaxAccuracyM = 50
	// TypicalAccuracyM is what a phone achieves outdoors among buildings or trees.
	TypicalAccuracyM = 10
)

// MaxPolygonPoints limits the positions of a polygon, including its holes.
const MaxPolygonPoints = 1_000

// Radius returns the radius of the answer's circle in meters.
func (a *Answer) Radius() float64 { return cmp.Or(a.RadiusM, DefaultRadiusM) }

// Contains reports whether p is in the circle or polygon of a Geo or Coordinates answer, including its edge.
func (a *Answer) Contains(p geo.Point) bool {
	if a.Center == nil {
		return a.Polygon.Contains(p)
	}
	return geo.Distance(*a.Center, p) <= a.Radius()
}

// WithinAccuracy reports whether the accuracy of a check-in reaches the place of one of the clue's answers.
func (c *Guessable) WithinAccuracy(g Guess) bool {
	return slices.ContainsFunc(c.Answers, func(a Answer) bool {
		switch {
		case a.Kind != Geo:
			return false
		case a.Center == nil:
			return a.Polygon.EdgeDistance(g.Position) <= g.AccuracyM
		}
		return geo.Distance(*a.Center, g.Position) <= a.Radius()+g.AccuracyM
	})
}

// MaybeThereReply is the reply to a position that is not at a place, but whose accuracy reaches it.
func MaybeThereReply(accuracyM float64) message.Message {
	return message.New("the position is accurate to %.0f m, which does not show whether you are at the place; %v",
		math.Ceil(accuracyM), errPoorFix)
}

// MaxAccuracyM returns the accuracy that a check-in needs, or 0 if the clue takes none. It is the
// strictest of the answers, because a limit that depended on the position would reveal them.
func (c *Guessable) MaxAccuracyM() (limit float64) {
	for i := range c.Answers {
		if a := &c.Answers[i]; a.Kind == Geo {
			limit = min(cmp.Or(limit, math.Inf(1)), cmp.Or(a.MaxAccuracyM, DefaultMaxAccuracyM))
		}
	}
	return limit
}

var errPoorFix = errors.New("move into the open, wait a moment and try again")

// CheckAccuracy returns an error for the player if a position is less accurate than limit.
func CheckAccuracy(accuracyM, limit float64) error {
	if accuracyM <= limit {
		return nil
	}
	return message.Errorf("the position is accurate to %.0f m, but %g m are needed; %w",
		math.Ceil(accuracyM), limit, errPoorFix)
}

func checkCircle(a *Answer, _ *Guessable, report Report) {
	if a.Center == nil {
		report("", "needs coordinates")
	}
}

func checkGeo(a *Answer, _ *Guessable, report Report) {
	points := 0
	for _, ring := range a.Polygon {
		points += len(ring)
	}
	switch {
	case a.Polygon == nil && a.Center == nil:
		report("", "needs coordinates, or an area with corners")
	case a.Polygon == nil:
	case a.Center != nil || a.RadiusM != 0:
		report("polygon", "cannot be combined with a center or a radius")
	case points > MaxPolygonPoints:
		report("polygon", "has %d positions; at most %d are allowed", points, MaxPolygonPoints)
	default:
		if err := a.Polygon.Validate(); err != nil {
			report("polygon", "%v", err)
		}
	}
}

func warnGeo(a *Answer, _ *Guessable, report Report) {
	if a.Radius() < TypicalAccuracyM {
		report("radius_m",
			"is %g, but phones are often %d m off; a team at the right spot may be told that it is wrong",
			a.RadiusM, TypicalAccuracyM)
	}
}

// places matches points against circles and polygons.
type places struct{ entries[*Answer] }

func (m *places) add(index int, a *Answer) { m.append(index, a) }

// locate returns the first entry that contains p. Two wrong guesses are duplicates if they agree to 5 decimal
// places, which is about a meter.
func (m *places) locate(p geo.Point) (int, uint64, error) {
	index := m.first(func(a *Answer) bool { return a.Contains(p) })
	return index, digestf("point %v", p.Round(5)), nil
}

type geoMatcher struct {
	places
	maxAccuracyM float64
}

func newGeoMatcher(c *Guessable) matcher { return &geoMatcher{maxAccuracyM: c.MaxAccuracyM()} }

func (m *geoMatcher) match(g Guess) (int, uint64, error) {
	if err := CheckAccuracy(g.AccuracyM, m.maxAccuracyM); err != nil {
		return noMatch, 0, err
	}
	return m.locate(g.Position)
}
