package state

import (
	"cmp"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// ErrEnded returns the rejection of play after the hunt's end.
func ErrEnded(r *rules.Hunt) *fsm.Error {
	return fsm.Errorf(fsm.HuntOver, "the hunt ended at %v", r.EndsAt)
}

// Ranked reports whether what t does at the given time counts for its score.
func (h *Ruleset) Ranked(t *Team, at fsm.Time) bool { return h.RankedByClaim(t, 0, at) }

// RankedByClaim is Ranked for an action that may be received after the hunt's end, and still meet the end by its claim;
// see inGrace. claimed is the action's Timing.GraceClaim, and at is its Timing.DeadlineTime. Nothing that a test team
// does is ranked.
func (h *Ruleset) RankedByClaim(t *Team, claimed, at fsm.Time) bool {
	return t.Kind != view.Test && !h.Missed(h.Rules.EndsAt, claimed, at)
}

// CheckPlay returns the reason why t may not play at time at, or nil if it may. at equals now, except for imported
// play.
func (h *Ruleset) CheckPlay(t *Team, at, now fsm.Time) *fsm.Error {
	return h.CheckTiming(t, Timing{Received: at}, now)
}

// Timing holds the times of an action that is being decided; see fsm/game/DESIGN.md. Only Received is set unless a
// phone queued the action.
type Timing struct {
	Received    fsm.Time // the time of its record: the log time, or the time that an import gives
	Contact     fsm.Time // when the phone that queued it was last connected
	Queued      Queued   // its played and counted time; zero without a contact
	GraceClaim  fsm.Time // the claimed time, if that makes it meet a deadline; see Ruleset.GraceClaim
	AfterFinish bool     // it counts although the team has finished; see InFinishGrace
	Accepted    bool     // it is late play that staff have accepted; see AcceptTimeClaim
	Proven      bool     // a receipt proves its played time; see ProvenTime
}

// Played returns the action's played time.
func (timing Timing) Played() fsm.Time { return timing.Queued.PlayedTime(timing.Received) }

// DeadlineTime returns the time that is compared with deadlines. That is the action's counted time, or the played time
// of late play that staff have accepted.
func (timing Timing) DeadlineTime() fsm.Time { return timing.Queued.DeadlineTime(timing.Received) }

// CheckTiming is CheckPlay for an action that may have been queued.
func (h *Ruleset) CheckTiming(t *Team, timing Timing, now fsm.Time) *fsm.Error {
	if err := h.checkOpen(t, timing, now); err != nil {
		return err
	}
	return h.checkClock(t, timing)
}

// CheckOpen is the part of CheckPlay that also applies to starting the team's clock. It checks the team's status, the
// hunt's state and the scheduled start, but no deadline.
func (h *Ruleset) CheckOpen(t *Team, at, now fsm.Time) *fsm.Error {
	return h.checkOpen(t, Timing{Received: at}, now)
}

func (h *Ruleset) checkOpen(t *Team, timing Timing, now fsm.Time) *fsm.Error {
	at := timing.Received
	switch r := h.Rules; {
	case t.Status == view.Disqualified:
		return fsm.Errorf(fsm.Forbidden, "team %s is disqualified; contact the organizers", t.ID)
	case h.IsDraftFor(t):
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt is not open yet")
	case r.State == rules.Paused:
		return fsm.Errorf(fsm.HuntPaused, "the hunt is paused; try again when it resumes")
	case r.State == rules.Closed && (!timing.Accepted || h.ClosedBy(timing.Played())):
		return fsm.Errorf(fsm.HuntOver, "the hunt is closed")
	case at > now:
		return fsm.Errorf(fsm.Invalid, "at is in the future: %v; the current time is %v", at, now)
	case t.precedes(at):
		return fsm.Errorf(fsm.Invalid, "at is %v, before the team's last event at %v", at, t.LastEvent)
	case at < t.StartsAt:
		return fsm.Errorf(fsm.HuntNotOpen, "the team starts at %v", t.StartsAt)
	case at < h.notBefore(t):
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt starts at %v", r.StartsAt)
	}
	return nil
}

// CheckRepair returns an error unless an organizer may say that t played at a past time.
func (h *Ruleset) CheckRepair(t *Team, at, now fsm.Time) *fsm.Error {
	switch {
	case at > now:
		return fsm.Errorf(fsm.Invalid, "that time is in the future; the current time is %v", now)
	case h.Start(t) == fsm.Never:
		return fsm.Errorf(fsm.Conflict, "team %s has not started; set its start first", t.ID)
	case at < h.notBefore(t):
		return fsm.Errorf(fsm.Invalid, "that time is before the team's start at %v", h.notBefore(t))
	case h.Rules.Ended(at):
		return fsm.Errorf(fsm.Invalid, "that time is not before the hunt's end at %v", h.Rules.EndsAt)
	case h.FinishedPlay(t) && at > h.finishTime(&t.Clues):
		return fsm.Errorf(fsm.Invalid, "that time is after the team's finish at %v", h.finishTime(&t.Clues))
	}
	return nil
}

// checkClock returns an error unless t's clock has started and its play has not ended. A hunt with UnrankedAfterEnd
// allows play after its end, without points. A hunt with LatePer allows play past the team's time limit, for a penalty.
func (h *Ruleset) checkClock(t *Team, timing Timing) *fsm.Error {
	trusted := timing.Accepted || timing.Proven
	switch r := h.Rules; {
	case !r.UnrankedAfterEnd && h.Missed(r.EndsAt, timing.GraceClaim, timing.DeadlineTime()):
		return ErrEnded(r)
	case h.Start(t) == fsm.Never:
		err := fsm.Errorf(fsm.HuntNotOpen, "the team has not started; start its clock first")
		err.Reason = fsm.ReasonStartClock
		return err
	case timing.Proven && timing.Contact < t.StartedAt:
		// A restore has lost the start, and the team has started again. Its earlier play would have no time, so the
		// play waits until a teammate's phone or staff have supplied the first start.
		return fsm.Errorf(fsm.HuntNotOpen, "the team's first start was lost; ask the organizers to enter it")
	case h.FinishedPlay(t) && !timing.AfterFinish && (!trusted || timing.Played() >= h.FinishDeadline(t)):
		return fsm.Errorf(fsm.HuntOver, "the team finished at %v", h.finishTime(&t.Clues))
	case h.OutOfTime(t, timing):
		return fsm.Errorf(fsm.HuntOver, "the team's time ran out at %v", h.limitAt(t))
	}
	return nil
}

// OutOfTime reports whether t's time limit rules out an action.
func (h *Ruleset) OutOfTime(t *Team, timing Timing) bool {
	return h.Rules.Clock.LatePer == 0 && h.Missed(h.limitAt(t), timing.GraceClaim, timing.DeadlineTime())
}

// WaitUntil returns an error that asks the client to retry at the given time.
func WaitUntil(kind fsm.Kind, problem string, at, now fsm.Time) *fsm.Error {
	err := fsm.Errorf(kind, "%s until %v", problem, at)
	err.At = at
	err.After = time.Duration(at-now) * time.Microsecond
	return err
}

// An answer that a phone has queued may be received after a deadline. It still meets the deadline if its claimed time
// precedes the deadline, and it is received during the grace period that follows; see fsm/game/DESIGN.md.

// inGrace reports whether an answer that was received at time at, which is not before a deadline, meets the deadline by
// its claim. claimed is 0 if the answer claims no time. For example, with a deadline of 12:00 and a grace period of 15
// minutes, an answer that claims 11:50 is in grace from 12:00 until just before 12:15.
func (h *Ruleset) inGrace(deadline, claimed, at fsm.Time) bool {
	return claimed != 0 && claimed < deadline && deadline <= at && at < h.after(deadline, h.Rules.Clock.Grace)
}

// Missed reports whether an answer at time at misses a deadline, and is not saved by its claim; see inGrace. A deadline
// of 0 or Never is never missed.
func (h *Ruleset) Missed(deadline, claimed, at fsm.Time) bool {
	return deadline != 0 && at >= deadline && !h.inGrace(deadline, claimed, at)
}

// GraceClaim returns the claimed time of an answer to a clue if the answer, at time at, meets a deadline only by that
// claim. Otherwise it returns 0. The deadlines are the team's time limit, the hunt's end and the clue's closing. The
// claim is first moved forward to the clue's unlock, so a team cannot work through new clues during the grace period.
func (h *Ruleset) GraceClaim(t *Team, clue fsm.ClueID, claimed, at, now fsm.Time) fsm.Time {
	if claimed <= 0 || h.Rules.Clock.Grace == 0 {
		return 0
	}

	var closes fsm.Time
	if i, ok := h.Index[clue]; ok {
		if unlocked := h.UnlockedAt(t, i); unlocked <= now {
			claimed = max(claimed, unlocked)
			closes = h.Rules.Clues[i].ClosesAt
		}
	}

	if h.inGrace(h.limitAt(t), claimed, at) || h.inGrace(h.Rules.EndsAt, claimed, at) ||
		h.inGrace(closes, claimed, at) {
		return claimed
	}
	return 0
}

// CheckAnswerTime is CheckTiming for an answer. A team
// that has finished may repeat the finish clue, as each teammate does on reaching it.
func (h *Ruleset) CheckAnswerTime(t *Team, clue fsm.ClueID, timing Timing, now fsm.Time) *fsm.Error {
	repeatsFinish := clue == h.Rules.FinishClue && h.FinishedPlay(t)
	if err := h.checkOpen(t, timing, now); err != nil || repeatsFinish {
		return err
	}
	return h.checkClock(t, timing)
}

// LastAnswer returns the end of the grace period that follows a clue's closing, or Never if the clue does not close.
func (h *Ruleset) LastAnswer(r *rules.Clue) fsm.Time {
	return h.after(cmp.Or(r.ClosesAt, fsm.Never), h.Rules.Clock.Grace)
}

// CheckClueOpen returns ClueClosed if an unsolved clue is skipped or has closed.
func (h *Ruleset) CheckClueOpen(r *rules.Clue, t *Team, p Progress, timing Timing) *fsm.Error {
	switch {
	case p.Solved: // guesses are still recorded, as already solved
	case h.AsPlayed(t, p, timing).Skipped:
		return fsm.Errorf(fsm.ClueClosed, "the team has skipped clue %s", r.ID)
	case h.Missed(r.ClosesAt, timing.GraceClaim, timing.DeadlineTime()):
		return fsm.Errorf(fsm.ClueClosed, "clue %s closed at %v", r.ID, r.ClosesAt)
	}
	return nil
}
