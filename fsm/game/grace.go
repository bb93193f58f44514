package game

import "cairn/fsm"

// A phone that is offline queues an answer and later sends it with the time at which
// it claims to have been made. The claim cannot be verified, so it only decides whether
// the answer met a deadline. The event, and every time that is ranked, is the arrival.

// inGrace reports whether an answer that arrived after a deadline meets it by its claim.
func (h *ruleset) inGrace(deadline, claimed, at fsm.Time) bool {
	return claimed != 0 && claimed < deadline && deadline <= at && at < h.after(deadline, h.rules.Clock.Grace)
}

// missed reports whether an answer misses a deadline, which is 0 or never if there is none.
func (h *ruleset) missed(deadline, claimed, at fsm.Time) bool {
	return deadline != 0 && at >= deadline && !h.inGrace(deadline, claimed, at)
}

// acceptClaim returns the claimed time of an answer to a clue if it makes the answer
// meet the team's limit, the hunt's end or the clue's closing, and otherwise 0. A claim is
// moved forward to the clue's unlock, so a team cannot work through new clues during the grace period.
func (h *ruleset) acceptClaim(t *team, clue fsm.ClueID, claimed, at, now fsm.Time) fsm.Time {
	if claimed <= 0 || h.rules.Clock.Grace == 0 {
		return 0
	}
	var closes fsm.Time
	if i, ok := h.index[clue]; ok {
		if unlocked := h.unlockedAt(t, i); unlocked <= now {
			claimed = max(claimed, unlocked)
			closes = h.rules.Clues[i].Closes
		}
	}
	if h.inGrace(h.limitAt(t), claimed, at) || h.inGrace(h.rules.Ends, claimed, at) || h.inGrace(closes, claimed, at) {
		return claimed
	}
	return 0
}

// checkAnswerTime is checkPlay for an answer, given the result of acceptClaim. A team
// that has finished may repeat the finish clue, as each teammate does on arrival.
func (h *ruleset) checkAnswerTime(t *team, clue fsm.ClueID, claimed, at, now fsm.Time) *fsm.Error {
	if err := h.checkOpen(t, at, now); err != nil || clue == h.rules.Finish && h.finishedPlay(t) {
		return err
	}
	return h.checkClock(t, claimed, at)
}
