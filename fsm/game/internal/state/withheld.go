package state

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// A hunt with Rules.VerdictsAfterEnd is a test. Its guesses are judged and scored as usual, but until its end a team
// must not be able to tell a right answer from a wrong one. Hiding the verdict is not enough for that, because a solved
// clue and a spent clue respond differently to a second guess, a hint and a skip. So a clue of a test takes one answer,
// and then rejects all three with the same error.

// TestEnded reports whether the hunt is a test in which no answer of any team can count any more. A team's own time
// limit is not that end, because its player could join again under another name.
func (h *Ruleset) TestEnded(now fsm.Time) bool {
	graceOver := h.Scoring.GraceEnds != 0 && h.Scoring.GraceEnds <= now
	return h.Rules.VerdictsAfterEnd && (h.ClosedBy(now) || graceOver)
}

// WithholdsVerdicts reports whether t may not know its verdicts yet. A test team belongs to staff, who try out the
// answers with it, and so gets its verdicts at once.
func (h *Ruleset) WithholdsVerdicts(t *Team, now fsm.Time) bool {
	return h.Rules.VerdictsAfterEnd && t.Kind != view.Test && !h.TestEnded(now)
}

// WithheldUntil returns when t gets its verdicts unless the hunt is edited, which is Never if the hunt has no scheduled
// end. It returns 0 if t has its verdicts.
func (h *Ruleset) WithheldUntil(t *Team, now fsm.Time) fsm.Time {
	if !h.WithholdsVerdicts(t, now) {
		return 0
	}
	return cmp.Or(h.Scoring.GraceEnds, fsm.Never)
}

// Saved reports whether t has answered a clue, and may not know the verdict yet. p is its progress on the clue.
//
// An answer that a judge has rejected stays saved. Staff can grant an attempt, which opens an unsolved clue again. A
// clue that staff award takes no answer, so it is never saved: that would reveal the award.
func (h *Ruleset) Saved(t *Team, r *rules.Clue, p *Progress, now fsm.Time) bool {
	return h.WithholdsVerdicts(t, now) && !r.Staff && h.hasAnswered(t, p)
}

// hasAnswered reports whether t has used the one answer that a clue of a test takes, and any that staff have granted.
func (h *Ruleset) hasAnswered(t *Team, p *Progress) bool {
	answers := int64(p.Attempts)
	for i := range t.Items {
		if it := &t.Items[i]; it.Kind == view.KindPhoto && it.Clue == p.Clue && !h.Scoring.BeforeHunt(t, it.At) {
			answers++
		}
	}
	return p.Solved || p.Pending != 0 || answers > int64(p.Granted)
}

// CheckNotSaved returns AttemptsExhausted if the clue is Saved.
func (h *Ruleset) CheckNotSaved(t *Team, r *rules.Clue, p *Progress, now fsm.Time) *fsm.Error {
	if h.Saved(t, r, p, now) {
		return fsm.Errorf(fsm.AttemptsExhausted, "the answer to clue %s is saved, and cannot be changed", r.ID)
	}
	return nil
}
