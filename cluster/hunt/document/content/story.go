package content

import (
	"cairn/fsm/game/view"
)

// Story holds the texts around a hunt's clues. Each is empty until the team may see it.
type Story struct {
	Intro, Ending string
}

// story shows the intro with the first clue, or once the team may start its clock, so that reading takes no time.
// The ending may reveal an answer, so a team that has not finished gets it with the solutions, at the closing.
func (h *Hunt) story(t *view.Team) (s Story) {
	if len(t.Clues)+len(t.Offers()) > 0 || t.Clock.State == view.ClockReady && t.Status != view.Disqualified {
		s.Intro = h.Intro
	}
	if t.Complete || h.Closed && len(t.Clues) > 0 {
		s.Ending = h.Ending
	}
	return s
}

// showsSolution reports whether a team sees a solution before the hunt is closed. It never sees that of a clue
// which it can still answer, as it may after the finish of a hunt without a clock, or in the grace period.
func (h *Hunt) showsSolution(t *view.Team, c *view.Clue) bool {
	finished := t.Complete && (c.Done() || h.Timed && t.Clock.Finished && !t.InFinishGrace)
	switch h.Solutions {
	case "on_solve":
		return finished || c.SolvedAt != 0
	case "on_finish":
		return finished
	}
	return false
}
