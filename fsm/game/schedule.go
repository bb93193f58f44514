package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

func errEnded(r *rules.Hunt) *fsm.Error {
	return fsm.Errorf(fsm.HuntOver, "the hunt ended at %v", r.Ends)
}

// ranked reports whether what t does at the given time counts for its score.
func (h *ruleset) ranked(t *team, at fsm.Time) bool { return h.rankedByClaim(t, 0, at) }

// rankedByClaim is ranked for an answer, given the result of acceptClaim.
func (h *ruleset) rankedByClaim(t *team, claimed, at fsm.Time) bool {
	return t.kind == view.Normal && !h.missed(h.rules.Ends, claimed, at)
}

// checkPlay returns the reason why t may not play at the given time, which is now
// except for an import.
func (h *ruleset) checkPlay(t *team, at, now fsm.Time) *fsm.Error {
	if err := h.checkOpen(t, at, now); err != nil {
		return err
	}
	return h.checkClock(t, 0, at)
}

// checkOpen is the part of checkPlay that also applies to starting the team's clock.
func (h *ruleset) checkOpen(t *team, at, now fsm.Time) *fsm.Error {
	switch r := h.rules; {
	case t.status == view.Disqualified:
		return fsm.Errorf(fsm.Forbidden, "team %s is disqualified; contact the organizers", t.id)
	case r.State == rules.Draft:
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt is not open yet")
	case r.State == rules.Paused:
		return fsm.Errorf(fsm.HuntPaused, "the hunt is paused; try again when it resumes")
	case r.State == rules.Closed:
		return fsm.Errorf(fsm.HuntOver, "the hunt is closed")
	case at > now:
		return fsm.Errorf(fsm.Invalid, "at is in the future: %v; the current time is %v", at, now)
	case t.precedes(at):
		return fsm.Errorf(fsm.Invalid, "at is %v, before the team's last event at %v", at, t.lastEvent)
	case at < t.startsAt:
		return fsm.Errorf(fsm.HuntNotOpen, "the team starts at %v", t.startsAt)
	case at < h.notBefore(t):
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt starts at %v", r.Starts)
	}
	return nil
}

// checkClock returns an error unless t's clock has started and its play has not ended.
func (h *ruleset) checkClock(t *team, claimed, at fsm.Time) *fsm.Error {
	switch r := h.rules; {
	case !r.Unranked && h.missed(r.Ends, claimed, at):
		return errEnded(r)
	case h.start(t) == never:
		return fsm.Errorf(fsm.HuntNotOpen, "the team has not started; start its clock first")
	case h.finishedPlay(t):
		return fsm.Errorf(fsm.HuntOver, "the team finished at %v", h.finish(t).solvedAt)
	case r.Clock.LatePer == 0 && h.missed(h.limitAt(t), claimed, at):
		return fsm.Errorf(fsm.HuntOver, "the team's time ran out at %v", h.limitAt(t))
	}
	return nil
}

// micros converts a duration to a difference of times.
func micros(d time.Duration) fsm.Time { return fsm.Time(d.Microseconds()) }

// waitUntil returns an error that asks the client to retry at the given time.
func waitUntil(kind fsm.Kind, problem string, at, now fsm.Time) *fsm.Error {
	err := fsm.Errorf(kind, "%s until %v", problem, at)
	err.At = at
	err.After = time.Duration(at-now) * time.Microsecond
	return err
}
