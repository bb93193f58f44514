package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
)

// NeedsPosition returns the first field that keeps a team from solving the clue without the phone's position:
// "arrive", "answers" or "location". It returns "" if there is none, as for a check-in beside another answer.
func (c *Clue) NeedsPosition() string {
	switch {
	case c.Arrive != nil && c.Arrive.WithinM > 0:
		return "arrive"
	case c.needsCheckIn():
		return "answers"
	case c.Location != nil && c.Location.RequiredWithinM > 0:
		return "location"
	}
	return ""
}

// needsCheckIn reports whether the answers that are not check-ins are too few to solve the clue.
func (c *Clue) needsCheckIn() bool {
	if !c.HasKind(answer.Geo) {
		return false
	}

	parts := answer.Parts(c.Answers)
	possible := 0
	for _, part := range parts {
		if slices.ContainsFunc(part.Answers, func(i int) bool { return c.Answers[i].Kind != answer.Geo }) {
			possible++
		}
	}

	if c.Require == RequireAll {
		return possible < len(parts)
	}
	return possible < max(c.Require, 1)
}

// UsesLocation reports whether the app asks for the phone's position at the clue, if only to show the way.
func (c *Clue) UsesLocation() bool {
	showsPlace := c.Location != nil && c.Location.Point != nil && c.Location.Show != ShowNone
	return showsPlace || c.HasKind(answer.Geo) || c.NeedsPosition() != ""
}

// UsesCamera reports whether the app opens the camera at the clue. A photo does not count: the phone's camera app
// takes it, which needs no permission.
func (c *Clue) UsesCamera() bool {
	return c.ArrivalStation() != "" || c.HasKind(answer.Code) || c.HasKind(answer.Video)
}
