package game

import "cairn/fsm"

// The late penalty is derived, not recorded: it follows edits of the hunt's clock and
// of a team's start and limit. team.score excludes it, and everything that is shown
// or ranked includes it.

// score returns t's score after the late penalty.
func (h *ruleset) score(t *team) int64 { return t.score - h.latePoints(t, t.score, &t.clues) }

// lateAfter returns the time after which t's solves are penalized, or never.
func (h *ruleset) lateAfter(t *team) fsm.Time {
	if h.rules.Clock.LatePer == 0 {
		return never
	}
	return h.limitAt(t)
}

// latePoints returns the late penalty of t if it had the given score and solves. A
// team is late until its finish or, without one, its last own solve. A solve that an
// organizer granted does not count unless it is the finish, because it corrects
// earlier play. Neither does one that was on time by its claim.
func (h *ruleset) latePoints(t *team, score int64, solves *progressTable) int64 {
	limit := h.lateAfter(t)
	if limit == never || score <= 0 {
		return 0
	}
	finished := never
	if p := solves.get(h.finishClue); p.ranked {
		finished = p.solvedAt
	}
	end := limit
	for p := range solves.all() {
		counts := p.solvedBy == 0 || finished != never && p.clue == h.finishClue
		if p.ranked && counts && p.solvedAt <= finished && !h.inGrace(limit, p.claimedAt, p.solvedAt) {
			end = max(end, p.solvedAt)
		}
	}
	per := micros(h.rules.Clock.LatePer)
	periods := (h.rules.Pauses.Between(limit, end) + per - 1) / per
	return min(int64(periods)*h.rules.Clock.LatePoints, score)
}

// settle sets the score that t will have once rec is folded.
func (h *ruleset) settle(t *team, rec *record) {
	rec.score = t.score + rec.points()
	if max(rec.at, t.lastEvent) <= h.lateAfter(t) {
		return
	}
	after := ledger{h: h, t: t, solves: t.clues.clone()}
	for _, e := range rec.events {
		after.apply(e, rec.at)
	}
	rec.score -= h.latePoints(t, rec.score, &after.solves)
}
