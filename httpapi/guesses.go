package httpapi

import (
	"encoding/json"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/play"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func restPosition(p view.Position) *rest.Position { return (*rest.Position)(play.PositionOf(p)) }

// restParts returns nil for a clue that any answer solves.
func restParts(found, needed uint32) *rest.Parts {
	if needed == 0 {
		return nil
	}
	return &rest.Parts{Found: int(min(found, needed)), Needed: int(needed)}
}

// describeGuesses adds what guesses a clue takes, and those that it has accepted.
func describeGuesses(out *rest.Clue, c *play.ClueView) {
	if c.Pending {
		out.State = clueState(&c.Clue, "pending")
	}
	for _, kind := range c.Form.Kinds {
		out.Kinds = append(out.Kinds, kind.String())
	}
	out.Choices = convert(c.Form.Choices, func(c *document.Choice) rest.Choice { return rest.Choice(*c) })
	out.Multiple = c.Form.Multiple
	out.MaxAccuracyM = c.Form.MaxAccuracyM
	out.Location = restLocation(c.Form.Location)
	out.Parts = restParts(c.Found, c.Needed)
	out.Tags = c.Tags
	out.Meta = json.RawMessage(c.Meta)
	out.Accepted = convert(c.Accepted, func(g *view.Guess) rest.Guess {
		return rest.Guess{Answer: g.Answer, Position: restPosition(g.Position), Media: g.Media, Player: g.Player}
	})
}

func restLocation(l *document.VisibleLocation) *rest.Location {
	if l == nil {
		return nil
	}
	out := &rest.Location{Show: l.Show.String(), RadiusM: l.RadiusM, RequiredWithinM: l.RequiredWithinM}
	if l.Point != nil {
		out.Lat = &l.Point.Lat
		out.Lon = &l.Point.Lon
	}
	return out
}
