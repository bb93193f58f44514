package match

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/message"
)

// An app may send positions while its team walks to a place. With FreeMisses, a position costs nothing if the team's
// own map shows that it misses, because the response then reveals nothing. Any other miss has its usual cost, or a team
// could search for a hidden place for free.

// Area is the circle that teams see instead of a pin. It contains the clue's place.
type Area struct {
	Center  geo.Point
	RadiusM float64
}

// isOnTheWay reports whether a position, which has missed the clue's place, costs nothing. reachM is how far from the
// place it could have been. The place may be at the very edge of an area, so the area is widened by that distance.
func (c *Matchable) isOnTheWay(p geo.Point, reachM float64) bool {
	outsideArea := c.Area != nil && geo.Distance(c.Area.Center, p) > c.Area.RadiusM+reachM
	return c.FreeMisses && (c.Pinned || outsideArea)
}

func (c *Matchable) onTheWayReply(p geo.Point) message.Message {
	if c.Pinned {
		return message.New("you are %.0f m from this clue's place; go there and try again", geo.Distance(*c.Place, p))
	}
	return message.Plain("you are outside the area to search; go there and try again")
}

// reachOfCheckIn returns the greatest distance from the clue's place to the edge of a check-in that contains the place.
// It returns 0 if a team needs a check-in elsewhere, as when the pin marks only the start of a search.
func (c *Matchable) reachOfCheckIn() (reachM float64) {
	if !c.FreeMisses || c.Place == nil {
		return 0
	}

	for i := range c.Answers {
		switch a := &c.Answers[i]; {
		case a.Kind != answer.Geo:
		case !a.Contains(*c.Place):
			if slices.ContainsFunc(c.Parts, func(part uint32) bool { return part != 0 }) { // phones have zeros for none
				return 0
			}
		case a.Center != nil:
			reachM = max(reachM, geo.Distance(*c.Place, *a.Center)+a.Radius())
		default:
			for _, corner := range a.Polygon[0] {
				reachM = max(reachM, geo.Distance(*c.Place, corner))
			}
		}
	}
	return reachM
}
