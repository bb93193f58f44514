package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/message"
)

// Over plain HTTP, browsers allow no location, live camera, service worker or cryptography. The app replaces the live
// camera by the phone's camera app, so codes, photos and videos work. What remains are these two consequences.
const (
	noCheckIn = "needs the phone's location, which phones do not allow because this server's address has no HTTPS"
	noOffline = "works only while the page stays open, if at all, because this server's address has no HTTPS"
)

// WarningsWithoutHTTPS returns what players cannot do if they reach the server over plain HTTP. There is one warning
// for each consequence, at the first setting that has it.
func (d *Document) WarningsWithoutHTTPS() (w Problems) {
	first := ""
	affected := 0
	for i := range d.Clues {
		if field := d.Clues[i].NeedsPosition(); field != "" {
			if affected == 0 {
				first = under(at("clues", i), field)
			}
			affected++
		}
	}

	problem := message.Plain(noCheckIn)
	if affected > 1 {
		problem = message.New("%s (%d clues are affected)", problem, affected)
	}
	if affected > 0 {
		w.add(0, first, "%s; use a printed code instead, or play at an address with HTTPS", problem)
	}

	if d.Offline != "" {
		w.add(0, "offline", "%s; turn it off, or play at an address with HTTPS", noOffline)
	}
	return w
}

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
