package state

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// A phone without a signal queues its actions, and sends each with the time at which it claims to have played it. An
// action that claims to precede a deadline meets it only if it is received within the grace period that follows. If it
// is received later, it is late play, and staff decide whether it counts.

// LateAction is a record of a team's journal whose claimed time counts only if staff accept it.
type LateAction struct {
	Seq      uint32 // journal position, from 1
	Decision LateDecision
}

// LateDecision is what staff have decided about a LateAction.
type LateDecision uint8

const (
	LateUndecided LateDecision = iota
	LateDismissed
	LateAccepted
)

// Late returns t's late actions, which were received too late to be judged, and the guesses whose claims staff have
// decided on. They are in the order of the journal.
func (t *Team) Late() []LateAction {
	if t.rare == nil {
		return nil
	}
	return t.rare.late
}

func (t *Team) searchLate(seq uint32) (int, bool) {
	return slices.BinarySearchFunc(t.Late(), seq, func(a LateAction, seq uint32) int { return cmp.Compare(a.Seq, seq) })
}

// LateDecision returns the decision about the record at a journal position, or LateUndecided if staff have made none.
func (t *Team) LateDecision(seq uint32) LateDecision {
	if i, found := t.searchLate(seq); found {
		return t.Late()[i].Decision
	}
	return LateUndecided
}

// SetLateDecision replaces the result of LateDecision, and adds the record to Late.
func (t *Team) SetLateDecision(seq uint32, d LateDecision) {
	i, found := t.searchLate(seq)
	if found {
		t.Late()[i].Decision = d
		return
	}
	t.AddWork((len(t.Late()) - i) * lateMemory / BytesPerWork)
	t.editRare().late = slices.Insert(t.Late(), i, LateAction{seq, d})
}

// Deadline returns when t's play ends or has ended, without a grace period, or Never. That is the earliest of the
// hunt's end, the team's time limit unless it may play on for a penalty, and the team's finish. If the team has
// unlocked the clue by now, the clue's closing counts too. The clue may be empty or unknown.
func (h *Ruleset) Deadline(t *Team, clue fsm.ClueID, now fsm.Time) fsm.Time {
	return (&Unlocks{H: h, T: t}).deadline(clue, now)
}

func (u *Unlocks) deadline(clue fsm.ClueID, now fsm.Time) fsm.Time {
	h := u.H
	t := u.T
	deadline := cmp.Or(h.end(), fsm.Never)
	if h.Rules.Clock.LatePer == 0 {
		deadline = min(deadline, h.limitAt(t))
	}
	if h.FinishedPlay(t) {
		deadline = min(deadline, h.FinishDeadline(t))
	}
	if i, ok := h.Index[clue]; ok && u.At(i) <= now {
		deadline = min(deadline, cmp.Or(h.Rules.Clues[i].ClosesAt, fsm.Never))
	}
	return deadline
}

// TakesQueuedPlay reports whether an action that a phone of t has queued could still count if it were received now: the
// team has started, and the grace period after its Deadline is not over.
func (h *Ruleset) TakesQueuedPlay(t *Team, now fsm.Time) bool {
	graceEnd := max(h.after(h.Deadline(t, "", now), h.Rules.Clock.Grace), h.FinishGraceEnd(t))
	return h.Start(t) <= now && now < graceEnd
}

// GraceRuns reports whether the grace period of any deadline of t is running.
func (h *Ruleset) GraceRuns(t *Team, now fsm.Time) bool {
	const earliestClaim = 1
	return h.inAnyGrace(t, earliestClaim, now)
}

// TookLateHint reports whether the team has taken a hint of a clue after its Deadline, when hints are free, and no
// later than by. An empty clue stands for any clue. Staff are shown the result with a late guess, because the team may
// have read the hint first and then claimed an earlier time.
func (u *Unlocks) TookLateHint(clue fsm.ClueID, by fsm.Time) bool {
	CountSteps(len(u.T.Charges))
	deadline := u.deadline(clue, by)
	return slices.ContainsFunc(u.T.Charges, func(c Charge) bool {
		isHint := c.Kind == ChargeHint && (clue == "" || u.H.ClueID(c.Clue) == clue)
		return isHint && deadline <= c.playedTime(u.T) && c.At <= by
	})
}

// JudgedLate reports whether a guess of t claims to precede a deadline, and was received after that deadline's grace
// period, in a hunt that lets teams play on past the deadline. Such a guess is judged instead of being rejected, but it
// is unranked or has a late penalty.
func (h *Ruleset) JudgedLate(t *Team, claimed, received fsm.Time) bool {
	missed := func(deadline fsm.Time) bool { return claimed < deadline && h.Missed(deadline, claimed, received) }
	unranked := h.Rules.UnrankedAfterEnd && missed(h.Rules.EndsAt)
	penalized := h.Rules.Clock.LatePer != 0 && missed(h.limitAt(t))
	return unranked || penalized
}

// ClosedBy reports whether the hunt is closed now, and was already closed at the given time.
func (h *Ruleset) ClosedBy(at fsm.Time) bool {
	return h.Rules.State == rules.Closed && h.Durable.Closed <= at
}

// CountAtReceivedTime returns q for accepted late play that counts at its received time, instead of at its played time.
// It is for a hunt that ranks by received times, where a team must not gain by sending its play late.
func (q Queued) CountAtReceivedTime(received fsm.Time) Queued {
	return Queued{Phone: q.Phone, PlayedAt: q.PlayedAt, ArrivedAt: max(received, q.PlayedAt)}
}

// ProvenTime is AcceptTimeClaim for an action that a restore has lost, and that its phone sends again with a receipt.
// proven is the time at which the action first counted. A hint that a teammate has taken since the restore cannot have
// helped with the action, and so does not delay it.
func (h *Ruleset) ProvenTime(t *Team, clue fsm.ClueID, phone uint32, proven, now fsm.Time) Queued {
	at := h.firstPossible(t, clue, proven, proven, now)

	// Staff may have opened the hunt or entered the team's start only after the restore. If the action moved to that
	// start, it would take no time.
	if at == h.firstPlay(t) && proven >= t.Created {
		at = proven
	}
	return Queued{Phone: phone, PlayedAt: min(at, now), Counts: at < now}
}

// AcceptTimeClaim returns the times of an action whose claim staff have accepted. Unlike BoundTimeClaim, it believes
// the claim however late the action is received. The claim is still moved forward to the first time at which the action
// was possible. The result counts at that played time, unless the time is not before now.
func (h *Ruleset) AcceptTimeClaim(t *Team, clue fsm.ClueID, phone uint32, claimed, now fsm.Time) Queued {
	// What the team did after its deadline, such as reading the hints that are then free, does not delay the action.
	at := h.firstPossible(t, clue, claimed, h.Deadline(t, clue, now), now)
	return Queued{Phone: phone, PlayedAt: min(at, now), Counts: at < now}
}
